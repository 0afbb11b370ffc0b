// Implements GET /containers/json and /containers/{id}/json: the task containers and other containers of one
// machine, and their exit status.
import { createHash, randomBytes } from 'node:crypto';
import { ApiError } from './api-error.ts';
import { predictExit, predictUnhealthyMs } from './exit-code.ts';
import { getObject, getString, isJsonObject, type JsonObject } from './json-fields.ts';
import {
  type Cluster,
  type Engine,
  findNodeEngine,
  type PlainContainer,
  type Task,
  type VolumeMount,
  type World,
} from './model.ts';
import { parseFilters, parseFlag } from './query.ts';
import { hasRunningContainer } from './task-reports.ts';

/** The task states in which the container has exited but still exists. */
const EXITED_STATES = new Set(['complete', 'failed', 'shutdown']);

export const getContainerId = (task: Task): string => createHash('sha256').update(task.id).digest('hex');

export const generateContainerId = (): string => randomBytes(32).toString('hex');

/** Docker's value for a time that is not set. */
const NEVER = '0001-01-01T00:00:00Z';

/** Reads the volume mounts of a ContainerSpec or a HostConfig. */
export const parseVolumeMounts = ({ Mounts }: JsonObject): VolumeMount[] =>
  (Array.isArray(Mounts) ? Mounts : [])
    .filter(isJsonObject)
    .filter((mount) => getString(mount, 'Type') === 'volume')
    .map((mount) => ({
      volume: getString(mount, 'Source'),
      target: getString(mount, 'Target'),
      isReadOnly: mount.ReadOnly === true,
    }));

/** Finds a container that belongs to no task by its name or id. */
export const findPlainContainer = (engine: Engine, ref: string): [string, PlainContainer] | undefined =>
  [...engine.containers].find(([name, { id }]) => name === ref || id === ref);

const getContainerLabels = (cluster: Cluster | undefined, task: Task): Record<string, string> => {
  const service = getString(cluster?.services.get(task.serviceId)?.spec ?? {}, 'Name');
  return {
    'com.docker.swarm.node.id': task.nodeId ?? '',
    'com.docker.swarm.service.id': task.serviceId,
    'com.docker.swarm.service.name': service,
    'com.docker.swarm.task': '',
    'com.docker.swarm.task.id': task.id,
    'com.docker.swarm.task.name': `${service}.${task.slot}.${task.id}`,
  };
};

/** Checks whether the task's command needs more memory than is available. */
const isOomKilled = (cluster: Cluster, task: Task): boolean => predictExit(cluster, task.spec)?.code === 137;

/** Returns the exit code of a finished task. A task without an error was stopped, and has the code 0. */
export const getTaskExitCode = (task: Task): number => Number(/\((\d+)\)(?::|$)/.exec(task.error)?.[1] ?? 0);

/** Emits a container event only on the engine that runs the task. */
export const emitContainerEvent = (
  world: World,
  cluster: Cluster,
  task: Task,
  action: 'start' | 'die',
): void => {
  const engine = findNodeEngine(world, cluster, task.nodeId ?? '');
  const attributes = getContainerLabels(cluster, task);
  const emit = (name: string, extraAttributes: Record<string, string> = {}): void =>
    engine?.feed.push({
      type: 'container',
      action: name,
      id: getContainerId(task),
      attributes: { ...attributes, ...extraAttributes },
      timeNano: world.nano(),
    });
  const exitCode = getTaskExitCode(task);
  if (action === 'die' && isOomKilled(cluster, task)) emit('oom');
  emit(action, action === 'die' ? { exitCode: String(exitCode) } : {});
};

const toContainerJson = (
  name: string,
  labels: Record<string, string>,
  id: string,
  state: string,
  mounts: readonly VolumeMount[],
): JsonObject => ({
  Id: id,
  Names: [`/${name}`],
  State: state,
  Labels: labels,
  Mounts: mounts.map(({ volume, target, isReadOnly }) => ({
    Type: 'volume',
    Name: volume,
    Destination: target,
    RW: !isReadOnly,
  })),
});

const listEngineTasks = ({ membership }: Engine): Task[] =>
  [...(membership?.cluster?.tasks.values() ?? [])].filter((task) => task.nodeId === membership?.nodeId);

/**
 * An engine whose node is not running leaves its swarm without removing the containers of its tasks (moby
 * daemon/cluster/swarm.go, Leave). They keep their names and labels.
 */
export const keepTaskContainers = (engine: Engine): void => {
  for (const task of listEngineTasks(engine).filter(hasRunningContainer)) {
    const labels = getContainerLabels(engine.membership?.cluster, task);
    const mounts = parseVolumeMounts(getObject(task.spec, 'ContainerSpec'));
    const container = { id: getContainerId(task), image: 'bb:1', labels, mounts, startedAt: task.startedAt };
    engine.containers.set(String(labels['com.docker.swarm.task.name']), container);
  }
};

