// GET /services, /tasks and the few service calls that give a drain something to move.
import { withDockerDefaults } from '../../cli/service/with-defaults.ts';
import { ApiError, grpcError } from './api-error.ts';
import { getContainerId, getTaskExitCode } from './containers.ts';
import { accessCluster } from './control.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getObject, getString, type JsonObject } from './json-fields.ts';
import { type Cluster, type Engine, type Service, type Task, touch, type World } from './model.ts';
import { withNetworkIds } from './network-routes.ts';
import { endpointOf, portStatusOf } from './published-ports.ts';
import { parseFilters, parseVersion } from './query.ts';
import { reschedule, stopService } from './schedule.ts';
import { assertAcceptable } from './service-refusals.ts';
import { beginUpdate, isUpToDate, statusOf, tasksByService } from './service-update.ts';

/** An engine stores 1 where a replicated service says nothing. */
const withReplicas = (spec: JsonObject): JsonObject => {
  const mode = getObject(spec, 'Mode');
  const isStored =
    Object.keys(mode).some((key) => key !== 'Replicated') || getObject(mode, 'Replicated').Replicas != null;
  return isStored ? spec : { ...spec, Mode: { Replicated: { Replicas: 1 } } };
};

const nameOf = (service: Service): string => getString(service.spec, 'Name');

const serviceJson = (cluster: Cluster, service: Service): JsonObject => ({
  ID: service.id,
  Version: { Index: service.versionIndex },
  CreatedAt: service.createdAt,
  UpdatedAt: service.updatedAt,
  Spec: service.spec,
  ...(service.previousSpec ? { PreviousSpec: service.previousSpec } : {}),
  Endpoint: endpointOf(cluster, service),
  ...(service.updateStatus ? { UpdateStatus: service.updateStatus } : {}),
});

const desiredStateOf = ({ desiredState, isDelayed }: Task): string =>
  isDelayed && desiredState === 'running' ? 'ready' : desiredState;

const taskJson = (cluster: Cluster, task: Task): JsonObject => ({
  ID: task.id,
  Version: { Index: task.versionIndex },
  CreatedAt: task.createdAt,
  UpdatedAt: task.updatedAt,
  Labels: {},
  Spec: task.spec,
  ServiceID: task.serviceId,
  ...(task.slot > 0 ? { Slot: task.slot } : {}),
  ...(task.nodeId === undefined ? {} : { NodeID: task.nodeId }),
  Status: {
    Timestamp: task.stateAt,
    State: task.state,
    Message: task.message,
    ...(task.error ? { Err: task.error } : {}),
    ...(hadContainer.has(task.state)
      ? { ContainerStatus: { ContainerID: getContainerId(task), PID: 0, ExitCode: getTaskExitCode(task) } }
      : {}),
    PortStatus: task.state === 'running' ? portStatusOf(cluster.services.get(task.serviceId)) : {},
  },
  DesiredState: desiredStateOf(task),
});

/** States of a task in which it has a container, or had one. */
const hadContainer: ReadonlySet<string> = new Set(['running', 'complete', 'shutdown', 'failed']);

const findService = (cluster: Cluster, ref: string): Service => {
  const services = [...cluster.services.values()];
  const found = cluster.services.get(ref) ?? services.find((service) => nameOf(service) === ref);
  if (!found) throw new ApiError(404, `service ${ref} not found`);
  return found;
};

const emit = (world: World, cluster: Cluster, service: Service, action: string): void =>
  publishSwarmEvent(world, cluster, {
    type: 'service',
    action,
    id: service.id,
    attributes: { name: nameOf(service) },
    timeNano: world.nano(),
  });

/** GET /services. */
export const listServices = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const filters = parseFilters(engine.profile, query, ['name', 'id', 'label', 'mode', 'runtime']);
  const cluster = await accessCluster(world, engine, 'read');
  const tasks = query.get('status') === 'true' ? tasksByService(cluster) : null;
  return [...cluster.services.values()]
    .filter((service) =>
      (filters.get('name') ?? [nameOf(service)]).some((name) => nameOf(service).startsWith(name)),
    )
    .filter((service) => (filters.get('id') ?? [service.id]).some((id) => service.id.startsWith(id)))
    .map((service) => ({
      ...serviceJson(cluster, service),
      ...(tasks ? { ServiceStatus: statusOf(cluster, service, tasks.get(service.id) ?? []) } : {}),
    }));
};

