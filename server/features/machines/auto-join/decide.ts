// Decides from the cached state what to do next for a host whose join is not finished.
import type { AutoJoin, Host } from '../../../hosts/host.ts';
import type { JoinLine } from '../../../hosts/join-lines.ts';
import { describeSuspension } from '../../../hosts/suspended-enrolments.ts';
import { catchFailure } from '../../../platform/failure.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { getWritableCluster } from '../../../swarm/clusters/find.ts';
import type { ManagerDeps } from '../../../swarm/clusters/managers/query-manager.ts';
import { isHoldOver, type JoinHoldDeps } from './holds.ts';

export type DecisionDeps = JoinHoldDeps &
  Pick<ClusterDeps, 'agentConnections'> &
  Pick<ManagerDeps, 'managers'>;

/** ATTEMPT: run joinHosts. An object is stored with the host. Null: nothing to do now. */
export type Decision = 'ATTEMPT' | Pick<AutoJoin, 'state' | 'cause'> | null;

const decideOn = (state: AutoJoin['state'], code: string, message: string): Decision => ({
  state,
  cause: { code, message },
});

/** Waiting for the cluster starts no operation, so an outage does not fill the audit log. */
const findClusterWait = (deps: DecisionDeps, clusterId: string): Decision => {
  try {
    const cluster = getWritableCluster(deps, clusterId);
    deps.managers.requireFirst(cluster);
    const { readError } = cluster;
    return readError && decideOn('WAITING', readError.code, readError.message);
  } catch (error) {
    const { code, message } = catchFailure(error);
    return decideOn('WAITING', code, message);
  }
};

const wasTakenOut = ({ memberships: [newest], retiredAt }: Host, { operationId, since }: AutoJoin): boolean =>
  [retiredAt, operationId ? newest?.leftAt : null].some((at) => at && at > new Date(since));

const decideHeld = (deps: DecisionDeps, line: JoinLine, host: Host, cluster: Cluster | null): Decision => {
  if (!cluster || findClusterWait(deps, cluster.id)) return null;
  const node = cluster.nodes.get(host.autoJoin?.nodeId ?? '');
  // A person has taken over.
  if (node?.availability !== 'DRAIN' || host.replaces.length > 0)
    return { state: 'JOINED', cause: undefined };
  const mayActivate =
    !line.revokedAt && !line.suspendedAt && node.status.state === 'READY' && host.status === 'CONNECTED';
  return mayActivate && isHoldOver(deps, cluster, host, node) ? 'ATTEMPT' : null;
};

export const decideNextStep = (
  deps: DecisionDeps,
  line: JoinLine,
  host: Host,
  autoJoin: AutoJoin,
): Decision => {
  if (wasTakenOut(host, autoJoin))
    return decideOn('SKIPPED', 'NOT_IN_SWARM', 'this host was taken out of its cluster, so it stays out');
  if (autoJoin.state === 'HELD') return decideHeld(deps, line, host, deps.clusters.find(line.clusterId));
  if (line.revokedAt) return decideOn('FAILED', 'FORBIDDEN', 'the install command was revoked');
  if (!deps.agentConnections.get(host.id) || !host.report) return null;
  const { swarm } = host.report;
  if (!swarm) return decideOn('WAITING', 'ENGINE_UNREACHABLE', 'Docker does not answer the agent yet');
  if (swarm.localState !== 'INACTIVE' && !autoJoin.operationId)
    return autoJoin.isReturning
      ? decideOn('WAITING', 'ALREADY_IN_SWARM', 'the host has not left its earlier node yet')
      : decideOn('SKIPPED', 'ALREADY_IN_SWARM', 'this host was already in a swarm');
  if (line.suspendedAt) return decideOn('WAITING', 'RESTORED', describeSuspension(line.id));
  return findClusterWait(deps, line.clusterId) ?? 'ATTEMPT';
};
