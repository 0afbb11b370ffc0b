// Selects what can be removed from a host's disk: what Docker would prune, except anything that the swarm
// still needs.

import type { DiskContainer, DiskImage } from '../../../../protocol/results/disk.ts';
import type { ResultOf } from '../../../../protocol/results.ts';
import type { Commands } from '../../../hosts/agents/commands.ts';

/** The containerd image store lists an image that Swarm pulled among the tags, as `app:1@sha256:…`, but that is no tag. */
const normalizeImage = ({ tags, digests, ...rest }: DiskImage): DiskImage => ({
  ...rest,
  tags: tags.filter((name) => !name.includes('@')),
  digests: [...new Set([...tags.filter((name) => name.includes('@')), ...digests])],
});

export const readRemovable = async (
  commands: Pick<Commands, 'read'>,
  hostId: string,
): Promise<ResultOf<'ReadRemovable'>> => {
  const result = await commands.read(hostId, { kind: 'ReadRemovable' });
  return { ...result, images: result.images.map(normalizeImage) };
};

/**
 * What the swarm needs on a host. Null if the cluster could not be read, in which case anything that may be
 * needed is retained.
 */
export type NeededResources = { tasks: ReadonlySet<string>; images: readonly string[] } | null;

export type PruneSelection = {
  containers: { id: string; name: string }[];
  /** `refs` are the image's names, or its id if it has none. `id` is missing in the plans of earlier versions. */
  images: { id?: string; name: string; refs: string[]; bytes: number; includesSharedLayers?: boolean }[];
};

const isRunning = ({ state }: DiskContainer): boolean =>
  state === null || ['running', 'paused', 'restarting', 'removing'].includes(state);

const stripDefaultRegistry = (ref: string): string =>
  ref.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\//, '');
/** A reference without `@` is returned as it is, because it may be a bare digest. */
const getDigest = (ref: string): string => ref.slice(ref.indexOf('@') + 1);
const getTag = (ref: string): string => {
  const name = stripDefaultRegistry(ref).replace(/@.*/, '');
  return /:[^/]+$/.test(name) ? name : `${name}:latest`;
};

/** Skep's own images are retained, because an agent or server that is being updated restarts from them. */
const isSkepImage = ({ tags, digests }: DiskImage): boolean =>
  [...tags, ...digests].some((ref) => /(?:^|\/)skep(?:-[a-z-]+)?[:@]/.test(ref));

/** Older agents do not report the service, but the name of a task's container is SERVICE.SLOT.TASK. */
const getContainerService = ({ service, task, name }: DiskContainer): string | null =>
  task === null ? null : (service ?? name.split('.').slice(0, -2).join('.'));

/** Selects the stopped containers of services, including those in the task history. */
export const selectEndedTasks = (
  containers: readonly DiskContainer[],
  services: readonly string[],
): PruneSelection['containers'] =>
  containers
    // A task that waits to start already has its container.
    .filter((item) => !isRunning(item) && item.state !== 'created')
    .filter((item) => services.includes(getContainerService(item) ?? ''))
    .map(({ id, name }) => ({ id, name }));

/** @param allImages if false, only untagged images are selected, as with `docker image prune`. */
export const selectRemovable = (
  { images, containers }: Pick<ResultOf<'ReadRemovable'>, 'images' | 'containers'>,
  needed: NeededResources,
  allImages: boolean,
): PruneSelection => {
  const skepImageIds = new Set(images.filter(isSkepImage).map(({ id }) => id));
  const isInTaskHistory = ({ task }: DiskContainer): boolean =>
    task !== null && (needed === null || needed.tasks.has(task));
  const isRemovable = (item: DiskContainer): boolean =>
    !isRunning(item) && !isInTaskHistory(item) && !(item.image !== null && skepImageIds.has(item.image));
  const used = new Set(containers.filter((item) => !isRemovable(item)).map((item) => item.image));
  const neededRefs = new Set(needed?.images.flatMap((ref) => [getDigest(ref), getTag(ref)]));
  const isNeeded = ({ id, tags, digests }: DiskImage): boolean =>
    needed === null
      ? tags.length + digests.length > 0
      : neededRefs.has(id) ||
        tags.some((tag) => neededRefs.has(stripDefaultRegistry(tag))) ||
        digests.some((digest) => neededRefs.has(getDigest(digest)));
  return {
    containers: containers.filter(isRemovable).map(({ id, name }) => ({ id, name })),
    images: images
      .filter(
        (item) =>
          !used.has(item.id) &&
          !skepImageIds.has(item.id) &&
          !isNeeded(item) &&
          (allImages || item.tags.length === 0),
      )
      .map(({ id, tags, digests, bytes: size, sharedBytes }) => ({
        id,
        name: tags[0] ?? digests[0] ?? id.replace('sha256:', '').slice(0, 12),
        refs: tags.length + digests.length > 0 ? [...tags, ...digests] : [id],
        bytes: Math.max(0, (size ?? 0) - (sharedBytes ?? 0)),
        includesSharedLayers: sharedBytes === null,
      })),
  };
};
