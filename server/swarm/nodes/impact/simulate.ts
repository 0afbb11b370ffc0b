// Places displaced tasks together, as swarmkit's scheduler does (manager/scheduler/scheduler.go): it prefers
// the node with the fewest tasks of the service, then the one with the fewest tasks in all. The order of the
// services and the choice among equal nodes are arbitrary there, so several runs try different ones, and an
// equal node with an obstacle always wins. The result is deterministic.
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { ClusterModel, ServiceModel } from './cluster-model.ts';
import { maxRisk } from './obstacles.ts';

/** `candidates` are the positions of the nodes that are eligible and take tasks after the change. */
export type PlacementRequest = { service: ServiceModel; count: number; candidates: readonly number[] };

export type PlacementOutcome = {
  /** The fewest and the most tasks that found no node in a run. */
  minUnplaced: number;
  maxUnplaced: number;
  /** The nodes of the first run. */
  likely: readonly number[];
  /** The nodes of all runs. */
  possible: Set<number>;
};

const maxRuns = 200;
/** The number of node evaluations that the runs of one simulation may take together. */
export const defaultEffort = 200_000;

const tieRange = 16;
const taskCountRange = 2 ** 12;

/** A linear congruential generator. */
const createRandom = (): ((range: number) => number) => {
  let state = 1;
  return (range) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * range);
  };
};

const shuffle = <Item>(items: readonly Item[], random: (range: number) => number): Item[] => {
  const shuffled = [...items];
  for (let index = shuffled.length - 1; index > 0; index -= 1) {
    const other = random(index + 1);
    [shuffled[index], shuffled[other]] = [shuffled[other] as Item, shuffled[index] as Item];
  }
  return shuffled;
};

/** The arrays are indexed by node position. `ties` has random numbers, twice as many as there are nodes. */
type Ranking = {
  candidates: readonly number[];
  replicas: Uint32Array;
  taskCounts: Uint32Array;
  risks: Uint8Array;
  ties: Uint8Array;
  fits(position: number): boolean;
};

const getLoad = ({ replicas, taskCounts }: Ranking, position: number): number =>
  (replicas[position] as number) * taskCountRange +
  Math.min(taskCounts[position] as number, taskCountRange - 1);

type RankedNode = { key: number; position: number };

const insertSorted = (nodes: RankedNode[], node: RankedNode): void => {
  nodes.splice(nodes.findLastIndex(({ key }) => key <= node.key) + 1, 0, node);
};

/** Orders nodes by their load, then by the highest risk, then by the random numbers from `tieOffset` on. */
const findBestNodes = (ranking: Ranking, limit: number, tieOffset: number): number[] => {
  const { candidates, risks, ties } = ranking;
  const best: RankedNode[] = [];
  // This loop runs for every node and service, so it drops most nodes with one comparison.
  let maxKey = -1;
  for (let index = 0; index < candidates.length; index += 1) {
    const position = candidates[index] as number;
    const rank = getLoad(ranking, position) * (maxRisk + 1) + maxRisk - (risks[position] as number);
    const key = rank * tieRange + (ties[tieOffset + position] as number);
    if ((best.length === limit && key >= maxKey) || !ranking.fits(position)) continue;
    insertSorted(best, { key, position });
    if (best.length > limit) best.pop();
    maxKey = best.at(-1)?.key ?? -1;
  }
  return best.map(({ position }) => position);
};

