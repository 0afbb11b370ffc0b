// The orchestrator and the scheduler in small: enough that services spread, drains move tasks and constraints hold.

import { emitContainerEvent, requireRunningTask } from './containers.ts';
import { predictExitCode } from './exit-code.ts';
import { scheduleTransition } from './hold.ts';
import { formatGoTime, generateId } from './identifiers.ts';
import { getNumber, getObject, getString, getStrings, isJsonObject, type JsonObject } from './json-fields.ts';
import {
  type Cluster,
  type Engine,
  engineOf,
  type Service,
  type SwarmNode,
  type Task,
  touch,
  type World,
} from './model.ts';
import { hasAddressFor } from './network-routes.ts';
import { mayPull } from './registry.ts';
import { isUpToDate, slotsOf, tasksByService } from './service-update.ts';

const START_MS = 700;
const OBEYS_MS = 400;
const DEFAULT_GRACE_MS = 10_000;
const RESTART_DELAY_MS = 1_000;
/** `RestartPolicy.Delay` where the spec says nothing. */
const DEFAULT_DELAY_MS = 5_000;
const ENDED_BY_ITSELF = new Set(['complete', 'failed', 'rejected']);
/** Observed states that a task does not leave again. */
const FINAL = new Set(['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned']);

const container = (service: Service): JsonObject =>
  getObject(getObject(service.spec, 'TaskTemplate'), 'ContainerSpec');

/** `sleep` as first process of a container has no handler for SIGTERM: it dies when the grace period is over. */
const stopMs = (service: Service | undefined): number => {
  if (!service) return OBEYS_MS;
  const spec = container(service);
  if (getStrings(spec, 'Command')[0] !== 'sleep' || spec.Init === true) return OBEYS_MS;
  return (
    OBEYS_MS +
    (spec.StopGracePeriod === undefined ? DEFAULT_GRACE_MS : getNumber(spec, 'StopGracePeriod') / 1e6)
  );
};

const attribute = (node: SwarmNode, key: string): string | undefined => {
  if (key.startsWith('node.labels.')) return node.spec.Labels[key.slice(12)] ?? '';
  if (key.startsWith('engine.labels.')) return node.engineLabels[key.slice(14)] ?? '';
  return {
    'node.id': node.id,
    'node.hostname': node.hostname,
    'node.role': node.spec.Role,
    'node.ip': node.address,
    'node.platform.os': 'linux',
    'node.platform.arch': 'x86_64',
  }[key];
};

const meetsConstraints = (service: Service, node: SwarmNode): boolean =>
  getStrings(getObject(getObject(service.spec, 'TaskTemplate'), 'Placement'), 'Constraints').every(
    (constraint) => {
      const [, key = '', operator, value] = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/.exec(constraint) ?? [];
      const actual = attribute(node, key);
      // swarmkit manager/constraint: the case of the value does not count.
      return actual !== undefined && (actual.toLowerCase() === value?.toLowerCase()) === (operator === '==');
    },
  );

const mayStay = (service: Service, node: SwarmNode): boolean =>
  node.state === 'ready' && node.spec.Availability !== 'drain' && meetsConstraints(service, node);

const mayStart = (service: Service, node: SwarmNode): boolean =>
  mayStay(service, node) && node.spec.Availability === 'active';

const setTask = (
  world: World,
  cluster: Cluster,
  task: Task,
  state: string,
  message: string,
  error = '',
): void => {
  const wasRunning = task.state === 'running';
  task.state = state;
  task.message = message;
  task.error = error;
  task.stateAt = formatGoTime(touch(world, cluster, task));
  if (state === 'running') emitContainerEvent(world, cluster, task, 'start');
  else if (wasRunning && state !== 'orphaned') emitContainerEvent(world, cluster, task, 'die');
};

const stopTask = (world: World, cluster: Cluster, task: Task): void => {
  task.desiredState = 'shutdown';
  touch(world, cluster, task);
  const engine = task.nodeId === undefined ? undefined : engineOf(world, cluster, task.nodeId);
  if (task.nodeId === undefined || !engine) {
    setTask(world, cluster, task, task.nodeId === undefined ? 'shutdown' : 'orphaned', 'shutdown');
    return;
  }
  const end = (): void => {
    if (FINAL.has(task.state) || !cluster.tasks.has(task.id)) return;
    // An engine that is away does it when it is back.
    if (engine.process !== 'running') {
      world.clock.after(stopMs(cluster.services.get(task.serviceId)), end);
      return;
    }
    setTask(world, cluster, task, 'shutdown', 'shutdown');
    world.clock.after(RESTART_DELAY_MS, () => reschedule(world, cluster));
    if (!cluster.services.has(task.serviceId)) cluster.tasks.delete(task.id);
  };
  scheduleTransition(world, 'taskShutdown', stopMs(cluster.services.get(task.serviceId)), end);
};

