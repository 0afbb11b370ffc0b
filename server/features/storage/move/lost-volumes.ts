// Notices that a move has lost a volume. A prune can remove one after it has removed the holder.

import { formatNames } from '../../../../shared/format-names.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { MoveDeps } from './deps.ts';
import { getHome, type MoveRecord } from './store.ts';
import { inspectVolumes } from './transfer/volume-commands.ts';

/** Checks the target after the switch. It records nothing if the host cannot be read. */
export const recordLostCopies = async (deps: MoveDeps, move: MoveRecord): Promise<void> => {
  const { operationId, target, volumes, isAccepted } = move;
  const names = volumes.map(({ name }) => name);
  const found = await inspectVolumes(deps, target.hostId, { volumes: names }).catch(ignoreFailure);
  if (!found) return;
  const intact = found.volumes.filter(({ copiedBy }) => isAccepted || copiedBy === operationId);
  const lostVolumes = names.filter((name) => !intact.some((volume) => volume.name === name));
  if (lostVolumes.length > 0) await deps.moves.update(operationId, { lostVolumes });
};

/** Docker would give a task an empty volume in place of a lost one. */
export const keepStoppedIfLost = (
  { moves }: MoveDeps,
  { operationId }: MoveRecord,
  spec: ServiceSpec,
): ServiceSpec =>
  moves.get(operationId).lostVolumes.length > 0 ? { ...spec, Mode: { Replicated: { Replicas: 0 } } } : spec;

export const findLossFailure = (move: MoveRecord): Failure | null =>
  move.lostVolumes.length === 0
    ? null
    : new Failure(
        'CHANGED_BY_OTHERS',
        `${move.services[0]?.name} stays stopped, because ${formatNames(move.lostVolumes)} was removed from ${getHome(move).hostname} during the move`,
        'see: skep problems',
      );
