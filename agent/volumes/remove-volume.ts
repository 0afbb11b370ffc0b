// Removes the copy of a failed move, and the stale source of a successful one.
import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import { removeIfExists } from '../commands/failure.ts';
import type { VolumeDeps } from './deps.ts';
import { listMounts } from './holders.ts';
import { describeVolumes } from './inspect-volumes.ts';
import { assertPlainAndIdle, refuse } from './volume-rules.ts';

const removeHolders = ({ holders }: VolumeDeps, volume: string): Promise<void> =>
  holders.release((holder) => listMounts(holder, volume).length > 0);

/**
 * The caller must hold the volume's lock.
 * @returns `foreign` if the volume exists, but this operation did not create it.
 */
export async function removeOwnCopy(
  deps: VolumeDeps,
  name: string,
  operation: string,
): Promise<'removed' | 'absent' | 'foreign'> {
  const [volume] = await describeVolumes(deps, [name]);
  if (!volume) return 'absent';
  if (volume.copiedBy !== operation) return 'foreign';
  assertPlainAndIdle(volume);
  // A container that has stopped may have written to the copy.
  const [user] = volume.containers;
  if (user) throw refuse('IN_USE', `the container ${user.name} uses it`);
  await removeHolders(deps, name);
  await removeIfExists('NOT_FOUND', () => deps.engine.removeFromDisk('volumes', name));
  return 'removed';
}

export const removeVolumeCopy = (
  deps: VolumeDeps,
  { volume, operation }: CommandBodyOf<'RemoveVolumeCopy'>,
): Promise<ResultOf<'RemoveVolumeCopy'>> =>
  deps.holders.withLock(volume, async () => ({
    isRemoved: (await removeOwnCopy(deps, volume, operation)) === 'removed',
  }));

export const removeVolume = (
  deps: VolumeDeps,
  { volume: name }: CommandBodyOf<'RemoveVolume'>,
): Promise<ResultOf<'RemoveVolume'>> =>
  deps.holders.withLock(name, async () => {
    const [volume] = await describeVolumes(deps, [name]);
    if (!volume) return { removed: true };
    assertPlainAndIdle(volume);
    // Swarm keeps the containers of ended tasks. One that is only created is about to start.
    const user = volume.containers.find(({ taskId, state }) => taskId === null || state === 'created');
    if (user) throw refuse('IN_USE', `the container ${user.name} uses it`);
    await removeHolders(deps, name);
    for (const { id } of volume.containers)
      await removeIfExists('NOT_FOUND', () => deps.engine.removeFromDisk('containers', id));
    return removeIfExists('NOT_FOUND', () => deps.engine.removeFromDisk('volumes', name));
  });
