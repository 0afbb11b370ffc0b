// Keeps a prune from removing the volumes of a move, which no container of the stopped service refers to.
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { VolumeDeps } from './deps.ts';
import { getHoldOperation } from './holders.ts';
import { describeVolumes } from './inspect-volumes.ts';
import { refuse } from './volume-rules.ts';

export async function holdVolumes(
  deps: VolumeDeps,
  { volumes, operation }: CommandBodyOf<'HoldVolumes'>,
): Promise<ResultOf<'HoldVolumes'>> {
  for (const name of volumes)
    await deps.holders.withLock(name, async () => {
      const [volume] = await describeVolumes(deps, [name]);
      if (!volume) throw refuse('NOT_FOUND', `the volume ${name} does not exist`);
      if (!volume.heldBy.includes(operation)) await deps.holders.hold(name, operation);
    });
  return {};
}

export async function releaseVolumes(
  { holders }: VolumeDeps,
  { operation }: CommandBodyOf<'ReleaseVolumes'>,
): Promise<ResultOf<'ReleaseVolumes'>> {
  await holders.release((holder) => getHoldOperation(holder) === operation);
  return {};
}
