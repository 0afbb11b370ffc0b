// Decides from the tasks of services whether a node keeps rejecting tasks through a fault of its own.
import { isDeepStrictEqual } from 'node:util';
import { getImageRegistry } from '../../../../stack-file/registry.ts';
import type { RegistryFault, RejectedTask } from '../../../swarm/clusters/health/node-faults.ts';
import { hasFailed } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { findNodeError } from '../../../swarm/tasks/node-errors.ts';
import { isPullError } from '../../../swarm/tasks/pull-error.ts';
import { isKnownTaskError } from '../../../swarm/tasks/task-cause.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';

const minRejections = 2;
/** An error that Skep does not know may be that of one service. */
const minServices = 2;
/** The engine also rejects tasks for a moment while it removes a network. */
const confirmAfterMs = 15_000;
/** Unconfirmed rejections that are further apart than this have no common cause. */
const maxAgeMs = 3_600_000;
const maxServicesPerNode = 20;
const maxErrorLength = 500;

/** The rejections of one service on one node, since the last task that started there. Times are monotonic. */
export type Rejection = RejectedTask & {
  count: number;
  firstAtMs: number;
  lastAtMs: number;
  /** Null once a task like the rejected one has started on another node. */
  unproven: { rollout: string; spec: Task['spec'] } | null;
  isConfirmed: boolean;
  /** When the registry was last tested for it. */
  testedAtMs?: number;
};

/** By the id of the service. */
export type NodeRejections = Map<string, Rejection>;

/** The node lacks something that only some services need. */
const requirementPattern =
  /invalid mount config|error mounting|platform|exec format|volume|plugin|device driver|already allocated/i;

/** Whether the node may be why the task did not start. A full disk has its own watcher. */
export const isRejection = (task: Task): boolean => {
  const error = task.error?.trim();
  if (!error || !hasFailed(task)) return false;
  if (task.state !== 'REJECTED' && !error.startsWith('starting container failed')) return false;
  if (findNodeError(error) || isPullError(error)) return true;
  return !(isKnownTaskError(error) || requirementPattern.test(error));
};

const hasStarted = ({ state, startedAt, error }: Task): boolean =>
  state === 'RUNNING' ||
  state === 'COMPLETE' ||
  startedAt !== undefined ||
  (state === 'FAILED' && Boolean(error?.includes('non-zero exit')));

const isNewer = (a: { createdAt: string }, b: { createdAt: string }): boolean =>
  Date.parse(a.createdAt) > Date.parse(b.createdAt);

/** Tasks show only a part of their spec, so those of different updates are never taken for alike. */
const identifyRollout = ({ updateStatus }: Service): string =>
  `${updateStatus?.startedAt?.getTime()} ${updateStatus?.state?.startsWith('rollback')}`;

export const addRejection = (
  rejections: NodeRejections,
  service: Service,
  task: Task,
  nowMs: number,
): void => {
  const before = rejections.get(service.id);
  if (!before && rejections.size >= maxServicesPerNode) return;
  const [error, rollout] = [(task.error ?? '').trim().slice(0, maxErrorLength), identifyRollout(service)];
  const isRepeated =
    before?.image === task.image &&
    isPullError(before.error) === isPullError(error) &&
    (findNodeError(before.error) === null) === (findNodeError(error) === null);
  if (before && (before.isConfirmed || (isRepeated && (before.unproven?.rollout ?? rollout) === rollout))) {
    before.count += 1;
    before.lastAtMs = nowMs;
    if (isNewer(task, before)) before.createdAt = task.createdAt;
    return;
  }
  rejections.set(service.id, {
    serviceId: service.id,
    image: task.image,
    error,
    createdAt: task.createdAt,
    count: 1,
    firstAtMs: nowMs,
    lastAtMs: nowMs,
    unproven: { rollout, spec: task.spec },
    isConfirmed: false,
  });
};

/** Removes the rejections whose obstacle is gone if this task of the same node has started. */
export const removeDisproved = (rejections: NodeRejections, task: Task): void => {
  if (!hasStarted(task)) return;
  const own = rejections.get(task.serviceId ?? '');
  const isAlike = own !== undefined && !isPullError(own.error) && isNewer(task, own);
  for (const rejection of rejections.values()) {
    // A task with another image may have found it on the node.
    const isDisproved = isPullError(rejection.error)
      ? rejection.image === task.image
      : isAlike || findNodeError(rejection.error)?.blocksAllTasks;
    if (isDisproved && isNewer(task, rejection)) rejections.delete(rejection.serviceId);
  }
};

/** The old tasks of an update that fails everywhere prove nothing. */
export const noteStartsElsewhere = (
  rejection: Rejection,
  nodeId: string,
  service: Service,
  tasks: readonly Task[],
): void => {
  const { unproven } = rejection;
  if (unproven?.rollout !== identifyRollout(service)) return;
  const updatedAtMs = service.updateStatus?.startedAt?.getTime() ?? 0;
  const isAlike = (task: Task): boolean =>
    Date.parse(task.createdAt) >= updatedAtMs && isDeepStrictEqual(task.spec, unproven.spec);
  if (tasks.some((task) => task.nodeId !== nodeId && hasStarted(task) && isAlike(task)))
    rejection.unproven = null;
};

export const isRepeated = ({ count }: Rejection): boolean => count >= minRejections;

export const needsRegistry = ({ error, image }: RejectedTask, registry: RegistryFault | null): boolean =>
  registry !== null &&
  image !== null &&
  isPullError(error) &&
  getImageRegistry(image) === getImageRegistry(registry.image);

/**
 * Confirms the rejections that are the node's fault, and forgets old ones that are not. One service is enough if
 * its error or a test of the registry proves the cause.
 * @returns the confirmed ones.
 */
export const confirmRejections = (
  rejections: NodeRejections,
  registry: RegistryFault | null,
  nowMs: number,
): Rejection[] => {
  for (const { serviceId, isConfirmed, lastAtMs } of rejections.values())
    if (!isConfirmed && nowMs - lastAtMs > maxAgeMs) rejections.delete(serviceId);
  const lasting = [...rejections.values()].filter(
    (rejection) => isRepeated(rejection) && nowMs - rejection.firstAtMs >= confirmAfterMs,
  );
  const proven = lasting.filter((item) => findNodeError(item.error) || needsRegistry(item, registry));
  const startedElsewhere = lasting.filter(({ error, unproven }) => !isPullError(error) && unproven === null);
  for (const rejection of [...proven, ...(startedElsewhere.length >= minServices ? startedElsewhere : [])])
    rejection.isConfirmed = true;
  return [...rejections.values()].filter(({ isConfirmed }) => isConfirmed);
};

export const restoreRejections = (tasks: readonly RejectedTask[], nowMs: number): NodeRejections => {
  const restored = { count: minRejections, firstAtMs: nowMs, lastAtMs: nowMs, unproven: null };
  return new Map(tasks.map((task) => [task.serviceId, { ...task, ...restored, isConfirmed: true }]));
};
