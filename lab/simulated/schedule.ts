// A simplified orchestrator and scheduler. It spreads services over nodes, moves tasks off drained nodes and
// enforces constraints.

import { isDisplaced, meetsConstraints } from './constraints.ts';
import { emitContainerEvent, getContainerId, parseVolumeMounts, requireRunningTask } from './containers.ts';
import { createVolume } from './create-routes.ts';
import { exitsOnSigterm, predictExit, predictUnhealthyMs } from './exit-code.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getNumber, getObject, getString, getStrings, type JsonObject } from './json-fields.ts';
import {
  bumpVersion,
  type Cluster,
  type Engine,
  findNodeEngine,
  type Service,
  type SwarmNode,
  type Task,
  type World,
} from './model.ts';
import { hasAddressFor } from './network-routes.ts';
import { scheduleTransition } from './postpone.ts';
import { canPull } from './registry.ts';
import { getServiceSlots, groupTasksByService, isGlobal, isUpToDate } from './service-update.ts';
import { resizeSlots } from './slots.ts';
import { hasRunningContainer, hasSession, runWhen } from './task-reports.ts';

const START_MS = 700;
const GRACEFUL_STOP_MS = 400;
const DEFAULT_GRACE_MS = 10_000;
const RESTART_DELAY_MS = 1_000;
/** The default of `RestartPolicy.Delay`. */
const DEFAULT_POLICY_DELAY_MS = 5_000;
/** How long a replacement waits for the old task (swarmkit orchestrator/restart, `defaultOldTaskTimeout`). */
const OLD_TASK_TIMEOUT_MS = 60_000;
/** The engine waits this long before it signals a task on an overlay network (moby, `defaultGossipConvergeDelay`). */
const GOSSIP_DELAY_MS = 2_000;
const UNHEALTHY_ERROR = 'task: non-zero exit (137): dockerexec: unhealthy container';
const SELF_EXITED_STATES = new Set(['complete', 'failed', 'rejected']);
/** The observed states that a task never leaves. */
const TERMINAL_STATES = new Set(['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned']);

const getContainerSpec = (service: Service): JsonObject =>
  getObject(getObject(service.spec, 'TaskTemplate'), 'ContainerSpec');

/** As pid 1 of a container, `sleep` has no SIGTERM handler, so it runs until the grace period is over. */
const getStopDurationMs = (service: Service | undefined): number => {
  if (!service) return GRACEFUL_STOP_MS;
  const spec = getContainerSpec(service);
  if (getStrings(spec, 'Command')[0] !== 'sleep' || spec.Init === true) return GRACEFUL_STOP_MS;
  return (
    GRACEFUL_STOP_MS +
    (spec.StopGracePeriod === undefined ? DEFAULT_GRACE_MS : getNumber(spec, 'StopGracePeriod') / 1e6)
  );
};

/** A node that is Unknown after an election keeps its tasks (swarmkit orchestrator/task.go, InvalidNode). */
const canKeepRunningOn = (service: Service, node: SwarmNode): boolean =>
  node.state !== 'down' && node.spec.Availability !== 'drain' && meetsConstraints(service, node);

const canStartOn = (service: Service, node: SwarmNode): boolean =>
  canKeepRunningOn(service, node) && node.state === 'ready' && node.spec.Availability === 'active';

