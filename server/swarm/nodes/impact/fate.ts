// Turns the simulated placement of a service's tasks into its fate. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import type { LocalData, ServiceFate, ServiceImpact } from '../../../operations/service-impact.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { listPinnedNodes } from '../../tasks/constraints.ts';
import { computePlacement, explainUnschedulable } from '../explain-placement.ts';
import type { ClusterModel, ModelTask } from './cluster-model.ts';
import { assessDataRisks, summarizeDataRisks } from './data-risks.ts';
import type { Displacement } from './displace.ts';
import { findLocalData, formatLocalData } from './local-data.ts';
import type { Obstacle } from './obstacles.ts';
import type { PlacementOutcome } from './simulate.ts';
import { isGlobal } from './state.ts';

type Context = {
  model: ClusterModel;
  nodesAfter: ReadonlyMap<number, NodeObservation>;
  /** Whether there is time for one more detailed reason. */
  mayExplain(): boolean;
};

const maxNamed = 3;

const listLocalData = (model: ClusterModel, { service }: Displacement, tasks: readonly ModelTask[]) =>
  service.spec.mounts.length === 0
    ? []
    : tasks.flatMap(({ position, slot }) => {
        const node = model.getNode(position);
        return findLocalData({ service: service.spec, node, slot }, model.state.resources.get(node.id));
      });

const dedupe = (data: readonly LocalData[]): LocalData[] => [
  ...new Map(data.map((item) => [`${item.nodeId} ${item.source}`, item])).values(),
];

const explainNoRoom = ({ model, nodesAfter, mayExplain }: Context, displacement: Displacement): string => {
  const { service, count, candidates } = displacement;
  if (!mayExplain())
    return candidates.length === 0
      ? 'no other active node matches it'
      : 'the other nodes have too little room';
  const capacities = model.capacities.map((capacity, position) => ({
    ...capacity,
    node: nodesAfter.get(position) ?? capacity.node,
  }));
  const placement = computePlacement(service.spec, service.spec.id, capacities);
  return (
    explainUnschedulable(placement, ', because ')?.text ??
    (placement.room < count
      ? `the other nodes have room for ${placement.room} of its ${count} tasks`
      : 'the other nodes have no room for it together with the other tasks that move')
  );
};

/** Groups the obstacles of one kind on these nodes by their subject. */
export const groupObstacles = (
  model: ClusterModel,
  { service }: Pick<Displacement, 'service'>,
  positions: Iterable<number>,
  kind: Obstacle['kind'],
): { obstacle: Obstacle; hostnames: string[] }[] => {
  const obstacles = model.getObstacles(service);
  const groups = new Map<string, { obstacle: Obstacle; hostnames: string[] }>();
  for (const position of obstacles ? positions : []) {
    const obstacle = obstacles?.find(position);
    if (obstacle?.kind !== kind) continue;
    const group = groups.get(obstacle.subject) ?? { obstacle, hostnames: [] };
    group.hostnames.push(model.getNode(position).hostname);
    groups.set(obstacle.subject, group);
  }
  return [...groups.values()].map(({ obstacle, hostnames }) => ({ obstacle, hostnames: hostnames.sort() }));
};

const getMinRunning = ({ service, stopping, isRolling }: Displacement): number => {
  const stopped = stopping.filter(({ isRunning }) => isRunning).length;
  if (!isRolling) return service.running - stopped;
  const { isStartFirst, parallelism } = service.spec;
  return service.running - (isStartFirst ? 0 : Math.min(stopped, parallelism || stopped));
};

const summarizeAvailability = (displacement: Displacement, minRunning: number): string => {
  const { service, isStaying, isRolling } = displacement;
  if (minRunning === service.running && minRunning > 0)
    return isRolling ? 'New tasks start before the old ones stop' : `Its ${minRunning} running tasks stay`;
  if (minRunning > 0) {
    const waiting =
      service.running - minRunning === 1 ? 'The other waits with its' : 'The others wait with their';
    return `${minRunning} of ${service.running} tasks ${minRunning === 1 ? 'keeps' : 'keep'} running${isStaying ? `. ${waiting} data until the node is back` : ''}`;
  }
  if (isStaying) return 'Down until its node is back';
  if (isGlobal(service.spec) && !isRolling && displacement.candidates.length === 0)
    return 'Down: it runs one task per node, and on no other node';
  return 'Down until a new task has started';
};

