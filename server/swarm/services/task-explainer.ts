// Explains from in-memory state why a task is not running: what it is waiting for, what ended it, or why no
// node accepts it.

import type { Clock } from '../../../shared/clock.ts';
import { toLabelMap } from '../../../shared/labels.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { completeMutation, type NextStep } from '../../platform/next-step.ts';
import type { ObservedNode } from '../clusters/cluster.ts';
import { createNameFilter } from '../clusters/object-rules/visible-names.ts';
import type { Clusters } from '../clusters/registry.ts';
import {
  computePlacement,
  type ExcludedNode,
  explainUnschedulable,
  type Placement,
} from '../nodes/explain-placement.ts';
import type { ImpactTask } from '../nodes/impact/state.ts';
import { type FindLabelLoss, formatLabelLoss } from '../nodes/label-history.ts';
import { toNodeReference } from '../nodes/node-reference.ts';
import { suggestPlacementStep, suggestStopFirst } from '../nodes/placement-step.ts';
import { findRenamedNode } from '../nodes/renamed-node.ts';
import { hasHeldPin } from '../tasks/constraints.ts';
import { computeCapacities, isEligibleNode, type NodeCapacity, type Refusal } from '../tasks/placement.ts';
import { predicate } from '../tasks/predicate.ts';
import { type Cause, getTaskCause } from '../tasks/task-cause.ts';
import { getHostPorts, getTaskRequirements, type TaskRequirements } from '../tasks/task-requirements.ts';
import { isDelayed, isEnding, type Task } from '../tasks/tasks.ts';
import { hasBlockedUpdate, suggestEndingBlockedUpdate } from './data/pins/blocked-update.ts';
import { wasRejectedByHold } from './data/pins/hold-rejections.ts';
import {
  explainHoldOnAbsentNode,
  explainHoldOnReadyNode,
  explainHoldRejection,
  listHeldNodes,
} from './data/pins/hold-wait.ts';
import { getFolderUse } from './folder-use.ts';
import { createAddressUsageCache, explainFullSubnet } from './full-subnet.ts';
import { explainExitedServer } from './kinds/exited-server.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import type { CachedService, SwarmState } from './state.ts';
import { explainStrandedTask, mayBeStranded } from './stranded-tasks.ts';

/** `nodes` is the number of nodes that were evaluated, or 0 if the task is not waiting for a node. */
export type TaskReason = Cause & { excluded: ExcludedNode[]; nodes: number; isStranded?: true };

/**
 * The stacks that a caller is limited to, or null for no limit. A limited caller's reasons name no other
 * service and no user.
 */
type StackScope = readonly string[] | null;

export type TaskExplainer = {
  /** Returns null if the task is running, ended normally or waits for its scheduled run. */
  explain(clusterId: string, task: Task, stacks?: StackScope): Promise<TaskReason | null>;
  /**
   * Computes where tasks with these requirements could run.
   * @param replacedServiceId the service whose tasks they replace.
   * @param removedServiceIds the services that are removed with the same change.
   */
  placement(
    clusterId: string,
    requirements: TaskRequirements,
    replacedServiceId: string | null,
    stacks?: StackScope,
    removedServiceIds?: readonly (string | null)[],
  ): Placement;
  /** Whether Swarm could place one more task of the service now, which a held pin prevents. */
  hasFittingNode(clusterId: string, requirements: TaskRequirements, serviceId: string): boolean;
  /**
   * Counts the service's running tasks on nodes that these requirements exclude. The managers shut those
   * tasks down.
   */
  countDisplaced(clusterId: string, requirements: TaskRequirements, serviceId: string): number;
};

const placedTasks = new WeakMap<Task, ImpactTask>();
export const toPlacedTask = (task: Task): ImpactTask => {
  const cached = placedTasks.get(task);
  if (cached) return cached;
  const { nanoCpus, memoryBytes, generic } = getTaskRequirements(task.spec, []);
  const { serviceId, nodeId, slot, state } = task;
  const placedTask = {
    serviceId,
    nodeId,
    slot,
    state,
    isEnding: isEnding(task),
    nanoCpus,
    memoryBytes,
    ...(generic && { generic }),
  };
  placedTasks.set(task, placedTask);
  return placedTask;
};

