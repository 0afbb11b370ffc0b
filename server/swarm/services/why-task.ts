// Why a task does not run, from what is known in memory: where it waits, what ended it, or why no node takes it.
import type { ObservedNode } from '../clusters/cluster.ts';
import { createNameFilter } from '../clusters/object-rules/visible-names.ts';
import type { Clusters } from '../clusters/registry.ts';
import {
  computePlacement,
  type ExcludedNode,
  explainUnschedulable,
  type Placement,
} from '../nodes/explain-placement.ts';
import { type FindLabelLoss, formatLabelLoss } from '../nodes/label-history.ts';
import { getHostPorts, getTaskRequirements, type TaskRequirements } from '../nodes/needs.ts';
import { computeCapacities, isEligibleNode, type NodeCapacity, type PlacedTask } from '../nodes/placement.ts';
import { suggestPlacementStep, suggestStopFirst } from '../nodes/placement-step.ts';
import { type Cause, getTaskCause } from '../nodes/task-cause.ts';
import type { Task } from '../nodes/tasks.ts';
import type { SwarmState } from './state.ts';

/** `nodes`: how many were looked at; 0: it does not wait for a node. */
export type TaskReason = Cause & { excluded: ExcludedNode[]; nodes: number };

/** The stacks that a caller is limited to, or null. Its reasons name no other service, and no user. */
type Stacks = readonly string[] | null;

export type WhyTask = {
  /** Null: it runs, or ended as it should. */
  of(clusterId: string, task: Task, stacks?: Stacks): Promise<TaskReason | null>;
  /** Where tasks with these needs could run. @param instead the service whose tasks they replace */
  placement(clusterId: string, needs: TaskRequirements, instead: string | null, stacks?: Stacks): Placement;
  /** How many running tasks of the service are on nodes that these needs exclude: the managers end them. */
  displaced(clusterId: string, needs: TaskRequirements, serviceId: string): number;
};

/** Swarmkit counts a task as a replica as long as it is not meant to be past COMPLETE. */
const endings: ReadonlySet<string> = new Set(['SHUTDOWN', 'REMOVE']);
const placedTasks = new WeakMap<Task, PlacedTask>();
const placed = (task: Task): PlacedTask => {
  const known = placedTasks.get(task);
  if (known) return known;
  const { nanoCpus, memoryBytes, generic } = getTaskRequirements(task.spec, []);
  const { serviceId, nodeId, state, desiredState } = task;
  const isEnding = endings.has(desiredState);
  const made = { serviceId, nodeId, state, isEnding, nanoCpus, memoryBytes, ...(generic && { generic }) };
  placedTasks.set(task, made);
  return made;
};

type Known = {
  of: ReadonlyMap<string, ObservedNode>;
  rooms: NodeCapacity[];
  placements: Map<string, Placement>;
};

