// Selects the agents that can represent a cluster: those of its trusted, connected managers, the leader
// first.

import type { AgentConnections } from '../../../hosts/agents/agent-connections.ts';
import type { Reconnects } from '../../../hosts/agents/reconnects.ts';
import { isLeaderlessCopy } from '../../../hosts/copies.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { Failure, remedy, remedyFromSteps } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { type Cluster, isFormerManager } from '../cluster.ts';
import { getLockedOutRemedy } from '../health/locked-managers.ts';
import { checkServerNetworkStep, hasLostAllAgents, isServerLinkSuspect } from '../health/server-link.ts';

export type Managers = ReturnType<typeof createManagers>;

/** A manager without a leader does not report its cluster id, so its last known membership is used. */
const managesCluster = (cluster: Cluster, { report, membership }: Host): boolean => {
  const swarm = report?.swarm;
  if (!swarm?.controlAvailable) return false;
  if (swarm.clusterId !== null) return swarm.clusterId === cluster.id;
  return membership?.clusterId === cluster.id && membership.nodeId === swarm.nodeId;
};

/**
 * A host is trusted if Skep made it a member, or if a trusted manager listed its NodeID as a manager.
 * Managers from before a recovery are still listed but are not trusted, because two of them can form a second
 * swarm with the same id. A cluster that is not adopted is read through any host that reported it, because no
 * change is ever sent to it.
 */
const isTrusted = (cluster: Cluster, host: Host): boolean => {
  const nodeId = host.report?.swarm?.nodeId;
  if (!nodeId) return false;
  if (cluster.adoptedAt === null || cluster.nodes.size === 0) return true;
  const node = cluster.nodes.get(nodeId);
  if (!node || isFormerManager(cluster, node)) return false;
  return node.role === 'MANAGER' || host.membership?.nodeId === nodeId;
};

/** While two running swarms have the cluster's id, only the first side is read. */
const isOnOtherSide = ({ split }: Cluster, { id }: Host): boolean =>
  split?.sides.slice(1).some(({ hosts }) => hosts.includes(id)) ?? false;

export const createManagers = ({
  hosts,
  agentConnections,
  reconnects,
}: {
  hosts: Hosts;
  agentConnections: AgentConnections;
  reconnects: Reconnects;
}) => {
  const avoided = new Map<string, number>();
  const listConnected = (cluster: Cluster): readonly Host[] => {
    const found = hosts.listManagers().filter((host) => {
      return (
        agentConnections.get(host.id) !== null &&
        !host.revokedAt &&
        managesCluster(cluster, host) &&
        isTrusted(cluster, host) &&
        !isOnOtherSide(cluster, host) &&
        !isLeaderlessCopy(hosts, host)
      );
    });
    const rank = (host: Host): number => {
      const nodeId = host.report?.swarm?.nodeId ?? '';
      const status = cluster.nodes.get(nodeId)?.managerStatus;
      if (avoided.has(nodeId)) return 3;
      return status?.leader ? 0 : status?.reachability === 'REACHABLE' ? 1 : 2;
    };
    return found.sort((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1));
  };
  return {
    /** Returns the cluster's connected managers, the leader first. */
    listConnected,
    /**
     * Right after the server starts, resolves when a manager's agent has reconnected. Returns null if there
     * is nothing to wait for.
     * @param exceptNodeIds the managers that do not count.
     */
    whenReconnected: (cluster: Cluster, exceptNodeIds: readonly string[] = []): Promise<void> | null => {
      const counts = ({ report }: Host): boolean => !exceptNodeIds.includes(report?.swarm?.nodeId ?? '');
      const isManager = (host: Host): boolean => managesCluster(cluster, host) && counts(host);
      const hasManager = (): boolean => listConnected(cluster).some(counts);
      return reconnects.isPending(isManager) && !hasManager()
        ? reconnects.waitFor(isManager, hasManager)
        : null;
    },
    /** Whether the host's node is currently avoided (see `avoid`). */
    isAvoided: ({ report }: Host): boolean => avoided.has(report?.swarm?.nodeId ?? ''),
    /**
     * Returns the preferred manager.
     * @throws Failure if there is none: SWARM_LOCKED if some are waiting for the unlock key, otherwise
     * CLUSTER_UNREACHABLE.
     */
    requireFirst: (cluster: Cluster): Host => {
      const host = listConnected(cluster)[0];
      if (host) return host;
      const isConnectedMember = ({ id, membership }: Host): boolean =>
        membership?.clusterId === cluster.id && agentConnections.get(id) !== null;
      const locked = hosts
        .listLocked()
        .filter(isConnectedMember)
        .sort((a, b) => (a.id < b.id ? -1 : 1));
      if (locked.length > 0)
        throw new Failure(
          'SWARM_LOCKED',
          `managers of ${cluster.name} need the unlock key: ${locked.map(({ name }) => name).join(', ')}; no other manager answers`,
          getLockedOutRemedy(
            cluster,
            locked.map(({ name }) => name),
          ),
        );
      // The status of a host is stored a moment after its connection has broken.
      const hasJustBroken = (host: Host): boolean =>
        managesCluster(cluster, host) &&
        host.status === 'CONNECTED' &&
        agentConnections.get(host.id) === null;
      if (
        hosts.listManagers().some(hasJustBroken) ||
        isServerLinkSuspect(cluster, hosts) ||
        hasLostAllAgents(cluster, hosts)
      )
        throw new Failure(
          'CLUSTER_UNREACHABLE',
          `no manager of ${cluster.name} responds through an agent`,
          remedyFromSteps([
            checkServerNetworkStep(cluster, hosts),
            nextStep('If the network works, see what the managers need', skep.showAdvice(cluster.name)),
          ]),
        );
      const isListedManager = ({ membership }: Host): boolean =>
        Boolean(cluster.nodes.get(membership?.nodeId ?? '')?.managerStatus);
      throw new Failure(
        'CLUSTER_UNREACHABLE',
        hosts.list().some((member) => isConnectedMember(member) && isListedManager(member))
          ? `no manager’s engine in ${cluster.name} answers its agent`
          : `no manager of ${cluster.name} has a connected agent`,
        remedy(
          'check the managers’ engines and agents, or wait until they are back',
          nextStep('Wait until the managers are back, or see what they need', skep.showAdvice(cluster.name)),
        ),
      );
    },
    /**
     * Makes this node the last choice until the returned function is called. A manager that is being demoted
     * returns stale data, hangs or refuses requests for up to 8 seconds.
     */
    avoid: (nodeId: string): (() => void) => {
      avoided.set(nodeId, (avoided.get(nodeId) ?? 0) + 1);
      return () => {
        const remaining = (avoided.get(nodeId) ?? 1) - 1;
        if (remaining > 0) avoided.set(nodeId, remaining);
        else avoided.delete(nodeId);
      };
    },
  };
};
