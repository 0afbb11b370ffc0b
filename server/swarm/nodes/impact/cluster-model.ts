// Indexes a cluster's state, so that many changes can be simulated on it. Nodes are addressed by position.
import { mapInSlices } from '../../../platform/time-slices.ts';
import { isRaftMember } from '../../clusters/health/quorum.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { createConstraintMatcher } from '../../tasks/constraints.ts';
import { computeCapacities, fitsPlatform, hasPlugin, type NodeCapacity } from '../../tasks/placement.ts';
import { hasNotEnded } from '../../tasks/tasks.ts';
import { createObstacleFinder, getRisk, type Obstacle } from './obstacles.ts';
import type { ImpactService, ImpactState, ImpactTask } from './state.ts';

export type ModelTask = { service: ServiceModel; position: number; slot: number | null; isRunning: boolean };

export type ServiceModel = {
  spec: ImpactService;
  tasks: ModelTask[];
  running: number;
  /** Its tasks by node position. */
  replicas: Map<number, number>;
  /** What one task takes from a node, by resource. A host port is a resource of which a node has one. */
  demands: readonly (readonly [resource: string, amount: number])[];
};

/** The obstacles of one service, by node position. */
type Obstacles = { find(position: number): Obstacle | null; risks: Uint8Array };

export type ClusterModel = Awaited<ReturnType<typeof buildClusterModel>>;

export const getDemands = (service: ImpactService): ServiceModel['demands'] =>
  [
    ['cpu', service.nanoCpus] as const,
    ['memory', service.memoryBytes] as const,
    ...Object.entries(service.generic ?? {}).map(([kind, count]) => [`generic ${kind}`, count] as const),
    ...(service.hostPorts ?? []).map((port) => [`port ${port}`, 1] as const),
  ].filter(([, amount]) => amount > 0);

const getFreeAmount = (capacity: NodeCapacity, resource: string): number => {
  if (resource === 'cpu') return capacity.nanoCpus;
  if (resource === 'memory') return capacity.memoryBytes;
  if (resource.startsWith('port ')) return capacity.ports.has(resource.slice('port '.length)) ? 0 : 1;
  return capacity.generic[resource.slice('generic '.length)] ?? 0;
};

const memoize = <Key, Value>(cache: Map<Key, Value>, key: Key, compute: () => Value): Value => {
  if (!cache.has(key)) cache.set(key, compute());
  return cache.get(key) as Value;
};

/** Returns a test for the rules that do not depend on other tasks: constraints, platforms and plugins. */
export const createEligibilityTest = (service: ImpactService): ((node: NodeObservation) => boolean) => {
  const matchers = service.constraints.map(createConstraintMatcher);
  return (node) =>
    matchers.every((matches) => matches(node)) &&
    fitsPlatform(service, node) &&
    (service.plugins ?? []).every((plugin) => hasPlugin(node, plugin));
};

export const isSchedulable = ({ availability, status }: NodeObservation): boolean =>
  availability === 'ACTIVE' && status.state === 'READY';

export const buildClusterModel = async (state: ImpactState) => {
  const { nodes } = state;
  const positions = new Map(nodes.map(({ id }, position) => [id, position]));
  const services = new Map<string, ServiceModel>(
    state.services.map((spec) => [
      spec.id,
      { spec, tasks: [], running: 0, replicas: new Map(), demands: getDemands(spec) },
    ]),
  );
  const tasksByNode: ModelTask[][] = nodes.map(() => []);
  const taskCounts = new Uint32Array(nodes.length);
  const waitingTasks = new Map<ServiceModel, number>();
  const placed: ImpactTask[] = [];
  await mapInSlices(state.tasks, (task) => {
    const position = positions.get(task.nodeId ?? '');
    if (!hasNotEnded(task)) return;
    const service = services.get(task.serviceId ?? '');
    if (service && task.nodeId === null && !task.isEnding)
      waitingTasks.set(service, (waitingTasks.get(service) ?? 0) + 1);
    if (position === undefined) return;
    placed.push(task.generic || !service?.spec.generic ? task : { ...task, generic: service.spec.generic });
    if (task.isEnding) return;
    taskCounts[position] = (taskCounts[position] ?? 0) + 1;
    if (!service) return;
    const isRunning = task.state === 'RUNNING' && nodes[position]?.status.state === 'READY';
    const modelTask = { service, position, slot: task.slot, isRunning };
    service.tasks.push(modelTask);
    service.running += Number(isRunning);
    service.replicas.set(position, (service.replicas.get(position) ?? 0) + 1);
    tasksByNode[position]?.push(modelTask);
  });
  const capacities = computeCapacities(nodes, state.services, placed);
  const freeAmounts = new Map<string, Float64Array>();
  const eligibleByRules = new Map<string, readonly number[]>();
  const eligibleByService = new Map<ImpactService, readonly number[]>();
  const obstacles = new Map<ServiceModel, Obstacles | null>();
  const reports = nodes.map(({ id }) => state.resources.get(id));
  const reported = [...nodes.keys()].filter((position) => reports[position]);
  const unreported = reports.indexOf(undefined);
  const getNode = (position: number): NodeObservation => nodes[position] as NodeObservation;

  return {
    state,
    positions,
    services,
    tasksByNode,
    taskCounts,
    /** How many tasks of a service have no node. */
    waitingTasks,
    capacities,
    getNode,
    raftMembers: nodes.filter(isRaftMember),
    /** 1 for each node that takes new tasks. */
    schedulable: Uint8Array.from(nodes, (node) => Number(isSchedulable(node))),
    getFreeAmounts: (resource: string): Float64Array =>
      memoize(freeAmounts, resource, () =>
        Float64Array.from(capacities, (capacity) => getFreeAmount(capacity, resource)),
      ),
    /** The positions of the nodes that pass `createEligibilityTest`, whatever their availability. */
    getEligible: (spec: ImpactService): readonly number[] =>
      memoize(eligibleByService, spec, () =>
        memoize(eligibleByRules, JSON.stringify([spec.constraints, spec.platforms, spec.plugins]), () => {
          const isEligible = createEligibilityTest(spec);
          return [...nodes.keys()].filter((position) => isEligible(getNode(position)));
        }),
      ),
    /** Returns null if no node can have an obstacle. */
    getObstacles: (service: ServiceModel): Obstacles | null =>
      memoize(obstacles, service, () => {
        // Without a task, any node can show where the image comes from.
        const places =
          service.tasks.length === 0
            ? nodes.map((node) => ({ node, slot: 1 }))
            : service.tasks.map(({ position, slot }) => ({ node: getNode(position), slot }));
        const findObstacle = createObstacleFinder(service.spec, places, state.resources);
        if (!findObstacle) return null;
        const find = (position: number) => findObstacle(getNode(position), reports[position]);
        // All nodes without a report have the same obstacle.
        const risks = new Uint8Array(nodes.length).fill(unreported < 0 ? 0 : getRisk(find(unreported)));
        for (const position of reported) risks[position] = getRisk(find(position));
        return { find, risks };
      }),
  };
};
