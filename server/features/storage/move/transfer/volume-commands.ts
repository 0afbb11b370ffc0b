// The agent commands that come before and after the copy of a volume. All can be repeated.
import type { ResultOf } from '../../../../../protocol/results.ts';
import type { TransferDeps } from './deps.ts';

/** A little more than the agent gives its engine to measure or delete volumes. */
const diskTimeoutMs = 16 * 60_000;
/** The engine creates or removes an image and a container for each volume. */
const holdTimeoutMs = 120_000;

/**
 * Reads the volumes, their containers and the free space of a host. Volumes that it lacks are omitted.
 * @param withSizes makes the engine walk all volumes of the host, which can take minutes.
 * @param serviceIds adds the anonymous volumes of the running tasks of these services.
 * @throws Failure HOST_OFFLINE, NOT_ALLOWED, or the engine's failure.
 */
export const inspectVolumes = (
  { commands }: Pick<TransferDeps, 'commands'>,
  hostId: string,
  {
    volumes,
    withSizes = false,
    serviceIds = [],
    images = [],
  }: {
    volumes: readonly string[];
    withSizes?: boolean;
    serviceIds?: readonly string[];
    images?: readonly string[];
  },
): Promise<ResultOf<'InspectVolumes'>> =>
  commands.read(
    hostId,
    { kind: 'InspectVolumes', volumes, withSizes, serviceIds, images },
    withSizes ? diskTimeoutMs : undefined,
  );

/**
 * Makes Docker refuse to remove the volumes, until `releaseVolumes`. `copyVolume` does the same for its copy.
 * @throws Failure NOT_FOUND, HOST_OFFLINE, or the engine's failure.
 */
export const holdVolumes = async (
  { commands }: Pick<TransferDeps, 'commands'>,
  { hostId, volumes, operationId }: { hostId: string; volumes: readonly string[]; operationId: string },
): Promise<void> => {
  await commands.read(hostId, { kind: 'HoldVolumes', volumes, operation: operationId }, holdTimeoutMs);
};

export const releaseVolumes = async (
  { commands }: Pick<TransferDeps, 'commands'>,
  { hostId, operationId }: { hostId: string; operationId: string },
): Promise<void> => {
  await commands.read(hostId, { kind: 'ReleaseVolumes', operation: operationId }, holdTimeoutMs);
};

/**
 * Removes the copy that this operation made on a host, whether it is complete or not, and no other volume. Never call
 * it after the switch: the volume keeps its label when it becomes the service's data.
 * @returns false if there was no such copy.
 * @throws Failure IN_USE if a container refers to the copy, HOST_OFFLINE, or the engine's failure.
 */
export const removeVolumeCopy = async (
  { commands }: Pick<TransferDeps, 'commands'>,
  { hostId, volume, operationId }: { hostId: string; volume: string; operationId: string },
): Promise<boolean> => {
  const body = { kind: 'RemoveVolumeCopy', volume, operation: operationId } as const;
  return (await commands.read(hostId, body, diskTimeoutMs)).isRemoved;
};