export const assessService = (
  context: Context,
  displacement: Displacement,
  outcome: PlacementOutcome | undefined,
): ServiceImpact => {
  const { model } = context;
  const { service, stopping, leaving, candidates, isOptional, isRolling, blocker } = displacement;
  const { spec } = service;
  const possible = outcome?.possible ?? new Set<number>();
  const obstacles = model.getObstacles(service);
  const isRejectedOn = (position: number): boolean => obstacles?.find(position)?.kind === 'MISSING';
  const [missing] = groupObstacles(model, displacement, possible, 'MISSING');
  const [otherData] = groupObstacles(model, displacement, possible, 'OTHER_DATA');
  // Docker retries a rejected task, and after five failures on a node it prefers the others.
  const isRejectedEverywhere = missing !== undefined && candidates.every(isRejectedOn);
  const noRoom = blocker === null ? (outcome?.maxUnplaced ?? 0) : leaving.length;
  const tasksUnplaced = missing ? leaving.length : noRoom;
  const canStart = isOptional || (possible.size > 0 && !isRejectedEverywhere);
  const leftBehind = dedupe([
    ...(canStart ? listLocalData(model, displacement, leaving) : []),
    ...(otherData?.obstacle.data ? [otherData.obstacle.data] : []),
  ]);
  const minRunning = getMinRunning(displacement);

  const getReason = (): string | null => {
    if (tasksUnplaced === 0) return null;
    if (noRoom > 0 || !missing) return blocker ?? explainNoRoom(context, displacement);
    const { obstacle, hostnames } = missing;
    return `${obstacle.subject} is missing on ${formatNames(hostnames, maxNamed)}`;
  };
  const reason = getReason();
  const decide = (): { fate: ServiceFate; isCertain: boolean; summary: string } => {
    if (otherData) {
      const { obstacle, hostnames } = otherData;
      return {
        fate: 'LEAVES_DATA',
        isCertain: hostnames.length === possible.size,
        summary: `Starts without its data on ${formatNames(hostnames, maxNamed)}, where ${obstacle.subject} is not network storage`,
      };
    }
    if (leftBehind.length > 0) {
      const isCertain = !isOptional && outcome?.maxUnplaced !== leaving.length;
      const names = formatNames(leftBehind.map(formatLocalData), maxNamed);
      const summary = `${isCertain ? 'Starts' : 'May start'} on another node without its data: ${names}`;
      return { fate: 'LEAVES_DATA', isCertain, summary };
    }
    if (reason !== null) {
      const isCertain = blocker !== null || isRejectedEverywhere || (outcome?.minUnplaced ?? 0) > 0;
      const tasks = `${tasksUnplaced} ${tasksUnplaced === 1 ? 'task' : 'tasks'}`;
      return {
        fate: 'UNPLACEABLE',
        isCertain,
        summary: `${tasks} ${isCertain ? 'cannot' : 'may not'} start: ${reason}`,
      };
    }
    // A global service wants one task on each node that takes tasks, so none is missing when a node drops out.
    if (isGlobal(spec) && minRunning > 0 && !isRolling && !displacement.isStaying) {
      const summary = `Runs one task per node, and keeps running on ${minRunning} ${minRunning === 1 ? 'node' : 'nodes'}`;
      return { fate: 'UNAFFECTED', isCertain: true, summary };
    }
    const fate = minRunning === 0 ? 'INTERRUPTED' : minRunning < service.running ? 'DEGRADED' : 'UNAFFECTED';
    return { fate, isCertain: true, summary: summarizeAvailability(displacement, minRunning) };
  };

  const unchecked = groupObstacles(model, displacement, possible, 'UNKNOWN').map(
    ({ obstacle, hostnames }) => `${obstacle.subject} on ${formatNames(hostnames, maxNamed)}`,
  );
  if (spec.restarts === 'LIMITED' && possible.size > 0 && !isRolling)
    unchecked.push('whether it has restart attempts left');
  const hasClusterVolume = spec.clusterVolumes.length > 0 && leaving.length > 0;
  if (hasClusterVolume)
    unchecked.push(`where the cluster volume ${formatNames(spec.clusterVolumes, maxNamed)} is available`);
  const [{ fate, isCertain, summary }, risks] = [decide(), assessDataRisks(model, displacement, possible)];
  const isLeftWithoutNode = isGlobal(spec)
    ? candidates.length === 0
    : isRejectedEverywhere || (noRoom > 0 && noRoom === leaving.length);
  const losesAllTasks = service.running > 0 && minRunning === 0;
  const pinHosts = leftBehind.length > 0 && !otherData && model.state.findPinHosts?.(spec.id);
  const pinnedNodes = listPinnedNodes(spec, model.state.nodes);
  return {
    serviceId: spec.id,
    name: spec.name,
    mode: spec.mode,
    fate,
    isCertain: isCertain && !hasClusterVolume,
    summary: summary + summarizeDataRisks(risks),
    runningBefore: service.running,
    minRunning,
    tasksStopping: stopping.length,
    tasksMoving: leaving.length,
    tasksUnplaced,
    likelyNodes: [...new Set(outcome?.likely)]
      .filter((position) => !isRejectedOn(position))
      .slice(0, maxNamed)
      .map((position) => model.getNode(position).hostname),
    localData: dedupe([...listLocalData(model, displacement, stopping), ...leftBehind]),
    isTied: displacement.isTied,
    ...(pinnedNodes && { pinnedTo: pinnedNodes.map(({ hostname }) => hostname) }),
    ...(pinHosts && { pinHosts }),
    staysDown: losesAllTasks && !displacement.isStaying && isLeftWithoutNode,
    isStopped: losesAllTasks && (displacement.isStaying || isLeftWithoutNode),
    reason,
    unchecked,
    ...risks,
  };
};