/** It ended by itself: what follows is what the restart policy says. */
const endTask = (
  world: World,
  cluster: Cluster,
  task: Task,
  state: 'complete' | 'failed',
  message: string,
  error?: string,
): void => {
  setTask(world, cluster, task, state, message, error);
  task.desiredState = 'shutdown';
  world.clock.after(0, () => reschedule(world, cluster));
};

/** POST /containers/{id}/kill. */
export const killContainer = (world: World, engine: Engine, id: string): void => {
  const task = requireRunningTask(engine, id);
  const cluster = engine.membership?.cluster;
  if (cluster) endTask(world, cluster, task, 'failed', 'started', 'task: non-zero exit (137)');
};

/** `delayMs`: of the restart policy. The task waits for it on its node. */
const startTask = (world: World, cluster: Cluster, task: Task, node: SwarmNode, delayMs = 0): void => {
  task.nodeId = node.id;
  const waiting = delayMs > 0 ? 'ready' : 'assigned';
  const isStillMeant = (state: string): boolean => task.state === state && task.desiredState === 'running';
  task.isDelayed = delayMs > 0;
  setTask(world, cluster, task, waiting, 'scheduler assigned task to node');
  world.clock.after(START_MS, () => {
    const image = getString(getObject(task.spec, 'ContainerSpec'), 'Image');
    const auth = cluster.services.get(task.serviceId)?.registryAuth ?? '';
    // The image is looked for before the delay is over.
    if (isStillMeant(waiting) && !mayPull(image, auth))
      setTask(world, cluster, task, 'rejected', 'preparing', `No such image: ${image}`);
  });
  world.clock.after(START_MS + delayMs, () => {
    task.isDelayed = false;
    if (isStillMeant('rejected')) {
      task.desiredState = 'shutdown';
      reschedule(world, cluster);
    }
    if (!isStillMeant(waiting)) return;
    setTask(world, cluster, task, 'running', 'started');
    const code = predictExitCode(cluster, task.spec);
    if (code === null) return;
    if (code === 0) endTask(world, cluster, task, 'complete', 'finished');
    else endTask(world, cluster, task, 'failed', 'started', `task: non-zero exit (${code})`);
  });
};

const load = (cluster: Cluster, nodeId: string): number => {
  let count = 0;
  for (const task of cluster.tasks.values())
    if (task.nodeId === nodeId && task.desiredState === 'running') count += 1;
  return count;
};

const countOf = (count: number): string => `${count} node${count === 1 ? '' : 's'}`;

const whyNowhere = (cluster: Cluster): string => {
  const nodes = [...cluster.nodes.values()];
  const open = nodes.filter((node) => node.state === 'ready' && node.spec.Availability === 'active').length;
  const reasons = [
    ...(nodes.length > open ? [`${countOf(nodes.length - open)} not available for new tasks`] : []),
    ...(open > 0 ? [`scheduling constraints not satisfied on ${countOf(open)}`] : []),
  ];
  return `no suitable node (${reasons.join('; ')})`;
};

const place = (world: World, cluster: Cluster, service: Service, task: Task, delayMs = 0): void => {
  // The allocator comes before the scheduler, and says nothing.
  if (!hasAddressFor(cluster, task)) {
    setTask(world, cluster, task, 'new', 'created');
    return;
  }
  const free = [...cluster.nodes.values()]
    .filter((node) => mayStart(service, node))
    .map((node) => ({ node, tasks: load(cluster, node.id) }))
    .sort((one, other) => one.tasks - other.tasks || (one.node.id < other.node.id ? -1 : 1));
  const [best] = free;
  if (best) startTask(world, cluster, task, best.node, delayMs);
  else if (task.error === '') {
    setTask(world, cluster, task, 'pending', 'pending task scheduling', whyNowhere(cluster));
  }
};

