// Detects two running swarms with the same id, such as a backup that was restored next to the original, or a
// partitioned manager that was recovered. It queries all engines that claim to manage the cluster at the same
// time and compares their responses.

import type { Host } from '../../../hosts/host.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Cluster, SplitSide } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { ClusterReader } from '../observe/read.ts';
import type { ListCluster } from '../observe/read-from-host.ts';
import { getCurrentQuorum, isReachable } from './quorum.ts';

/** One engine's view of its raft group. */
export type RaftView = { hostId: string; nodeId: string; leader: string; managers: readonly string[] };

/** The interval between comparisons, and the shorter one that applies while views conflict. */
const compareIntervalMs = 10_000;
const suspectIntervalMs = 3_000;
/**
 * A manager that was just demoted or lost its leader reports stale data for up to 17 seconds (measured), but
 * does not count a majority as reachable during that time. A conflict that lasts this long and is observed
 * this often is not transient.
 */
const minConflictMs = 10_000;
const minConflictCount = 3;
const responseTimeoutMs = 8_000;

/** Groups identical views. Two hosts that claim to be the same node are never on the same side. */
export const groupIntoSides = (views: readonly RaftView[]): SplitSide[] => {
  const sides = new Map<string, RaftView[]>();
  for (const view of [...views].sort((a, b) => (a.hostId < b.hostId ? -1 : 1))) {
    const viewKey = `${view.leader} ${view.managers.join(',')}`;
    const duplicates = [...sides.entries()].filter(
      ([key, side]) => key.startsWith(viewKey) && side.some(({ nodeId }) => nodeId === view.nodeId),
    );
    const key = duplicates.length > 0 ? `${viewKey} ${view.hostId}` : viewKey;
    sides.set(key, [...(sides.get(key) ?? []), view]);
  }
  return [...sides.values()].flatMap(([first, ...others]) =>
    first
      ? [
          {
            leader: first.leader,
            managers: first.managers,
            hosts: [first, ...others].map(({ hostId }) => hostId),
          },
        ]
      : [],
  );
};

export type SplitWatcher = { stop(): Promise<void> };

export const createSplitWatcher = ({
  clusters,
  hosts,
  agentConnections,
  listCluster,
  read,
  clock,
  log,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'agentConnections' | 'clock' | 'log'> & {
  listCluster: ListCluster;
  read: ClusterReader;
}): SplitWatcher => {
  const suspicions = new Map<string, { key: string; times: number; since: number }>();

  const claimsToManage = (cluster: Cluster, host: Host): boolean => {
    const swarm = host.report?.swarm;
    return (
      agentConnections.get(host.id) !== null &&
      swarm?.controlAvailable === true &&
      swarm.clusterId === cluster.id
    );
  };

  /** Returns null unless the engine is, or follows, a leader that has a majority. */
  const readView = async (cluster: Cluster, host: Host): Promise<RaftView | null> => {
    const { swarm, nodes } = await listCluster(host.id, { timeoutMs: responseTimeoutMs });
    const group = nodes.filter(({ managerStatus }) => managerStatus !== null);
    const leader = group.find((node) => node.managerStatus?.leader && isReachable(node));
    if (swarm.id !== cluster.id || !leader || getCurrentQuorum(group).tolerates < 0) return null;
    return {
      hostId: host.id,
      nodeId: host.report?.swarm?.nodeId ?? '',
      leader: leader.id,
      managers: group.map(({ id }) => id),
    };
  };

  /**
   * Whether the host can no longer manage a second swarm: it is in no swarm, in a different one, or not a
   * manager.
   */
  const hasLeftSplit = (cluster: Cluster, hostId: string): boolean => {
    const host = hosts.find(hostId);
    if (!host || host.revokedAt) return true;
    const swarm = agentConnections.get(hostId) ? host.report?.swarm : null;
    if (!swarm) return false;
    return !swarm.controlAvailable || (swarm.clusterId !== null && swarm.clusterId !== cluster.id);
  };

  /** The remaining side becomes the cluster, regardless of what was observed on the other side. */
  const heal = async (cluster: Cluster, side: SplitSide): Promise<void> => {
    await clusters.change(cluster.id, ({ nodes }) => ({
      split: null,
      formerManagers: [],
      nodes: new Map([...nodes].map(([id, node]) => [id, { ...node, version: 0 }])),
    }));
    const host = hosts.find(side.hosts[0] ?? '');
    if (host) await read.through(cluster.id, host);
  };

  const updateSplit = async (cluster: Cluster, sides: readonly SplitSide[]): Promise<void> => {
    if (cluster.split) {
      const [only] = sides;
      const others = cluster.split.sides.flatMap((side) => side.hosts);
      const haveOthersLeft = others.every((id) => only?.hosts.includes(id) || hasLeftSplit(cluster, id));
      if (only && sides.length === 1 && haveOthersLeft) await heal(cluster, only);
      return;
    }
    const key = sides.map((side) => side.hosts.join(',')).join(' | ');
    const before = suspicions.get(cluster.id);
    if (sides.length < 2) {
      suspicions.delete(cluster.id);
      return;
    }
    const now = clock.monotonicMs();
    const suspicion =
      before?.key === key ? { ...before, times: before.times + 1 } : { key, times: 1, since: now };
    suspicions.set(cluster.id, suspicion);
    if (suspicion.times < minConflictCount || now - suspicion.since < minConflictMs) return;
    suspicions.delete(cluster.id);
    log.error({ cluster: cluster.id, sides }, 'two live swarms have one id');
    await clusters.change(cluster.id, (now) => ({
      split: {
        since: clock.now().toISOString(),
        // Skep displays the first side, so the side that it currently reads comes first.
        sides: [...sides].sort(
          (a, b) =>
            Number(b.hosts.includes(now.watchedThrough ?? '')) -
            Number(a.hosts.includes(now.watchedThrough ?? '')),
        ),
      },
    }));
  };

  const compare = async (cluster: Cluster): Promise<void> => {
    const claimants = hosts.listManagers().filter((host) => !host.revokedAt && claimsToManage(cluster, host));
    if (claimants.length < 2 && !cluster.split) {
      suspicions.delete(cluster.id);
      return;
    }
    const views = await Promise.all(claimants.map((host) => readView(cluster, host).catch(() => null)));
    const current = clusters.find(cluster.id);
    if (current && !current.dissolvedAt)
      await updateSplit(current, groupIntoSides(views.filter((found) => found !== null)));
  };

  const loop = createLoop({
    intervalMs: compareIntervalMs,
    onError: (err) => log.warn({ err }, 'managers could not be compared'),
    clock,
  });
  loop.start(async () => {
    const all = clusters.list().filter(({ dissolvedAt }) => dissolvedAt === null);
    for (const id of suspicions.keys()) if (!all.some((cluster) => cluster.id === id)) suspicions.delete(id);
    await Promise.all(
      all.map((cluster) =>
        compare(cluster).catch((error: unknown) =>
          log.warn({ err: error, cluster: cluster.id }, 'managers could not be compared'),
        ),
      ),
    );
    const isUrgent = suspicions.size > 0 || clusters.list().some(({ split }) => split !== null);
    return isUrgent ? suspectIntervalMs : compareIntervalMs;
  });
  return loop;
};
