// Moves one task of a service: adds a replica, waits until it runs, and removes a replica again.

import { sh } from '../../../../shared/shell-quote.ts';
import { isInEffect, type TemporaryReplica } from '../../../../shared/temporary-changes.ts';
import type { Run, UpdateStep } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { computeDeadline, waitFor, waitUntilObserved } from '../../../operations/wait.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { defaultStableMs, stableAfterFailureMs } from '../../../swarm/drain/await-workload.ts';
import type { ServicesDeps } from '../../../swarm/services/deps.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { converge } from '../../../swarm/services/rollout/converge.ts';
import { getRolloutStatus, hasFailed } from '../../../swarm/services/rollout/rollout-status.ts';
import { summarizeTaskErrors } from '../../../swarm/services/rollout/task-errors.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { addTemporary, removeTemporary } from '../../../swarm/services/temporary/write-temporary.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';

export type Move = {
  clusterId: string;
  serviceId: string;
  name: string;
  change: TemporaryReplica;
  deadlineSeconds: number;
};

const pollIntervalMs = 250;
/** Swarm avoids a node after five failures there, which takes half a minute with the default restart delay. */
const scaleDownWaitSeconds = 120;

/**
 * Returns the tasks that occupy a slot. One that waits for its restart delay has the desired state READY and already
 * has a node. One that has just failed counts until Swarm replaces it.
 */
const listLiveTasks = ({ tasks }: ServiceRead): Task[] =>
  tasks.filter((task) => ['RUNNING', 'READY'].includes(task.desiredState));

const listNewFailures = ({ tasks }: ServiceRead, previousTaskIds: ReadonlySet<string>): Task[] =>
  tasks.filter((task) => !previousTaskIds.has(task.id) && hasFailed(task));

/**
 * Swarm removes an unassigned task first, and otherwise one from the node with the most copies. It would stop a
 * healthy task there and keep a failing one elsewhere (swarmkit manager/orchestrator/replicated/services.go).
 */
const wouldRemoveOnlyUnhealthy = (read: ServiceRead, replicas: number): boolean => {
  const live = listLiveTasks(read);
  if (live.length <= replicas || live.some(({ nodeId }) => nodeId === null)) return true;
  const countOn = (nodeId: string | null): number => live.filter((task) => task.nodeId === nodeId).length;
  const max = Math.max(...live.map(({ nodeId }) => countOn(nodeId)));
  const waitingNodeIds = new Set(live.filter(({ state }) => state !== 'RUNNING').map(({ nodeId }) => nodeId));
  return live.every(({ nodeId }) => countOn(nodeId) < max || waitingNodeIds.has(nodeId));
};

/**
 * Waits until the service can lose a replica without falling below its count. A cancellation does not end this wait.
 * @returns false if that did not happen in time.
 */
const waitUntilSafeToScaleDown = async (
  { services }: ServicesDeps,
  run: Run,
  { clusterId, serviceId, change }: Move,
  previousTaskIds: ReadonlySet<string>,
): Promise<boolean> => {
  let observed = { state: '', sinceMs: 0 };
  const poll = async (): Promise<true | null> => {
    const read = await services.one(clusterId, serviceId).catch(catchFailure);
    if (read instanceof Failure) return null;
    if (read === null || !isInEffect(read.stored.spec, change)) return true;
    // A crash loop passes through states that look safe, so only one that lasts counts.
    const state = listLiveTasks(read)
      .map((task) => `${task.id} ${task.state} ${task.nodeId}`)
      .sort()
      .join();
    if (state !== observed.state) observed = { state, sinceMs: run.clock.monotonicMs() };
    const unchangedMs = run.clock.monotonicMs() - observed.sinceMs;
    if (unchangedMs < defaultStableMs) return null;
    if (!getRolloutStatus(read).isReached) return wouldRemoveOnlyUnhealthy(read, change.replicas) || null;
    return listNewFailures(read, previousTaskIds).length === 0 || unchangedMs >= stableAfterFailureMs || null;
  };
  const deadline = computeDeadline(run.clock, run.clock.now(), scaleDownWaitSeconds);
  return (await waitFor(run, poll, { deadline, intervalMs: pollIntervalMs })) !== null;
};

const scaleDown = async (deps: ServicesDeps, run: Run, move: Move): Promise<void> => {
  await removeTemporary(deps, run, move);
  await waitUntilObserved(
    run,
    async () => {
      const read = await deps.services.one(move.clusterId, move.serviceId);
      return read === null || listLiveTasks(read).length <= (read.service.replicas ?? 0);
    },
    () =>
      new Failure(
        'NOT_OBSERVED',
        `${move.name} still has its extra task`,
        sh`see: skep service ps ${move.name}`,
      ),
    { intervalMs: pollIntervalMs },
  );
};

/**
 * Also finishes a move that was interrupted after its first write.
 * @returns the errors of the tasks that failed meanwhile.
 * @throws Failure REPLACEMENT_FAILED, or one from `addTemporary` and `removeTemporary`.
 */
export const moveTask = async (
  deps: ServicesDeps,
  run: Run,
  move: Move,
  updateStep: UpdateStep,
): Promise<string[]> => {
  const { clusterId, serviceId, name, change, deadlineSeconds } = move;
  const before = await retryRead(run, () => deps.services.one(clusterId, serviceId));
  if (!before) return [];
  const previousTaskIds = new Set(before.tasks.map(({ id }) => id));
  const deadline = computeDeadline(run.clock, run.clock.now(), deadlineSeconds);
  // The service is not a target of a maintenance, and a cancellation must not mark it as skipped yet.
  const target = { kind: 'SERVICE', id: serviceId, name, state: 'RUNNING', failure: null } satisfies Target;
  const scaleUp = async (): Promise<ServiceRead | null> => {
    if (!isInEffect(before.stored.spec, change)) await addTemporary(deps, run, { ...move, deadline });
    const options = { clusterId, serviceId, deadline, previousTaskIds, previousSpec: before.stored.spec };
    return converge(deps.services, run, target, options, updateStep, () => undefined);
  };
  const result = await scaleUp().catch(catchFailure);
  const isRunning = result !== null && !(result instanceof Failure);
  const isHealthy = isRunning && listNewFailures(result, previousTaskIds).length === 0;
  const cause = result instanceof Failure ? result.message : 'its extra task does not keep running';
  if (!isHealthy && !(await waitUntilSafeToScaleDown(deps, run, move, previousTaskIds)))
    throw new Failure(
      'REPLACEMENT_FAILED',
      `${name} keeps its extra replica, because Swarm would remove a healthy task instead: ${cause}`,
      sh`fix the cause (skep service ps ${name}), then run: skep cluster rebalance`,
    );
  await scaleDown(deps, run, move);
  if (result instanceof Failure)
    throw result.code === 'NOT_CONVERGED'
      ? new Failure(
          'REPLACEMENT_FAILED',
          `${name} is back at ${change.replicas} replicas: ${cause}`,
          result.hint,
          result.details,
        )
      : result;
  if (result === null) return [];
  return summarizeTaskErrors(result.service, listNewFailures(result, previousTaskIds), () => false);
};
