// Creates tasks, writes their status, and starts and stops their containers.

import { emitContainerEvent } from './containers.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getNumber, getObject, getString, getStrings, type JsonObject } from './json-fields.ts';
import { bumpVersion, type Cluster, type Service, type SwarmNode, type Task, type World } from './model.ts';
import { hasRunningContainer, hasSession, runWhen } from './task-reports.ts';

const GRACEFUL_STOP_MS = 400;
const DEFAULT_GRACE_MS = 10_000;
/** The engine waits this long before it signals a task on an overlay network (moby, `defaultGossipConvergeDelay`). */
const GOSSIP_DELAY_MS = 2_000;
/** The observed states that a task never leaves. */
export const TERMINAL_STATES = new Set(['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned']);

const getContainerSpec = (service: Service): JsonObject =>
  getObject(getObject(service.spec, 'TaskTemplate'), 'ContainerSpec');

/** As pid 1 of a container, `sleep` has no SIGTERM handler, so it runs until the grace period is over. */
export const getStopDurationMs = (service: Service | undefined): number => {
  if (!service) return GRACEFUL_STOP_MS;
  const spec = getContainerSpec(service);
  if (getStrings(spec, 'Command')[0] !== 'sleep' || spec.Init === true) return GRACEFUL_STOP_MS;
  return (
    GRACEFUL_STOP_MS +
    (spec.StopGracePeriod === undefined ? DEFAULT_GRACE_MS : getNumber(spec, 'StopGracePeriod') / 1e6)
  );
};

/** Writes a task's status, and leaves its container as it is. */
export const writeTaskStatus = (
  world: World,
  cluster: Cluster,
  task: Task,
  state: string,
  message: string,
  error = '',
): void => {
  task.state = state;
  task.message = message;
  task.error = error;
  task.stateAt = formatGoTime(bumpVersion(world, cluster, task));
};

const startContainer = (world: World, cluster: Cluster, task: Task): void => {
  if (world.outages)
    for (const older of cluster.tasks.values())
      if (older.serviceId === task.serviceId && older.nodeId === task.nodeId && hasRunningContainer(older))
        world.outages.overlaps.push({ cluster, older, newer: task });
  task.startedAt = task.stateAt;
  emitContainerEvent(world, cluster, task, 'start');
};

export const endContainer = (
  world: World,
  cluster: Cluster,
  task: Task,
  at = formatGoTime(world.nano()),
): void => {
  if (!hasRunningContainer(task)) return;
  task.finishedAt = at;
  emitContainerEvent(world, cluster, task, 'die');
};

export const setTaskState: typeof writeTaskStatus = (world, cluster, task, state, message, error) => {
  writeTaskStatus(world, cluster, task, state, message, error);
  if (state === 'running') startContainer(world, cluster, task);
  else endContainer(world, cluster, task, task.stateAt);
};

/** The node learns of the shutdown, stops the container and reports it. The first and the last need a session. */
export const stopTaskOnNode = (world: World, cluster: Cluster, task: Task, report: () => void): void => {
  const service = cluster.services.get(task.serviceId);
  const name = getString(service?.spec ?? {}, 'Name');
  const isConnected = (): boolean => hasSession(world, cluster, task);
  const mayEnd = (): boolean => !world.held.has('taskShutdown') && !world.outages?.blockedStops.has(name);
  runWhen(world, isConnected, () => {
    const { Networks } = task.spec;
    const gossipMs = Array.isArray(Networks) && Networks.length > 0 ? GOSSIP_DELAY_MS : 0;
    const durationMs = world.outages?.stopDurationsMs.get(name) ?? gossipMs + getStopDurationMs(service);
    const endsAtMs = world.clock.nowMs() + durationMs;
    const hasEnded = (): boolean =>
      !hasRunningContainer(task) || (world.clock.nowMs() >= endsAtMs && mayEnd());
    world.clock.after(0, () =>
      runWhen(world, hasEnded, () => {
        endContainer(world, cluster, task);
        runWhen(world, isConnected, report);
      }),
    );
  });
};

/** The managers give up the tasks of a node without knowing whether their containers run. */
export const orphanTasks = (world: World, cluster: Cluster, node: SwarmNode): void => {
  for (const task of cluster.tasks.values())
    if (task.nodeId === node.id && !TERMINAL_STATES.has(task.state))
      writeTaskStatus(world, cluster, task, 'orphaned', task.message);
};

export const createTask = (world: World, cluster: Cluster, service: Service, slot: number): Task => {
  const nano = world.nano();
  const task: Task = {
    id: generateId(),
    createdAt: formatGoTime(nano),
    updatedAt: formatGoTime(nano),
    versionIndex: ++cluster.index,
    serviceId: service.id,
    slot,
    spec: getObject(service.spec, 'TaskTemplate'),
    endpointSpec: getObject(service.spec, 'EndpointSpec'),
    registryAuth: service.registryAuth,
    nodeId: undefined,
    state: 'pending',
    message: 'pending task scheduling',
    error: '',
    stateAt: formatGoTime(nano),
    desiredState: 'running',
    isDelayed: false,
    specVersion: service.specVersion,
    isDropped: false,
    jobIteration: service.jobIteration,
  };
  cluster.tasks.set(task.id, task);
  return task;
};
