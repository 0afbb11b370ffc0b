// What of a host's disk can be freed: as docker prunes, but nothing that the swarm still needs.

import type { DiskContainer, DiskImage } from '../../../protocol/results/disk.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import type { Commands } from '../../hosts/agents/commands.ts';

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

/** What the swarm needs on a host; null: it could not be asked, so all that may be needed stays. */
export type Needed = { tasks: ReadonlySet<string>; images: readonly string[] } | null;

export type Chosen = {
  containers: { id: string; name: string }[];
  /** `refs`: names, or the id of one without any. */
  images: { name: string; refs: string[]; bytes: number; includesSharedLayers?: boolean }[];
};

const isRunning = ({ state }: DiskContainer): boolean =>
  state === null || ['running', 'paused', 'restarting', 'removing'].includes(state);

const plainName = (ref: string): string =>
  ref.replace(/^(?:index\.)?docker\.io\//, '').replace(/^library\//, '');
/** A reference without `@` is returned as it is, because it may be a bare digest. */
const digestOf = (ref: string): string => ref.slice(ref.indexOf('@') + 1);
const tagOf = (ref: string): string => {
  const name = plainName(ref).replace(/@.*/, '');
  return /:[^/]+$/.test(name) ? name : `${name}:latest`;
};

/** Images of Skep itself: an agent or server that is being updated starts from them again. */
const isSkep = ({ tags, digests }: DiskImage): boolean =>
  [...tags, ...digests].some((ref) => /(?:^|\/)skep(?:-[a-z-]+)?[:@]/.test(ref));

/** @param allImages false: only those without a tag, as `docker image prune` */
export const chooseRemovable = (
  { images, containers }: Pick<ResultOf<'ReadRemovable'>, 'images' | 'containers'>,
  needed: Needed,
  allImages: boolean,
): Chosen => {
  const ofSkep = new Set(images.filter(isSkep).map(({ id }) => id));
  const isHistory = ({ task }: DiskContainer): boolean =>
    task !== null && (needed === null || needed.tasks.has(task));
  const goes = (one: DiskContainer): boolean =>
    !isRunning(one) && !isHistory(one) && !(one.image !== null && ofSkep.has(one.image));
  const used = new Set(containers.filter((one) => !goes(one)).map((one) => one.image));
  const wanted = new Set(needed?.images.flatMap((ref) => [digestOf(ref), tagOf(ref)]));
  const isNeeded = ({ id, tags, digests }: DiskImage): boolean =>
    needed === null
      ? tags.length + digests.length > 0
      : wanted.has(id) ||
        tags.some((tag) => wanted.has(plainName(tag))) ||
        digests.some((digest) => wanted.has(digestOf(digest)));
  return {
    containers: containers.filter(goes).map(({ id, name }) => ({ id, name })),
    images: images
      .filter(
        (one) =>
          !used.has(one.id) && !ofSkep.has(one.id) && !isNeeded(one) && (allImages || one.tags.length === 0),
      )
      .map(({ id, tags, digests, bytes: size, sharedBytes }) => ({
        name: tags[0] ?? digests[0] ?? id.replace('sha256:', '').slice(0, 12),
        refs: tags.length + digests.length > 0 ? [...tags, ...digests] : [id],
        bytes: Math.max(0, (size ?? 0) - (sharedBytes ?? 0)),
        includesSharedLayers: sharedBytes === null,
      })),
  };
};