/** Returns a function that places a request's tasks and remembers what they take. */
const createScheduler = (model: ClusterModel, random: (range: number) => number) => {
  const taskCounts = model.taskCounts.slice();
  const freeAmounts = new Map<string, Float64Array>();
  const replicas = new Uint32Array(taskCounts.length);
  const noRisks = new Uint8Array(taskCounts.length);
  const ties = new Uint8Array(2 * taskCounts.length).map(() => random(tieRange));
  const getFree = (resource: string): Float64Array => {
    const free = freeAmounts.get(resource) ?? model.getFreeAmounts(resource).slice();
    freeAmounts.set(resource, free);
    return free;
  };

  /** @param isOneByOne whether the tasks reach the scheduler separately instead of in one batch. */
  return ({ service, count, candidates }: PlacementRequest, isOneByOne: boolean): number[] => {
    const demands = service.demands.map(([resource, amount]) => ({ free: getFree(resource), amount }));
    const maxReplicas = service.spec.maxReplicas || Number.POSITIVE_INFINITY;
    const risks = model.getObstacles(service)?.risks ?? noRisks;
    replicas.fill(0);
    for (const [position, current] of service.replicas) replicas[position] = current;
    const fits = (position: number): boolean => {
      for (const { free, amount } of demands) if ((free[position] as number) < amount) return false;
      return (replicas[position] as number) < maxReplicas;
    };
    const ranking = { candidates, replicas, taskCounts, risks, ties, fits };
    const chosen: number[] = [];
    const placeBatch = (size: number): void => {
      const nodes = findBestNodes(ranking, size, random(taskCounts.length));
      const nodeAt = (turn: number): number => nodes[turn % nodes.length] as number;
      let turn = 0;
      for (let left = nodes.length === 0 ? 0 : size; left > 0; left -= 1) {
        for (let skipped = 0; !fits(nodeAt(turn)); turn += 1) if (++skipped >= nodes.length) return;
        const position = nodeAt(turn);
        chosen.push(position);
        replicas[position] = (replicas[position] as number) + 1;
        taskCounts[position] = (taskCounts[position] as number) + 1;
        for (const { free, amount } of demands) free[position] = (free[position] as number) - amount;
        // The first pass fills a node until the next one has less. Later passes take turns.
        if (turn + 1 >= nodes.length || getLoad(ranking, nodeAt(turn + 1)) < getLoad(ranking, position))
          turn += 1;
      }
    };
    if (!isOneByOne) placeBatch(count);
    else for (let index = 0; index < count && chosen.length === index; index += 1) placeBatch(1);
    return chosen;
  };
};

/** Whether the order of the services or the choice of a node can change a fate. */
const dependsOnChance = (model: ClusterModel, { service, candidates }: PlacementRequest): boolean => {
  const obstacles = model.getObstacles(service);
  return service.demands.length > 0 || (obstacles !== null && candidates.some((at) => obstacles.risks[at]));
};

export const simulatePlacement = async (
  model: ClusterModel,
  requests: readonly PlacementRequest[],
  effort: number,
): Promise<Map<ServiceModel, PlacementOutcome>> => {
  const evaluations = requests.reduce((sum, { candidates }) => sum + candidates.length, 1);
  const affordableRuns = Math.max(1, Math.min(maxRuns, Math.floor(effort / evaluations)));
  const runs =
    affordableRuns > 1 && requests.some((request) => dependsOnChance(model, request)) ? affordableRuns : 1;
  const random = createRandom();
  const outcomes = new Map<ServiceModel, PlacementOutcome>();
  function* listSteps() {
    for (let run = 0; run < runs; run += 1) {
      const place = createScheduler(model, random);
      for (const request of shuffle(requests, random))
        yield { request, chosen: place(request, run > 0 && request.count <= 16 && random(2) === 0) };
    }
  }
  await mapInSlices(listSteps(), ({ request: { service, count, candidates }, chosen }) => {
    const unplaced = count - chosen.length;
    const outcome = outcomes.get(service) ?? {
      minUnplaced: unplaced,
      maxUnplaced: unplaced,
      likely: chosen,
      // Spread preferences are not simulated, so any node may be chosen.
      possible: new Set(service.spec.hasPreferences && chosen.length > 0 ? candidates : []),
    };
    outcome.minUnplaced = Math.min(outcome.minUnplaced, unplaced);
    outcome.maxUnplaced = Math.max(outcome.maxUnplaced, unplaced);
    for (const position of chosen) outcome.possible.add(position);
    outcomes.set(service, outcome);
  });
  return outcomes;
};
