// Simulates a service update: the tasks are replaced, and the update completes, pauses or rolls back.
import { isDisplaced } from './constraints.ts';
import { formatGoTime } from './identifiers.ts';
import { getNumber, getObject, getString, isJsonObject, type JsonObject } from './json-fields.ts';
import type { Cluster, Service, Task, World } from './model.ts';

const CHECK_MS = 200;
/** The default of `Monitor` (swarmkit api/defaults/service.go). */
const MONITOR_MS = 5_000;

const getUpdateConfig = (service: Service, name: 'UpdateConfig' | 'RollbackConfig'): JsonObject =>
  getObject(service.spec, name);
const getMonitorMs = (service: Service, name: 'UpdateConfig' | 'RollbackConfig'): number => {
  const monitor = getNumber(getUpdateConfig(service, name), 'Monitor');
  return monitor === 0 ? MONITOR_MS : monitor / 1e6;
};

/** The engine compares decoded specs, so neither the order of keys nor a null or a missing counter matters. */
const toCanonical = (_: string, value: unknown): unknown =>
  isJsonObject(value)
    ? Object.fromEntries(
        Object.entries(value)
          .filter(([name, item]) => item !== null && !(name === 'ForceUpdate' && item === 0))
          .sort(([a], [b]) => (a < b ? -1 : 1)),
      )
    : value;
/** Clients differ in whether they send empty limits and reservations. */
const toResourcesKey = (template: JsonObject): number[] =>
  ['Limits', 'Reservations'].flatMap((kind) =>
    ['NanoCPUs', 'MemoryBytes', 'Pids'].map((name) =>
      getNumber(getObject(getObject(template, 'Resources'), kind), name),
    ),
  );
const comparisonKeys = new WeakMap<JsonObject, string>();
/** A change of the placement does not replace a task that may still run on its node. */
const toComparisonKey = (template: JsonObject): string => {
  const key =
    comparisonKeys.get(template) ??
    JSON.stringify({ ...template, Placement: null, Resources: toResourcesKey(template) }, toCanonical);
  comparisonKeys.set(template, key);
  return key;
};

const toPlacementKey = ({ Placement }: JsonObject): string =>
  JSON.stringify(Placement ?? null, (name, value) =>
    value === 0 || value?.length === 0 ? undefined : toCanonical(name, value),
  );

const toEndpointKey = ({ Mode, Ports }: JsonObject): string =>
  JSON.stringify([
    Mode || 'vip',
    ...(Array.isArray(Ports) ? Ports : []).map((port) => [
      getNumber(port, 'TargetPort'),
      getNumber(port, 'PublishedPort'),
      getString(port, 'Protocol') || 'tcp',
      getString(port, 'PublishMode') || 'ingress',
    ]),
  ]);

/**
 * Checks whether a task matches the service's current spec, as swarmkit's orchestrator.IsTaskDirty does. A task
 * with another placement must have the same credentials, and its endpoint is not compared.
 */
export const isUpToDate = (service: Service, task: Task): boolean => {
  const template = getObject(service.spec, 'TaskTemplate');
  if (task.jobIteration !== service.jobIteration) return false;
  if (task.spec === template) return true;
  if (toComparisonKey(task.spec) !== toComparisonKey(template)) return false;
  return toPlacementKey(task.spec) === toPlacementKey(template)
    ? toEndpointKey(task.endpointSpec) === toEndpointKey(getObject(service.spec, 'EndpointSpec'))
    : task.registryAuth === service.registryAuth;
};

export const isGlobal = ({ spec }: Service): boolean =>
  Object.entries(getObject(spec, 'Mode')).some(
    ([mode, value]) => mode.startsWith('Global') && isJsonObject(value),
  );

export const groupTasksByService = (cluster: Cluster): Map<string, Task[]> => {
  const groups = new Map<string, Task[]>();
  for (const task of cluster.tasks.values()) {
    const group = groups.get(task.serviceId);
    if (group) group.push(task);
    else groups.set(task.serviceId, [task]);
  }
  return groups;
};
const listServiceTasks = (cluster: Cluster, service: Service): Task[] =>
  groupTasksByService(cluster).get(service.id) ?? [];

const setUpdateStatus = (
  world: World,
  service: Service,
  state: string,
  message: string,
  isCompleted: boolean,
): void => {
  const now = formatGoTime(world.nano());
  service.updateStatus = {
    StartedAt: now,
    ...service.updateStatus,
    State: state,
    Message: message,
    ...(isCompleted ? { CompletedAt: now } : {}),
  };
};

/** Watches an update until all new tasks have run for the monitoring period, or one of them has failed. */
const monitorUpdate = (
  world: World,
  cluster: Cluster,
  service: Service,
  step: number,
  reconcile: () => void,
): void => {
  let runningSince: number | undefined;
  const hasEnded = ({ state }: Task): boolean => ['rejected', 'failed', 'complete'].includes(state);
  const earlierTasks = new Set(listServiceTasks(cluster, service).filter(hasEnded));
  const poll = (): void => {
    if (service.updateStep !== step || !cluster.services.has(service.id)) return;
    const isRollback = getString(service.updateStatus ?? {}, 'State') === 'rollback_started';
    const updatedTasks = listServiceTasks(cluster, service).filter((task) => isUpToDate(service, task));
    // Swarm counts a task that exits with code 0 as a failure too.
    const failed = updatedTasks.find((task) => hasEnded(task) && !earlierTasks.has(task));
    const config = getUpdateConfig(service, isRollback ? 'RollbackConfig' : 'UpdateConfig');
    if (failed && getString(config, 'FailureAction') !== 'continue') {
      handleUpdateFailure(world, cluster, service, failed, isRollback, reconcile);
      return;
    }
    if (service.movingSlots.size > 0 || updatedTasks.some((task) => isDisplaced(cluster, service, task)))
      reconcile();
    const desiredTasks = listServiceTasks(cluster, service).filter(
      ({ desiredState }) => desiredState === 'running',
    );
    const isDone =
      !desiredTasks.some((task) => isDisplaced(cluster, service, task)) &&
      desiredTasks.length >= getNumber(getServiceStatus(cluster, service), 'DesiredTasks') &&
      desiredTasks.every((task) => isUpToDate(service, task) && task.state === 'running');
    const now = world.clock.nowMs();
    if (!isDone && !failed) runningSince = undefined;
    else runningSince ??= now;
    if (
      runningSince !== undefined &&
      now - runningSince >= getMonitorMs(service, isRollback ? 'RollbackConfig' : 'UpdateConfig')
    ) {
      setUpdateStatus(
        world,
        service,
        isRollback ? 'rollback_completed' : 'completed',
        isRollback ? 'rollback completed' : 'update completed',
        true,
      );
      return;
    }
    world.clock.after(CHECK_MS, poll);
  };
  world.clock.after(CHECK_MS, poll);
};

