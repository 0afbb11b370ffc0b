// Turns the input of joinHosts into its plan, targets and locks.
import type { Requester } from '../../../audit/actor.ts';
import { findHost } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import type { ResolvedAction } from '../../../operations/action.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { findCluster } from '../../clusters/find.ts';
import { dedupeLabels } from '../../nodes/labels.ts';
import type { MembershipDeps } from '../deps.ts';
import { findMemberNode, type JoinInput, type JoinPlan, type PlannedHost } from './join-plan.ts';
import { findPreviousNode } from './previous-node.ts';
import { listMembers, needsChange } from './repeated-join.ts';

/** A member keeps the values of its own labels, because they are newer than those of its previous node. */
const withPreviousSettings = (
  { clusters }: MembershipDeps,
  cluster: Cluster,
  host: Host,
  requested: PlannedHost,
): PlannedHost => {
  const previous = findPreviousNode(cluster, host);
  if (!previous) return requested;
  const current = findMemberNode(host, clusters, cluster.id)?.labels ?? {};
  const missing = previous.labels.filter(({ key }) => !Object.hasOwn(current, key));
  return {
    ...requested,
    labels: dedupeLabels([...missing, ...requested.labels]),
    kept: previous.availability,
    keptRequests: previous.requests,
  };
};

export const resolveJoin = (
  deps: MembershipDeps,
  input: JoinInput,
  requester: Requester,
): ResolvedAction<JoinPlan> => {
  const cluster = findCluster(deps.clusters, input.cluster, deps.scopeOf, requester);
  const scope = deps.scopeOf(requester);
  const found = input.hosts.map((requested) => ({
    requested,
    host: findHost(deps.hosts, requested.host, scope),
  }));
  const plan: JoinPlan = {
    ...input,
    role: input.role ?? 'WORKER',
    ...(input.restore && input.role === null && { isAnyRole: true }),
    hosts: found.map(({ host, requested }) =>
      input.restore ? withPreviousSettings(deps, cluster, host, requested) : requested,
    ),
  };
  return {
    clusterId: cluster.id,
    plan,
    targets: found.map(({ host: { id, name } }) => ({ kind: 'HOST', id, name })),
    locks: [
      ...found.map(({ host }) => `host:${host.id}`),
      // An identical repeat must not wait for a drain of its node.
      ...listMembers(deps, plan)
        .filter(needsChange)
        .map(({ node }) => `node:${node.id}`),
      ...(plan.role === 'MANAGER' ? [`role:${cluster.id}`] : []),
    ],
  };
};
