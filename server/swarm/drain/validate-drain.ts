// Validates a plain or graceful drain: its impact, its warnings, and the guards of a graceful one.

import { formatNames } from '../../../shared/format-names.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { listSubjects, type TaskEffect } from '../../operations/task-effect.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { serviceSubject } from '../../platform/finding.ts';
import { isGlobal } from '../nodes/impact/state.ts';
import { previewRoll } from '../nodes/preview.ts';
import { isJob } from '../services/rollout/rollout-status.ts';
import { isActiveJobTask } from '../tasks/tasks.ts';
import type { BaselineDeps } from './baseline.ts';
import type { GracefulDeps } from './graceful.ts';
import { type Moves, type MovesRequest, maxConcurrentReads, planMoves } from './plan-moves.ts';

/** The impact leaves jobs out, because Swarm lets their tasks run on (swarmkit manager/orchestrator/jobs). */
const warnAboutJobs = async (
  { state, workload }: BaselineDeps,
  { clusterId, batches }: MovesRequest,
): Promise<Warning[]> => {
  const jobs = state.services(clusterId).filter(isJob);
  if (jobs.length === 0) return [];
  const limit = createConcurrencyLimit(maxConcurrentReads);
  const warnings = batches.flat().map(async ({ id, hostname }): Promise<Warning[]> => {
    const tasks = (await limit(() => workload.ofNode(clusterId, id)).catch(ignoreFailure)) ?? [];
    const activeIds = new Set(tasks.filter(isActiveJobTask).map(({ serviceId }) => serviceId));
    const active = jobs.filter((job) => activeIds.has(job.id));
    const names = active.map(({ name }) => name);
    if (names.length === 0) return [];
    const message = `Swarm does not move running jobs, so the drain of ${hostname} waits for ${formatNames(names.sort())} to end`;
    const subjects = listSubjects(active, ({ id: serviceId, name }) =>
      serviceSubject({ serviceId, name }, `is a running job, and must end before ${hostname} is empty`),
    );
    const title = `the drain of ${hostname} waits for running jobs`;
    return [{ code: 'JOB_RUNNING', message, target: id, title, subjects }];
  });
  return (await Promise.all(warnings)).flat();
};

/** Without a health check, Swarm takes a task for ready as soon as its container has started. */
const warnAboutHealthChecks = (
  { state }: BaselineDeps,
  clusterId: string,
  movedIds: readonly string[],
): Warning[] => {
  const unchecked = state
    .services(clusterId)
    .filter(({ id, healthCheck }) => healthCheck === null && movedIds.includes(id))
    .filter(({ ports, networks }) => ports.length + networks.length > 0);
  const names = unchecked.map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `no health check is set for ${formatNames(names)}; unless the image has one, a new task gets requests before it listens, also with start-first`;
  const subjects = listSubjects(unchecked, ({ id: serviceId, name }) =>
    serviceSubject({ serviceId, name }, 'has no health check, so a new task may get requests too early'),
  );
  const title = `no health check is set for ${formatNames(names, 3)}`;
  return [{ code: 'NO_HEALTH_CHECK', message, target: null, title, subjects }];
};

/** The impact counts on every active node, as Swarm's scheduler does. */
const warnAboutFaultyNodes = (
  { clusters }: GracefulDeps,
  { clusterId, batches }: MovesRequest,
): Warning[] => {
  const drainedIds = new Set(batches.length === 1 ? batches.flat().map(({ id }) => id) : []);
  const faulty = [...(clusters.find(clusterId)?.nodes.values() ?? [])].filter(
    ({ id, availability, status, faults }) =>
      (faults?.tasks || faults?.pull || faults?.disk) &&
      availability === 'ACTIVE' &&
      status.state === 'READY' &&
      !drainedIds.has(id),
  );
  if (faulty.length === 0) return [];
  const names = formatNames(faulty.map(({ hostname }) => hostname).sort(), 3);
  const title = `tasks may move to ${names}, where they cannot start`;
  const message = `${title}. This prediction counts on all active nodes. See the cause with: skep problems`;
  return [{ code: 'DESTINATION_IMPAIRED', message, target: null, title }];
};

export const validateDrain = async (
  deps: GracefulDeps,
  request: MovesRequest,
  graceful: boolean,
): Promise<{ effect: TaskEffect; guards: Guard[]; moves: Moves | null }> => {
  const { clusterId, nodes, batches } = request;
  const moves = graceful ? await planMoves(deps, request) : null;
  const options = moves
    ? {
        graceful,
        plainServiceIds: new Set(moves.plain),
        stayingServiceIds: new Set([
          ...moves.withAffinity,
          ...moves.tied,
          ...moves.confined.map(({ serviceId }) => serviceId),
        ]),
      }
    : {};
  const isTemporary = request.purpose === 'MAINTENANCE';
  const effect = await previewRoll(deps.workload, clusterId, nodes, batches, {
    ...options,
    isTemporary,
    isRemoval: request.purpose === 'DECOMMISSION',
  });
  return {
    effect: {
      ...effect,
      isTemporary,
      warnings: [
        ...effect.warnings,
        ...(moves?.warnings ?? []),
        ...warnAboutHealthChecks(deps, clusterId, moves?.moved ?? []),
        ...(await warnAboutJobs(deps, request)),
        ...(effect.analysis?.services.some((service) => !isGlobal(service))
          ? warnAboutFaultyNodes(deps, request)
          : []),
      ],
    },
    guards: moves?.guards ?? [],
    moves,
  };
};