/** GET /services/{id}. */
export const inspectService = async (
  world: World,
  engine: Engine,
  ref: string,
  hasDefaults: boolean,
): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'read');
  const service = serviceJson(cluster, findService(cluster, ref));
  return hasDefaults ? withDockerDefaults(service) : service;
};

/** POST /services/create. */
export const createService = async (
  world: World,
  engine: Engine,
  body: JsonObject,
  registryAuth: string,
): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'write');
  const spec = withReplicas(withNetworkIds(cluster, body));
  assertAcceptable(cluster, spec);
  const at = formatGoTime(world.nano());
  const service: Service = {
    id: generateId(),
    createdAt: at,
    updatedAt: at,
    versionIndex: ++cluster.index,
    spec,
    previousSpec: undefined,
    registryAuth,
    previousAuth: '',
    updateStatus: undefined,
    updateStep: 0,
    isPaused: false,
  };
  cluster.services.set(service.id, service);
  emit(world, cluster, service, 'create');
  reschedule(world, cluster, service);
  return { ID: service.id, ...(engine.profile.strictBody ? { Warnings: null } : {}) };
};

/** POST /services/{id}/update: the tasks are replaced by those of the new spec, or with `rollback` of the one before. */
export const updateService = async (
  world: World,
  engine: Engine,
  ref: string,
  query: URLSearchParams,
  body: JsonObject,
  registryAuth: string,
): Promise<JsonObject> => {
  const version = parseVersion(query, 'service');
  const cluster = await accessCluster(world, engine, 'write');
  const service = findService(cluster, ref);
  if (version !== service.versionIndex) throw grpcError('Unknown', 'update out of sequence');
  const isRollback = query.get('rollback') === 'previous';
  const spec = isRollback ? body : withReplicas(withNetworkIds(cluster, body));
  if (!isRollback) assertAcceptable(cluster, spec, service.id);
  const before = service.spec;
  if (isRollback && !service.previousSpec)
    throw grpcError('FailedPrecondition', `service ${service.id} does not have a previous spec`);
  service.spec = isRollback && service.previousSpec ? service.previousSpec : spec;
  service.previousSpec = before;
  // An update without credentials keeps those that it has (moby daemon/cluster/services.go).
  const auth = isRollback ? service.previousAuth : registryAuth || service.registryAuth;
  service.previousAuth = service.registryAuth;
  service.registryAuth = auth;
  touch(world, cluster, service);
  emit(world, cluster, service, 'update');
  beginUpdate(world, cluster, service, isRollback, () => reschedule(world, cluster, service));
  return { Warnings: null };
};

/** DELETE /services/{id}. */
export const deleteService = async (world: World, engine: Engine, ref: string): Promise<void> => {
  const cluster = await accessCluster(world, engine, 'write');
  const service = findService(cluster, ref);
  cluster.services.delete(service.id);
  emit(world, cluster, service, 'remove');
  stopService(world, cluster, service.id);
};

/** GET /tasks. */
export const listTasks = async (
  world: World,
  engine: Engine,
  query: URLSearchParams,
): Promise<JsonObject[]> => {
  const filters = parseFilters(engine.profile, query, [
    'id',
    'name',
    'service',
    'node',
    'label',
    'desired-state',
    '_up-to-date',
    'runtime',
  ]);
  const cluster = await accessCluster(world, engine, 'read');
  // Each is looked up first, and one that is missing ends the request (moby daemon/cluster/tasks.go).
  for (const service of filters.get('service') ?? []) findService(cluster, service);
  const any = (name: string, test: (value: string) => boolean): boolean =>
    filters.get(name)?.some(test) ?? true;
  return [...cluster.tasks.values()]
    .filter((task) => {
      const node = cluster.nodes.get(task.nodeId ?? '');
      const service = cluster.services.get(task.serviceId);
      return (
        any('id', (value) => task.id.startsWith(value)) &&
        any('node', (value) => task.nodeId === value || node?.hostname === value) &&
        any(
          'service',
          (value) => task.serviceId === value || (service && nameOf(service) === value) === true,
        ) &&
        any('desired-state', (value) => desiredStateOf(task) === value) &&
        (!filters.has('_up-to-date') || (service !== undefined && isUpToDate(service, task)))
      );
    })
    .map((task) => taskJson(cluster, task));
};

/** GET /tasks/{id}. */
export const inspectTask = async (world: World, engine: Engine, id: string): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'read');
  const task = cluster.tasks.get(id);
  if (!task) throw new ApiError(404, `task ${id} not found`);
  return taskJson(cluster, task);
};
