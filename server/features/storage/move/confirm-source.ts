// Decides whether the source still has the data. Only then may Skep remove or replace a copy.
import type { VolumeContainer, VolumeDetails } from '../../../../protocol/results/volumes.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import type { MoveDeps } from './deps.ts';
import { type MoveRecord, mustKeepCopy } from './store.ts';
import { digestVolume } from './transfer/digest-volume.ts';
import { holdVolumes, inspectVolumes } from './transfer/volume-commands.ts';

type VolumeState = 'INTACT' | 'CHANGED' | 'LOST';

export const toStartKey = ({ id, startedAt }: VolumeContainer): string => `${id} ${startedAt}`;

export const hasRunSinceStop = ({ knownStarts }: MoveRecord, container: VolumeContainer): boolean =>
  container.isRunning || (container.startedAt !== null && !knownStarts.includes(toStartKey(container)));

/**
 * Whether a volume that had data when the move was planned has lost its holder and is empty. Docker creates such a
 * volume in place of a pruned one.
 */
export const isReplaced = (
  { operationId, volumes }: MoveRecord,
  { name, heldBy, bytes }: Pick<VolumeDetails, 'name' | 'heldBy' | 'bytes'>,
): boolean =>
  bytes === 0 &&
  !heldBy.includes(operationId) &&
  volumes.some((planned) => planned.name === name && planned.bytes > 0);

/** Sizes make the engine walk all volumes of the host, so they are read only if they can reveal a replaced volume. */
const inspectSource = async (deps: MoveDeps, move: MoveRecord): Promise<readonly VolumeDetails[]> => {
  const { source, isStopped, pending } = move;
  const names = move.volumes.map(({ name }) => name);
  const { volumes } = await inspectVolumes(deps, source.hostId, { volumes: names });
  const mayBeReplaced = volumes.some((volume) => isReplaced(move, { ...volume, bytes: 0 }));
  if (!mayBeReplaced || !isStopped || !pending.includes('SERVICES')) return volumes;
  return (await inspectVolumes(deps, source.hostId, { volumes: names, withSizes: true })).volumes;
};

const checkVolume = async (
  deps: MoveDeps,
  move: MoveRecord,
  volume: VolumeDetails,
  signal: AbortSignal,
): Promise<VolumeState> => {
  const { operationId, source, services, pending, verifiedCopies, isCopyStarted } = move;
  const { name, heldBy, containers } = volume;
  if (isReplaced(move, volume)) return 'LOST';
  if (!isCopyStarted) return 'INTACT';
  const { hostId } = source;
  const copy = verifiedCopies.find((other) => other.name === name);
  const users = containers.filter((container) => hasRunSinceStop(move, container));
  if (heldBy.includes(operationId)) {
    // What the services write is newer than the copy, and so is everything after they were put back.
    const hasForeignUser = users.some(({ serviceId }) => !services.some(({ id }) => id === serviceId));
    return copy && hasForeignUser && pending.includes('SERVICES') ? 'CHANGED' : 'INTACT';
  }
  // The holder is gone, so this may be a new volume that only has the same name.
  if (users.length > 0) return 'CHANGED';
  if (copy && (await digestVolume(deps, { hostId, volume: name, signal })).digest !== copy.digest)
    return 'LOST';
  await holdVolumes(deps, { hostId, volumes: [name], operationId });
  return 'INTACT';
};

const checkVolumes = async (
  deps: MoveDeps,
  move: MoveRecord,
  signal: AbortSignal,
): Promise<Partial<MoveRecord>> => {
  const states = new Map(move.volumes.map(({ name }): [string, VolumeState] => [name, 'LOST']));
  for (const volume of await inspectSource(deps, move))
    states.set(volume.name, await checkVolume(deps, move, volume, signal));
  const isIntact = !mustKeepCopy(move) && [...states.values()].every((state) => state === 'INTACT');
  const lostVolumes = [...states].flatMap(([name, state]) => (state === 'LOST' ? name : []));
  return {
    sourceDoubt: isIntact ? null : 'CHANGED',
    // It is too late to keep the services stopped once they were put back.
    ...(lostVolumes.length > 0 && move.pending.includes('SERVICES') && { lostVolumes }),
  };
};

/** Asks the source's agent, and stores its response. @returns false also if there is none. */
export const confirmSource = async (
  deps: MoveDeps,
  moveId: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const result = await checkVolumes(deps, deps.moves.get(moveId), signal).catch(ignoreFailure);
  if (result) await deps.moves.update(moveId, result);
  return result?.sourceDoubt === null;
};
