// A simplified orchestrator. It spreads services over nodes, moves tasks off drained nodes and
// enforces constraints.

import { isDisplaced } from './constraints.ts';
import { requireRunningTask } from './containers.ts';
import { exitsOnSigterm, predictExit, predictUnhealthyMs } from './exit-code.ts';
import { getNumber, getObject, getString } from './json-fields.ts';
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
import { canKeepRunningOn, canStartOn, chooseNode, createMemoryFilter, dropOlderTasks } from './placement.ts';
import { scheduleTransition } from './postpone.ts';
import { createTaskVolumes, findRejection, startPull } from './prepare-task.ts';
import {
  awaitsReplacement,
  delayStart,
  getRestartDelayMs,
  isStopping,
  SELF_EXITED_STATES,
} from './restart-policy.ts';
import { getServiceSlots, groupTasksByService, isGlobal, isUpToDate } from './service-update.ts';
import { resizeSlots } from './slots.ts';
import { hasRunningContainer, hasSession, runWhen } from './task-reports.ts';
import {
  createTask,
  endContainer,
  getStopDurationMs,
  setTaskState,
  stopTaskOnNode,
  TERMINAL_STATES,
  writeTaskStatus,
} from './task-status.ts';

const START_MS = 700;
const RESTART_DELAY_MS = 1_000;
const UNHEALTHY_ERROR = 'task: non-zero exit (137): dockerexec: unhealthy container';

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
  if (startPull(world, cluster, task, node, () => startTask(world, cluster, task, node, delayMs))) return;
  task.isDelayed ||= delayMs > 0;
  const waitingState = task.isDelayed ? 'ready' : 'assigned';
  const isStillDesired = (state: string): boolean => task.state === state && task.desiredState === 'running';
  setTaskState(world, cluster, task, waitingState, 'scheduler assigned task to node');
  let isPulled = false;
  const pullImage = (): void => {
    if (isPulled) return;
    isPulled = true;
    if (!isStillDesired(waitingState)) return;
    // The image is pulled before the delay is over.
    const error = findRejection(world, cluster, task, node);
    if (error) setTaskState(world, cluster, task, 'rejected', 'preparing', error);
  };
  world.clock.after(START_MS, pullImage);
  const start = (): void => {
    // On a busy machine, timers of different lengths can fire out of order.
    pullImage();
    task.isDelayed = false;
    if (waitingState === 'ready' && node.spec.Availability === 'drain') reschedule(world, cluster);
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
    createTaskVolumes(world, cluster, task, node);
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
    task.desiredState !== 'running' ||
    ((delayMs > 0 || !task.isDelayed) && (!world.outages || hasSession(world, cluster, task)));
  world.clock.after(START_MS + delayMs, () => runWhen(world, mayStart, start));
};

const placeTask = (world: World, cluster: Cluster, service: Service, task: Task, delayMs = 0): void => {
  // The allocator runs before the scheduler and reports no error.
  if (!hasAddressFor(cluster, task)) {
    setTaskState(world, cluster, task, 'new', 'created');
    return;
  }
  const { node, error } = chooseNode(world, cluster, service);
  if (node) startTask(world, cluster, task, node, delayMs);
  else if (task.error === '') setTaskState(world, cluster, task, 'pending', 'pending task scheduling', error);
};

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
    if (running) continue;
    // The replacement starts only after the old task has stopped, unless its node is lost. Swarm creates it at once,
    // which the simulation does after a drain, and with `world.outages`.
    const stopping = history.filter((task) => isStopping(cluster, task));
    const drained = stopping.find(
      ({ nodeId = '' }) => cluster.nodes.get(nodeId)?.spec.Availability === 'drain',
    );
    if (!world.outages && stopping.length > 0 && !drained) continue;
    const delayMs = getRestartDelayMs(service, history);
    if (delayMs === null) continue;
    const replacement = createTask(world, cluster, service, slot);
    const predecessor = world.outages ? history.at(-1) : drained;
    const isDelayed = world.outages !== undefined || drained !== undefined;
    if (isDelayed) delayStart(world, cluster, replacement, delayMs, predecessor);
    placeTask(world, cluster, service, replacement, isDelayed ? 0 : delayMs);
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
    const startIfItFits = (task: Task, delayMs = 0): void => {
      task.nodeId = node.id;
      if (createMemoryFilter(cluster, service)(node)) startTask(world, cluster, task, node, delayMs);
      else if (task.error === '')
        setTaskState(world, cluster, task, 'pending', task.message, 'insufficient resources on 1 node');
    };
    const pending = history.find((task) => task.desiredState === 'running' && task.state === 'pending');
    if (pending) startIfItFits(pending);
    if (history.some((task) => task.desiredState === 'running' || isStopping(cluster, task))) continue;
    const delayMs = getRestartDelayMs(service, history);
    if (delayMs !== null) startIfItFits(createTask(world, cluster, service, 0), delayMs);
  }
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
