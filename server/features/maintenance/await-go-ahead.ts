// Waits for a drained node's go-ahead: a user's confirmation, a hook's response, or an observed restart of
// its engine.
import type { Run, UpdateStep } from '../../operations/action.ts';
import { waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure, ignoreFailure } from '../../platform/failure.ts';
import { callHook } from './call-hook.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan, NodeMaintenance } from './plan.ts';
import { explainQuorumLoss } from './rules.ts';

const pollIntervalMs = 250;

/**
 * Returns evidence that the machine or its engine was stopped, from the agent's reports or a read of the
 * managers, or null.
 */
const detectRestart = async (
  { read, hosts, engineOutages }: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  nodeId: string,
  work: NodeMaintenance,
): Promise<string | null> => {
  const host = hosts.findByMember(nodeId);
  const bootId = host?.report?.bootId ?? null;
  if (work.bootId !== null && bootId !== null && bootId !== work.bootId) return 'its machine restarted';
  if (host && engineOutages.hasOutageSince(host.id, new Date(work.since)))
    return 'its agent reported that its engine was away';
  const state = await read.fresh(clusterId).catch(ignoreFailure);
  const node = state?.nodes.find(({ id }) => id === nodeId);
  // After an election every node is briefly UNKNOWN, so only DOWN counts.
  if (node?.status.state === 'DOWN') return 'the managers saw it Down';
  if (node?.managerStatus?.reachability === 'UNREACHABLE') return 'the managers saw it unreachable';
  return null;
};

/**
 * Another manager may have failed during the drain. The hook will stop this node, so it is not called until
 * quorum holds without the node.
 * @returns false if cancelled.
 */
const waitForSpareQuorum = async (
  { read }: MaintenanceDeps,
  run: Run,
  { clusterId }: MaintenancePlan,
  nodeId: string,
  updateStep: UpdateStep,
): Promise<boolean> => {
  await waitFor<true>(
    run,
    async () => {
      if (run.cancel.aborted) return true;
      const state = await read.fresh(clusterId).catch(catchFailure);
      if (state instanceof Failure) {
        updateStep(`the hook is not called yet: ${state.message}`);
        return null;
      }
      const node = state.nodes.find(({ id }) => id === nodeId);
      const reason = node ? explainQuorumLoss(state.nodes, node) : null;
      if (reason === null) return true;
      updateStep(`the hook is not called yet: ${reason}`);
      return null;
    },
    { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs },
  );
  return !run.cancel.aborted;
};

/** A node that was activated meanwhile is not safe to restart, so it must not be reported as drained. */
const describeWait = (
  { clusters }: MaintenanceDeps,
  run: Run,
  { clusterId, proceed }: MaintenancePlan,
  nodeId: string,
  name: string,
): string => {
  const availability = clusters.find(clusterId)?.nodes.get(nodeId)?.availability ?? 'DRAIN';
  if (availability !== 'DRAIN') {
    const message = `someone set ${name} to ${availability} during its maintenance, so it may run tasks again`;
    run.warn({ code: 'NOT_DRAINED', message, target: nodeId });
    return `${message}; before you work on it, run: docker node update --availability drain ${name}`;
  }
  return proceed === 'GO_AHEAD'
    ? `${name} is drained; when its maintenance is done, run: skep maintenance proceed ${name}`
    : `${name} is drained and continues after a restart of its engine, or after proceedMaintenance${run.resumed ? '; restarts while this server was down do not count' : ''}`;
};

/**
 * Waits without a timeout.
 * @returns the reason for proceeding, or null if cancelled.
 * @throws Failure HOOK_FAILED
 */
export const awaitGoAhead = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  { nodeId, target: { name }, work }: MaintainedNode,
): Promise<string | null> =>
  run.step(
    'go-ahead',
    nodeId,
    async (updateStep) => {
      if (work.wentOn) return work.wentOn.why;
      if (plan.proceed === 'NONE') return 'no go-ahead needed';
      if (plan.proceed === 'HOOK') {
        if (!(await waitForSpareQuorum(deps, run, plan, nodeId, updateStep))) return null;
        updateStep(`hook ${plan.hook} was called for ${name}`);
        return callHook(deps, run, plan, { nodeId, name }, 'DRAINED');
      }
      const result = await waitFor<string>(
        run,
        async () => {
          if (run.cancel.aborted) return 'cancelled';
          if (work.wentOn) return work.wentOn.why;
          updateStep(describeWait(deps, run, plan, nodeId, name));
          return plan.proceed === 'RESTART' ? detectRestart(deps, plan, nodeId, work) : null;
        },
        { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: pollIntervalMs },
      );
      return run.cancel.aborted ? null : result;
    },
    (reason) => reason ?? 'cancelled',
  );