const holdPredicate = predicate('is', 'still stopping the old task');
const holdRefusal: Refusal = { ...holdPredicate, rule: 'CONSTRAINT', detail: holdPredicate.text };

const suggestRollback = (clusterId: string, name: string): NextStep => {
  const step = suggestEndingBlockedUpdate(name);
  return { ...step, mutation: completeMutation(step.mutation, clusterId) };
};

const omitExcluded = (nodes: readonly ObservedNode[], { excluded }: Placement): ObservedNode[] =>
  nodes.filter((node) => !excluded.some(({ id }) => id === node.id));

type ClusterCache = {
  nodes: ReadonlyMap<string, ObservedNode>;
  capacities: NodeCapacity[];
  placements: Map<string, Placement>;
  /** The placements of services that have no task on a node, which depend only on the requirements. */
  sharedPlacements: Map<string, Placement>;
  /** By label. Each lookup reads the events of up to a hundred nodes. */
  labelLosses: Map<string, ReturnType<FindLabelLoss>>;
};

const getOrCompute = <Value>(cache: Map<string, Value>, key: string, compute: () => Value): Value => {
  const value = cache.get(key) ?? compute();
  cache.set(key, value);
  return value;
};

export const createTaskExplainer = ({
  clusters,
  hosts,
  state,
  findLabelLoss,
  clock,
}: {
  clock: Clock;
  clusters: Clusters;
  hosts: Hosts;
  state: SwarmState;
  findLabelLoss: FindLabelLoss;
}): TaskExplainer => {
  const cacheByCluster = new Map<string, ClusterCache>();
  const getAddressUsage = createAddressUsageCache(state, clusters);
  state.onChange((clusterId) => void cacheByCluster.delete(clusterId));
  clusters.onForgotten((clusterId) => void cacheByCluster.delete(clusterId));
  hosts.onChange(({ renames }, before) => {
    if (before && renames !== before.renames) cacheByCluster.clear();
  });

  const findLastNodeId = (clusterId: string, serviceId: string | null | undefined): string | null =>
    (serviceId ? state.tasks(clusterId, serviceId) : [])
      .filter(({ containerId }) => containerId !== null)
      .sort((a, b) => b.createdAt.localeCompare(a.createdAt))[0]?.nodeId ?? null;

  /** Returns a copy, with the node that a constraint still names by its old hostname. */
  const withRenamedNode = (
    clusterId: string,
    requirements: TaskRequirements,
    serviceId: string | null,
    placement: Placement,
  ): Placement => {
    const nodes = placement.excluded.length === placement.nodes && clusters.find(clusterId)?.nodes;
    const renamed =
      nodes &&
      findRenamedNode(hosts, nodes, requirements.constraints, () => findLastNodeId(clusterId, serviceId));
    return { ...placement, ...(renamed && { renamed }) };
  };

  /** @param excludedIds the services whose tasks are not counted. */
  const getCurrentCapacities = (
    clusterId: string,
    excludedIds: ReadonlySet<string | null> = new Set(),
  ): NodeCapacity[] =>
    computeCapacities(
      [...(clusters.find(clusterId)?.nodes.values() ?? [])],
      state.services(clusterId).map(({ id, name, ports }) => ({ id, name, hostPorts: getHostPorts(ports) })),
      state
        .tasks(clusterId)
        .filter(({ serviceId }) => !excludedIds.has(serviceId))
        .map(toPlacedTask),
    );

  const withVisibleNames = (
    clusterId: string,
    capacities: NodeCapacity[],
    stacks: StackScope,
  ): NodeCapacity[] => {
    if (stacks === null) return capacities;
    const visibleName = createNameFilter(stacks, state.services(clusterId));
    return capacities.map((capacity) => ({
      ...capacity,
      ports: new Map([...capacity.ports].map(([port, name]) => [port, visibleName(name)])),
    }));
  };

  const getClusterCache = (clusterId: string): ClusterCache => {
    const nodes = clusters.find(clusterId)?.nodes ?? new Map();
    const cached = cacheByCluster.get(clusterId);
    if (cached?.nodes === nodes) return cached;
    const entry = {
      nodes,
      capacities: getCurrentCapacities(clusterId),
      placements: new Map(),
      sharedPlacements: new Map(),
      labelLosses: new Map(),
    };
    cacheByCluster.set(clusterId, entry);
    return entry;
  };

  /** A task of a global service already has its node, and can run only there. */
  const getTaskPlacement = (
    clusterId: string,
    requirements: TaskRequirements,
    { serviceId, nodeId }: Task,
    stacks: StackScope,
  ): Placement => {
    const { capacities, placements, sharedPlacements } = getClusterCache(clusterId);
    const key = JSON.stringify([nodeId, requirements, stacks]);
    const compute = (): Placement => {
      const candidates = nodeId === null ? capacities : capacities.filter(({ node }) => node.id === nodeId);
      return computePlacement(requirements, serviceId, withVisibleNames(clusterId, candidates, stacks));
    };
    return getOrCompute(placements, `${serviceId} ${key}`, () => {
      const isPlaced = capacities.some(({ replicas }) => replicas.has(serviceId ?? ''));
      const placement = isPlaced ? compute() : getOrCompute(sharedPlacements, key, compute);
      return withRenamedNode(clusterId, requirements, serviceId, placement);
    });
  };

  const getLabelLoss = (
    clusterId: string,
    label: Parameters<FindLabelLoss>[1],
  ): ReturnType<FindLabelLoss> => {
    const { nodes, labelLosses } = getClusterCache(clusterId);
    return getOrCompute(labelLosses, JSON.stringify(label), () => findLabelLoss([...nodes.values()], label));
  };

  /** All tasks with the same placement share one reason. A placement is cached until the cluster changes. */
  const reasons = new WeakMap<Placement, Promise<TaskReason>>();
  const explainPlacement = async (
    found: Placement,
    cluster: string,
    service: string,
    stacks: StackScope,
  ): Promise<TaskReason> => {
    const { excluded, nodes } = found;
    const explanation = explainUnschedulable(found);
    if (explanation === null) {
      const summary = 'waits for a node';
      return {
        summary,
        text: summary,
        next: suggestPlacementStep(found, { cluster, service }),
        excluded,
        nodes,
      };
    }
    const label = excluded.flatMap(({ refusals }) => refusals.flatMap((refusal) => refusal.label ?? []))[0];
    const loss = label && stacks === null ? await getLabelLoss(cluster, label) : null;
    const lostNodeIds = loss?.nodes.map(({ id }) => id);
    const lastNodeId = findLastNodeId(cluster, state.service(cluster, service)?.id);
    return {
      summary: explanation.summary,
      text: `${explanation.text}${loss && label ? `. ${formatLabelLoss(loss, label)}` : ''}`,
      next: suggestPlacementStep(found, { cluster, service }, lostNodeIds, lastNodeId),
      excluded,
      nodes,
    };
  };

  const findHeldNodes = (clusterId: string, service: CachedService | null | undefined): ObservedNode[] =>
    service ? listHeldNodes(clusters.find(clusterId)?.nodes ?? new Map(), service) : [];

  const explainPendingTask = async (
    clusterId: string,
    task: Task,
    stacks: StackScope,
  ): Promise<TaskReason> => {
    const service = state.services(clusterId).find(({ id }) => id === task.serviceId);
    const requirements = getTaskRequirements(task.spec, service?.ports ?? []);
    const found = getTaskPlacement(clusterId, requirements, task, stacks);
    const { excluded, nodes } = found;
    const held = findHeldNodes(clusterId, service);
    const fitting = omitExcluded(held, found);
    if (service && fitting[0] && excluded.length + fitting.length === nodes) {
      const stopping = fitting.map(({ id, hostname }) => ({ id, hostname, refusals: [holdRefusal] }));
      return { ...explainHoldOnReadyNode(service, fitting[0]), excluded: [...excluded, ...stopping], nodes };
    }
    if (service && excluded.length < nodes && mayBeStranded(service, task)) {
      const cause = explainStrandedTask(clusterId, { service, tasks: state.tasks(clusterId, service.id) });
      return { ...cause, excluded, nodes, isStranded: true };
    }
    const reasonPromise =
      reasons.get(found) ?? explainPlacement(found, clusterId, service?.name ?? task.serviceId ?? '', stacks);
    reasons.set(found, reasonPromise);
    const isReplacing = (old: Task): boolean =>
      old.state === 'RUNNING' && (task.slot ? old.slot === task.slot : old.nodeId === task.nodeId);
    const tasks = service ? state.tasks(clusterId, service.id) : [];
    const stopFirst =
      service?.updateConfig?.order === 'start-first' && tasks.some(isReplacing)
        ? suggestStopFirst(found, { cluster: clusterId, service: service.name })
        : null;
    const next =
      service && hasBlockedUpdate({ service, tasks }) ? suggestRollback(clusterId, service.name) : stopFirst;
    const reason = next ? { ...(await reasonPromise), next } : await reasonPromise;
    const absent = excluded.length === nodes && held.find(({ status }) => status.state !== 'READY');
    if (absent) return { ...explainHoldOnAbsentNode(reason, absent), excluded, nodes };
    // For a rule that is not evaluated here, such as cluster volumes, the engine's error is the only
    // explanation.
    const isUnexplained = excluded.length < nodes && task.error !== null;
    return isUnexplained ? { ...reason, text: `${reason.text}: ${task.error}` } : reason;
  };

  return {
    placement: (clusterId, requirements, replacedServiceId, stacks = null, removedServiceIds = []) => {
      // A plan calls this for each of its services. If there are no tasks to exclude, the cached capacities
      // apply.
      const excludedIds = [replacedServiceId, ...removedServiceIds].filter(
        (id) => id !== null && state.tasks(clusterId, id).length > 0,
      );
      const capacities =
        excludedIds.length > 0
          ? getCurrentCapacities(clusterId, new Set(excludedIds))
          : getClusterCache(clusterId).capacities;
      const placement = computePlacement(
        requirements,
        replacedServiceId,
        withVisibleNames(clusterId, capacities, stacks),
      );
      return withRenamedNode(clusterId, requirements, replacedServiceId, placement);
    },
    hasFittingNode: (clusterId, requirements, serviceId) => {
      const { nodes, excluded } = computePlacement(
        requirements,
        serviceId,
        getClusterCache(clusterId).capacities.filter(
          ({ node }) => !hasHeldPin(requirements.constraints, node),
        ),
      );
      return excluded.length < nodes;
    },
    countDisplaced: (clusterId, requirements, serviceId) => {
      const nodes = clusters.find(clusterId)?.nodes;
      return state.tasks(clusterId, serviceId).filter((task) => {
        const node = nodes?.get(task.nodeId ?? '');
        return task.state === 'RUNNING' && node && !isEligibleNode(requirements, node);
      }).length;
    },
    explain: async (clusterId, task, stacks = null) => {
      if (task.state === 'PENDING') return explainPendingTask(clusterId, task, stacks);
      const service = state.services(clusterId).find(({ id }) => id === task.serviceId);
      const read = service && { service, tasks: state.tasks(clusterId, service.id) };
      if (read && task.state === 'READY' && isDelayed(task) && getServiceKind(read).kind === 'periodic')
        return null;
      if (read && wasRejectedByHold(read, task))
        return { ...explainHoldRejection(read.service), excluded: [], nodes: 0 };
      const exited = read && explainExitedServer(clusterId, read, task);
      if (exited) return { ...exited, excluded: [], nodes: 0 };
      const cluster = clusters.find(clusterId);
      const node = cluster?.nodes.get(task.nodeId ?? '');
      const cause = getTaskCause(task, {
        cluster: clusterId,
        node: node?.hostname ?? 'its node',
        nodeReference: cluster && node ? toNodeReference(node, cluster.nodes) : undefined,
        hostName: node && hosts.findByMember(node.id)?.name,
        service: service?.name ?? task.serviceId ?? '',
        memoryLimitBytes: service?.resources.memoryLimitBytes ?? null,
        endpoints: service ?? { networks: [], ports: [] },
        explainFullSubnet: () =>
          cluster && service
            ? explainFullSubnet(getAddressUsage(cluster), cluster, service.id, stacks === null)
            : null,
        getFolderUse: (path) => getFolderUse(path, toLabelMap(service?.labels ?? []), read?.tasks ?? []),
        now: clock.now(),
      });
      return cause && { ...cause, excluded: [], nodes: 0 };
    },
  };
};
