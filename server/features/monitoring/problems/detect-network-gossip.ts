// Detects nodes that the managers see as ready, but whose engines do not gossip with each other. Gossip tells
// each engine where the tasks of overlay networks are.
import type { Hosts } from '../../../hosts/registry.ts';
import { findLostNodeAddress } from '../../../hosts/renames.ts';
import { formatSortedNames } from '../../../platform/format-names.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { DetectedProblem } from './problem.ts';

/**
 * An engine that restarted tries to rejoin once a minute, the state of a network spreads within 30 seconds,
 * and agents report it every 20.
 */
const graceMs = 120_000;

type GossipMember = {
  nodeId: string;
  name: string;
  isManager: boolean;
  /** Null while it is unknown whether the engine takes part in gossip. */
  address: string | null;
  /** Null if the agent has no current list. */
  peers: ReadonlySet<string> | null;
  /** Set if its host no longer has the address under which it gossips. */
  lostAddress: { old: string; now: string } | null;
};

/** `viewer` does not list `missing`. */
type Gap = { viewer: GossipMember; missing: GossipMember; sinceMs: number };

const listMembers = (cluster: Cluster, hosts: Pick<Hosts, 'findByMember'>): GossipMember[] =>
  [...cluster.nodes.values()].flatMap(({ id, status, managerStatus }) => {
    const host = status.state === 'READY' ? hosts.findByMember(id) : null;
    const { swarm, overlay } = host?.report ?? {};
    if (!host || swarm?.localState !== 'ACTIVE' || swarm.nodeId !== id) return [];
    const listed = overlay?.gossipPeers;
    // An engine that does not list itself gossips under another address than that of its node.
    const isKnown = listed === null || listed?.includes(swarm.nodeAddress ?? '') === true;
    return [
      {
        nodeId: id,
        name: host.name,
        isManager: managerStatus !== null,
        address: isKnown ? swarm.nodeAddress : null,
        peers: isKnown && listed && host.status === 'CONNECTED' ? new Set(listed) : null,
        lostAddress: findLostNodeAddress(host),
      },
    ];
  });

const countGapsByMember = (gaps: readonly Gap[]): Map<GossipMember, number> => {
  const counts = new Map<GossipMember, number>();
  for (const member of gaps.flatMap(({ viewer, missing }) => [viewer, missing]))
    counts.set(member, (counts.get(member) ?? 0) + 1);
  return counts;
};

/**
 * Picks the few nodes that explain `gaps`: those with the most of them, and workers before managers.
 * @param allGaps decide a tie. Agents report at different times, so the first lasting gap is often the only one, and
 * it does not show which of its two nodes is cut off.
 */
const findCutOffNodes = (gaps: readonly Gap[], allGaps: readonly Gap[]): GossipMember[] => {
  const totals = countGapsByMember(allGaps);
  const cutOff: GossipMember[] = [];
  for (let rest = gaps; rest.length > 0; ) {
    const [worst] =
      [...countGapsByMember(rest)].sort(
        ([a, countA], [b, countB]) =>
          countB - countA ||
          (totals.get(b) ?? 0) - (totals.get(a) ?? 0) ||
          Number(a.isManager) - Number(b.isManager) ||
          (a.name < b.name ? -1 : 1),
      )[0] ?? [];
    if (!worst) break;
    cutOff.push(worst);
    rest = rest.filter(({ viewer, missing }) => viewer !== worst && missing !== worst);
  }
  return cutOff;
};

/** An engine keeps advertising the address with which it joined. */
const explainLostAddress = ({
  name,
  lostAddress,
}: GossipMember): Pick<DetectedProblem, 'cause' | 'next'>[] =>
  lostAddress
    ? [
        {
          cause: `the address of ${name} changed from ${lostAddress.old} to ${lostAddress.now}, but the other nodes still use the old one, so tasks on one side do not find those on the other`,
          next: viewStep(
            `Give ${name} the address ${lostAddress.old} back, or let it leave and join again. Then test the ports`,
            skep.preflight([name]),
          ),
        },
      ]
    : [];

const toFinding = (
  cluster: Cluster,
  allGaps: readonly Gap[],
  lastingGaps: readonly Gap[],
): DetectedProblem => {
  const isLasting = lastingGaps.length > 0;
  const gaps = isLasting ? lastingGaps : allGaps;
  const cutOff = new Set(findCutOffNodes(gaps, allGaps));
  const names = [...cutOff].map(({ name }) => name).sort();
  const others = allGaps
    .filter(({ viewer, missing }) => cutOff.has(viewer) || cutOff.has(missing))
    .flatMap(({ viewer, missing }) => [viewer.name, missing.name])
    .filter((name) => !names.includes(name));
  return {
    kind: 'GOSSIP_BROKEN',
    severity: 'ERROR',
    clusterId: cluster.id,
    subject: { kind: 'CLUSTER', id: cluster.id, name: cluster.name },
    what: `overlay networks of ${cluster.name} do not reach ${formatSortedNames(names)}`,
    since: new Date(
      gaps.reduce((earliest, { sinceMs }) => Math.min(earliest, sinceMs), Number.POSITIVE_INFINITY),
    ),
    cause: `gossip on port 7946 does not work between ${formatSortedNames(names)} and ${others.length > 0 ? formatSortedNames(others) : 'other nodes'}, so tasks on one side do not find those on the other`,
    next: viewStep(
      'Open 7946/tcp and 7946/udp between these hosts. If they are open, restart Docker where it is cut off. Test the ports',
      skep.preflight([names[0] ?? ''], cluster.name),
    ),
    ...[...cutOff].flatMap(explainLostAddress)[0],
    // Young gaps open no problem, because nodes that restart in turn always leave some. They keep one open.
    graceMs: isLasting ? 0 : Number.POSITIVE_INFINITY,
  };
};

export const createGossipDetector = (hosts: Pick<Hosts, 'findByMember'>) => {
  /** By cluster id, when each gap was first observed. */
  const observedSince = new Map<string, ReadonlyMap<string, number>>();
  return {
    detect: (cluster: Cluster, now: Date): DetectedProblem[] => {
      const members = listMembers(cluster, hosts);
      const before = observedSince.get(cluster.id) ?? new Map<string, number>();
      const isLasting = (sinceMs: number): boolean => now.getTime() - sinceMs >= graceMs;
      const toKey = (viewer: GossipMember, missing: GossipMember): string =>
        `${viewer.nodeId} ${missing.nodeId}`;
      const earlierViewers = new Set([...before.keys()].map((key) => key.split(' ')[0]));
      const viewers = members.filter(({ nodeId, peers }) => peers !== null || earlierViewers.has(nodeId));
      const gaps = viewers.flatMap((viewer) =>
        members.flatMap((missing): Gap[] => {
          const isKnown = viewer.peers !== null && missing.address !== null;
          if (isKnown && viewer.peers?.has(missing.address ?? '')) return [];
          const sinceMs = before.get(toKey(viewer, missing)) ?? now.getTime();
          // An agent that restarts does not end a gap that has lasted.
          return isKnown || isLasting(sinceMs) ? [{ viewer, missing, sinceMs }] : [];
        }),
      );
      observedSince.set(
        cluster.id,
        new Map(gaps.map((gap) => [toKey(gap.viewer, gap.missing), gap.sinceMs])),
      );
      if (gaps.length === 0) return [];
      const lasting = gaps.filter(({ sinceMs }) => isLasting(sinceMs));
      return [toFinding(cluster, gaps, lasting)];
    },
    /** Gaps are timed anew after a period in which they could not be observed. */
    forget: (clusterId: string): void => void observedSince.delete(clusterId),
  };
};
