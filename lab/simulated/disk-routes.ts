// The routes that list and delete the images, volumes, build cache and exited containers of one machine.
import { createHash } from 'node:crypto';
import { ApiError } from './api-error.ts';
import { findPlainContainer, listContainers } from './containers.ts';
import { getString, type JsonObject } from './json-fields.ts';
import type { Engine, Volume } from './model.ts';
import { parseFilters, parseFlag } from './query.ts';
import { measureVolume } from './volume-files.ts';

export const toImageId = (ref: string): string => `sha256:${createHash('sha256').update(ref).digest('hex')}`;

/** Creates the initial disk contents of a machine. */
export const createDisk = (): Engine['disk'] => ({
  images: new Map([[toImageId('bb:1'), { tags: ['bb:1'], digests: [], bytes: 1_200_000 }]]),
  volumes: new Map(),
  deleted: new Set(),
  cacheBytes: 0,
  capacityBytes: Number.POSITIVE_INFINITY,
});

/**
 * Lists all containers that have not been deleted, with their image. Tasks all use `bb:1`, which never has to
 * be pulled.
 */
const listDiskContainers = (engine: Engine): JsonObject[] =>
  listContainers(engine, new URLSearchParams({ all: 'true' }))
    .filter((container) => !engine.disk.deleted.has(getString(container, 'Id')))
    .map((container) => {
      const [, plain] = findPlainContainer(engine, getString(container, 'Id')) ?? [];
      return { ...container, ImageID: toImageId(plain?.image ?? 'bb:1'), SizeRw: 1_000 };
    });

export const listImages = ({ disk }: Engine): JsonObject[] =>
  [...disk.images].map(([Id, { tags, digests, bytes }]) => ({
    Id,
    RepoTags: tags,
    RepoDigests: digests,
    Size: bytes,
    SharedSize: 0,
    Containers: -1,
  }));

const listVolumeUsers = (engine: Engine, name: string): string[] =>
  listDiskContainers(engine)
    .filter(({ Mounts }) => Array.isArray(Mounts) && Mounts.some((mount) => mount.Name === name))
    .map((container) => getString(container, 'Id'));

export const toVolumeJson = (engine: Engine, Name: string, volume: Volume): JsonObject => ({
  Name,
  Options: volume.options ?? null,
  Labels: volume.labels ?? null,
  Driver: volume.driver ?? 'local',
  CreatedAt: volume.createdAt,
  UsageData: { Size: measureVolume(volume), RefCount: listVolumeUsers(engine, Name).length },
});

export const listVolumes = (engine: Engine, query: URLSearchParams): JsonObject => {
  const dangling = parseFilters(engine.profile, query, ['dangling']).get('dangling');
  return {
    Volumes: [...engine.disk.volumes]
      .filter(
        ([name]) => !dangling || dangling.includes('false') === listVolumeUsers(engine, name).length > 0,
      )
      .map(([name, volume]) => toVolumeJson(engine, name, volume)),
  };
};

export const getDiskUsage = (engine: Engine): JsonObject => ({
  LayersSize: [...engine.disk.images.values()].reduce((sum, { bytes }) => sum + bytes, 0),
  Images: listImages(engine),
  Containers: listDiskContainers(engine),
  Volumes: listVolumes(engine, new URLSearchParams()).Volumes,
  BuildCache:
    engine.disk.cacheBytes === 0 ? [] : [{ Size: engine.disk.cacheBytes, InUse: false, Shared: false }],
});

/** @throws ApiError 404 if the container does not exist, or 409 if it is running. */
export const deleteContainer = (engine: Engine, id: string): undefined => {
  const [name, plain] = findPlainContainer(engine, id) ?? [];
  const found = listDiskContainers(engine).find(
    (container) => getString(container, 'Id') === (plain?.id ?? id) || String(container.Names) === `/${id}`,
  );
  if (!found) throw new ApiError(404, `No such container: ${id}`);
  if (getString(found, 'State') === 'running')
    throw new ApiError(
      409,
      `cannot remove container "${id}": container is running: stop the container before removing or force remove`,
    );
  if (name === undefined) engine.disk.deleted.add(getString(found, 'Id'));
  else engine.containers.delete(name);
};

/**
 * Removes a reference, and deletes the image if it has no tags left.
 * @throws ApiError 404 if the image does not exist, or 409 if a container uses it.
 */
export const deleteImage = (engine: Engine, ref: string): JsonObject[] => {
  const { images } = engine.disk;
  const found = [...images].find(([id, { tags, digests }]) => [id, ...tags, ...digests].includes(ref));
  if (!found) throw new ApiError(404, `No such image: ${ref}`);
  const [id, { tags, digests, bytes }] = found;
  const remaining = {
    tags: tags.filter((tag) => tag !== ref),
    digests: digests.filter((digest) => digest !== ref),
    bytes,
  };
  if (remaining.tags.length > 0) images.set(id, remaining);
  else if (listDiskContainers(engine).some((container) => container.ImageID === id))
    throw new ApiError(409, `conflict: unable to remove repository reference "${ref}" (must force)`);
  else images.delete(id);
  return [{ Untagged: ref }];
};

/** @throws ApiError 404 if the volume does not exist, or 409 if a container refers to it. */
export const deleteVolume = (engine: Engine, name: string): undefined => {
  const users = listVolumeUsers(engine, name);
  if (users.length > 0) throw new ApiError(409, `remove ${name}: volume is in use - [${users.join(', ')}]`);
  if (!engine.disk.volumes.delete(name)) throw new ApiError(404, `get ${name}: no such volume`);
};

export const pruneBuildCache = ({ disk }: Engine): JsonObject => {
  const SpaceReclaimed = disk.cacheBytes;
  disk.cacheBytes = 0;
  return { CachesDeleted: [], SpaceReclaimed };
};

/** Implements GET /containers/json, excluding deleted containers. */
export const listExistingContainers = (engine: Engine, query: URLSearchParams): JsonObject[] => {
  const listed = listContainers(engine, query);
  if (!parseFlag(query, 'all')) return listed;
  const existing = listDiskContainers(engine);
  const ids = new Set(listed.map((container) => getString(container, 'Id')));
  return existing.filter((container) => ids.has(getString(container, 'Id')));
};
