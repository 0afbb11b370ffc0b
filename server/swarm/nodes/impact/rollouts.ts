// Predicts what creating, scaling, updating or removing services does to their tasks. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import {
  buildClusterModel,
  type ClusterModel,
  createEligibilityTest,
  getDemands,
  isSchedulable,
} from './cluster-model.ts';
import { groupObstacles } from './fate.ts';
import {
  defaultEffort,
  type PlacementOutcome,
  type PlacementRequest,
  simulatePlacement,
} from './simulate.ts';
import { type ImpactService, type ImpactState, type ImpactTask, isGlobal } from './state.ts';

export type RolloutRequest = {
  /** Null for a new service. */
  before: ImpactService | null;
  after: ImpactService;
  /** The desired number of tasks: 0 for a removal, null for one on each node. */
  replicas: number | null;
  /** Otherwise only the tasks that no longer fit their node are replaced. */
  replacesAll: boolean;
  tasks: readonly ImpactTask[];
};

export type Rollout = Pick<RolloutRequest, 'after' | 'replicas'> &
  Pick<ServiceImpact, 'runningBefore' | 'minRunning' | 'tasksStopping' | 'tasksMoving'> & {
    /** The tasks that stay, or whose replacement has room in their place. */
    settled: ImpactTask[];
    /** The number of tasks that need a node. */
    count: number;
  };

const isRunning = ({ state }: ImpactTask): boolean => state === 'RUNNING';
const formatTasks = (count: number): string => `${count} ${count === 1 ? 'task' : 'tasks'}`;

/** Simulating more tasks than this takes too long for a preview. */
const maxSimulatedTasks = 10_000;

export const planRollout = (
  nodes: ReadonlyMap<string, NodeObservation>,
  { before, after, replicas, replacesAll, tasks }: RolloutRequest,
): Rollout => {
  const isEligible = createEligibilityTest(after);
  const isOn =
    (test: (node: NodeObservation) => boolean) =>
    ({ nodeId }: ImpactTask): boolean => {
      const node = nodes.get(nodeId ?? '');
      return node !== undefined && test(node);
    };
  const placed = tasks
    .filter(({ isEnding }) => !isEnding)
    .filter(isOn(({ status }) => status.state !== 'DOWN'));
  // Swarm scales down the tasks that do not run first (swarmkit manager/orchestrator/replicated).
  const remaining =
    replicas === null
      ? placed.filter(isOn(isEligible))
      : placed.toSorted((a, b) => Number(isRunning(b)) - Number(isRunning(a))).slice(0, replicas);
  const replaced = replacesAll ? remaining : remaining.filter(isOn((node) => !isEligible(node)));
  const reserved = new Map(before ? getDemands(before) : []);
  const needsMore =
    getDemands(after).some(([resource, amount]) => amount > (reserved.get(resource) ?? 0)) ||
    (after.maxReplicas || Infinity) < (before?.maxReplicas || Infinity);
  const takesTask = (node: NodeObservation): boolean => isSchedulable(node) && isEligible(node);
  // The task of a global service on a paused node is not updated.
  const evicted = isGlobal(after) ? [] : replaced.filter(isOn((node) => !takesTask(node)));
  const unsettled = new Set(needsMore ? replaced : evicted);
  const settled = remaining.filter((task) => !unsettled.has(task));
  const occupied = new Set(settled.map(({ nodeId }) => nodeId));
  const restarting = replaced.filter(isRunning).length;
  const downAtOnce = after.isStartFirst ? 0 : Math.min(restarting, after.parallelism || restarting);
  return {
    after,
    replicas,
    settled,
    count:
      replicas === null
        ? [...nodes.values()].filter((node) => takesTask(node) && !occupied.has(node.id)).length
        : replicas - settled.length,
    runningBefore: placed.filter(isRunning).length,
    minRunning: remaining.filter(isRunning).length - downAtOnce,
    tasksStopping: placed.length - remaining.length + replaced.length,
    tasksMoving: evicted.length,
  };
};

type Placement = Pick<ServiceImpact, 'tasksUnplaced' | 'isCertain' | 'reason' | 'likelyNodes' | 'unchecked'>;

const noPlacement: Placement = {
  tasksUnplaced: 0,
  isCertain: true,
  reason: null,
  likelyNodes: [],
  unchecked: [],
};