const newTask = (world: World, cluster: Cluster, service: Service, slot: number): Task => {
  const nano = world.nano();
  const task: Task = {
    id: generateId(),
    createdAt: formatGoTime(nano),
    updatedAt: formatGoTime(nano),
    versionIndex: ++cluster.index,
    serviceId: service.id,
    slot,
    spec: getObject(service.spec, 'TaskTemplate'),
    nodeId: undefined,
    state: 'pending',
    message: 'pending task scheduling',
    error: '',
    stateAt: formatGoTime(nano),
    desiredState: 'running',
    isDelayed: false,
  };
  cluster.tasks.set(task.id, task);
  return task;
};

const isStopping = (cluster: Cluster, task: Task): boolean =>
  task.desiredState !== 'running' &&
  !FINAL.has(task.state) &&
  cluster.nodes.get(task.nodeId ?? '')?.state === 'ready';

/** Until the next task of a slot or node may start; null: none follows (swarmkit orchestrator/restart/restart.go). */
const restartDelayMs = (service: Service, own: readonly Task[]): number | null => {
  const last = own.at(-1);
  const ended = own.filter((task) => ENDED_BY_ITSELF.has(task.state) && isUpToDate(service, task));
  if (last === undefined || !ended.includes(last)) return 0;
  const policy = getObject(getObject(service.spec, 'TaskTemplate'), 'RestartPolicy');
  const condition = getString(policy, 'Condition') || 'any';
  const isDone = last.state === 'complete' && (condition === 'on-failure' || slotsOf(service).isJob);
  if (condition === 'none' || isDone) return null;
  const most = getNumber(policy, 'MaxAttempts');
  if (most > 0 && ended.length > most) return null;
  return policy.Delay === undefined ? DEFAULT_DELAY_MS : getNumber(policy, 'Delay') / 1e6;
};

const fillSlots = (world: World, cluster: Cluster, service: Service, tasks: readonly Task[]): void => {
  const { wanted } = slotsOf(service);
  for (const task of tasks)
    if (task.slot > wanted && task.desiredState === 'running') stopTask(world, cluster, task);
  for (let slot = 1; slot <= wanted; slot += 1) {
    const own = tasks.filter((task) => task.slot === slot);
    const running = own.find((task) => task.desiredState === 'running');
    if (running?.state === 'pending' || running?.state === 'new') place(world, cluster, service, running);
    // The replacement starts only after the old one has stopped, but for a node that is lost.
    if (running || own.some((task) => isStopping(cluster, task))) continue;
    const delayMs = restartDelayMs(service, own);
    if (delayMs !== null) place(world, cluster, service, newTask(world, cluster, service, slot), delayMs);
  }
};

const fillNodes = (world: World, cluster: Cluster, service: Service, tasks: readonly Task[]): void => {
  for (const node of cluster.nodes.values()) {
    if (!mayStart(service, node)) continue;
    const own = tasks.filter((task) => task.nodeId === node.id);
    if (own.some((task) => task.desiredState === 'running' || isStopping(cluster, task))) continue;
    const delayMs = restartDelayMs(service, own);
    if (delayMs !== null) startTask(world, cluster, newTask(world, cluster, service, 0), node, delayMs);
  }
};

/**
 * Brings the tasks in line with services and nodes; to be called after every change of either.
 * @param only the service that changed, where nothing else did.
 */
export const reschedule = (world: World, cluster: Cluster, only?: Service): void => {
  if (cluster.services.size === 0 && cluster.tasks.size === 0) return;
  const all = tasksByService(cluster);
  for (const service of only ? [only] : cluster.services.values()) {
    const tasks = all.get(service.id) ?? [];
    for (const task of tasks) {
      if (task.desiredState !== 'running') continue;
      const isOld = !service.isPaused && !isUpToDate(service, task);
      if (task.nodeId === undefined) {
        if (isOld) stopTask(world, cluster, task);
        continue;
      }
      const node = cluster.nodes.get(task.nodeId);
      if (!node || !mayStay(service, node) || isOld) stopTask(world, cluster, task);
    }
    if (isJsonObject(getObject(service.spec, 'Mode').Global)) fillNodes(world, cluster, service, tasks);
    else fillSlots(world, cluster, service, tasks);
  }
};

/** Stops all tasks of a service that was removed. */
export const stopService = (world: World, cluster: Cluster, serviceId: string): void => {
  for (const task of cluster.tasks.values()) {
    if (task.serviceId !== serviceId) continue;
    if (FINAL.has(task.state) || task.nodeId === undefined) cluster.tasks.delete(task.id);
    else stopTask(world, cluster, task);
  }
};
