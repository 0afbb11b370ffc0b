// Tells from the cached state whether an ephemeral host is gone.
import { getLineNodeId } from '../../../hosts/auto-join.ts';
import type { Host } from '../../../hosts/host.ts';
import type { JoinLine, JoinLines } from '../../../hosts/join-lines.ts';
import { type Cluster, isUnfinishedJoin, type ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { getDetectionMs } from '../../../swarm/clusters/health/health-delays.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';

/** `node` is the one that the line made, if the cluster lists it. */
export type EphemeralHost = {
  host: Host;
  line: JoinLine;
  cluster: Cluster | null;
  node: ObservedNode | null;
};

/** The server misses an agent up to half a minute later than the managers miss its node, or earlier. */
export const agentDetectionMs = 60_000;

/** Returns null for a host that is not ephemeral. One that is revoked or in quarantine waits for a person. */
export const toEphemeralHost = (
  { joinLines, clusters }: { joinLines: JoinLines; clusters: Clusters },
  host: Host,
): EphemeralHost | null => {
  const line = host.isEphemeral && !host.revokedAt && !host.quarantine ? joinLines.findByHost(host) : null;
  if (!line) return null;
  const cluster = clusters.find(line.clusterId);
  return { host, line, cluster, node: cluster?.nodes.get(getLineNodeId(host) ?? '') ?? null };
};

/** Whether the machine runs, and its engine has left the node of its line. That node cannot return. */
export const hasLeftSwarm = ({ status, report, autoJoin }: Host): boolean =>
  status === 'CONNECTED' && report?.swarm?.localState === 'INACTIVE' && autoJoin?.nodeId !== undefined;

/** A node that has never connected does not become Down. */
export const hasVanished = ({ host, node }: { host: Host; node: NodeObservation | null }): boolean =>
  host.status === 'CONNECTED'
    ? node?.status.state === 'DOWN' && hasLeftSwarm(host)
    : !node || node.status.state === 'DOWN' || isUnfinishedJoin(node);

export const isPresent = ({ host, node }: EphemeralHost): boolean =>
  host.status === 'CONNECTED' && (!node || node.status.state === 'READY');

/** Whether only the agent or only the node has been absent for so long that the machine must still be running. */
export const isPartlyAbsent = (entry: EphemeralHost, now: Date): boolean => {
  const { host, cluster, node } = entry;
  if (!cluster || !node || isPresent(entry) || hasVanished(entry)) return false;
  const sinceMs = Math.max(host.lastSeenAt?.getTime() ?? 0, Date.parse(node.downSince ?? node.updatedAt));
  return now.getTime() - sinceMs > getDetectionMs(cluster) + agentDetectionMs;
};
