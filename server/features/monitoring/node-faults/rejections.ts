// Decides from the tasks of services whether a node keeps rejecting tasks through a fault of its own.
import { isDeepStrictEqual } from 'node:util';
import { getImageRegistry } from '../../../../stack-file/registry.ts';
import type { RegistryFault, RejectedTask } from '../../../swarm/clusters/health/node-faults.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { hasFailed } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import { findNodeError } from '../../../swarm/tasks/node-errors.ts';
import { isPullError } from '../../../swarm/tasks/pull-error.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { isRequirementError } from './requirement-errors.ts';

const minRejections = 2;
/** An unknown error needs this many services that start elsewhere, or this many other nodes that start one service. */
const minWitnesses = 2;
/** A task that is older than this may have started before something broke for all nodes, such as a file server. */
const maxWitnessAgeMs = 60_000;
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
  /** What makes another task like the rejected one. It is null for a rejection that an earlier process confirmed. */
  origin: { rollout: string; spec: Task['spec']; firstCreatedAt: string } | null;
  /** A task like the rejected one has started on another node. */
  startsElsewhere: boolean;
  /** Several other nodes have just started such a task, and none has rejected one. */
  failsAlone: boolean;
  isConfirmed: boolean;
  /** When the registry was last tested for it. */
  testedAtMs?: number;
};

/** By the id of the service. */
export type NodeRejections = Map<string, Rejection>;

/** Whether the node may be why the task did not start. A full disk has its own watcher. */
export const isRejection = (task: Task): boolean => {
  const error = task.error?.trim();
  if (!error || !hasFailed(task)) return false;
  if (task.state !== 'REJECTED' && !error.startsWith('starting container failed')) return false;
  if (findNodeError(error) || isPullError(error)) return true;
  return !isRequirementError(error);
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
  if (
    before &&
    (before.isConfirmed || (isRepeated && (before.startsElsewhere || before.origin?.rollout === rollout)))
  ) {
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
    origin: { rollout, spec: task.spec, firstCreatedAt: task.createdAt },
    startsElsewhere: false,
    failsAlone: false,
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
  const { origin, error } = rejection;
  // Another node may have had the image already.
  if (isPullError(error) || origin?.rollout !== identifyRollout(service)) return;
  const updatedAtMs = service.updateStatus?.startedAt?.getTime() ?? 0;
  const isAlike = (task: Task): boolean =>
    Date.parse(task.createdAt) >= updatedAtMs && isDeepStrictEqual(task.spec, origin.spec);
  const others = tasks.filter((task) => task.nodeId !== nodeId && isAlike(task));
  const recent = others.filter(
    ({ createdAt }) => Date.parse(createdAt) >= Date.parse(origin.firstCreatedAt) - maxWitnessAgeMs,
  );
  const witnessIds = new Set(recent.filter(hasStarted).map((task) => task.nodeId));
  rejection.startsElsewhere ||= others.some(hasStarted);
  rejection.failsAlone = witnessIds.size >= minWitnesses && !recent.some(isRejection);
};

/** An unknown error may be a requirement after all. Once its service avoids the node, no task could disprove it. */
export const removeAvoided = (rejections: NodeRejections, service: Service, node: NodeObservation): void => {
  const error = rejections.get(service.id)?.error;
  if (error === undefined || findNodeError(error) || isPullError(error)) return;
  if (!matchesAllConstraints(service.constraints, node)) rejections.delete(service.id);
};

export const isRepeated = ({ count }: Rejection): boolean => count >= minRejections;

export const needsRegistry = ({ error, image }: RejectedTask, registry: RegistryFault | null): boolean =>
  registry !== null &&
  image !== null &&
  isPullError(error) &&
  getImageRegistry(image) === getImageRegistry(registry.image);

/**
 * Confirms the rejections that are the node's fault, and forgets old ones that are not. One service is enough if
 * its error or a test of the registry proves the cause, or if this node alone rejects it.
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
  const proven = lasting.filter(
    (item) => item.failsAlone || findNodeError(item.error) || needsRegistry(item, registry),
  );
  const startedElsewhere = lasting.filter(
    ({ error, startsElsewhere }) => !isPullError(error) && startsElsewhere,
  );
  for (const rejection of [...proven, ...(startedElsewhere.length >= minWitnesses ? startedElsewhere : [])])
    rejection.isConfirmed = true;
  return [...rejections.values()].filter(({ isConfirmed }) => isConfirmed);
};

export const restoreRejections = (tasks: readonly RejectedTask[], nowMs: number): NodeRejections => {
  const restored = {
    count: minRejections,
    firstAtMs: nowMs,
    lastAtMs: nowMs,
    origin: null,
    startsElsewhere: true,
    failsAlone: false,
  };
  return new Map(tasks.map((task) => [task.serviceId, { ...task, ...restored, isConfirmed: true }]));
};
