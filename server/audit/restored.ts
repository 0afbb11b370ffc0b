// The record that the database was restored, with what is known of the time that is lost.

import type { Generation } from '../platform/database/generation.ts';
import { system } from './actor.ts';
import type { Audited } from './audited.ts';

/** Once for each restore, also when the server is killed on the way. */
export const recordRestore = async ({
  dataGeneration,
  events,
  audit,
  log,
}: Pick<Audited, 'events' | 'audit' | 'log'> & {
  dataGeneration: Generation;
}): Promise<void> => {
  if (!dataGeneration.restored || dataGeneration.restored.isRecorded) return;
  const { isRecorded: _, ...known } = dataGeneration.restored;
  const input = { ...known, generation: dataGeneration.id };
  log.error(input, 'the database was restored: a new generation begins');
  await events.transact(async (tx, emit) => {
    await audit.append(tx, emit, { phase: 'OBSERVED', action: 'restored', actor: system, input });
  });
  await dataGeneration.markRestoreRecorded();
};
