// Finds the tasks that a change stops, and the nodes to which their replacements may go. All functions are
// pure.
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import {
  type ClusterModel,
  createEligibilityTest,
  getDemands,
  isSchedulable,
  type ModelTask,
  type ServiceModel,
} from './cluster-model.ts';
import type { PlacementRequest } from './simulate.ts';
import { type ImpactService, isGlobal } from './state.ts';

export type DrainOptions = {
  /** Tasks move by their service's update policy before the nodes are drained. */
  graceful?: boolean;
  /** The nodes return, as after a maintenance. */
  isTemporary?: boolean;
  /** The nodes leave the cluster afterwards. */
  isRemoval?: boolean;
  /** The services that a graceful drain moves the plain way. */
  plainServiceIds?: ReadonlySet<string>;
  /** The services whose tasks stop and return with their node. */
  stayingServiceIds?: ReadonlySet<string>;
};

export type ClusterChange =
  | { kind: 'LOSE'; nodeIds: readonly string[] }
  | ({ kind: 'DRAIN'; nodeIds: readonly string[] } & DrainOptions)
  /** `nodes` has each node whose labels, role or availability change, as it is afterwards. */
  | { kind: 'UPDATE_NODES'; nodes: readonly NodeObservation[] }
  /** An update to the spec `service`. Unless `replacesAll`, only tasks that no longer fit their node stop. */
  | { kind: 'REPLACE'; service: ImpactService; replacesAll: boolean };

export type Displacement = PlacementRequest & {
  stopping: readonly ModelTask[];
  /** The tasks that are replaced on another node, or may be if `isOptional`. */
  leaving: readonly ModelTask[];
  /** Whether the scheduler may also put the replacements on the same nodes. */
  isOptional: boolean;
  /** Whether the service's update policy paces the change. */
  isRolling: boolean;
  isStaying: boolean;
  isTied: boolean;
  /** Why Docker creates no replacements at all. */
  blocker: string | null;
};

export type Displacements = {
  displacements: Displacement[];
  /** The changed nodes as they are afterwards, by position. */
  nodesAfter: ReadonlyMap<number, NodeObservation>;
};

const getNodesAfter = (model: ClusterModel, change: ClusterChange): Map<number, NodeObservation> => {
  if (change.kind === 'REPLACE') return new Map();
  const updated = new Map(change.kind === 'UPDATE_NODES' ? change.nodes.map((node) => [node.id, node]) : []);
  const applyChange = (node: NodeObservation): NodeObservation => {
    if (change.kind === 'UPDATE_NODES') return updated.get(node.id) ?? node;
    if (change.kind === 'DRAIN') return { ...node, availability: 'DRAIN' };
    return { ...node, status: { ...node.status, state: 'DOWN' } };
  };
  return new Map(
    [...(change.kind === 'UPDATE_NODES' ? updated.keys() : change.nodeIds)].flatMap((id) => {
      const position = model.positions.get(id);
      return position === undefined ? [] : [[position, applyChange(model.getNode(position))] as const];
    }),
  );
};

/** The scheduler prefers the nodes with the fewest tasks of the service, and does not know where data is. */
const displaceForUpdate = (
  model: ClusterModel,
  spec: ImpactService,
  replacesAll: boolean,
): Displacement[] => {
  const current = model.services.get(spec.id);
  if (!current || current.tasks.length === 0) return [];
  const eligible = model.getEligible(spec);
  const candidates = eligible.filter((position) => model.schedulable[position]);
  const [allowed, demands] = [new Set(candidates), getDemands(spec)];
  const countReplicas = (position: number): number => current.replicas.get(position) ?? 0;
  const withRoom = candidates
    .filter((at) =>
      demands.every(([resource, amount]) => (model.getFreeAmounts(resource)[at] ?? 0) >= amount),
    )
    .filter((at) => spec.maxReplicas === 0 || countReplicas(at) < spec.maxReplicas)
    .sort((a, b) => countReplicas(a) - countReplicas(b));
  // Replacements that start together do not count their predecessors, so they can swap nodes.
  const mayLeave = ({ position }: ModelTask): boolean => {
    const other = withRoom.find((at) => at !== position);
    const slack = spec.isStartFirst || spec.parallelism !== 1 ? 0 : 1;
    return other !== undefined && countReplicas(other) <= countReplicas(position) - slack;
  };
  const stopping = current.tasks.filter(({ position }) => replacesAll || !eligible.includes(position));
  if (stopping.length === 0) return [];
  const movable = isGlobal(spec) ? [] : stopping;
  const forced = movable.filter(({ position }) => !allowed.has(position));
  return [
    {
      service: { ...current, spec, demands },
      stopping,
      leaving: forced.length > 0 ? forced : movable.filter(mayLeave),
      count: forced.length,
      candidates,
      isOptional: forced.length === 0,
      isRolling: true,
      isStaying: false,
      isTied: eligible.every((position) => current.replicas.has(position)),
      blocker: null,
    },
  ];
};

