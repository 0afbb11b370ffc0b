// Predicts how scaling a service up by one and down again changes its spread. Swarm adds a task to the least used
// branch of its placement preferences (swarmkit manager/scheduler/scheduler.go), and removes one from a node with the
// most copies, whatever the preferences (manager/orchestrator/replicated/services.go). All functions are pure.

export type NodeSpread = {
  nodeId: string;
  hostname: string;
  /** The node's value for each placement preference of the service, in their order. */
  groups: readonly string[];
  /** The service's running tasks on the node. */
  tasks: number;
  /** How many more of them fit. */
  freeSlots: number;
};

const getGroupKey = ({ groups, nodeId }: NodeSpread, depth: number): string =>
  JSON.stringify([...groups, nodeId].slice(0, depth + 1));

const countByGroup = (nodes: readonly NodeSpread[], depth: number): Map<string, number> => {
  const counts = new Map<string, number>();
  for (const node of nodes) {
    const key = getGroupKey(node, depth);
    counts.set(key, (counts.get(key) ?? 0) + node.tasks);
  }
  return counts;
};

/** Returns the task counts by group for each preference, and last by node. */
const countByLevel = (nodes: readonly NodeSpread[]): Map<string, number>[] =>
  Array.from({ length: (nodes[0]?.groups.length ?? 0) + 1 }, (_, depth) => countByGroup(nodes, depth));

/** The sum of squares of each level falls whenever a task moves to a group that had at least two fewer. */
const measureImbalance = (nodes: readonly NodeSpread[]): number[] =>
  countByLevel(nodes).map((counts) => [...counts.values()].reduce((sum, count) => sum + count ** 2, 0));

/** An earlier preference outranks later ones and the nodes. */
export const isMoreEven = (after: readonly NodeSpread[], before: readonly NodeSpread[]): boolean => {
  const previous = measureImbalance(before);
  const difference = measureImbalance(after)
    .map((value, depth) => value - (previous[depth] ?? 0))
    .find((value) => value !== 0);
  return (difference ?? 0) < 0;
};

const addTasks = (nodes: readonly NodeSpread[], { nodeId }: NodeSpread, count: number): NodeSpread[] =>
  nodes.map((node) =>
    node.nodeId === nodeId ? { ...node, tasks: node.tasks + count, freeSlots: node.freeSlots - count } : node,
  );

const findDestination = (nodes: readonly NodeSpread[]): NodeSpread | undefined => {
  let candidates = nodes.filter(({ freeSlots }) => freeSlots > 0);
  for (const [depth, counts] of countByLevel(nodes).entries()) {
    const getCount = (node: NodeSpread): number => counts.get(getGroupKey(node, depth)) ?? 0;
    const min = Math.min(...candidates.map(getCount));
    candidates = candidates.filter((node) => getCount(node) === min);
  }
  return candidates[0];
};

/** Returns the spread after one move, or null unless it improves whichever task Swarm removes. */
const predictMove = (nodes: readonly NodeSpread[]): NodeSpread[] | null => {
  const destination = findDestination(nodes);
  if (!destination) return null;
  const scaledUp = addTasks(nodes, destination, 1);
  const max = Math.max(...scaledUp.map(({ tasks }) => tasks));
  // Nodes with equal groups and counts give the same imbalance, so one of each is enough.
  const sources = new Map(
    scaledUp.filter(({ tasks }) => tasks === max).map((node) => [JSON.stringify(node.groups), node]),
  );
  const outcomes = [...sources.values()].map((source) => addTasks(scaledUp, source, -1));
  return outcomes.every((outcome) => isMoreEven(outcome, nodes)) ? (outcomes[0] ?? null) : null;
};

/** Returns the number of moves until the spread no longer improves, and that spread. */
export const predictMoves = (
  nodes: readonly NodeSpread[],
): { moves: number; after: readonly NodeSpread[] } => {
  let [after, moves] = [nodes, 0];
  for (let next = predictMove(after); next !== null; next = predictMove(after))
    [after, moves] = [next, moves + 1];
  return { moves, after };
};
