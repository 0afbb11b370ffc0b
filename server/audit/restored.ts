// Records that the database was restored, with what is known about the lost period.

import type { Generation } from '../platform/database/generation.ts';
import { systemActor } from './actor.ts';
import type { AuditDeps } from './deps.ts';

/** Records each restore, even if the server is killed in between. */
export const recordRestore = async ({
  dataGeneration,
  events,
  audit,
  log,
}: Pick<AuditDeps, 'events' | 'audit' | 'log'> & {
  dataGeneration: Generation;
}): Promise<void> => {
  if (!dataGeneration.restored || dataGeneration.restored.isRecorded) return;
  const { isRecorded: _, ...details } = dataGeneration.restored;
  const input = { ...details, generation: dataGeneration.id };
  log.error(input, 'the database was restored: a new generation begins');
  await events.transact(async (tx, emit) => {
    await audit.append(tx, emit, { phase: 'OBSERVED', action: 'restored', actor: systemActor, input });
  });
  await dataGeneration.markRestoreRecorded();
};
