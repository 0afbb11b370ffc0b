// Holds or releases pins with one write of their node.
import { randomUUID } from 'node:crypto';
import type { PinWrite } from '../../protocol/pin-writes.ts';
import type { Clock } from '../../shared/clock.ts';
import { heldPinLabelValue, pinLabelValue, toPinLabel } from '../../shared/service-pins.ts';
import { toFailedCompletion } from '../commands/failure.ts';
import type { Engine, EngineNode } from '../engine/engine.ts';
import { failpoint } from '../failpoints.ts';
import type { Log } from '../log.ts';
import type { WriteJournal } from './write-journal.ts';

export type PinWriteDeps = { engine: Engine; journal: WriteJournal; clock: Clock; log: Log };

/**
 * The write has the version that was read before the decision. A node's version also grows with its status, so the
 * engine refuses a release if the node has been Down again since, and a hold if the node has returned.
 * @throws CommandFailure, or Error if the journal cannot be written.
 */
export const writePins = async (
  { engine, journal, clock, log }: PinWriteDeps,
  { ID: nodeId, Version, Spec }: EngineNode,
  change: Pick<PinWrite, 'cluster' | 'action' | 'services'>,
): Promise<void> => {
  const { action, services } = change;
  const version = Version.Index;
  const write: PinWrite = {
    ...change,
    id: randomUUID(),
    at: clock.now().getTime(),
    nodeId,
    version,
    outcome: null,
  };
  const value = action === 'hold' ? heldPinLabelValue : pinLabelValue;
  const Labels = { ...Spec.Labels, ...Object.fromEntries(services.map((name) => [toPinLabel(name), value])) };
  await failpoint('pins.beforeJournal');
  journal.begin(write);
  try {
    await failpoint('pins.journaled');
    await engine.updateNode(nodeId, version, { ...Spec, Labels });
    await failpoint('pins.written');
  } catch (error) {
    journal.end(write, toFailedCompletion(error).outcome === 'UNKNOWN' ? 'UNKNOWN' : 'FAILED');
    throw error;
  }
  journal.end(write, 'DONE');
  log.info({ node: nodeId, services }, action === 'hold' ? 'pins held' : 'pins released');
};
