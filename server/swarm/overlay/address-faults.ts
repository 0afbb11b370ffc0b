// Decides from the agents' reports which nodes have lost their address, or have started without it.
import type { Host } from '../../hosts/host.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { findLostNodeAddress } from '../../hosts/renames.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import { findHostFault } from '../clusters/health/host-faults.ts';
import type { AddressFault } from '../clusters/health/node-faults.ts';
import { isDataPlaneError } from '../tasks/explain-rejections.ts';
import { type GossipView, gossipGraceMs } from './gossip.ts';

/** The server notes a restart and a change of address from one report at slightly different times. */
const sameReportMs = 1_000;

/**
 * Returns null unless Skep has seen the host with the address, which a host behind NAT never has. `atMs` is null while
 * no other address has taken its place.
 */
const findLoss = (
  { report, renames, lastKnownNames }: Host,
  address: string,
): { atMs: number | null } | null => {
  if (report?.addresses.some((own) => own.address === address)) return null;
  const known = lastKnownNames?.address;
  // An address from SKEP_AGENT_ADDRESSES was never on an interface.
  if (known?.address === address) return known.interface === 'configured' ? null : { atMs: null };
  const change = renames.find(({ field, old }) => field === 'ADDRESS' && old === address);
  return change ? { atMs: Date.parse(change.at) } : null;
};

/** Returns a function to call regularly for one cluster. Its result has the nodes whose fault begins, changes or ends. */
export const createAddressFaultTracker = (hosts: Pick<Hosts, 'findByMember'>) => {
  /** By node id, the last time at which a missing address was new, or gossip did not work without it. */
  let suspectedAtMs = new Map<string, number>();

  return (cluster: Cluster, gossip: GossipView, nowMs: number): Map<string, AddressFault | null> => {
    const earlierSuspectedAtMs = suspectedAtMs;
    suspectedAtMs = new Map();

    /** An address is forwarded to its host if gossip works without it. A short gap may only be a restart of a peer. */
    const isForwarded = ({ id, faults }: ObservedNode, lostAtMs: number): boolean => {
      const hasGap = gossip.gaps.some(
        ({ from, to, isLasting }) => (from === id || to === id) && (isLasting || faults?.address),
      );
      const atMs = hasGap ? nowMs : (earlierSuspectedAtMs.get(id) ?? (faults?.address ? nowMs : lostAtMs));
      suspectedAtMs.set(id, atMs);
      const hasPeer = [...cluster.nodes.keys()].some(
        (other) => other !== id && gossip.areConnected(id, other),
      );
      return nowMs - atMs >= gossipGraceMs && (hasPeer || !faults?.address);
    };

    const findFault = (node: ObservedNode): AddressFault | null => {
      const stored = node.faults?.address ?? null;
      const host = hosts.findByMember(node.id);
      const hostFault = findHostFault(node.id, host);
      if (!host || hostFault === 'LEFT_SWARM') return null;
      if (hostFault !== null || !host.report?.swarm?.nodeId) return stored;
      const address = host.report?.swarm?.nodeAddress ?? '';
      const state = host.report?.overlay?.addressState;
      const earlier = stored?.address === address ? stored : null;
      // The rejected tasks of this fault are cleared a moment after the restart, and would be a problem until then.
      if (state === 'WORKING' && node.faults?.tasks?.tasks.some(({ error }) => isDataPlaneError(error)))
        return earlier;
      if (state === undefined || state === 'WORKING') return null;
      if (state === 'PENDING' || node.status.state !== 'READY') return earlier;
      const since = earlier?.since ?? new Date(nowMs).toISOString();
      if (state === 'NOT_LISTENING')
        return { cause: 'OVERLAY_NOT_STARTED', since, address, newAddress: null, isFixed: false };
      // The only node of a swarm, such as a laptop, needs no address.
      const loss = cluster.nodes.size > 1 ? findLoss(host, address) : null;
      const lostAtMs = loss?.atMs ?? Date.parse(since);
      if (!loss || isForwarded(node, lostAtMs)) return null;
      const restartedAtMs = host.engineRun?.restartedAt?.getTime() ?? Number.NEGATIVE_INFINITY;
      const isFixed = earlier?.isFixed === true || restartedAtMs >= lostAtMs - sameReportMs;
      return {
        cause: 'ADDRESS_CHANGED',
        since,
        address,
        newAddress: findLostNodeAddress(host)?.now ?? null,
        isFixed,
      };
    };

    return new Map(
      [...cluster.nodes.values()].flatMap((node) => {
        const fault = findFault(node);
        return JSON.stringify(fault) === JSON.stringify(node.faults?.address ?? null)
          ? []
          : [[node.id, fault]];
      }),
    );
  };
};
