// The routes of services and tasks.
import { withDockerDefaults } from '../../cli/service/with-defaults.ts';
import { ApiError, grpcError } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import { isDisplaced } from './constraints.ts';
import { getContainerId, getTaskExitCode } from './containers.ts';
import { publishSwarmEvent } from './events.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getObject, getString, isJsonObject, type JsonObject } from './json-fields.ts';
import { bumpVersion, type Cluster, type Engine, type Service, type Task, type World } from './model.ts';
import { withNetworkIds } from './network-routes.ts';
import { getPortStatus, getServiceEndpoint } from './published-ports.ts';
import { hasLabel, parseFilters, parseVersion } from './query.ts';
import { reschedule, stopService } from './schedule.ts';
import { assertNoServiceConflicts } from './service-conflicts.ts';
import { getServiceStatus, groupTasksByService, isUpToDate, startServiceUpdate } from './service-update.ts';

/** The engine stores 1 replica for a replicated service that does not specify a count. */
const withDefaultReplicas = (spec: JsonObject): JsonObject => {
  const mode = getObject(spec, 'Mode');
  const isComplete =
    Object.keys(mode).some((key) => key !== 'Replicated') || getObject(mode, 'Replicated').Replicas != null;
  return isComplete ? spec : { ...spec, Mode: { Replicated: { Replicas: 1 } } };
};

/** The engine stores no empty list. */
const withoutEmptyConstraints = (spec: JsonObject): JsonObject => {
  const template = getObject(spec, 'TaskTemplate');
  const { Constraints, ...Placement } = getObject(template, 'Placement');
  const isEmpty = Array.isArray(Constraints) && Constraints.length === 0;
  return isEmpty ? { ...spec, TaskTemplate: { ...template, Placement } } : spec;
};

const getServiceName = (service: Service): string => getString(service.spec, 'Name');

/** The engine omits an index of 0. */
const toIterationJson = (index: number): JsonObject => ({ JobIteration: index > 0 ? { Index: index } : {} });

const toServiceJson = (cluster: Cluster, service: Service): JsonObject => ({
  ID: service.id,
  Version: { Index: service.versionIndex },
  CreatedAt: service.createdAt,
  UpdatedAt: service.updatedAt,
  Spec: service.spec,
  ...(service.previousSpec ? { PreviousSpec: service.previousSpec } : {}),
  Endpoint: getServiceEndpoint(cluster, service),
  ...(service.updateStatus ? { UpdateStatus: service.updateStatus } : {}),
  ...(service.jobIteration === undefined
    ? {}
    : { JobStatus: { ...toIterationJson(service.jobIteration), LastExecution: service.updatedAt } }),
});

const getDesiredState = ({ desiredState, isDelayed, jobIteration, state }: Task): string => {
  if (isDelayed && desiredState === 'running') return 'ready';
  const isJobTask = jobIteration !== undefined && (desiredState === 'running' || state === 'complete');
  return isJobTask ? 'complete' : desiredState;
};

/** The states with which a node reports that a container has exited. */
const exitedStates: ReadonlySet<string> = new Set(['complete', 'shutdown', 'failed']);

/** A task that the managers have orphaned or rejected keeps the last report of its node. */
const toContainerStatus = (task: Task): JsonObject => ({
  ContainerID: getContainerId(task),
  PID: exitedStates.has(task.state) ? 0 : 1_000 + Number.parseInt(getContainerId(task).slice(0, 4), 16),
  ExitCode: getTaskExitCode(task),
});

const toTaskJson = (task: Task): JsonObject => ({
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
    ...(exitedStates.has(task.state) || task.startedAt ? { ContainerStatus: toContainerStatus(task) } : {}),
    PortStatus: task.state === 'running' ? getPortStatus(task) : {},
  },
  DesiredState: getDesiredState(task),
  ...(task.jobIteration === undefined ? {} : toIterationJson(task.jobIteration)),
});

const findService = (cluster: Cluster, ref: string): Service => {
  const services = [...cluster.services.values()];
  const found = cluster.services.get(ref) ?? services.find((service) => getServiceName(service) === ref);
  if (!found) throw new ApiError(404, `service ${ref} not found`);
  return found;
};

