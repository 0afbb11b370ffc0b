// Drains the node of a host that leaves, and waits until its tasks run elsewhere. The machine goes away in any case,
// so a missed deadline is only a warning.
import type { Run } from '../../../operations/action.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { awaitWorkload } from '../../../swarm/drain/await-workload.ts';
import { type GracefulDeps, type GracefulPlan, startDrain } from '../../../swarm/drain/graceful.ts';
import { awaitEmpty } from '../../../swarm/nodes/empty.ts';

export const evacuateNode = async (
  deps: GracefulDeps,
  run: Run,
  plan: GracefulPlan,
  node: NodeObservation,
  deadlineSeconds: number,
): Promise<void> => {
  const { clusterId } = plan;
  const { id: nodeId, hostname, availability: earlier } = node;
  const deadline = computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds);
  await run.step('drain', nodeId, () =>
    startDrain(deps, run, plan, { node, earlier, purpose: 'DRAIN', deadline }),
  );
  if (run.cancel.aborted) return;
  const emptied = await awaitEmpty(deps, run, clusterId, nodeId, deadline, () => undefined).catch(
    catchFailure,
  );
  if (emptied instanceof Failure) {
    if (emptied.code !== 'DRAIN_DEADLINE') throw emptied;
    const message = `${hostname} still had tasks at its deadline, so they were stopped`;
    run.warn({ code: 'WORKLOAD_INCOMPLETE', message, target: nodeId });
    return;
  }
  const baseline = (plan.baselines?.[nodeId] ?? []).filter(({ isGlobal }) => !isGlobal);
  if (baseline.length === 0) return;
  const wait = {
    clusterId,
    nodeId,
    baseline,
    node: 'LEAVING',
    deadline,
    failFast: true,
    stableMs: 0,
  } as const;
  const missing = await run.step('await services', nodeId, (update) =>
    awaitWorkload(deps, run, wait, update),
  );
  if (missing === null || run.cancel.aborted) return;
  const message = `the tasks of ${hostname} were not all replaced: ${missing}`;
  run.warn({ code: 'WORKLOAD_INCOMPLETE', message, target: nodeId });
};