export const createWhyTask = ({
  clusters,
  state,
  findLabelLoss,
}: {
  clusters: Clusters;
  state: SwarmState;
  findLabelLoss: FindLabelLoss;
}): WhyTask => {
  const known = new Map<string, Known>();
  state.onChange((clusterId) => void known.delete(clusterId));
  clusters.onForgotten((clusterId) => void known.delete(clusterId));

  /** @param without the tasks of this service */
  const roomsNow = (clusterId: string, without: string | null): NodeCapacity[] =>
    computeCapacities(
      [...(clusters.find(clusterId)?.nodes.values() ?? [])],
      state.services(clusterId).map(({ id, name, ports }) => ({ id, name, hostPorts: getHostPorts(ports) })),
      state
        .tasks(clusterId)
        .filter(({ serviceId }) => without === null || serviceId !== without)
        .map(placed),
    );

  const withVisibleNames = (clusterId: string, rooms: NodeCapacity[], stacks: Stacks): NodeCapacity[] => {
    if (stacks === null) return rooms;
    const visibleName = createNameFilter(stacks, state.services(clusterId));
    return rooms.map((room) => ({
      ...room,
      ports: new Map([...room.ports].map(([port, name]) => [port, visibleName(name)])),
    }));
  };

  const knownOf = (clusterId: string): Known => {
    const nodes = clusters.find(clusterId)?.nodes ?? new Map();
    const before = known.get(clusterId);
    if (before?.of === nodes) return before;
    const made = { of: nodes, rooms: roomsNow(clusterId, null), placements: new Map() };
    known.set(clusterId, made);
    return made;
  };

  /** A task of a global service already has its node, and can run only there. */
  const placement = (
    clusterId: string,
    needs: TaskRequirements,
    { serviceId, nodeId }: Task,
    stacks: Stacks,
  ): Placement => {
    const { rooms, placements } = knownOf(clusterId);
    const key = JSON.stringify([serviceId, nodeId, needs, stacks]);
    const found =
      placements.get(key) ??
      computePlacement(
        needs,
        serviceId,
        withVisibleNames(
          clusterId,
          nodeId === null ? rooms : rooms.filter(({ node }) => node.id === nodeId),
          stacks,
        ),
      );
    placements.set(key, found);
    return found;
  };

  /** The same for all tasks with this placement; which lasts until something changes. */
  const reasons = new WeakMap<Placement, Promise<TaskReason>>();
  const reasonOf = async (
    found: Placement,
    cluster: string,
    service: string,
    stacks: Stacks,
  ): Promise<TaskReason> => {
    const { excluded, nodes } = found;
    const why = explainUnschedulable(found);
    if (why === null) {
      const summary = 'waits for a node';
      return {
        summary,
        text: summary,
        next: suggestPlacementStep(found, { cluster, service }),
        excluded,
        nodes,
      };
    }
    const label = excluded.flatMap(({ refusals }) => refusals.flatMap((each) => each.label ?? []))[0];
    const known = clusters.find(cluster)?.nodes;
    const loss = label && stacks === null ? await findLabelLoss([...(known?.values() ?? [])], label) : null;
    const lost = loss?.nodes.map(({ id }) => id);
    return {
      summary: why.summary,
      text: `${why.text}${loss && label ? `. ${formatLabelLoss(loss, label)}` : ''}`,
      next: suggestPlacementStep(found, { cluster, service }, lost),
      excluded,
      nodes,
    };
  };

  const ofPending = async (clusterId: string, task: Task, stacks: Stacks): Promise<TaskReason> => {
    const service = state.services(clusterId).find(({ id }) => id === task.serviceId);
    const needs = getTaskRequirements(task.spec, service?.ports ?? []);
    const found = placement(clusterId, needs, task, stacks);
    const known =
      reasons.get(found) ?? reasonOf(found, clusterId, service?.name ?? task.serviceId ?? '', stacks);
    reasons.set(found, known);
    const isReplacing = (old: Task): boolean =>
      old.state === 'RUNNING' && (task.slot ? old.slot === task.slot : old.nodeId === task.nodeId);
    const stopFirst =
      service?.updateConfig?.order === 'start-first' && state.tasks(clusterId, service.id).some(isReplacing)
        ? suggestStopFirst(found, { cluster: clusterId, service: service.name })
        : null;
    const reason = stopFirst ? { ...(await known), next: stopFirst } : await known;
    // For a rule that is not evaluated here, such as cluster volumes, the engine's words are all there is.
    const isUnexplained = found.excluded.length < found.nodes && task.error !== null;
    return isUnexplained ? { ...reason, text: `${reason.text}: ${task.error}` } : reason;
  };

  return {
    placement: (clusterId, needs, instead, stacks = null) => {
      // A plan asks this for each of its services. Without tasks to leave out, the cached rooms are the same.
      const hasTasks = instead !== null && state.tasks(clusterId, instead).length > 0;
      const rooms = hasTasks ? roomsNow(clusterId, instead) : knownOf(clusterId).rooms;
      return computePlacement(needs, instead, withVisibleNames(clusterId, rooms, stacks));
    },
    displaced: (clusterId, needs, serviceId) => {
      const nodes = clusters.find(clusterId)?.nodes;
      return state.tasks(clusterId, serviceId).filter((task) => {
        const node = nodes?.get(task.nodeId ?? '');
        return task.state === 'RUNNING' && node && !isEligibleNode(needs, node);
      }).length;
    },
    of: async (clusterId, task, stacks = null) => {
      if (task.state === 'PENDING') return ofPending(clusterId, task, stacks);
      const service = state.services(clusterId).find(({ id }) => id === task.serviceId);
      const node = clusters.find(clusterId)?.nodes.get(task.nodeId ?? '');
      const cause = getTaskCause(task, {
        cluster: clusterId,
        node: node?.hostname ?? 'its node',
        service: service?.name ?? task.serviceId ?? '',
        memoryLimitBytes: service?.resources.memoryLimitBytes ?? null,
        endpoints: service ?? { networks: [], ports: [] },
      });
      return cause && { ...cause, excluded: [], nodes: 0 };
    },
  };
};
