// Corrects the reachability of managers that share a raft address, as after a machine was reinstalled.
//
// Docker calls a manager reachable if messages to its address are accepted (swarmkit manager/state/raft/transport/peer.go).
// A manager accepts those for another member too, and drops them (raft.go ProcessRaftMessage). So a dead manager is
// listed as reachable while its successor runs, although it never votes.
import { groupBy } from '../../../../shared/group-by.ts';
import { isUnusableAddress, stripPort } from '../../../hosts/addresses.ts';
import type { NodeObservation } from '../observe/observation.ts';

const getRaftAddress = ({ managerStatus }: NodeObservation): string | null =>
  managerStatus?.address && !isUnusableAddress(stripPort(managerStatus.address))
    ? managerStatus.address
    : null;

const rankLiveness = ({ managerStatus, status }: NodeObservation): number =>
  managerStatus?.leader ? 3 : status.state === 'READY' ? 2 : status.state === 'DOWN' ? 0 : 1;

/** Age only breaks a tie, because the old machine may be the one that runs, and an old worker can be promoted. */
const compareByLiveness = (a: NodeObservation, b: NodeObservation): number =>
  rankLiveness(b) - rankLiveness(a) || Date.parse(b.joinedAt) - Date.parse(a.joinedAt);

/** Maps the id of each manager whose raft address belongs to another manager to that one. */
export const mapDisplacedManagers = (nodes: readonly NodeObservation[]): Map<string, NodeObservation> => {
  const managers = nodes.filter((node) => getRaftAddress(node) !== null);
  return new Map(
    [...groupBy(managers, getRaftAddress).values()].flatMap((group) => {
      const [owner, ...displaced] = group.toSorted(compareByLiveness);
      return owner ? displaced.map(({ id }) => [id, owner] as const) : [];
    }),
  );
};

/** Marks displaced managers as unreachable. All other nodes keep their object identity. */
export const correctReachability = (nodes: readonly NodeObservation[]): readonly NodeObservation[] => {
  const displaced = mapDisplacedManagers(nodes);
  if (displaced.size === 0) return nodes;
  return nodes.map((node) =>
    node.managerStatus && displaced.has(node.id)
      ? { ...node, managerStatus: { ...node.managerStatus, reachability: 'UNREACHABLE' } }
      : node,
  );
};

/** Whether another of these nodes has the node's raft address, so that only a full list shows its reachability. */
export const sharesRaftAddress = (node: NodeObservation, nodes: Iterable<NodeObservation>): boolean => {
  const address = getRaftAddress(node);
  return (
    address !== null && [...nodes].some((other) => other.id !== node.id && getRaftAddress(other) === address)
  );
};
