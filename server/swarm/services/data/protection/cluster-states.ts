// Applies requests to the observed nodes and services of a cluster. All functions are pure.

import type { Hosts } from '../../../../hosts/registry.ts';
import type { RequestedState } from '../../../../operations/task-effect.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { predictNode } from '../../../membership/join/future-node.ts';
import type { ImpactService } from '../../../nodes/impact/state.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { createConstraintMatcher } from '../../../tasks/constraints.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { toCachedImpactService } from '../../impact-state.ts';
import type { CachedService } from '../../state.ts';
import { listCachedMounts } from '../service-data.ts';

/** `spec` is null for a removed service. */
type ChangedService = { spec: ImpactService | null; startsTasks: boolean };

/** The node of a host that is about to join has the id of that host. */
export type ClusterState = {
  nodes: ReadonlyMap<string, NodeObservation>;
  /** Only the services that requests change. */
  services: ReadonlyMap<string, ChangedService>;
};

/** A cluster before and after one request. */
export type Transition = {
  before: ClusterState;
  after: ClusterState;
  changedNodeIds: readonly string[];
  /** Absent if no service waits that needs resources (free-room.ts). */
  room?: { before: Room; after: Room };
};

/** The ids of the nodes with enough free resources, by the id of a waiting service. */
export type Room = ReadonlyMap<string, ReadonlySet<string>>;

/** Whether the request releases the reservations or host ports that a waiting service needs on this node. */
export const gainsRoom = ({ room }: Transition, serviceId: string, nodeId: string): boolean =>
  room?.after.get(serviceId)?.has(nodeId) === true && !room.before.get(serviceId)?.has(nodeId);

/** Returns `state` itself if there are no requests. */
export const applyRequests = (
  hosts: Pick<Hosts, 'find'>,
  state: ClusterState,
  requests: readonly RequestedState[],
): ClusterState => {
  if (requests.length === 0) return state;
  const [nextNodes, nextServices] = [new Map(state.nodes), new Map(state.services)];
  for (const { nodes = [], joins = [], services = [] } of requests) {
    for (const { id, role, observedRole, availability, labels } of nodes) {
      const node = nextNodes.get(id);
      if (node) nextNodes.set(id, { ...node, role, observedRole, availability, labels });
    }
    for (const { hostId, ...settings } of joins) {
      const host = hosts.find(hostId);
      if (host) nextNodes.set(hostId, predictNode(host, settings));
    }
    for (const { id, spec, startsTasks } of services)
      nextServices.set(id, {
        spec: spec && toImpactService(id, spec),
        startsTasks: startsTasks || (nextServices.get(id)?.startsTasks ?? false),
      });
  }
  return { nodes: nextNodes, services: nextServices };
};

export const toTransition = (
  hosts: Pick<Hosts, 'find'>,
  before: ClusterState,
  requested: RequestedState,
): Transition => ({
  before,
  after: applyRequests(hosts, before, [requested]),
  changedNodeIds: [
    ...(requested.nodes ?? []).map(({ id }) => id),
    ...(requested.joins ?? []).map(({ hostId }) => hostId),
  ],
});

/** Returns null if a request removes the service. */
export const getServiceIn = (
  { services }: ClusterState,
  service: CachedService,
  tasks: readonly Task[],
): ImpactService | null => {
  const changed = services.get(service.id);
  if (changed) return changed.spec;
  const slotCount = service.mode === 'REPLICATED' ? (service.replicas ?? 1) : undefined;
  return { ...toCachedImpactService(service, tasks), slotCount, mounts: listCachedMounts(service, tasks) };
};

/** Whether the request changes the service, or a node or its room in a way that can matter. It is a cheap first filter. */
export const mayAffect = (transition: Transition, service: CachedService): boolean => {
  const { before, after, changedNodeIds, room } = transition;
  if ([...(room?.after.get(service.id) ?? [])].some((id) => gainsRoom(transition, service.id, id)))
    return true;
  if (before.services.get(service.id) !== after.services.get(service.id)) return true;
  const constraints = after.services.get(service.id)?.spec?.constraints ?? service.constraints;
  const matchers = constraints.map(createConstraintMatcher);
  return changedNodeIds.some((id) => {
    const [old, node] = [before.nodes.get(id), after.nodes.get(id)];
    if (!old || !node || old.availability !== node.availability) return true;
    return matchers.some((matches) => matches(old) !== matches(node));
  });
};
