// Reads the cluster until it shows the result of a join.

import { findHost } from '../../../hosts/actions.ts';
import type { Run } from '../../../operations/action.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { MembershipDeps } from '../deps.ts';
import type { JoinPlan } from './join-plan.ts';
import { findMemberNodeId } from './join-plan.ts';

/** A node appears within a second after its engine has joined. */
const observeTimeoutMs = 60_000;

/**
 * Finds out whether a join whose result was lost has succeeded.
 * @returns the id of the host's node.
 */
export const waitForMembership = (
  { read, hosts, clusters }: MembershipDeps,
  run: Run,
  clusterId: string,
  hostId: string,
): Promise<string> =>
  waitUntilObserved(
    run,
    async () => {
      await read.fresh(clusterId).catch(ignoreFailure);
      return findMemberNodeId(findHost(hosts, hostId, null), clusters, clusterId);
    },
    () =>
      new Failure(
        'OUTCOME_UNKNOWN',
        'the host did not become a member in time',
        'check the host: skep host ls',
      ),
    { timeoutMs: observeTimeoutMs },
  );

/**
 * Whether the host's own report confirms the join, or its agent is offline. The next operation is validated
 * against that report.
 */
const isReported = (
  { agentConnections, hosts }: MembershipDeps,
  hostId: string,
  nodeId: string,
  role: JoinPlan['role'],
): boolean => {
  if (!agentConnections.get(hostId)) return true;
  const swarm = hosts.find(hostId)?.report?.swarm;
  return swarm?.nodeId === nodeId && (role === 'WORKER' || swarm.controlAvailable);
};

/** Waits until the node is Ready, and until a manager is reachable too. */
export const waitForJoinedNode = (
  deps: MembershipDeps,
  run: Run,
  { cluster: clusterId, role }: JoinPlan,
  hostId: string,
  nodeId: string,
): Promise<unknown> =>
  waitUntilObserved(
    run,
    async () => {
      const node = (await deps.read.fresh(clusterId)).nodes.find(({ id }) => id === nodeId);
      return (
        isReported(deps, hostId, nodeId, role) &&
        // A read publishes the node only after that report.
        deps.clusters.findByNode(nodeId) !== null &&
        node?.status.state === 'READY' &&
        (role === 'WORKER' || node.managerStatus?.reachability === 'REACHABLE')
      );
    },
    () =>
      new Failure(
        'NOT_OBSERVED',
        `the engine has joined, but its node did not become ${role === 'WORKER' ? 'Ready' : 'a reachable manager'} in time`,
        'check the node: skep node ls',
      ),
    { timeoutMs: observeTimeoutMs, intervalMs: 50 },
  );
