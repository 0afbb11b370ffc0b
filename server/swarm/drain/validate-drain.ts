// Validates a plain or graceful drain: its impact, its warnings, and the guards of a graceful one.
import type { Guard, Impact, Warning } from '../../operations/operation.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { formatNames } from '../nodes/impact/format-names.ts';
import { previewRoll } from '../nodes/preview.ts';
import { isActiveJobTask } from '../nodes/tasks.ts';
import { isJob } from '../services/rollout/rollout-status.ts';
import type { BaselineDeps } from './baseline.ts';
import type { GracefulDeps } from './graceful.ts';
import { type MovesRequest, maxConcurrentReads, planMoves } from './plan-moves.ts';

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

export const validateDrain = async (
  deps: GracefulDeps,
  request: MovesRequest,
  graceful: boolean,
): Promise<{ impact: Impact; warnings: Warning[]; guards: Guard[] }> => {
  const { clusterId, nodes, batches } = request;
  const moves = graceful ? await planMoves(deps, request) : null;
  const options = moves
    ? { graceful, plainServiceIds: new Set(moves.plain), pinnedServiceIds: new Set(moves.pinned) }
    : {};
  const { impact, warnings } = await previewRoll(deps.workload, clusterId, nodes, batches, options);
  return {
    impact,
    warnings: [...warnings, ...(moves?.warnings ?? []), ...(await warnAboutJobs(deps, request))],
    guards: moves?.guards ?? [],
  };
};

/** Combines what a drain does to the services with what the rest of its operation does to the managers. */
export const withQuorumImpact = (
  impact: Impact,
  { managersBefore, managersAfter, reachableAfter, toleratesBefore, toleratesAfter }: Impact,
): Impact => ({ ...impact, managersBefore, managersAfter, reachableAfter, toleratesBefore, toleratesAfter });
