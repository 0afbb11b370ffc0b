// Validates a plain or graceful drain: its impact, its warnings, and the guards of a graceful one.
import type { Guard, Warning } from '../../operations/operation.ts';
import type { TaskEffect } from '../../operations/task-effect.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { formatNames } from '../../platform/format-names.ts';
import { previewRoll } from '../nodes/preview.ts';
import { isActiveJobTask } from '../nodes/tasks.ts';
import { isJob } from '../services/rollout/rollout-status.ts';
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
    const names = jobs.filter((job) => activeIds.has(job.id)).map(({ name }) => name);
    if (names.length === 0) return [];
    const message = `Swarm does not move running jobs, so the drain of ${hostname} waits for ${formatNames(names.sort())} to end`;
    return [{ code: 'JOB_RUNNING', message, target: id }];
  });
  return (await Promise.all(warnings)).flat();
};

/** Without a health check, Swarm takes a task for ready as soon as its container has started. */
const warnAboutHealthChecks = (
  { state }: BaselineDeps,
  clusterId: string,
  movedIds: readonly string[],
): Warning[] => {
  const names = state
    .services(clusterId)
    .filter(({ id, healthCheck }) => healthCheck === null && movedIds.includes(id))
    .filter(({ ports, networks }) => ports.length + networks.length > 0)
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `no health check is set for ${formatNames(names)}; unless the image has one, a new task gets requests before it listens, also with start-first`;
  return [{ code: 'NO_HEALTH_CHECK', message, target: null }];
};

export const validateDrain = async (
  deps: GracefulDeps,
  request: MovesRequest,
  graceful: boolean,
): Promise<{ effect: TaskEffect; guards: Guard[]; moves: Moves | null }> => {
  const { clusterId, nodes, batches } = request;
  const moves = graceful ? await planMoves(deps, request) : null;
  const options = moves
    ? { graceful, plainServiceIds: new Set(moves.plain), pinnedServiceIds: new Set(moves.pinned) }
    : {};
  const isTemporary = request.purpose === 'MAINTENANCE';
  const effect = await previewRoll(deps.workload, clusterId, nodes, batches, { ...options, isTemporary });
  return {
    effect: {
      ...effect,
      isTemporary,
      warnings: [
        ...effect.warnings,
        ...(moves?.warnings ?? []),
        ...warnAboutHealthChecks(deps, clusterId, moves?.moved ?? []),
        ...(await warnAboutJobs(deps, request)),
      ],
    },
    guards: moves?.guards ?? [],
    moves,
  };
};
