// Identifies what a prune removes, so that a caller can limit it to the items of a preview.
import { createHash } from 'node:crypto';
import type { PruneSelection } from './removable.ts';

type Items = PruneSelection & { host: string; buildCacheBytes: number | null };

const toItemId = (host: string, parts: readonly string[]): string =>
  createHash('sha256')
    .update([host, ...parts].join(' '))
    .digest('hex')
    .slice(0, 12);

const getContainerItemId = (host: string, { id }: Items['containers'][number]): string =>
  toItemId(host, [id]);
/** An image that has gained a tag since the preview is another item. */
const getImageItemId = (host: string, { id = '', refs }: Items['images'][number]): string =>
  toItemId(host, [id, ...refs.toSorted()]);
const getBuildCacheItemId = (host: string): string => toItemId(host, ['build cache']);

export const listItemIds = ({ host, containers, images, buildCacheBytes }: Items): string[] => [
  ...containers.map((container) => getContainerItemId(host, container)),
  ...images.map((image) => getImageItemId(host, image)),
  ...(buildCacheBytes === 0 ? [] : [getBuildCacheItemId(host)]),
];

export const limitToItems = <Plan extends Items>(
  plan: Plan,
  itemIds: ReadonlySet<string>,
): Plan & { keepsBuildCache: boolean } => {
  const { host, containers, images, buildCacheBytes } = plan;
  const keepsBuildCache = !itemIds.has(getBuildCacheItemId(host));
  return {
    ...plan,
    containers: containers.filter((container) => itemIds.has(getContainerItemId(host, container))),
    images: images.filter((image) => itemIds.has(getImageItemId(host, image))),
    buildCacheBytes: keepsBuildCache ? 0 : buildCacheBytes,
    keepsBuildCache,
  };
};
