// Secrets and configs: the same calls under two names, and of secrets no value ever comes back.
import { ApiError, grpcError } from './api-error.ts';
import { accessCluster } from './control.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster, Engine, KeptObject, World } from './model.ts';
import { parseFilters, parseVersion } from './query.ts';

type Kind = 'secrets' | 'configs';

const WORDS = {
  secrets: { one: 'secret', most: 512_000, list: 'Secrets', id: 'SecretID' },
  configs: { one: 'config', most: 1_024_000, list: 'Configs', id: 'ConfigID' },
} as const;

const keptOf = (cluster: Cluster, kind: Kind): Map<string, KeptObject> =>
  kind === 'secrets' ? cluster.keptSecrets : cluster.keptConfigs;

const keptJson = (kind: Kind, { id, versionIndex, createdAt, spec }: KeptObject): JsonObject => {
  const { Data, ...open } = spec;
  return {
    ID: id,
    Version: { Index: versionIndex },
    CreatedAt: createdAt,
    UpdatedAt: createdAt,
    Spec: kind === 'secrets' ? open : { ...open, Data },
  };
};

const emit = (world: World, cluster: Cluster, kind: Kind, { id, spec }: KeptObject, action: string): void =>
  publishSwarmEvent(world, cluster, {
    type: WORDS[kind].one,
    action,
    id,
    attributes: { name: getString(spec, 'Name') },
    timeNano: world.nano(),
  });

const findKept = (cluster: Cluster, kind: Kind, ref: string): KeptObject => {
  const kept = keptOf(cluster, kind);
  const found = kept.get(ref) ?? [...kept.values()].find(({ spec }) => getString(spec, 'Name') === ref);
  if (!found) throw new ApiError(404, `${WORDS[kind].one} ${ref} not found`);
  return found;
};

/** GET /secrets, GET /configs. */
export const listKept = async (
  world: World,
  engine: Engine,
  kind: Kind,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const filters = parseFilters(engine.profile, query, ['id', 'label', 'name', 'names']);
  const cluster = await accessCluster(world, engine, 'read');
  return [...keptOf(cluster, kind).values()]
    .filter(({ spec }) =>
      (filters.get('name') ?? ['']).some((name) => getString(spec, 'Name').startsWith(name)),
    )
    .map((kept) => keptJson(kind, kept));
};

/** GET /secrets/{id}, GET /configs/{id}. */
export const inspectKept = async (
  world: World,
  engine: Engine,
  kind: Kind,
  ref: string,
): Promise<JsonObject> => keptJson(kind, findKept(await accessCluster(world, engine, 'read'), kind, ref));

/** POST /secrets/create, POST /configs/create. */
export const createKept = async (
  world: World,
  engine: Engine,
  kind: Kind,
  body: JsonObject,
): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'write');
  const { one, most } = WORDS[kind];
  const name = getString(body, 'Name');
  if (name.length > 64 || !/^[a-zA-Z0-9]+(?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/.test(name))
    throw grpcError(
      'InvalidArgument',
      'invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]',
    );
  const bytes = Buffer.from(getString(body, 'Data'), 'base64').length;
  if (bytes === 0 || bytes >= most)
    throw grpcError('InvalidArgument', `${one} data must be larger than 0 and less than ${most} bytes`);
  const kept = keptOf(cluster, kind);
  if ([...kept.values()].some(({ spec }) => getString(spec, 'Name') === name))
    throw grpcError('AlreadyExists', `${one} ${name} already exists`);
  cluster.index += 1;
  const made = {
    id: generateId(),
    versionIndex: cluster.index,
    createdAt: formatGoTime(world.nano()),
    spec: { ...body, Labels: getObject(body, 'Labels') },
  };
  kept.set(made.id, made);
  emit(world, cluster, kind, made, 'create');
  return { ID: made.id };
};

/** POST /secrets/{id}/update, POST /configs/{id}/update: of labels alone. */
export const updateKept = async (
  world: World,
  engine: Engine,
  kind: Kind,
  ref: string,
  query: URLSearchParams,
  body: JsonObject,
): Promise<void> => {
  const version = parseVersion(query, WORDS[kind].one);
  const cluster = await accessCluster(world, engine, 'write');
  const found = findKept(cluster, kind, ref);
  const { Name, Data } = found.spec;
  if (body.Name !== Name || (body.Data !== undefined && body.Data !== Data))
    throw grpcError('InvalidArgument', 'only updates to Labels are allowed');
  if (version !== found.versionIndex) throw grpcError('Unknown', 'update out of sequence');
  cluster.index += 1;
  const spec = { ...found.spec, Labels: getObject(body, 'Labels') };
  keptOf(cluster, kind).set(found.id, { ...found, versionIndex: cluster.index, spec });
  emit(world, cluster, kind, found, 'update');
};

/** DELETE /secrets/{id}, DELETE /configs/{id}. */
export const deleteKept = async (world: World, engine: Engine, kind: Kind, ref: string): Promise<void> => {
  const cluster = await accessCluster(world, engine, 'write');
  const { one, list, id } = WORDS[kind];
  const found = findKept(cluster, kind, ref);
  const users = [...cluster.services.values()].filter((service) => {
    const used = getObject(getObject(service.spec, 'TaskTemplate'), 'ContainerSpec')[list];
    return Array.isArray(used) && used.some((each) => each[id] === found.id);
  });
  if (users.length > 0) {
    const names = users.map(({ spec }) => getString(spec, 'Name')).join(', ');
    throw grpcError(
      'InvalidArgument',
      `${one} '${getString(found.spec, 'Name')}' is in use by the following service${users.length > 1 ? 's' : ''}: ${names}`,
    );
  }
  cluster.index += 1;
  keptOf(cluster, kind).delete(found.id);
  emit(world, cluster, kind, found, 'remove');
};
