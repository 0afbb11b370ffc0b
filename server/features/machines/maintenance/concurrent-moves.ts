// Holds a node back while its graceful drain would stop a service only because other nodes are in maintenance.

import type { Run } from '../../../operations/action.ts';
import { awaitRemedy, type StepStatus } from '../../../operations/step-status.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { planMoves } from '../../../swarm/drain/plan-moves.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePlan } from './plan.ts';

/** Planning queries every host, and a node may wait for hours. */
const recheckMs = 10_000;
const lastObstacles = new WeakMap<Run, { key: string; atMs: number; reason: StepStatus }>();

/**
 * Returns why the next node has to wait for those in progress, or null.
 * @throws Failure like `planMoves`.
 */
export const explainBlockedMoves = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId, graceful, leftData }: MaintenancePlan,
  nodes: readonly NodeObservation[],
  inProgress: ReadonlySet<string>,
  next: NodeObservation,
): Promise<StepStatus | null> => {
  if (!graceful || inProgress.size === 0) return null;
  const [key, atMs] = [[next.id, ...inProgress].join(), run.clock.monotonicMs()];
  const last = lastObstacles.get(run);
  if (last?.key === key && atMs - last.atMs < recheckMs) return last.reason;
  const { actor, overrides } = run.operation;
  const request = { clusterId, actor, purpose: 'MAINTENANCE', nodes, batches: [[next]], leftData } as const;
  const { guards, withAffinity } = await planMoves(deps, request);
  const blocking = guards.find(({ guard }) => !overrides.includes(guard));
  const obstacle =
    blocking?.message ??
    (withAffinity.some((id) => leftData?.includes(id)) ? 'tasks that have moved there would stop' : null);
  if (obstacle === null) return null;
  const hostnames = nodes.filter(({ id }) => inProgress.has(id)).map(({ hostname }) => hostname);
  const reason = awaitRemedy(
    `${next.hostname} waits for ${hostnames.join(', ')}: ${obstacle}`,
    blocking ?? {},
  );
  lastObstacles.set(run, { key, atMs, reason });
  return reason;
};
