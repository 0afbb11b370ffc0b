// Moves the tasks of services off a paused node. With a constraint that excludes the node, Swarm replaces exactly
// those tasks, by each service's own update policy.

import { sh } from '../../../shared/shell-quote.ts';
import { isInEffect, type TemporaryConstraint } from '../../../shared/temporary-changes.ts';
import type { Run, UpdateStep } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import type { ServiceRead } from '../services/read.ts';
import { summarizeTaskErrors } from '../services/rollout/task-errors.ts';
import { addTemporary } from '../services/temporary/write-temporary.ts';
import { isUpdatePaused, isUpdateRunning } from '../services/update-status.ts';
import {
  createWorkloadCheck,
  defaultStableMs,
  extendAfterRestart,
  formatShortfalls,
  pollIntervalMs,
  type WorkloadDeps,
} from './await-workload.ts';
import type { Baseline } from './baseline.ts';

export type MoveRequest = { clusterId: string; nodeId: string; services: Baseline; deadline: Date };

const hasTaskOn = ({ tasks }: ServiceRead, nodeId: string): boolean =>
  tasks.some((task) => task.nodeId === nodeId && ['READY', 'RUNNING'].includes(task.desiredState));

const toReplacementFailure = (name: string | undefined, message: string): Failure =>
  new Failure('REPLACEMENT_FAILED', message, name ? sh`see its tasks: skep service ps ${name}` : null);

export const toUpdateFailure = (
  { service, tasks }: ServiceRead,
  knownTaskIds: ReadonlySet<string>,
): Failure => {
  const causes = summarizeTaskErrors(
    service,
    tasks.filter(({ id }) => !knownTaskIds.has(id)),
    () => false,
  ).join(', ');
  return toReplacementFailure(
    service.name,
    `a replacement task of ${service.name} failed: ${causes || service.updateStatus?.message}`,
  );
};

/**
 * Adds the exclusions, and waits until the replacements run. The caller removes the exclusions. It returns early
 * if the operation is cancelled.
 * @throws Failure REPLACEMENT_FAILED, or that of a write.
 */
export const moveTasks = async (
  deps: WorkloadDeps,
  run: Run,
  { clusterId, nodeId, services, deadline }: MoveRequest,
  updateStep: UpdateStep,
): Promise<void> => {
  const change: TemporaryConstraint = { kind: 'EXCLUSION', nodeId, operationId: run.operation.id };
  const check = createWorkloadCheck(deps, run, {
    clusterId,
    nodeId,
    baseline: services,
    node: 'LEAVING',
    stableMs: defaultStableMs,
  });
  /** The ids of each service's tasks when it got the exclusion. */
  const knownTaskIds = new Map<string, ReadonlySet<string>>();
  const unfinished = new Set(services);
  let status = 'the services were not checked';

  /** @returns what the service waits for, or null once its update is over and it has no task on the node. */
  const advance = async (serviceId: string): Promise<string | null> => {
    const read = await deps.services.one(clusterId, serviceId).catch(catchFailure);
    if (read instanceof Failure) return read.message;
    if (!read) return null;
    const { name, updateStatus } = read.service;
    const known = knownTaskIds.get(serviceId);
    if (isInEffect(read.stored.spec, change)) {
      if (isUpdatePaused(read)) throw toUpdateFailure(read, known ?? new Set());
      if (hasTaskOn(read, nodeId)) return `${name} still has tasks on the node`;
      return isUpdateRunning(read) ? `${name} is being updated` : null;
    }
    if (known && updateStatus?.state.startsWith('rollback')) throw toUpdateFailure(read, known);
    if (known) {
      const message = `a change outside Skep removed the temporary constraint of ${name}`;
      run.warn({ code: 'TEMPORARY_CHANGE_REMOVED', message, target: serviceId });
      knownTaskIds.delete(serviceId);
    }
    if (!hasTaskOn(read, nodeId)) return isUpdateRunning(read) ? `${name} is being updated` : null;
    // A busy service is tried again in the next round, so that it does not hold up the others.
    const failure = await addTemporary(deps, run, {
      clusterId,
      serviceId,
      change,
      deadline: run.clock.now(),
    }).catch(catchFailure);
    if (
      failure &&
      ['FORBIDDEN', 'NOT_ALLOWED', 'UPDATE_PAUSED', 'INVALID_ARGUMENT', 'ENGINE_ERROR'].includes(failure.code)
    )
      throw failure;
    if (failure) return failure.message;
    knownTaskIds.set(serviceId, new Set(read.tasks.map(({ id }) => id)));
    return `${name} still has tasks on the node`;
  };

  const poll = async (): Promise<true | null> => {
    if (run.cancel.aborted) return true;
    const reasons = new Map<string, string>();
    // Every write must have ended before a failure lets the caller remove the exclusions.
    const results = await Promise.allSettled(
      [...unfinished].map(async (service) => {
        const reason = await advance(service.id);
        if (reason === null) unfinished.delete(service);
        else reasons.set(service.id, reason);
      }),
    );
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    const shortfalls = await check().catch(catchFailure);
    if (shortfalls instanceof Failure) {
      status = shortfalls.message;
      return null;
    }
    const failed = shortfalls.filter(({ hasFailed }) => hasFailed);
    if (failed.length > 0)
      throw toReplacementFailure(
        failed[0]?.name,
        `replacement tasks do not start: ${formatShortfalls(failed)}`,
      );
    for (const { id } of shortfalls) if (knownTaskIds.has(id)) reasons.delete(id);
    const waiting = [
      ...shortfalls,
      ...[...reasons].map(([id, text]) => ({ id, name: id, text, hasFailed: false })),
    ];
    if (waiting.length === 0) return true;
    status = formatShortfalls(waiting);
    updateStep(status);
    return null;
  };

  if (
    !(await waitFor(run, poll, { deadline: extendAfterRestart(run, deadline), intervalMs: pollIntervalMs }))
  )
    throw toReplacementFailure(
      [...unfinished][0]?.name,
      `the tasks did not move before the deadline: ${status}`,
    );
  if (!run.cancel.aborted) updateStep(`moved ${services.map(({ name }) => name).join(', ')}`);
};
