// Tracks which engines are missing from the gossip peers that agents report. Gossip tells each engine where the tasks
// of overlay networks are.
import type { Hosts } from '../../hosts/registry.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { Path } from './blame.ts';

/**
 * An engine that restarted tries to rejoin once a minute, the state of a network spreads within 30 seconds,
 * and agents report it every 20.
 */
export const gossipGraceMs = 120_000;

/**
 * The node `from` does not know the node `to`. With `serviceIds`, it lacks only the tasks of these services there, and
 * with `isPortBlocked` it cannot connect to that node's 7946/tcp.
 */
export type GossipGap = Path & {
  sinceMs: number;
  isLasting: boolean;
  serviceIds?: readonly string[];
  isPortBlocked?: boolean;
};

export type GossipView = { gaps: GossipGap[]; areConnected: (a: string, b: string) => boolean };

type GossipMember = {
  nodeId: string;
  /** Null while it is unknown whether the engine takes part in gossip. */
  address: string | null;
  /** Null if the agent has no current list. */
  peers: ReadonlySet<string> | null;
};

const listMembers = (cluster: Cluster, hosts: Pick<Hosts, 'findByMember'>): GossipMember[] =>
  [...cluster.nodes.values()].flatMap(({ id, status }) => {
    const host = status.state === 'READY' ? hosts.findByMember(id) : null;
    const { swarm, overlay } = host?.report ?? {};
    if (!host || swarm?.localState !== 'ACTIVE' || swarm.nodeId !== id) return [];
    const listed = overlay?.gossipPeers;
    // An engine that does not list itself gossips under another address than that of its node.
    const isKnown = listed === null || listed?.includes(swarm.nodeAddress ?? '') === true;
    return [
      {
        nodeId: id,
        address: isKnown ? swarm.nodeAddress : null,
        peers: isKnown && listed && host.status === 'CONNECTED' ? new Set(listed) : null,
      },
    ];
  });

/** A fault that was stored before the tracker started has already lasted. */
export const findStoredGapStart = ({ nodes }: Cluster, { from, to }: Path): number | undefined => {
  const fault = [from, to]
    .map((id) => nodes.get(id)?.faults?.network)
    .find((found) => found?.cause === 'GOSSIP_BROKEN');
  return fault && Date.parse(fault.since);
};

/** Returns a function to call regularly for one cluster. After a period without calls, use a new tracker. */
export const createGossipTracker = (hosts: Pick<Hosts, 'findByMember'>) => {
  let observedSince = new Map<string, number>();
  return (cluster: Cluster, nowMs: number): GossipView => {
    const members = listMembers(cluster, hosts);
    const earlierViewers = new Set([...observedSince.keys()].map((key) => key.split(' ')[0]));
    const viewers = members.filter(({ nodeId, peers }) => peers !== null || earlierViewers.has(nodeId));
    const gaps = viewers.flatMap((viewer) =>
      members.flatMap((missing): GossipGap[] => {
        const isKnown = viewer.peers !== null && missing.address !== null;
        if (isKnown && viewer.peers?.has(missing.address ?? '')) return [];
        const path = { from: viewer.nodeId, to: missing.nodeId };
        const sinceMs =
          observedSince.get(`${path.from} ${path.to}`) ??
          (isKnown ? findStoredGapStart(cluster, path) : undefined) ??
          nowMs;
        const isLasting = nowMs - sinceMs >= gossipGraceMs;
        // An agent that restarts does not end a gap that has lasted.
        return isKnown || isLasting ? [{ ...path, sinceMs, isLasting }] : [];
      }),
    );
    const current = new Map(gaps.map(({ from, to, sinceMs }) => [`${from} ${to}`, sinceMs]));
    observedSince = current;
    const knownIds = new Set(members.flatMap(({ nodeId, address }) => (address === null ? [] : nodeId)));
    return {
      gaps,
      areConnected: (a, b) =>
        knownIds.has(a) && knownIds.has(b) && !current.has(`${a} ${b}`) && !current.has(`${b} ${a}`),
    };
  };
};
