// Combines the stored faults of the data path and the gaps of gossip into the broken paths of a cluster, and the nodes
// that cause them. The functions are pure.
import type { DataPathFault } from '../../hosts/preflight/data-path-faults.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { getDetectionMs } from '../clusters/health/health-delays.ts';
import type { NetworkFault } from '../clusters/health/node-faults.ts';
import { blameNodes, blameWrongSources, type Path } from './blame.ts';
import { type GossipGap, type GossipView, gossipGraceMs } from './gossip.ts';
import type { ListNetworks } from './path-usage.ts';

type Cause = NetworkFault['cause'];

/** `networks` names those that use the path. It is null if that is unknown, which counts as in use. */
export type BrokenPath<Detail> = Path & {
  sinceMs: number;
  networks: readonly string[] | null;
  detail: Detail;
};

/** `blamedIds` are the nodes that explain some of the paths. */
export type PathGroup<Detail> = { paths: BrokenPath<Detail>[]; blamedIds: ReadonlySet<string> };

export type NetworkAssessment = {
  DATA_PATH_BLOCKED: PathGroup<DataPathFault>;
  GOSSIP_BROKEN: PathGroup<GossipGap>;
  PATH_MTU_LOW: PathGroup<DataPathFault>;
  SOURCE_ADDRESS_MISMATCH: PathGroup<DataPathFault>;
};

/** In the order in which they become the cause of a node's health. */
const causes: readonly Cause[] = [
  'SOURCE_ADDRESS_MISMATCH',
  'DATA_PATH_BLOCKED',
  'GOSSIP_BROKEN',
  'PATH_MTU_LOW',
];

/** Agents report one loss of gossip at different times. The first gap alone does not show which node is cut off. */
const reportSkewMs = 30_000;
/** The losses with other peers are confirmed at most this long after the first one. */
const witnessDelayMs = 30_000;

export const isPathUsed = ({ networks }: BrokenPath<unknown>): boolean => networks?.length !== 0;

const isUp = ({ nodes }: Cluster, id: string): boolean => (nodes.get(id)?.status.state ?? 'DOWN') !== 'DOWN';

/** The outage of a node is a problem of its own, and so is a fault of its address. */
const selectUnexplained = <Found extends Path>(cluster: Cluster, paths: readonly Found[]): Found[] =>
  paths.filter(({ from, to }) =>
    [from, to].every((id) => isUp(cluster, id) && !cluster.nodes.get(id)?.faults?.address),
  );

/**
 * @param isEvidence whether a path is certain enough to blame a node for it.
 * @param areConnected whether two nodes are known not to have this fault between them.
 */
export const groupPaths = <Detail>(
  cluster: Cluster,
  cause: Cause,
  paths: readonly BrokenPath<Detail>[],
  {
    isEvidence,
    areConnected,
  }: { isEvidence: (detail: Detail) => boolean; areConnected: (a: string, b: string) => boolean },
): PathGroup<Detail> => {
  const { nodes } = cluster;
  const current = selectUnexplained(cluster, paths);
  if (current.length === 0) return { paths: [], blamedIds: new Set() };
  const blamedIds = blameNodes(
    current.filter(({ detail }) => isEvidence(detail)),
    {
      areConnected,
      isBlamed: (id) => nodes.get(id)?.faults?.network?.cause === cause,
      isManager: (id) => Boolean(nodes.get(id)?.managerStatus),
      upCount: [...nodes.keys()].filter((id) => isUp(cluster, id)).length,
    },
  );
  return { paths: current, blamedIds };
};

/** @param isEvidence whether a path is certain enough to blame a node for it. */
export const groupWrongSources = (
  cluster: Cluster,
  paths: readonly BrokenPath<DataPathFault>[],
  isEvidence: (detail: DataPathFault) => boolean,
  nowMs: number,
): PathGroup<DataPathFault> => {
  const current = selectUnexplained(cluster, paths);
  const blamedIds = blameWrongSources(
    current.filter(({ detail }) => isEvidence(detail)),
    ({ from, sinceMs }) =>
      nowMs - sinceMs >= getDetectionMs(cluster) + witnessDelayMs ||
      // A repair of only some paths does not make the sender healthy.
      cluster.nodes.get(from)?.faults?.network?.cause === 'SOURCE_ADDRESS_MISMATCH',
  );
  return { paths: current, blamedIds };
};

/** @param taskGaps the tasks that engines lack. They count only between engines that gossip with each other. */
export const groupGossipGaps = (
  cluster: Cluster,
  gossip: GossipView,
  taskGaps: readonly GossipGap[],
  listNetworks: ListNetworks,
  nowMs: number,
): PathGroup<GossipGap> => {
  const gaps = [...gossip.gaps, ...taskGaps.filter(({ from, to }) => gossip.areConnected(from, to))];
  const hasLastingGap = gaps.some(({ isLasting }) => isLasting);
  const taskPairs = new Set(taskGaps.flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]));
  return groupPaths(
    cluster,
    'GOSSIP_BROKEN',
    gaps.map((gap) => ({
      from: gap.from,
      to: gap.to,
      sinceMs: gap.sinceMs,
      networks: listNetworks(gap),
      detail: gap,
    })),
    {
      isEvidence: ({ sinceMs, isPortBlocked }) =>
        isPortBlocked || (hasLastingGap && nowMs - sinceMs >= gossipGraceMs - reportSkewMs),
      areConnected: (a, b) => gossip.areConnected(a, b) && !taskPairs.has(`${a} ${b}`),
    },
  );
};

/** Returns the fault that impairs a node: it is blamed for a path that a service uses. */
export const findNetworkFault = (assessment: NetworkAssessment, nodeId: string): NetworkFault | null => {
  for (const cause of causes) {
    const { paths, blamedIds }: PathGroup<unknown> = assessment[cause];
    const own = blamedIds.has(nodeId) ? paths.filter(({ from, to }) => from === nodeId || to === nodeId) : [];
    if (own.some(isPathUsed))
      return { cause, since: new Date(Math.min(...own.map(({ sinceMs }) => sinceMs))).toISOString() };
  }
  return null;
};
