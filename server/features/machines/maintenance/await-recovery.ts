// Waits until a host and its node are back: the agent is connected, its engine responds, and the managers
// list the node as Ready and, if it is a manager, as reachable. Only reads that start after the go-ahead
// count.

import { sh } from '../../../../shared/shell-quote.ts';
import { getUnreachableFailure, hostOffline } from '../../../hosts/host.ts';
import type { Run } from '../../../operations/action.ts';
import { awaitUser, type StepReport, toStepStatus } from '../../../operations/step-status.ts';
import { computeDeadline, waitFor } from '../../../operations/wait.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { isReachable } from '../../../swarm/clusters/health/quorum.ts';
import { extendAfterRestart } from '../../../swarm/drain/await-workload.ts';
import { requireNode } from '../../../swarm/nodes/plan.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintainedNode, MaintenancePlan, NodeMaintenance } from './plan.ts';
import { formatRestartHint } from './restart-hint.ts';

const pollIntervalMs = 500;
const engineTimeoutMs = 3_000;

/**
 * Returns why the host's agent or engine is not ready, or null. NOT_ALLOWED, from an older agent that may not
 * list containers, counts as a response.
 */
const findHostProblem = async (
  { hosts, agentConnections, commands }: MaintenanceDeps,
  nodeId: string,
): Promise<StepReport | null> => {
  const host = hosts.findByMember(nodeId);
  if (!host || host.revokedAt) return null;
  if (host.quarantine) {
    const { reason, message, engineId } = host.quarantine;
    const engine = reason === 'ENGINE_CHANGED' && engineId ? ` ${sh`--engine ${engineId}`}` : '';
    return awaitUser(
      'RELEASE_HOST',
      `${host.name} is in quarantine: ${message}`,
      `; if it is the right machine, run: ${sh`skep host release ${host.name}`}${engine}`,
    );
  }
  if (!agentConnections.get(host.id)) return hostOffline(host).message;
  const unresponsive = getUnreachableFailure(host, true);
  if (unresponsive) return unresponsive.message;
  const readError = await commands
    .read(host.id, { kind: 'ReadContainers' }, engineTimeoutMs)
    .then(() => null)
    .catch((error: unknown) => {
      if (error instanceof Failure) return error.code === 'NOT_ALLOWED' ? null : error.message;
      throw error;
    });
  if (readError !== null) return readError;
  const swarm = hosts.find(host.id)?.report?.swarm;
  if (!swarm || swarm.localState === 'ACTIVE') return null;
  const summary = `the engine of ${host.name} is not active in the swarm yet: ${swarm.localState}`;
  return swarm.localState === 'LOCKED'
    ? awaitUser('UNLOCK_HOST', summary, sh`; run: skep swarm unlock --host ${host.name}`)
    : summary;
};

/** Returns why the node is not back yet, or the start time of the read that shows it is. */
const checkRecovery = async (
  deps: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  nodeId: string,
): Promise<StepReport | Date> => {
  const hostProblem = await findHostProblem(deps, nodeId);
  if (hostProblem !== null) return hostProblem;
  const state = await deps.read.fresh(clusterId).catch(catchFailure);
  if (state instanceof Failure) return state.message;
  const node = requireNode(state, nodeId);
  if (node.status.state !== 'READY')
    return `${node.hostname} is ${node.status.state}, not READY; if it stays so for over a minute, restart its engine`;
  if (node.role === 'WORKER' && node.managerStatus === null) return state.began;
  if (!isReachable(node)) return `the other managers cannot reach manager ${node.hostname} yet`;
  if (!state.nodes.some(({ managerStatus }) => managerStatus?.leader))
    return 'the managers have no leader yet';
  const reportedSwarm = deps.hosts.findByMember(nodeId)?.report?.swarm;
  if (reportedSwarm && !reportedSwarm.controlAvailable)
    return `the engine of ${node.hostname} does not work as a manager yet`;
  return state.began;
};

/** The agent's report and the managers' record can each lag behind a quick restart, so either proves a change. */
const recordEngineVersion = (
  { hosts, clusters }: MaintenanceDeps,
  { clusterId }: MaintenancePlan,
  nodeId: string,
  work: NodeMaintenance,
): void => {
  const versions = [
    hosts.findByMember(nodeId)?.report?.engine?.version,
    clusters.find(clusterId)?.nodes.get(nodeId)?.engineVersion,
  ].filter(Boolean);
  work.engineVersionAfter = versions.find((version) => version !== work.engineVersionBefore) ?? versions[0];
};

const describeEngineChange = ({
  engineVersionBefore: before,
  engineVersionAfter: after,
}: NodeMaintenance): string => {
  if (!before || !after) return '';
  return ` with Engine ${after} (${before === after ? 'unchanged' : `was ${before}`})`;
};

export const createNotBackFailure = (
  { backDeadlineSeconds }: MaintenancePlan,
  { target: { name }, work }: MaintainedNode,
  reason: string,
): Failure =>
  new Failure(
    'NOT_BACK',
    `${name} did not come back within ${backDeadlineSeconds} seconds${work.skipsDrain ? '' : ' and stays in drain'}: ${reason}`,
    formatRestartHint('bring it back', name, work),
  );

/**
 * @returns false if the operation was cancelled first.
 * @throws Failure NOT_BACK at the deadline, or NODE_NOT_FOUND.
 */
export const waitForRecovery = (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  node: MaintainedNode,
): Promise<boolean> =>
  run.step('back', node.nodeId, async (updateStep) => {
    const { nodeId, target, work } = node;
    const from = new Date(work.wentOn?.at ?? work.since);
    const deadline = extendAfterRestart(run, computeDeadline(run.clock, from, plan.backDeadlineSeconds));
    let reason = 'it was not checked';
    const observedAt = await waitFor<Date | 'cancelled'>(
      run,
      async () => {
        if (run.cancel.aborted) return 'cancelled';
        const result = await checkRecovery(deps, plan, nodeId);
        if (result instanceof Date) return result;
        reason = toStepStatus(result).detail;
        updateStep(result);
        return null;
      },
      { deadline, intervalMs: pollIntervalMs },
    );
    if (observedAt === null) throw createNotBackFailure(plan, node, reason);
    if (observedAt === 'cancelled') return false;
    run.observed(observedAt);
    recordEngineVersion(deps, plan, nodeId, work);
    updateStep(`${target.name} is back${describeEngineChange(work)}`);
    return true;
  });