const findBlocker = (
  { mode, restarts }: ImpactService,
  change: ClusterChange,
  { hasQuorum, isRolling }: { hasQuorum: boolean; isRolling: boolean },
): string | null => {
  if (!hasQuorum) return 'the managers have no quorum, so Docker replaces no tasks';
  if (mode === 'REPLICATED_JOB' && change.kind === 'LOSE')
    return 'Docker does not replace the task of a job until its node returns or is removed';
  if (mode === 'REPLICATED' && restarts === 'NEVER' && !isRolling)
    return 'its restart condition is none, so Docker does not replace its tasks';
  return null;
};

/** A machine that leaves for good takes its log folders along, which only a user may allow. */
const withIncidentalData = (service: ServiceModel): ServiceModel => {
  const { spec } = service;
  if (!spec.mounts.some(({ isIncidental }) => isIncidental)) return service;
  const mounts = spec.mounts.map((mount) => (mount.isIncidental ? { ...mount, holdsData: true } : mount));
  return { ...service, spec: { ...spec, mounts } };
};

export const findDisplacements = async (
  model: ClusterModel,
  change: ClusterChange,
  hasQuorum: boolean,
): Promise<Displacements> => {
  const nodesAfter = getNodesAfter(model, change);
  if (change.kind === 'REPLACE')
    return { displacements: displaceForUpdate(model, change.service, change.replacesAll), nodesAfter };
  const tasksByService = new Map<ServiceModel, ModelTask[]>();
  const isChanged = new Uint8Array(model.schedulable.length);
  for (const position of nodesAfter.keys()) {
    isChanged[position] = 1;
    for (const task of model.tasksByNode[position] ?? []) {
      const tasks = tasksByService.get(task.service) ?? [];
      tasks.push(task);
      tasksByService.set(task.service, tasks);
    }
  }
  // Services with the same rules share one list of eligible nodes.
  const remaining = new Map<readonly number[], { candidates: number[]; isTied: boolean }>();
  const findRemaining = (eligible: readonly number[]) => {
    const found = remaining.get(eligible) ?? {
      candidates: eligible.filter((position) => !isChanged[position] && model.schedulable[position]),
      isTied: eligible.every((position) => isChanged[position]),
    };
    remaining.set(eligible, found);
    return found;
  };
  const options: DrainOptions = change.kind === 'DRAIN' ? change : {};

  const displace = ([service, tasks]: [ServiceModel, ModelTask[]]): Displacement[] => {
    const { spec } = service;
    // Swarm's job orchestrators ignore node changes, so a job's task runs to its end on a drained node.
    if (change.kind === 'DRAIN' && spec.mode.endsWith('JOB')) return [];
    let stopping = tasks;
    let { candidates, isTied } = findRemaining(model.getEligible(spec));
    if (change.kind === 'UPDATE_NODES') {
      const isEligible = createEligibilityTest(spec);
      const fitting = new Map(
        [...nodesAfter].filter(([, node]) => node.availability !== 'DRAIN' && isEligible(node)),
      );
      // Swarm enforces constraints only on active nodes (swarmkit manager/orchestrator/constraintenforcer).
      const wasTolerated = (node: NodeObservation): boolean =>
        node.availability === 'PAUSE' || isEligible(node);
      stopping = tasks.filter(
        ({ position }) => !fitting.has(position) && wasTolerated(model.getNode(position)),
      );
      candidates = [
        ...candidates,
        ...[...fitting].flatMap(([at, node]) => (isSchedulable(node) ? [at] : [])),
      ];
      isTied &&= fitting.size === 0;
    }
    if (stopping.length === 0) return [];
    const isStaying = options.stayingServiceIds?.has(spec.id) ?? false;
    const isRolling =
      options.graceful === true &&
      spec.mode === 'REPLICATED' &&
      !isStaying &&
      !options.plainServiceIds?.has(spec.id);
    const leaving = isGlobal(spec) || isStaying ? [] : stopping;
    const blocker = findBlocker(spec, change, { hasQuorum, isRolling });
    const count = blocker === null ? leaving.length : 0;
    return [
      {
        service: options.isRemoval ? withIncidentalData(service) : service,
        stopping,
        leaving,
        count,
        candidates,
        isOptional: false,
        isRolling,
        isStaying,
        isTied,
        blocker,
      },
    ];
  };
  return { displacements: (await mapInSlices(tasksByService, displace)).flat(), nodesAfter };
};
