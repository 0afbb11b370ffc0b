// Removes the containers that kept a prune from removing the volumes of a move.
import { ignoreFailure } from '../../../platform/failure.ts';
import type { MoveDeps } from './deps.ts';
import { releaseVolumes } from './transfer/volume-commands.ts';

/** A host that cannot be reached stays in the record, so that finish.ts tries again. */
export const releaseHolders = async (
  deps: Pick<MoveDeps, 'moves' | 'hosts' | 'commands'>,
  operationId: string,
): Promise<void> => {
  const { hosts, moves } = deps;
  const { holderHostIds } = moves.get(operationId);
  const remaining: string[] = [];
  for (const hostId of holderHostIds) {
    const host = hosts.find(hostId);
    if (!host) continue;
    const isReleased =
      host.status === 'CONNECTED' &&
      (await releaseVolumes(deps, { hostId, operationId }).then(() => true, ignoreFailure));
    if (!isReleased) remaining.push(hostId);
  }
  if (remaining.length < holderHostIds.length) await moves.update(operationId, { holderHostIds: remaining });
};
