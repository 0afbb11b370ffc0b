// Identifies what a prune removes, so that a caller can limit it to the items of a preview.
import { createHash } from 'node:crypto';
import type { PruneSelection } from './removable.ts';

export type PruneItems = PruneSelection & {
  host: string;
  volumes: string[];
  /** When `volumes` were created. Older agents and the plans of earlier versions lack it. */
  volumeTimes?: { name: string; createdAt: string | null }[] | undefined;
  /** Null if the engine does not report it. */
  buildCacheBytes: number | null;
};

const toItemId = (host: string, parts: readonly string[]): string =>
  createHash('sha256')
    .update([host, ...parts].join(' '))
    .digest('hex')
    .slice(0, 12);

const getContainerItemId = (host: string, { id }: PruneItems['containers'][number]): string =>
  toItemId(host, [id]);
/** An image that has gained a tag since the preview is another item. */
const getImageItemId = (host: string, { id = '', refs }: PruneItems['images'][number]): string =>
  toItemId(host, [id, ...refs.toSorted()]);
/** A volume that was removed and created again since the preview is another item. */
const getVolumeItemId = ({ host, volumeTimes }: PruneItems, name: string): string =>
  toItemId(host, ['volume', name, volumeTimes?.find((item) => item.name === name)?.createdAt ?? '']);
const getBuildCacheItemId = (host: string): string => toItemId(host, ['build cache']);

export const listItemIds = (plan: PruneItems): string[] => [
  ...plan.containers.map((container) => getContainerItemId(plan.host, container)),
  ...plan.images.map((image) => getImageItemId(plan.host, image)),
  ...plan.volumes.map((name) => getVolumeItemId(plan, name)),
  ...(plan.buildCacheBytes === 0 ? [] : [getBuildCacheItemId(plan.host)]),
];

/** An empty set selects the volumes by their names alone. */
export const limitToItems = <Plan extends PruneItems>(
  plan: Plan,
  itemIds: ReadonlySet<string>,
): Plan & { keepsBuildCache: boolean } => {
  const { host, containers, images, volumes, buildCacheBytes } = plan;
  const keepsBuildCache = !itemIds.has(getBuildCacheItemId(host));
  return {
    ...plan,
    containers: containers.filter((container) => itemIds.has(getContainerItemId(host, container))),
    images: images.filter((image) => itemIds.has(getImageItemId(host, image))),
    volumes: volumes.filter((name) => itemIds.size === 0 || itemIds.has(getVolumeItemId(plan, name))),
    buildCacheBytes: keepsBuildCache ? 0 : buildCacheBytes,
    keepsBuildCache,
  };
};

/** Counts the ids that match nothing in the plans. */
export const countSkippedItems = (plans: readonly PruneItems[], itemIds: ReadonlySet<string>): number => {
  const planned = new Set(plans.flatMap(listItemIds));
  return [...itemIds].filter((id) => !planned.has(id)).length;
};