const emit = (world: World, cluster: Cluster, service: Service, action: string): void =>
  publishSwarmEvent(world, cluster, {
    type: 'service',
    action,
    id: service.id,
    attributes: { name: getServiceName(service) },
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
  const tasks = query.get('status') === 'true' ? groupTasksByService(cluster) : null;
  return [...cluster.services.values()]
    .filter((service) =>
      (filters.get('name') ?? [getServiceName(service)]).some((name) =>
        getServiceName(service).startsWith(name),
      ),
    )
    .filter((service) => (filters.get('id') ?? [service.id]).some((id) => service.id.startsWith(id)))
    .filter(({ spec: { Labels } }) =>
      (filters.get('label') ?? []).every((label) => isJsonObject(Labels) && hasLabel(Labels, label)),
    )
    .map((service) => ({
      ...toServiceJson(cluster, service),
      ...(tasks ? { ServiceStatus: getServiceStatus(cluster, service, tasks.get(service.id) ?? []) } : {}),
    }));
};

/** GET /services/{id}. */
export const inspectService = async (
  world: World,
  engine: Engine,
  ref: string,
  insertDefaults: boolean,
): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'read');
  const service = toServiceJson(cluster, findService(cluster, ref));
  return insertDefaults ? withDockerDefaults(service) : service;
};

/** POST /services/create. */
export const createService = async (
  world: World,
  engine: Engine,
  body: JsonObject,
  registryAuth: string,
): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'write');
  const spec = withDefaultReplicas(withNetworkIds(cluster, body));
  assertNoServiceConflicts(cluster, spec);
  const now = formatGoTime(world.nano());
  const service: Service = {
    id: generateId(),
    createdAt: now,
    updatedAt: now,
    versionIndex: ++cluster.index,
    spec,
    previousSpec: undefined,
    specVersion: 0,
    previousSpecVersion: 0,
    registryAuth,
    previousAuth: '',
    updateStatus: undefined,
    updateStep: 0,
    isPaused: false,
    movingSlots: new Set(),
    nextMoveAtMs: 0,
    jobIteration: Object.entries(getObject(spec, 'Mode')).some(
      ([mode, value]) => mode.endsWith('Job') && value,
    )
      ? 0
      : undefined,
  };
  cluster.services.set(service.id, service);
  emit(world, cluster, service, 'create');
  reschedule(world, cluster, service);
  return { ID: service.id, ...(engine.profile.strictBody ? { Warnings: null } : {}) };
};

/**
 * POST /services/{id}/update. Replaces the tasks according to the new spec, or with `rollback` according to
 * the previous one.
 */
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
  const spec = isRollback
    ? body
    : withoutEmptyConstraints(withDefaultReplicas(withNetworkIds(cluster, body)));
  if (!isRollback) assertNoServiceConflicts(cluster, spec, service.id);
  const before = service.spec;
  if (isRollback && !service.previousSpec)
    throw grpcError('FailedPrecondition', `service ${service.id} does not have a previous spec`);
  service.spec = isRollback && service.previousSpec ? service.previousSpec : spec;
  service.previousSpec = before;
  const specVersion = isRollback ? service.previousSpecVersion : version;
  service.previousSpecVersion = service.specVersion;
  service.specVersion = specVersion;
  // An update without credentials keeps the existing ones (moby daemon/cluster/services.go).
  const storedAuth =
    query.get('registryAuthFrom') === 'previous-spec' ? service.previousAuth : service.registryAuth;
  const auth = isRollback ? service.previousAuth : registryAuth || storedAuth;
  service.previousAuth = service.registryAuth;
  service.registryAuth = auth;
  bumpVersion(world, cluster, service);
  emit(world, cluster, service, 'update');
  startServiceUpdate(world, cluster, service, isRollback, () => reschedule(world, cluster, service));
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
  // Each service is resolved first, and a missing one fails the request (moby daemon/cluster/tasks.go).
  for (const service of filters.get('service') ?? []) findService(cluster, service);
  const matchesAny = (name: string, test: (value: string) => boolean): boolean =>
    filters.get(name)?.some(test) ?? true;
  return [...cluster.tasks.values()]
    .filter((task) => {
      const node = cluster.nodes.get(task.nodeId ?? '');
      const service = cluster.services.get(task.serviceId);
      return (
        matchesAny('id', (value) => task.id.startsWith(value)) &&
        matchesAny('node', (value) => task.nodeId === value || node?.hostname === value) &&
        matchesAny(
          'service',
          (value) => task.serviceId === value || (service && getServiceName(service) === value) === true,
        ) &&
        matchesAny('desired-state', (value) => getDesiredState(task) === value) &&
        (!filters.has('_up-to-date') ||
          (service !== undefined && isUpToDate(service, task) && !isDisplaced(cluster, service, task)))
      );
    })
    .map(toTaskJson);
};

/** GET /tasks/{id}. */
export const inspectTask = async (world: World, engine: Engine, id: string): Promise<JsonObject> => {
  const cluster = await accessCluster(world, engine, 'read');
  const task = cluster.tasks.get(id);
  if (!task) throw new ApiError(404, `task ${id} not found`);
  return toTaskJson(task);
};
