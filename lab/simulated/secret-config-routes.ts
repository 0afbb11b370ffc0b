// The routes of secrets and configs. Both have the same endpoints, but the data of a secret is never
// returned.
import { ApiError, grpcError } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getObject, getString, type JsonObject } from './json-fields.ts';
import type { Cluster, Engine, SecretOrConfig, World } from './model.ts';
import { parseFilters, parseVersion } from './query.ts';

type ObjectKind = 'secrets' | 'configs';

const KIND_DETAILS = {
  secrets: { singular: 'secret', maxBytes: 512_000, specField: 'Secrets', id: 'SecretID' },
  configs: { singular: 'config', maxBytes: 1_024_000, specField: 'Configs', id: 'ConfigID' },
} as const;

const getStore = (cluster: Cluster, kind: ObjectKind): Map<string, SecretOrConfig> =>
  kind === 'secrets' ? cluster.secretsById : cluster.configsById;

const toSecretOrConfigJson = (
  kind: ObjectKind,
  { id, versionIndex, createdAt, spec }: SecretOrConfig,
): JsonObject => {
  const { Data, ...specWithoutData } = spec;
  return {
    ID: id,
    Version: { Index: versionIndex },
    CreatedAt: createdAt,
    UpdatedAt: createdAt,
    Spec: kind === 'secrets' ? specWithoutData : { ...specWithoutData, Data },
  };
};

const emit = (
  world: World,
  cluster: Cluster,
  kind: ObjectKind,
  { id, spec }: SecretOrConfig,
  action: string,
): void =>
  publishSwarmEvent(world, cluster, {
    type: KIND_DETAILS[kind].singular,
    action,
    id,
    attributes: { name: getString(spec, 'Name') },
    timeNano: world.nano(),
  });

const requireSecretOrConfig = (cluster: Cluster, kind: ObjectKind, ref: string): SecretOrConfig => {
  const store = getStore(cluster, kind);
  const found = store.get(ref) ?? [...store.values()].find(({ spec }) => getString(spec, 'Name') === ref);
  if (!found) throw new ApiError(404, `${KIND_DETAILS[kind].singular} ${ref} not found`);
  return found;
};

/** GET /secrets, GET /configs. */
export const listSecretsOrConfigs = async (
  world: World,
  engine: Engine,
  kind: ObjectKind,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const filters = parseFilters(engine.profile, query, ['id', 'label', 'name', 'names']);
  const cluster = await accessCluster(world, engine, 'read');
  return [...getStore(cluster, kind).values()]
    .filter(({ spec }) =>
      (filters.get('name') ?? ['']).some((name) => getString(spec, 'Name').startsWith(name)),
    )
    .map((item) => toSecretOrConfigJson(kind, item));
};

/** GET /secrets/{id}, GET /configs/{id}. */
export const inspectSecretOrConfig = async (
  world: World,
  engine: Engine,
  kind: ObjectKind,
  ref: string,
): Promise<JsonObject> =>
  toSecretOrConfigJson(kind, requireSecretOrConfig(await accessCluster(world, engine, 'read'), kind, ref));

/** POST /secrets/create, POST /configs/create. */
export const createSecretOrConfig = async (
  world: World,
  engine: Engine,
  kind: ObjectKind,
  body: JsonObject,
): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'write');
  const { singular, maxBytes } = KIND_DETAILS[kind];
  const name = getString(body, 'Name');
  if (name.length > 64 || !/^[a-zA-Z0-9]+(?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/.test(name))
    throw grpcError(
      'InvalidArgument',
      'invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]',
    );
  const bytes = Buffer.from(getString(body, 'Data'), 'base64').length;
  if (bytes === 0 || bytes >= maxBytes)
    throw grpcError(
      'InvalidArgument',
      `${singular} data must be larger than 0 and less than ${maxBytes} bytes`,
    );
  const store = getStore(cluster, kind);
  if ([...store.values()].some(({ spec }) => getString(spec, 'Name') === name))
    throw grpcError('AlreadyExists', `${singular} ${name} already exists`);
  cluster.index += 1;
  const created = {
    id: generateId(),
    versionIndex: cluster.index,
    createdAt: formatGoTime(world.nano()),
    spec: { ...body, Labels: getObject(body, 'Labels') },
  };
  store.set(created.id, created);
  emit(world, cluster, kind, created, 'create');
  return { ID: created.id };
};

/** POST /secrets/{id}/update, POST /configs/{id}/update. Only labels can be changed. */
export const updateSecretOrConfig = async (
  world: World,
  engine: Engine,
  kind: ObjectKind,
  ref: string,
  query: URLSearchParams,
  body: JsonObject,
): Promise<void> => {
  const version = parseVersion(query, KIND_DETAILS[kind].singular);
  const cluster = await accessCluster(world, engine, 'write');
  const found = requireSecretOrConfig(cluster, kind, ref);
  const { Name, Data } = found.spec;
  // The engine treats empty data as absent.
  if (body.Name !== Name || (body.Data && body.Data !== Data))
    throw grpcError('InvalidArgument', 'only updates to Labels are allowed');
  if (version !== found.versionIndex) throw grpcError('Unknown', 'update out of sequence');
  cluster.index += 1;
  const spec = { ...found.spec, Labels: getObject(body, 'Labels') };
  getStore(cluster, kind).set(found.id, { ...found, versionIndex: cluster.index, spec });
  emit(world, cluster, kind, found, 'update');
};

/** DELETE /secrets/{id}, DELETE /configs/{id}. */
export const deleteSecretOrConfig = async (
  world: World,
  engine: Engine,
  kind: ObjectKind,
  ref: string,
): Promise<void> => {
  const cluster = await accessCluster(world, engine, 'write');
  const { singular, specField, id } = KIND_DETAILS[kind];
  const found = requireSecretOrConfig(cluster, kind, ref);
  const dependentServices = [...cluster.services.values()].filter((service) => {
    const references = getObject(getObject(service.spec, 'TaskTemplate'), 'ContainerSpec')[specField];
    return Array.isArray(references) && references.some((reference) => reference[id] === found.id);
  });
  if (dependentServices.length > 0) {
    const names = dependentServices.map(({ spec }) => getString(spec, 'Name')).join(', ');
    throw grpcError(
      'InvalidArgument',
      `${singular} '${getString(found.spec, 'Name')}' is in use by the following service${dependentServices.length > 1 ? 's' : ''}: ${names}`,
    );
  }
  cluster.index += 1;
  getStore(cluster, kind).delete(found.id);
  emit(world, cluster, kind, found, 'remove');
};
