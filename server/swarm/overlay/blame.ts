// Decides which nodes cause the broken paths of a cluster. The functions are pure.
import { groupBy } from '../../../shared/group-by.ts';

/** Two node ids, in any order. */
export type Path = { from: string; to: string };

type BlameEvidence = {
  /** Whether two nodes are known to reach each other. */
  areConnected: (a: string, b: string) => boolean;
  /** Whether the node is already blamed. It then needs no new evidence. */
  isBlamed: (nodeId: string) => boolean;
  /** Decides a tie: a worker is the likelier cause. */
  isManager: (nodeId: string) => boolean;
  /** The number of nodes that are not Down. */
  upCount: number;
};

/** Returns the other ends of each node's paths. */
export const mapPeers = (paths: readonly Path[]): Map<string, string[]> => {
  const ends = paths.flatMap(({ from, to }) => [
    { id: from, peer: to },
    { id: to, peer: from },
  ]);
  return new Map(
    [...groupBy(ends, ({ id }) => id)].map(([id, own]) => [id, [...new Set(own.map(({ peer }) => peer))]]),
  );
};

/**
 * A node is the cause if it fails with two peers that reach each other. A path to a blamed node is no evidence against
 * its other end, so the nodes with the most broken paths are tried first.
 */
export const blameNodes = (
  paths: readonly Path[],
  { areConnected, isBlamed, isManager, upCount }: BlameEvidence,
): Set<string> => {
  const candidates = [...mapPeers(paths)].sort(
    ([a, peersA], [b, peersB]) =>
      Number(isBlamed(b)) - Number(isBlamed(a)) ||
      peersB.length - peersA.length ||
      Number(isManager(a)) - Number(isManager(b)) ||
      (a < b ? -1 : 1),
  );
  const blamed = new Set<string>();
  for (const [id, allPeers] of candidates) {
    const peers = allPeers.filter((peer) => !blamed.has(peer));
    const isCause = isBlamed(id)
      ? peers.length >= (upCount - blamed.size > 2 ? 2 : 1)
      : peers.some((a, index) => peers.slice(index + 1).some((b) => areConnected(a, b)));
    if (isCause) blamed.add(id);
  }
  return blamed;
};

/**
 * A wrong source address needs no witness. The node with the most such paths is the cause, as when all managers respond
 * to one node through a tunnel. Otherwise the sender is.
 * @param isComplete whether a single path has lasted so long that no others will follow.
 */
export const blameWrongSources = <Found extends Path>(
  paths: readonly Found[],
  isComplete: (path: Found) => boolean,
): Set<string> => {
  const peers = mapPeers(paths);
  const countPeers = (id: string): number => peers.get(id)?.length ?? 0;
  return new Set(
    paths.flatMap((path) => {
      const id = countPeers(path.to) > countPeers(path.from) ? path.to : path.from;
      return countPeers(id) > 1 || isComplete(path) ? id : [];
    }),
  );
};