const handleUpdateFailure = (
  world: World,
  cluster: Cluster,
  service: Service,
  task: Task,
  isRollback: boolean,
  reconcile: () => void,
): void => {
  const config = getUpdateConfig(service, isRollback ? 'RollbackConfig' : 'UpdateConfig');
  const action = getString(config, 'FailureAction') || 'pause';
  if (action === 'rollback' && !isRollback && service.previousSpec) {
    service.spec = service.previousSpec;
    service.specVersion = service.previousSpecVersion;
    service.registryAuth = service.previousAuth;
    service.previousSpec = undefined;
    setUpdateStatus(
      world,
      service,
      'rollback_started',
      `update rolled back due to failure or early termination of task ${task.id}`,
      false,
    );
    service.updateStep += 1;
    reconcile();
    monitorUpdate(world, cluster, service, service.updateStep, reconcile);
    return;
  }
  service.isPaused = true;
  setUpdateStatus(
    world,
    service,
    isRollback ? 'rollback_paused' : 'paused',
    `${isRollback ? 'rollback' : 'update'} paused due to failure or early termination of task ${task.id}`,
    false,
  );
};

const toSchedulingKey = (spec: JsonObject): string => toPlacementKey(getObject(spec, 'TaskTemplate'));

/** Swarm replaces a task without a node if its placement changes. The simulation reuses the task. */
const renewWaitingTasks = (service: Service, tasks: readonly Task[]): void => {
  if (toSchedulingKey(service.spec) === toSchedulingKey(service.previousSpec ?? {})) return;
  for (const task of tasks.filter(({ nodeId }) => nodeId === undefined)) {
    task.specVersion = service.specVersion;
    task.isDropped = false;
  }
};

/**
 * Must be called after the service's spec has changed.
 * @param reconcile reconciles the tasks with the spec.
 */
export const startServiceUpdate = (
  world: World,
  cluster: Cluster,
  service: Service,
  isRollback: boolean,
  reconcile: () => void,
): void => {
  service.updateStep += 1;
  service.isPaused = false;
  service.movingSlots.clear();
  service.nextMoveAtMs = 0;
  service.updateStatus = undefined;
  if (service.jobIteration !== undefined) {
    service.jobIteration += 1;
    // Jobs have no updater, so this state never changes.
    if (isRollback) setUpdateStatus(world, service, 'rollback_started', 'manually requested rollback', false);
    reconcile();
    return;
  }
  const tasks = listServiceTasks(cluster, service);
  renewWaitingTasks(service, tasks);
  const newestTasks = new Set(new Map(tasks.map((task) => [task.slot || task.nodeId, task])).values());
  const dirty = tasks.some(
    (task) =>
      (task.desiredState === 'running' || (task.state === 'complete' && newestTasks.has(task))) &&
      (!isUpToDate(service, task) || isDisplaced(cluster, service, task)),
  );
  if (isRollback) setUpdateStatus(world, service, 'rollback_started', 'manually requested rollback', false);
  else if (dirty) setUpdateStatus(world, service, 'updating', 'update in progress', false);
  reconcile();
  if (isRollback || dirty) monitorUpdate(world, cluster, service, service.updateStep, reconcile);
};

/**
 * Returns the total number of slots of a service and how many of them run concurrently. It does not apply to
 * global services.
 */
export const getServiceSlots = ({ spec }: Service): { total: number; concurrent: number; isJob: boolean } => {
  const { Replicated, ReplicatedJob } = getObject(spec, 'Mode');
  const isJob = isJsonObject(ReplicatedJob);
  const mode = isJob ? ReplicatedJob : isJsonObject(Replicated) ? Replicated : {};
  const getNumberOrOne = (name: string): number => (mode[name] === undefined ? 1 : getNumber(mode, name));
  const total = getNumberOrOne(isJob ? 'TotalCompletions' : 'Replicas');
  return { total, concurrent: isJob ? getNumberOrOne('MaxConcurrent') : total, isJob };
};

/** Returns the `ServiceStatus` of GET /services?status=true. */
export const getServiceStatus = (
  cluster: Cluster,
  service: Service,
  tasks: readonly Task[] = listServiceTasks(cluster, service),
): JsonObject => {
  return {
    RunningTasks: tasks.filter(({ state }) => state === 'running').length,
    DesiredTasks: isGlobal(service)
      ? tasks.filter(({ desiredState, isDelayed }) => desiredState === 'running' && !isDelayed).length
      : getServiceSlots(service).concurrent,
    CompletedTasks:
      service.jobIteration !== undefined
        ? tasks.filter((task) => task.state === 'complete' && isUpToDate(service, task)).length
        : 0,
  };
};
