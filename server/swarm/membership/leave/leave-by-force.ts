// Validates a forced leave, which is for hosts that no cluster depends on and for hosts of a cluster that
// cannot reach consensus.

import { getHostClusterId, type Host } from '../../../hosts/host.ts';
import { toHostReference } from '../../../hosts/host-reference.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Run } from '../../../operations/action.ts';
import { Failure, type Remedy, remedy, remedyFromSteps } from '../../../platform/failure.ts';
import { mutationStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, isFormerManager } from '../../clusters/cluster.ts';
import { getClusterRemedy } from '../../clusters/health/advice.ts';
import { listManagers } from '../../clusters/health/manager-states.ts';
import { getMembership } from '../../clusters/observe/host-membership.ts';
import type { MembershipDeps } from '../deps.ts';
import { awaitDown, leaveHost } from './send-leave.ts';

export type ForcedLeaveDeps = {
  /** Whether a rebuild has replaced the cluster, so that nothing depends on it even if it works. */
  isReplacedCluster: (clusterId: string | null) => boolean;
};
type Deps = Pick<MembershipDeps, 'clusters' | 'hosts'> & ForcedLeaveDeps;

/**
 * Whether the host's engine reports that it has no leader, or that it cannot start in its former role as a
 * manager.
 */
const isStuck = ({ report }: Host): boolean =>
  /does not have a leader/.test(report?.swarm?.error ?? '') || report?.swarm?.localState === 'ERROR';

/**
 * A host may leave by force if its cluster does not list it (ORPHANED), has lost its quorum, or is split or
 * dissolved; if it was a manager before a recovery; or if its cluster is unknown and its own engine has no
 * leader.
 * @throws Failure FORCE_NEEDLESS, NO_LEADER
 */
const checkHost = ({ clusters, hosts }: Deps, host: Host): void => {
  if (getMembership(host, clusters) === 'ORPHANED') return;
  const id = getHostClusterId(host);
  const cluster = id === null ? null : clusters.find(id);
  const node = cluster?.nodes.get(host.report?.swarm?.nodeId ?? host.membership?.nodeId ?? '');
  // An engine in the state `error` reports its node id only while it retries, so it is not always ORPHANED.
  const isRemoved = !node && !cluster?.readError && host.report?.swarm?.localState === 'ERROR';
  const isLost = cluster
    ? cluster.dissolvedAt ||
      isRemoved ||
      cluster.split?.sides.some(({ hosts }) => hosts.includes(host.id)) ||
      (node && isFormerManager(cluster, node)) ||
      cluster.readError?.quorumLost
    : isStuck(host);
  if (isLost) return;
  if (cluster?.readError?.code === 'NO_LEADER')
    throw new Failure(
      'NO_LEADER',
      `${cluster.name} has had no leader for less than 30 seconds; an election may be running`,
      'wait until its state is QUORUM_LOST',
    );
  if (cluster?.readError)
    throw new Failure(
      'FORCE_NEEDLESS',
      `${cluster.name} cannot be read, and may still need host ${host.name}`,
      getClusterRemedy(cluster, hosts),
    );
  throw new Failure(
    'FORCE_NEEDLESS',
    `the cluster of host ${host.name} works, so force is not needed`,
    remedy(
      'run leaveSwarm without force; it demotes a manager first',
      mutationStep(
        'Leave without force, which demotes a manager first',
        skep.leaveSwarm([toHostReference(host, hosts.list())], [host.id]),
      ),
    ),
  );
};

const getLastManagerRemedy = (cluster: Cluster, hosts: Hosts): Remedy =>
  remedyFromSteps([
    ...getClusterRemedy(cluster, hosts).nextSteps,
    nextStep('Or give the cluster up', skep.dissolveCluster(cluster.name)),
  ]);

/**
 * @param members the connected hosts; `nodeId` is null for a host in no swarm.
 * @throws Failure LAST_MANAGER, and those of `checkHost`
 */
export const checkForcedLeave = (
  deps: Deps,
  clusterId: string | null,
  members: readonly { hostId: string; nodeId: string | null }[],
): void => {
  if (deps.isReplacedCluster(clusterId)) return;
  const leaving = new Set(members.flatMap(({ hostId, nodeId }) => (nodeId === null ? [] : [hostId])));
  for (const id of leaving) {
    const host = deps.hosts.find(id);
    if (host) checkHost(deps, host);
  }
  const cluster = clusterId === null ? null : deps.clusters.find(clusterId);
  if (!cluster || cluster.dissolvedAt) return;
  // At least one manager that has the cluster's state must remain.
  const hasRemainingManager = cluster.split
    ? cluster.split.sides.some((side) => !side.hosts.some((id) => leaving.has(id)))
    : !cluster.readError?.quorumLost ||
      listManagers(cluster, deps.hosts).some(
        ({ host, state }) => state === 'UP' && host && !leaving.has(host.id),
      );
  if (!hasRemainingManager)
    throw new Failure(
      'LAST_MANAGER',
      `no manager with the state of ${cluster.name} would remain`,
      getLastManagerRemedy(cluster, deps.hosts),
    );
};

/** Leaves by force, then waits for Down if a readable cluster still lists the node. */
export const leaveHostByForce = async (
  deps: MembershipDeps & ForcedLeaveDeps,
  run: Run,
  clusterId: string | null,
  { hostId, nodeId }: { hostId: string; nodeId: string },
): Promise<void> => {
  await leaveHost(deps, run, hostId, nodeId, true);
  if (deps.isReplacedCluster(clusterId)) return;
  const cluster = clusterId === null ? null : deps.clusters.find(clusterId);
  if (!cluster || cluster.dissolvedAt || cluster.split || cluster.readError || !cluster.nodes.has(nodeId))
    return;
  await awaitDown(deps, run, cluster.id, nodeId);
};
