// Finds the nodes that have room for a waiting service once a request has released reservations or host ports.

import { groupBy } from '../../../../../shared/group-by.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import {
  buildClusterModel,
  type ClusterModel,
  createEligibilityTest,
  getDemands,
} from '../../../nodes/impact/cluster-model.ts';
import type { ImpactService, ImpactState, ImpactTask } from '../../../nodes/impact/state.ts';
import { hasNotEnded, isEnding, type Task } from '../../../tasks/tasks.ts';
import { getCachedImpactState, toCachedImpactService } from '../../impact-state.ts';
import type { SwarmState } from '../../state.ts';
import type { ClusterState, Room, Transition } from './cluster-states.ts';

export const hasRoom = (model: ClusterModel, spec: ImpactService, nodeId: string): boolean =>
  getDemands(spec).every(
    ([resource, amount]) =>
      (model.getFreeAmounts(resource)[model.positions.get(nodeId) ?? -1] ?? 0) >= amount,
  );

/**
 * Returns the tasks that certainly keep their resources. Swarm chooses the replicas that a scale-down removes, so it may
 * take them from any node. A waiting task can also win the room of a replaced one.
 */
export const listRemainingTasks = ({ services, tasks }: ImpactState, state: ClusterState): ImpactTask[] => {
  const current = groupBy(
    tasks.filter((task) => !task.isEnding),
    ({ serviceId }) => serviceId,
  );
  return services.flatMap((service) => {
    const { spec = service, startsTasks = false } = state.services.get(service.id) ?? {};
    if (!spec || startsTasks || getDemands(service).length === 0) return [];
    const own = current.get(service.id) ?? [];
    const surplus = Math.max(0, own.length - (spec.slotCount ?? own.length));
    const isEligible = createEligibilityTest(spec);
    return [...groupBy(own, ({ nodeId }) => state.nodes.get(nodeId ?? ''))].flatMap(([node, onNode]) =>
      node && isEligible(node) ? onNode.slice(surplus) : [],
    );
  });
};

/** Adds `room` to the transitions. It builds no model unless a service with mounts waits and needs resources. */
export const withRoom = async (
  { state }: { state: SwarmState },
  cluster: Cluster,
  transitions: readonly Transition[],
): Promise<readonly Transition[]> => {
  const isWaiting = (task: Task): boolean =>
    hasNotEnded(task) &&
    !isEnding(task) &&
    (task.state !== 'RUNNING' || cluster.nodes.get(task.nodeId ?? '')?.status.state === 'DOWN');
  const waiting = state
    .services(cluster.id)
    .filter(({ id, mounts }) => mounts.length > 0 && state.tasks(cluster.id, id).some(isWaiting))
    .map((service) => toCachedImpactService(service, state.tasks(cluster.id, service.id)))
    .filter((spec) => getDemands(spec).length > 0);
  if (waiting.length === 0) return transitions;
  const cached = await getCachedImpactState(state, cluster);
  const findRoom = async (requested: ClusterState): Promise<Room> => {
    const model = await buildClusterModel({ ...cached, tasks: listRemainingTasks(cached, requested) });
    const listNodeIds = (spec: ImpactService): string[] =>
      [...cluster.nodes.keys()].filter((id) => hasRoom(model, spec, id));
    return new Map(waiting.map((spec) => [spec.id, new Set(listNodeIds(spec))]));
  };
  return Promise.all(
    transitions.map(async (transition) => ({
      ...transition,
      room: { before: await findRoom(transition.before), after: await findRoom(transition.after) },
    })),
  );
};