/** A reason names no other service, because the caller may be limited to some stacks. */
const assessPlacement = (
  model: ClusterModel,
  request: PlacementRequest,
  outcome: PlacementOutcome,
): Placement => {
  const { count, candidates } = request;
  const { likely, possible, minUnplaced, maxUnplaced } = outcome;
  const placement = {
    ...noPlacement,
    likelyNodes: [...new Set(likely)].slice(0, 3).map((position) => model.getNode(position).hostname),
    unchecked: groupObstacles(model, request, possible, 'UNKNOWN').map(
      ({ obstacle, hostnames }) => `${obstacle.subject} on ${formatNames(hostnames, 3)}`,
    ),
  };
  if (maxUnplaced > 0) {
    const reason = candidates.length === 0 ? 'no active node matches it' : 'the nodes have too little room';
    return { ...placement, tasksUnplaced: maxUnplaced, isCertain: minUnplaced > 0, reason };
  }
  const [missing] = groupObstacles(model, request, possible, 'MISSING');
  if (!missing) return placement;
  const [everywhere] = groupObstacles(model, request, candidates, 'MISSING');
  return {
    ...placement,
    tasksUnplaced: count,
    isCertain: everywhere?.hostnames.length === candidates.length,
    reason: `${missing.obstacle.subject} is missing on ${formatNames(missing.hostnames, 3)}`,
  };
};

const decideFate = (
  { count, settled, runningBefore, minRunning, tasksStopping }: Rollout,
  { tasksUnplaced, isCertain, reason }: Placement,
): Pick<ServiceImpact, 'fate' | 'summary'> => {
  if (tasksUnplaced > 0)
    return {
      fate: 'UNPLACEABLE',
      summary: `${formatTasks(tasksUnplaced)} ${isCertain ? 'cannot' : 'may not'} start: ${reason}`,
    };
  if (tasksStopping === 0) return { fate: 'UNAFFECTED', summary: `Starts ${formatTasks(count)}` };
  if (minRunning === runningBefore)
    return { fate: 'UNAFFECTED', summary: 'As many tasks run as before, at all times' };
  if (minRunning > 0)
    return {
      fate: 'DEGRADED',
      summary: `${minRunning} of ${runningBefore} tasks ${minRunning === 1 ? 'keeps' : 'keep'} running`,
    };
  return {
    fate: 'INTERRUPTED',
    summary: count + settled.length === 0 ? 'All of its tasks stop' : 'Down until a new task has started',
  };
};

/** @param placement where the tasks that need a node go, if there are any. */
export const assessRollout = (rollout: Rollout, placement = noPlacement): ServiceImpact => {
  const { after, replicas, settled, count, ...numbers } = rollout;
  const getsNoTask = replicas !== 0 && settled.length === 0 && placement.tasksUnplaced === count;
  const losesAllTasks = numbers.runningBefore > 0 && numbers.minRunning === 0;
  return {
    serviceId: after.id,
    name: after.name,
    mode: after.mode,
    ...numbers,
    ...placement,
    ...(placement.tasksUnplaced > 0 && { tasksDesired: count + settled.length }),
    ...decideFate(rollout, placement),
    staysDown: losesAllTasks && getsNoTask,
    isStopped: losesAllTasks && (getsNoTask || replicas === 0),
    localData: [],
    isTied: false,
  };
};

/** Places the new tasks of all rollouts together. It does not look at data. */
export const analyzeRollouts = async (
  state: ImpactState,
  rollouts: readonly Rollout[],
): Promise<ServiceImpact[]> => {
  const counts = new Map<string | null, number>(rollouts.map(({ after, count }) => [after.id, count]));
  const model = await buildClusterModel({
    ...state,
    services: [
      ...state.services.filter(({ id }) => !counts.has(id)),
      ...rollouts.map(({ after }) => (isGlobal(after) ? { ...after, maxReplicas: 1 } : after)),
    ],
    tasks: [
      ...state.tasks.filter(({ serviceId }) => !counts.has(serviceId)),
      ...rollouts.flatMap(({ settled }) => settled),
    ],
  });
  const requests = new Map<string, PlacementRequest>();
  for (const [id, service] of model.services) {
    const count = Math.min(counts.get(id) ?? 0, maxSimulatedTasks);
    if (count === 0) continue;
    const candidates = model.getEligible(service.spec).filter((position) => model.schedulable[position]);
    requests.set(id, { service, count, candidates });
  }
  const outcomes = await simulatePlacement(model, [...requests.values()], defaultEffort);
  return mapInSlices(rollouts, (rollout) => {
    const request = requests.get(rollout.after.id);
    const outcome = request && outcomes.get(request.service);
    return assessRollout(rollout, outcome && assessPlacement(model, request, outcome));
  });
};

/** Every service ends with its swarm. */
export const assessDissolution = (state: ImpactState): ServiceImpact[] => {
  const nodes = new Map(state.nodes.map((node) => [node.id, node]));
  const tasksByService = groupBy(state.tasks, ({ serviceId }) => serviceId);
  return state.services
    .map((after) =>
      planRollout(nodes, {
        before: after,
        after,
        replicas: 0,
        replacesAll: false,
        tasks: tasksByService.get(after.id) ?? [],
      }),
    )
    .filter(({ tasksStopping }) => tasksStopping > 0)
    .map((rollout) => assessRollout(rollout));
};
