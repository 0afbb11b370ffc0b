// Waits until the managers commit a write. Docker lists a new manager as reachable before it has the raft log, and no
// write is committed until a majority has it. Reads show nothing of that, so Skep writes a node without changing it.
import { capabilities, listUnmetNeeds } from '../../../protocol/capabilities.ts';
import type { Run, UpdateStep } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { requireCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';

/** Engine 20.10 needs about 50 seconds for 5,000 entries of the log, and starts a new log after 10,000 (measured). */
const timeoutMs = 180_000;
const needs = [capabilities.nodeRewrite];

/**
 * Skips the check if no connected manager's agent can do it.
 * @param nodeId the node to write.
 * @param stepKey distinguishes the checks of one operation.
 * @throws Failure NOT_OBSERVED, or the errors of a node update.
 */
export const confirmWrites = async (
  deps: ManagerDeps,
  run: Run,
  { clusterId, nodeId, stepKey }: { clusterId: string; nodeId: string; stepKey: string },
  setDetail: UpdateStep,
): Promise<void> => {
  const cluster = requireCluster(deps.clusters, clusterId);
  const connected = deps.managers.listConnected(cluster);
  const isAble = connected.some(
    ({ report }) => listUnmetNeeds(report, ['UpdateNode', ...needs]).length === 0,
  );
  if (connected.length > 0 && !isAble) {
    setDetail('not checked, because the managers’ agents are outdated or may not update nodes');
    return;
  }
  const body = { kind: 'UpdateNode', node: nodeId, setLabels: [], removeLabels: [], rewrite: true } as const;
  let attempt = 0;
  const write = async (): Promise<true | null> => {
    attempt += 1;
    const change = { step: `confirm:${stepKey}:attempt-${attempt}`, body, needs };
    const { outcome } = await changeThroughManager(deps, run, clusterId, change, setDetail);
    // A write that changes nothing leaves nothing in doubt.
    run.setUnknown(false);
    return outcome === 'DONE' || null;
  };
  if (await waitFor(run, write, { timeoutMs, intervalMs: 500 })) return;
  throw new Failure(
    'NOT_OBSERVED',
    `the managers of ${cluster.name} did not commit a write within ${timeoutMs / 60_000} minutes`,
    remedy(
      'check that a quorum of the managers is reachable: skep node ls',
      nextStep('Check that a quorum of the managers is reachable', skep.listNodes()),
    ),
  );
};
