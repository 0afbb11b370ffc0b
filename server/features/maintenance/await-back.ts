// Host and node are back: the agent is connected, its engine answers it, and the managers list the node as Ready, and a
// manager as reachable. All by reads that begin after it was let go on.

import { hints } from '../../../shared/hints.ts';
import { offline, whySilent } from '../../hosts/host.ts';
import type { Run } from '../../operations/action.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import { isReachable } from '../../swarm/clusters/health/quorum.ts';
import type { MaintenanceDeps } from './parts.ts';
import type { Plan, Work } from './plan.ts';

const lookEveryMs = 500;
const engineMs = 3_000;

/** Why its own side is not there, or null. An older agent that may not list containers has answered, too. */
const whyHostAway = async (
  { hosts, links, commands }: MaintenanceDeps,
  nodeId: string,
): Promise<string | null> => {
  const host = hosts.ofMember(nodeId);
  if (!host || host.revokedAt) return null;
  if (!links.of(host.id)) return offline(host).message;
  const silent = whySilent(host, true);
  if (silent) return silent.message;
  const answer = await commands
    .read(host.id, { kind: 'ReadContainers' }, engineMs)
    .then(() => null)
    .catch((error: unknown) => {
      if (error instanceof Failure) return error.code === 'NOT_ALLOWED' ? null : error.message;
      throw error;
    });
  if (answer !== null) return answer;
  const swarm = hosts.find(host.id)?.report?.swarm;
  return swarm && swarm.localState !== 'ACTIVE'
    ? `the engine of ${host.name} is not active in the swarm yet: ${swarm.localState}${swarm.localState === 'LOCKED' ? `; run: skep swarm unlock --host ${host.name}` : ''}`
    : null;
};

/** Why it is not back yet, or when the read began that shows it back. */
const look = async (deps: MaintenanceDeps, { clusterId }: Plan, nodeId: string): Promise<string | Date> => {
  const away = await whyHostAway(deps, nodeId);
  if (away !== null) return away;
  const state = await deps.read.fresh(clusterId).catch(catchFailure);
  if (state instanceof Failure) return state.message;
  const node = state.nodes.find(({ id }) => id === nodeId);
  if (!node)
    throw new Failure('NODE_NOT_FOUND', `the cluster no longer has node ${nodeId}`, hints.listNodes.api);
  if (node.status.state !== 'READY')
    return `${node.hostname} is ${node.status.state}, not READY; if it stays so for over a minute, restart its engine`;
  if (node.role === 'WORKER' && node.managerStatus === null) return state.began;
  if (!isReachable(node)) return `the other managers cannot reach manager ${node.hostname} yet`;
  if (!state.nodes.some(({ managerStatus }) => managerStatus?.leader))
    return 'the managers have no leader yet';
  const own = deps.hosts.ofMember(nodeId)?.report?.swarm;
  if (own && !own.controlAvailable) return `the engine of ${node.hostname} does not work as a manager yet`;
  return state.began;
};

/**
 * @returns false: cancelled before.
 * @throws Failure NOT_BACK at the deadline, NODE_NOT_FOUND.
 */
export const awaitBack = (
  deps: MaintenanceDeps,
  run: Run,
  plan: Plan,
  nodeId: string,
  { name, work }: { name: string; work: Work },
): Promise<boolean> =>
  run.step('back', nodeId, async (tell) => {
    const from = new Date(work.wentOn?.at ?? work.since);
    const deadline = computeDeadline(run.clock, from, plan.backDeadlineSeconds);
    let why = 'it was not checked';
    const seen = await waitFor<Date | 'cancelled'>(
      run,
      async () => {
        if (run.cancel.aborted) return 'cancelled';
        const answer = await look(deps, plan, nodeId);
        if (answer instanceof Date) return answer;
        why = answer;
        tell(why);
        return null;
      },
      { deadline, intervalMs: lookEveryMs },
    );
    if (seen === null)
      throw new Failure(
        'NOT_BACK',
        `${name} did not come back within ${plan.backDeadlineSeconds} seconds and stays in drain: ${why}`,
        `bring it back, then run: skep node update --availability active ${name}. Start the maintenance again for the remaining nodes`,
      );
    if (seen === 'cancelled') return false;
    run.observed(seen);
    tell(`${name} is back`);
    return true;
  });