/** Writes a task's status, and leaves its container as it is. */
const writeTaskStatus = (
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

const endContainer = (world: World, cluster: Cluster, task: Task, at = formatGoTime(world.nano())): void => {
  if (!hasRunningContainer(task)) return;
  task.finishedAt = at;
  emitContainerEvent(world, cluster, task, 'die');
};

const setTaskState: typeof writeTaskStatus = (world, cluster, task, state, message, error) => {
  writeTaskStatus(world, cluster, task, state, message, error);
  if (state === 'running') startContainer(world, cluster, task);
  else endContainer(world, cluster, task, task.stateAt);
};

/** The node learns of the shutdown, stops the container and reports it. The first and the last need a session. */
const stopTaskOnNode = (world: World, cluster: Cluster, task: Task, report: () => void): void => {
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

const stopTask = (world: World, cluster: Cluster, task: Task): void => {
  task.desiredState = 'shutdown';
  bumpVersion(world, cluster, task);
  const engine = task.nodeId === undefined ? undefined : findNodeEngine(world, cluster, task.nodeId);
  if (task.nodeId === undefined || !engine) {
    setTaskState(world, cluster, task, task.nodeId === undefined ? 'shutdown' : 'orphaned', 'shutdown');
    return;
  }
  const finishShutdown = (): void => {
    if (TERMINAL_STATES.has(task.state) || !cluster.tasks.has(task.id)) return;
    // An offline engine stops the task when it returns.
    if (engine.process !== 'running') {
      world.clock.after(getStopDurationMs(cluster.services.get(task.serviceId)), finishShutdown);
      return;
    }
    setTaskState(world, cluster, task, 'shutdown', 'shutdown');
    world.clock.after(RESTART_DELAY_MS, () => reschedule(world, cluster));
    if (!cluster.services.has(task.serviceId)) cluster.tasks.delete(task.id);
  };
  const durationMs = getStopDurationMs(cluster.services.get(task.serviceId));
  if (world.outages) stopTaskOnNode(world, cluster, task, finishShutdown);
  else scheduleTransition(world, 'taskShutdown', durationMs, finishShutdown);
};

/** The managers give up the tasks of a node without knowing whether their containers run. */
export const orphanTasks = (world: World, cluster: Cluster, node: SwarmNode): void => {
  for (const task of cluster.tasks.values())
    if (task.nodeId === node.id && !TERMINAL_STATES.has(task.state))
      writeTaskStatus(world, cluster, task, 'orphaned', task.message);
};

/** The task counts as ended at once, while its container still runs (swarmkit orchestrator/constraintenforcer). */
const rejectTask = (world: World, cluster: Cluster, task: Task): void => {
  const error = 'assigned node no longer meets constraints';
  writeTaskStatus(world, cluster, task, 'rejected', 'task rejected by constraint enforcer', error);
  stopTask(world, cluster, task);
};

/** Handles a task that exited by itself. The restart policy decides what happens next. */
const endTask = (
  world: World,
  cluster: Cluster,
  task: Task,
  state: 'complete' | 'failed',
  message: string,
  error?: string,
): void => {
  setTaskState(world, cluster, task, state, message, error);
  task.desiredState = 'shutdown';
  world.clock.after(0, () => reschedule(world, cluster));
};

/** No container survives a restart of its engine. Without `world.outages`, a task that should run is spared. */
export const endContainersOfRestart = (world: World, cluster: Cluster, nodeId: string): void => {
  for (const task of cluster.tasks.values()) {
    if (task.nodeId !== nodeId || !hasRunningContainer(task)) continue;
    const isDesired = (): boolean => task.desiredState === 'running';
    if (isDesired() && !world.outages) continue;
    endContainer(world, cluster, task);
    runWhen(
      world,
      () => !isDesired() || hasSession(world, cluster, task),
      () => {
        if (isDesired()) endTask(world, cluster, task, 'failed', 'started', 'task: non-zero exit (255)');
      },
    );
  }
};

/** POST /containers/{id}/kill. */
export const killContainer = (world: World, engine: Engine, id: string, signal: string | null): void => {
  const task = requireRunningTask(engine, id);
  const cluster = engine.membership?.cluster;
  if (!cluster) return;
  if (world.outages && task.desiredState !== 'running') endContainer(world, cluster, task);
  else if (/^(?:(?:SIG)?TERM|15)$/i.test(signal ?? '') && exitsOnSigterm(task.spec))
    endTask(world, cluster, task, 'complete', 'finished');
  else endTask(world, cluster, task, 'failed', 'started', 'task: non-zero exit (137)');
};

/** @param delayMs the delay of the restart policy, which the task spends waiting on its node. */
const startTask = (world: World, cluster: Cluster, task: Task, node: SwarmNode, delayMs = 0): void => {
  task.nodeId = node.id;
  task.isDelayed ||= delayMs > 0;
  const waitingState = task.isDelayed ? 'ready' : 'assigned';
  const isStillDesired = (state: string): boolean => task.state === state && task.desiredState === 'running';
  setTaskState(world, cluster, task, waitingState, 'scheduler assigned task to node');
  let isPulled = false;
  const pullImage = (): void => {
    if (isPulled) return;
    isPulled = true;
    const image = getString(getObject(task.spec, 'ContainerSpec'), 'Image');
    const service = cluster.services.get(task.serviceId);
    if (!isStillDesired(waitingState)) return;
    // The image is pulled before the delay is over.
    const error = canPull(image, service?.registryAuth ?? '')
      ? (findNodeEngine(world, cluster, node.id)?.taskError ??
        world.rejections.get(getString(service?.spec ?? {}, 'Name'))?.shift())
      : `No such image: ${image}`;
    if (error) setTaskState(world, cluster, task, 'rejected', 'preparing', error);
  };
  world.clock.after(START_MS, pullImage);
  const start = (): void => {
    // On a busy machine, timers of different lengths can fire out of order.
    pullImage();
    task.isDelayed = false;
    if (delayMs > 0 && node.spec.Availability === 'drain') reschedule(world, cluster);
    if (isStillDesired('rejected')) {
      task.desiredState = 'shutdown';
      reschedule(world, cluster);
    }
    if (!isStillDesired(waitingState)) return;
    const unhealthyMs = predictUnhealthyMs(task.spec);
    if (unhealthyMs !== null) {
      setTaskState(world, cluster, task, 'starting', 'starting');
      world.clock.after(unhealthyMs, () => {
        if (!isStillDesired('starting')) return;
        // The container is stopped like any other, and an exit code of 0 leaves no trace of the cause.
        if (exitsOnSigterm(task.spec)) endTask(world, cluster, task, 'complete', 'finished');
        else endTask(world, cluster, task, 'failed', 'starting', UNHEALTHY_ERROR);
      });
      return;
    }
    const engine = findNodeEngine(world, cluster, node.id);
    for (const { volume } of parseVolumeMounts(getObject(task.spec, 'ContainerSpec')))
      if (engine && (volume === '' || world.createsTaskVolumes))
        createVolume(world, engine, { Name: volume || getContainerId(task) });
    setTaskState(world, cluster, task, 'running', 'started');
    const exit = predictExit(cluster, task.spec);
    if (exit === null) return;
    const end = (): void => {
      if (!isStillDesired('running')) return;
      if (exit.code === 0) endTask(world, cluster, task, 'complete', 'finished');
      else endTask(world, cluster, task, 'failed', 'started', `task: non-zero exit (${exit.code})`);
    };
    if (exit.afterMs === 0) end();
    else world.clock.after(exit.afterMs, end);
  };
  // A delay that is not this function's own ends in `delayStart`.
  const mayStart = (): boolean =>
    !world.outages ||
    task.desiredState !== 'running' ||
    ((delayMs > 0 || !task.isDelayed) && hasSession(world, cluster, task));
  world.clock.after(START_MS + delayMs, () => runWhen(world, mayStart, start));
};

const countTasksByNode = (cluster: Cluster, service?: Service): Map<string | undefined, number> => {
  const counts = new Map<string | undefined, number>();
  for (const { nodeId, serviceId, desiredState } of cluster.tasks.values())
    if (desiredState === 'running' && (!service || service.id === serviceId))
      counts.set(nodeId, (counts.get(nodeId) ?? 0) + 1);
  return counts;
};

const formatNodeCount = (count: number): string => `${count} node${count === 1 ? '' : 's'}`;

const formatSchedulingError = (cluster: Cluster, fullCount: number): string => {
  const nodes = [...cluster.nodes.values()];
  const availableCount = nodes.filter(
    (node) => node.state === 'ready' && node.spec.Availability === 'active',
  ).length;
  const reasons = [
    ...(nodes.length > availableCount
      ? [`${formatNodeCount(nodes.length - availableCount)} not available for new tasks`]
      : []),
    ...(availableCount > fullCount
      ? [`scheduling constraints not satisfied on ${formatNodeCount(availableCount - fullCount)}`]
      : []),
    ...(fullCount > 0 ? ['max replicas per node limit exceed'] : []),
  ];
  return `no suitable node (${reasons.join('; ')})`;
};

const placeTask = (world: World, cluster: Cluster, service: Service, task: Task, delayMs = 0): void => {
  // The allocator runs before the scheduler and reports no error.
  if (!hasAddressFor(cluster, task)) {
    setTaskState(world, cluster, task, 'new', 'created');
    return;
  }
  const totalCounts = countTasksByNode(cluster);
  const replicaCounts = countTasksByNode(cluster, service);
  const toOrder = ({ id, address }: SwarmNode): string => (world.placesByAddress ? address : id);
  // The tasks of other services only break a tie (swarmkit scheduler/scheduler.go, `nodeLess`).
  const candidates = [...cluster.nodes.values()]
    .filter((node) => canStartOn(service, node))
    .map((node) => ({
      node,
      replicas: replicaCounts.get(node.id) ?? 0,
      total: totalCounts.get(node.id) ?? 0,
    }))
    .sort(
      (a, b) => a.replicas - b.replicas || a.total - b.total || (toOrder(a.node) < toOrder(b.node) ? -1 : 1),
    );
  const limit = getNumber(getObject(getObject(service.spec, 'TaskTemplate'), 'Placement'), 'MaxReplicas');
  const best = candidates.find(({ replicas }) => limit === 0 || replicas < limit);
  if (best) startTask(world, cluster, task, best.node, delayMs);
  else if (task.error === '') {
    const error = formatSchedulingError(cluster, candidates.length);
    setTaskState(world, cluster, task, 'pending', 'pending task scheduling', error);
  }
};

const createTask = (world: World, cluster: Cluster, service: Service, slot: number): Task => {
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

const isStopping = (cluster: Cluster, task: Task): boolean =>
  task.desiredState !== 'running' &&
  !task.isLost &&
  !TERMINAL_STATES.has(task.state) &&
  cluster.nodes.get(task.nodeId ?? '')?.state === 'ready';

/**
 * Returns the delay until the next task of a slot or node may start, or null if there is no restart (swarmkit
 * orchestrator/restart/restart.go).
 */
const getRestartDelayMs = (service: Service, history: readonly Task[]): number | null => {
  const last = history.at(-1);
  // The replacement of a lost replica is a restart too, and uses up an attempt.
  const exited = history.filter(
    (task) =>
      (SELF_EXITED_STATES.has(task.state) || (task.isLost && task.slot > 0)) && isUpToDate(service, task),
  );
  if (last === undefined || !exited.includes(last)) return 0;
  const policy = getObject(getObject(service.spec, 'TaskTemplate'), 'RestartPolicy');
  const condition = getString(policy, 'Condition') || 'any';
  const isDone =
    last.state === 'complete' && (condition === 'on-failure' || service.jobIteration !== undefined);
  if (condition === 'none' || isDone) return null;
  const maxAttempts = getNumber(policy, 'MaxAttempts');
  if (maxAttempts > 0 && exited.length > maxAttempts) return null;
  return policy.Delay === undefined ? DEFAULT_POLICY_DELAY_MS : getNumber(policy, 'Delay') / 1e6;
};

/** The delay also runs while the task is pending (swarmkit orchestrator/restart, `DelayStart`). */
const delayStart = (
  world: World,
  cluster: Cluster,
  task: Task,
  delayMs: number,
  old: Task | undefined,
): void => {
  const createdAtMs = world.clock.nowMs();
  const isDue = (): boolean => {
    const waitedMs = world.clock.nowMs() - createdAtMs;
    return waitedMs >= delayMs && (!old || !isStopping(cluster, old) || waitedMs >= OLD_TASK_TIMEOUT_MS);
  };
  task.isDelayed = true;
  runWhen(world, isDue, () => {
    task.isDelayed = false;
    if (task.desiredState === 'running') bumpVersion(world, cluster, task);
  });
};

/** Whether the task keeps running until the update policy replaces it. */
const awaitsReplacement = (world: World, cluster: Cluster, service: Service, task: Task): boolean =>
  isDisplaced(cluster, service, task) ||
  (world.outages !== undefined &&
    getString(getObject(service.spec, 'UpdateConfig'), 'Order') === 'start-first' &&
    task.slot > 0 &&
    task.state === 'running' &&
    task.desiredState === 'running' &&
    !isUpToDate(service, task));

const fillSlots = (world: World, cluster: Cluster, service: Service, tasks: readonly Task[]): void => {
  service.slots = resizeSlots([...(service.slots ?? [])], getServiceSlots(service).total, tasks);
  for (const task of tasks.filter(({ slot }) => !service.slots?.has(slot))) {
    if (task.desiredState === 'running') stopTask(world, cluster, task);
    // Swarm removes the ended task of a slot that it gives up, so that scaling up runs the service again.
    else if (SELF_EXITED_STATES.has(task.state) && task.jobIteration === undefined)
      cluster.tasks.delete(task.id);
  }
  for (const slot of service.slots) {
    const history = tasks.filter((task) => task.slot === slot);
    const [running, surplus] = history.filter((task) => task.desiredState === 'running');
    if (running && surplus && !awaitsReplacement(world, cluster, service, running))
      stopTask(world, cluster, surplus);
    for (const task of [running, surplus])
      if (task?.desiredState === 'running' && ['pending', 'new'].includes(task.state) && !task.isDropped)
        placeTask(world, cluster, service, task);
    // The replacement starts only after the old task has stopped, unless its node is lost.
    if (running || (!world.outages && history.some((task) => isStopping(cluster, task)))) continue;
    const delayMs = getRestartDelayMs(service, history);
    if (delayMs === null) continue;
    const replacement = createTask(world, cluster, service, slot);
    if (world.outages) delayStart(world, cluster, replacement, delayMs, history.at(-1));
    placeTask(world, cluster, service, replacement, world.outages ? 0 : delayMs);
  }
};

/** Replaces displaced tasks by the update policy. The simulation replaces all other outdated tasks at once. */
const replaceDisplacedTasks = (world: World, cluster: Cluster, service: Service, tasks: Task[]): void => {
  const config = getObject(service.spec, 'UpdateConfig');
  const listDesired = (slot: number): Task[] =>
    tasks.filter((task) => task.slot === slot && task.desiredState === 'running');
  for (const slot of service.movingSlots) {
    const [old, replacement = old] = listDesired(slot);
    if (!old || replacement?.state !== 'running' || awaitsReplacement(world, cluster, service, replacement))
      continue;
    if (old !== replacement) stopTask(world, cluster, old);
    service.movingSlots.delete(slot);
    service.nextMoveAtMs = world.clock.nowMs() + getNumber(config, 'Delay') / 1e6;
  }
  if (service.movingSlots.size > 0 || world.clock.nowMs() < service.nextMoveAtMs) return;
  const displaced = tasks.filter((task) => awaitsReplacement(world, cluster, service, task));
  const parallelism = config.Parallelism === undefined ? 1 : getNumber(config, 'Parallelism');
  for (const task of displaced.slice(0, parallelism || displaced.length)) {
    service.movingSlots.add(task.slot);
    if (getString(config, 'Order') !== 'start-first') stopTask(world, cluster, task);
    else if (listDesired(task.slot).length === 1)
      placeTask(world, cluster, service, createTask(world, cluster, service, task.slot));
  }
};

const fillNodes = (world: World, cluster: Cluster, service: Service, tasks: readonly Task[]): void => {
  for (const node of cluster.nodes.values()) {
    if (!canStartOn(service, node)) continue;
    const history = tasks.filter((task) => task.nodeId === node.id);
    if (history.some((task) => task.desiredState === 'running' || isStopping(cluster, task))) continue;
    const delayMs = getRestartDelayMs(service, history);
    if (delayMs !== null) startTask(world, cluster, createTask(world, cluster, service, 0), node, delayMs);
  }
};

/** The scheduler does not retry a task that is older than its service's spec (swarmkit scheduler, `noSuitableNode`). */
const dropOlderTasks = (service: Service, tasks: readonly Task[]): void => {
  for (const task of tasks)
    if (task.state === 'pending' && task.specVersion < service.specVersion) task.isDropped = true;
};

/**
 * Reconciles the tasks with the services and nodes. Must be called after every change of either.
 * @param changedService limits the work to this service if nothing else has changed.
 */
export const reschedule = (world: World, cluster: Cluster, changedService?: Service): void => {
  if (cluster.services.size === 0 && cluster.tasks.size === 0) return;
  const tasksByServiceId = groupTasksByService(cluster);
  for (const service of changedService ? [changedService] : cluster.services.values()) {
    const tasks = tasksByServiceId.get(service.id) ?? [];
    for (const task of tasks) {
      if (task.desiredState !== 'running') continue;
      const isOutdated = !service.isPaused && !isUpToDate(service, task);
      if (task.nodeId === undefined) {
        if (isOutdated) stopTask(world, cluster, task);
        continue;
      }
      const node = cluster.nodes.get(task.nodeId);
      // The orchestrator of jobs does not react to a drain (swarmkit orchestrator/jobs/orchestrator.go).
      const isJobOnDrainedNode =
        task.jobIteration !== undefined && node?.spec.Availability === 'drain' && node.state !== 'down';
      // A restart waits for the delay of the task that it replaces (swarmkit orchestrator/restart, `waitRestart`).
      const waitsOnDrainedNode = task.isDelayed && !isGlobal(service) && node?.spec.Availability === 'drain';
      const mayStay =
        node &&
        (canKeepRunningOn(service, node) ||
          isDisplaced(cluster, service, task) ||
          isJobOnDrainedNode ||
          waitsOnDrainedNode);
      if (mayStay && (!isOutdated || (world.outages && awaitsReplacement(world, cluster, service, task))))
        continue;
      if (world.outages && node?.state === 'down') task.isLost = true;
      // The constraint enforcer reacts to the write of an active node, not of a service.
      const isEnforced = !mayStay && !changedService && node?.spec.Availability === 'active';
      if (world.outages && isEnforced && !task.isLost) rejectTask(world, cluster, task);
      else stopTask(world, cluster, task);
    }
    if (!service.isPaused) replaceDisplacedTasks(world, cluster, service, tasks);
    if (isGlobal(service)) fillNodes(world, cluster, service, tasks);
    else fillSlots(world, cluster, service, tasks);
    // The write of a service does not wake the scheduler.
    if (!changedService) dropOlderTasks(service, tasks);
  }
};

/** Stops all tasks of a service that was removed. */
export const stopService = (world: World, cluster: Cluster, serviceId: string): void => {
  for (const task of cluster.tasks.values()) {
    if (task.serviceId !== serviceId) continue;
    if (TERMINAL_STATES.has(task.state) || task.nodeId === undefined) cluster.tasks.delete(task.id);
    else stopTask(world, cluster, task);
  }
};
