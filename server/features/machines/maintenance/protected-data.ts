// Holds a node back whose plain drain has become a risk to protected data since the maintenance started.

import type { Run } from '../../../operations/action.ts';
import { awaitRemedy, type StepStatus } from '../../../operations/step-status.ts';
import { markOverridden, overridesProtection } from '../../../operations/validation.ts';
import { formatNextStep } from '../../../platform/next-step.ts';
import { protectsData } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { previewDrain } from '../../../swarm/nodes/preview.ts';
import { findDataRisks } from '../../../swarm/services/data/protection/find-data-risks.ts';
import type { MaintenanceDeps } from './deps.ts';
import { skipsDrain } from './outage.ts';
import type { MaintenancePlan } from './plan.ts';

/** A preview queries the hosts, and a node may wait for hours. */
const recheckMs = 10_000;
const lastRisks = new WeakMap<Run, { atMs: number; reason: StepStatus }>();

/** Returns why the next node has to wait, or null. A graceful drain checks each node by itself. */
export const explainDataRisk = async (
  deps: MaintenanceDeps,
  run: Run,
  { clusterId, graceful }: MaintenancePlan,
  nodes: readonly NodeObservation[],
  next: NodeObservation,
): Promise<StepStatus | null> => {
  const cluster = deps.clusters.find(clusterId);
  if (
    graceful ||
    !cluster ||
    !protectsData(cluster) ||
    run.operation.overriddenChecks?.includes('PROTECTED_DATA')
  )
    return null;
  if (skipsDrain(deps, clusterId, nodes, next)) return null;
  const [last, atMs] = [lastRisks.get(run), run.clock.monotonicMs()];
  if (last && atMs - last.atMs < recheckMs) return last.reason;
  const effect = await previewDrain(deps.workload, clusterId, nodes, [next], { isTemporary: true });
  const { known, unchecked } = findDataRisks(deps, cluster, effect, ({ nodeId }) => nodeId === next.id);
  const risk = known[0] ?? unchecked[0];
  if (!risk) return null;
  if (overridesProtection(run.operation)) {
    markOverridden(run.operation, ['PROTECTED_DATA']);
    return null;
  }
  const remedy = risk.nextSteps?.find(({ command }) => command);
  const reason = awaitRemedy(
    `${next.hostname} waits, because ${risk.title}${remedy ? `. ${formatNextStep(remedy)}` : ''}`,
    risk,
  );
  lastRisks.set(run, { atMs, reason });
  return reason;
};
