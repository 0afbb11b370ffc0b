// Tracks which engines are missing from the gossip peers that agents report. Gossip tells each engine where the tasks
// of overlay networks are.
import type { HostReport } from '../../../protocol/report.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Cluster } from '../clusters/cluster.ts';
import type { Path } from './blame.ts';

/**
 * An engine that restarted tries to rejoin once a minute, the state of a network spreads within 30 seconds,
 * and agents report it every 20.
 */
export const gossipGraceMs = 120_000;

/** A lasting gap outlives a restart of its agent. It ends if no report confirms it for this long. */
export const maxUnconfirmedMs = 600_000;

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

/**
 * - LISTED: the engine has exactly these peers.
 * - TOO_MANY: the engine has more peers than an agent reports, so it is not cut off.
 * - UNREPORTED: the agent has no list that belongs to the node's address.
 */
type Peers =
  { state: 'LISTED'; addresses: ReadonlySet<string> } | { state: 'TOO_MANY' } | { state: 'UNREPORTED' };

/** `peers` come from the agent's last report, which is outdated unless the agent is connected. */
type GossipMember = { nodeId: string; address: string; peers: Peers; isAgentConnected: boolean };

type TrackedGap = { sinceMs: number; confirmedAtMs: number };

const readPeers = ({ overlay }: HostReport, ownAddress: string): Peers => {
  if (overlay?.gossipPeers === null) return { state: 'TOO_MANY' };
  const addresses = new Set(overlay?.gossipPeers);
  // An engine that does not list itself gossips under another address than that of its node.
  return addresses.has(ownAddress) ? { state: 'LISTED', addresses } : { state: 'UNREPORTED' };
};

const listMembers = (cluster: Cluster, hosts: Pick<Hosts, 'findByMember'>): GossipMember[] =>
  [...cluster.nodes.values()].flatMap(({ id, status }) => {
    const host = status.state === 'READY' ? hosts.findByMember(id) : null;
    const report = host?.report;
    if (report?.swarm?.localState !== 'ACTIVE' || report.swarm.nodeId !== id) return [];
    const address = report.swarm.nodeAddress ?? '';
    const isAgentConnected = host?.status === 'CONNECTED';
    return [{ nodeId: id, address, peers: readPeers(report, address), isAgentConnected }];
  });

const observePeer = (viewer: GossipMember, peer: GossipMember): 'PRESENT' | 'MISSING' | 'UNKNOWN' => {
  const { peers, isAgentConnected } = viewer;
  if (!isAgentConnected || peers.state === 'UNREPORTED') return 'UNKNOWN';
  if (peers.state === 'TOO_MANY' || peers.addresses.has(peer.address)) return 'PRESENT';
  // Without the peer's own list, the viewer may know it under another address.
  return peer.peers.state === 'UNREPORTED' ? 'UNKNOWN' : 'MISSING';
};

/** A fault that was stored before the tracker started has already lasted. */
export const findStoredGapStart = ({ nodes }: Cluster, { from, to }: Path): number | undefined => {
  const fault = [from, to]
    .map((id) => nodes.get(id)?.faults?.network)
    .find((found) => found?.cause === 'GOSSIP_BROKEN');
  return fault && Date.parse(fault.since);
};

/** Returns the gap from one member to another after this observation, or null if there is none. */
const followGap = (
  cluster: Cluster,
  [viewer, peer]: readonly [GossipMember, GossipMember],
  earlier: TrackedGap | undefined,
  nowMs: number,
): TrackedGap | null => {
  const observed = observePeer(viewer, peer);
  if (observed === 'PRESENT') return null;
  if (observed === 'MISSING') {
    const path = { from: viewer.nodeId, to: peer.nodeId };
    return { sinceMs: earlier?.sinceMs ?? findStoredGapStart(cluster, path) ?? nowMs, confirmedAtMs: nowMs };
  }
  if (!earlier || nowMs - earlier.sinceMs < gossipGraceMs) return null;
  return nowMs - earlier.confirmedAtMs < maxUnconfirmedMs ? earlier : null;
};

/** Returns a function to call regularly for one cluster. After a period without calls, use a new tracker. */
export const createGossipTracker = (hosts: Pick<Hosts, 'findByMember'>) => {
  /** By the node id of the viewer, and then by that of the peer that it lacks. */
  let previous = new Map<string, Map<string, TrackedGap>>();
  return (cluster: Cluster, nowMs: number): GossipView => {
    const members = listMembers(cluster, hosts);
    // No other viewer can have a gap, which spares a large swarm the comparison of all pairs.
    const viewers = members.filter(({ nodeId, peers }) => peers.state === 'LISTED' || previous.has(nodeId));
    const current: typeof previous = new Map();
    const gaps: GossipGap[] = [];
    for (const viewer of viewers)
      for (const peer of members) {
        const [from, to] = [viewer.nodeId, peer.nodeId];
        const gap = followGap(cluster, [viewer, peer], previous.get(from)?.get(to), nowMs);
        if (!gap) continue;
        current.set(from, (current.get(from) ?? new Map<string, TrackedGap>()).set(to, gap));
        gaps.push({ from, to, sinceMs: gap.sinceMs, isLasting: nowMs - gap.sinceMs >= gossipGraceMs });
      }
    previous = current;
    const reportingIds = new Set(
      members.filter(({ peers }) => peers.state !== 'UNREPORTED').map(({ nodeId }) => nodeId),
    );
    return {
      gaps,
      areConnected: (a, b) =>
        reportingIds.has(a) && reportingIds.has(b) && !current.get(a)?.has(b) && !current.get(b)?.has(a),
    };
  };
};