/**
 * POST /containers/{id}/stop, for a container that Swarm does not manage.
 * @throws ApiError 404 if there is no such container.
 */
export const stopContainer = (engine: Engine, ref: string): undefined => {
  const found = findPlainContainer(engine, ref);
  if (!found) throw new ApiError(404, `No such container: ${ref}`);
  engine.containers.set(found[0], { ...found[1], startedAt: undefined });
};

/** Lists the running containers, and with `all` also the exited ones. Only the label filter is supported. */
export const listContainers = (engine: Engine, query: URLSearchParams): JsonObject[] => {
  const { cluster } = engine.membership ?? {};
  const all = parseFlag(query, 'all');
  const labelFilters = parseFilters(engine.profile, query, 'any').get('label') ?? [];
  const matchesLabels = (container: JsonObject): boolean =>
    labelFilters.every((label) => {
      const [key = '', value] = label.split('=');
      const labels = getObject(container, 'Labels');
      return Object.hasOwn(labels, key) && (value === undefined || labels[key] === value);
    });
  const tasks = listEngineTasks(engine).filter(
    (task) => hasRunningContainer(task) || (all && (EXITED_STATES.has(task.state) || task.startedAt)),
  );
  return [
    ...[...engine.containers]
      .filter(([, { startedAt }]) => all || startedAt)
      .map(([name, { id, labels, mounts, startedAt }]) =>
        toContainerJson(name, labels, id, startedAt ? 'running' : 'created', mounts),
      ),
    ...tasks.map((task) => {
      const labels = getContainerLabels(cluster, task);
      const state = hasRunningContainer(task) ? 'running' : 'exited';
      return toContainerJson(
        String(labels['com.docker.swarm.task.name']),
        labels,
        getContainerId(task),
        state,
        // An anonymous volume is named after its container.
        parseVolumeMounts(getObject(task.spec, 'ContainerSpec'))
          .map((mount) => ({ ...mount, volume: mount.volume || getContainerId(task) }))
          .filter(({ volume }) => engine.disk.volumes.get(volume)?.files),
      );
    }),
  ].filter(matchesLabels);
};

/**
 * Returns the task of a container.
 * @throws ApiError 404 if the container does not exist.
 */
export const requireContainerTask = (engine: Engine, id: string): Task => {
  const task = listEngineTasks(engine).find((candidate) => getContainerId(candidate) === id);
  if (!task) throw new ApiError(404, `No such container: ${id}`);
  return task;
};

/**
 * Returns the running task of a container.
 * @throws ApiError 404 if the container does not exist, or 409 if it is not running.
 */
export const requireRunningTask = (engine: Engine, id: string): Task => {
  const task = requireContainerTask(engine, id);
  if (!hasRunningContainer(task)) throw new ApiError(409, `cannot kill container: ${id}: is not running`);
  return task;
};

/**
 * Returns the state of a container.
 * @throws ApiError 404 if the container does not exist.
 */
export const inspectContainer = (engine: Engine, id: string): JsonObject => {
  const [, plain] = findPlainContainer(engine, id) ?? [];
  if (plain) {
    const { startedAt = NEVER } = plain;
    const Running = startedAt !== NEVER;
    const Status = Running ? 'running' : 'created';
    return { Id: plain.id, State: { Status, Running, StartedAt: startedAt, FinishedAt: NEVER } };
  }
  const task = requireContainerTask(engine, id);
  const times = { StartedAt: task.startedAt ?? NEVER, FinishedAt: task.finishedAt ?? NEVER };
  const exitCode = getTaskExitCode(task);
  const isRunning = hasRunningContainer(task);
  const cluster = engine.membership?.cluster;
  const OOMKilled = !isRunning && cluster !== undefined && isOomKilled(cluster, task);
  const Status = isRunning ? 'running' : 'exited';
  const Healthcheck = getObject(getObject(task.spec, 'ContainerSpec'), 'Healthcheck');
  const isUnhealthy = predictUnhealthyMs(task.spec) !== null && ['complete', 'failed'].includes(task.state);
  const Health = { Status: 'unhealthy', FailingStreak: Healthcheck.Retries || 3, Log: [] };
  return {
    Id: id,
    State: {
      Status,
      Running: isRunning,
      OOMKilled,
      ExitCode: exitCode,
      ...times,
      ...(isUnhealthy && { Health }),
    },
    Config: { Tty: false, ...(isUnhealthy && { Healthcheck }) },
    HostConfig: { LogConfig: { Type: 'json-file', Config: {} } },
  };
};
