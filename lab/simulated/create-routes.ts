// The routes that create volumes, empty images and containers that are never started.
import { ApiError } from './api-error.ts';
import { generateContainerId, parseVolumeMounts } from './containers.ts';
import { toImageId, toVolumeJson } from './disk-routes.ts';
import { getObject, getString, type JsonObject } from './json-fields.ts';
import type { Engine, World } from './model.ts';

const getStringMap = (body: JsonObject, key: string): Record<string, string> =>
  Object.fromEntries(Object.entries(getObject(body, key)).map(([name, value]) => [name, String(value)]));

/** An existing volume is returned unchanged. */
export const createVolume = (world: World, engine: Engine, body: JsonObject): JsonObject => {
  const name = getString(body, 'Name') || generateContainerId();
  const volume = engine.disk.volumes.get(name) ?? {
    bytes: 0,
    files: new Map(),
    createdAt: world.clock.now().toISOString(),
    labels: getStringMap(body, 'Labels'),
    options: getStringMap(body, 'DriverOpts'),
  };
  engine.disk.volumes.set(name, volume);
  return toVolumeJson(engine, name, volume);
};

/** Ignores the archive in the request. */
export const importImage = ({ disk }: Engine, query: URLSearchParams): JsonObject => {
  if (query.get('fromSrc') !== '-') throw new ApiError(501, 'this engine is simulated and pulls no images');
  const ref = `${query.get('repo')}:${query.get('tag') || 'latest'}`;
  disk.images.set(toImageId(ref), { tags: [ref], digests: [], bytes: 0 });
  return { status: toImageId(ref) };
};

/**
 * Creates the volumes that do not exist.
 * @throws ApiError 404 if the image does not exist, or 409 if the name is taken.
 */
export const createContainer = (
  world: World,
  engine: Engine,
  query: URLSearchParams,
  body: JsonObject,
): JsonObject => {
  const id = generateContainerId();
  const name = query.get('name') ?? id.slice(0, 12);
  const image = getString(body, 'Image');
  if (!engine.disk.images.has(toImageId(image))) throw new ApiError(404, `No such image: ${image}`);
  if (engine.containers.has(name))
    throw new ApiError(409, `Conflict. The container name "/${name}" is already in use`);
  const mounts = parseVolumeMounts(getObject(body, 'HostConfig'));
  for (const { volume } of mounts) createVolume(world, engine, { Name: volume });
  engine.containers.set(name, {
    id,
    image,
    labels: getStringMap(body, 'Labels'),
    mounts,
    startedAt: undefined,
  });
  return { Id: id, Warnings: [] };
};
