// Finds the services that their pins would keep waiting for nodes which leave the cluster.

import { formatNames } from '../../../shared/format-names.ts';
import type { Hosts } from '../../hosts/registry.ts';
import { type FindingDetails, serviceSubject } from '../../platform/finding.ts';
import { mutationStep, type NextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { Clusters } from '../clusters/registry.ts';
import { findHostOfNode } from '../nodes/node-host.ts';
import type { PinStore } from '../services/data/pins/store.ts';
import type { CachedService, SwarmState } from '../services/state.ts';

export type PinnedDeps = { pins: PinStore; hosts: Hosts; clusters: Clusters; state: SwarmState };
export type PinnedService = { service: CachedService; node: NodeObservation };

/** Leaves out a host that has joined again as another node, because that host stays in the cluster. */
const mapLeavingHosts = (
  { hosts, clusters }: PinnedDeps,
  clusterId: string,
  leavingNodes: readonly NodeObservation[],
): Map<string, NodeObservation> => {
  const nodesByHostId = new Map<string, NodeObservation>();
  for (const node of leavingNodes) {
    const cached = clusters.find(clusterId)?.nodes.get(node.id);
    const host = findHostOfNode(hosts, cached ?? { id: node.id, hostId: null });
    const currentNodeId = host?.membership?.nodeId ?? node.id;
    if (host && currentNodeId === node.id) nodesByHostId.set(host.id, node);
  }
  return nodesByHostId;
};

/** Lists the services that have too few pinned hosts left for their replicas, each with one of the nodes that leave. */
export const listPinnedServices = (
  deps: PinnedDeps,
  clusterId: string,
  leavingNodes: readonly NodeObservation[],
): PinnedService[] => {
  const nodesByHostId = mapLeavingHosts(deps, clusterId, leavingNodes);
  return deps.state.services(clusterId).flatMap((service) => {
    const { hostIds: pinnedHostIds = [], tie } = deps.pins.find(clusterId, service.name) ?? {};
    // The pin for a tie ends with its host.
    if (tie !== undefined) return [];
    const leaving = pinnedHostIds.flatMap((id) => nodesByHostId.get(id) ?? []);
    const remainingHosts = pinnedHostIds.length - leaving.length;
    const neededHosts = Math.max(1, service.replicas ?? 1);
    return leaving[0] && remainingHosts < neededHosts ? [{ service, node: leaving[0] }] : [];
  });
};

/** @param moveSteps the ways to take the data along, if there are any. */
export const describePinnedServices = (
  pinned: readonly PinnedService[],
  moveSteps: readonly NextStep[],
): Required<Omit<FindingDetails, 'isMultiline'>> => ({
  title: `${formatNames(pinned.map(({ service }) => service.name).sort(), 3)} ${pinned.length === 1 ? 'is' : 'are'} pinned to a node that leaves`,
  subjects: pinned.map(({ service: { id, name }, node }) =>
    serviceSubject({ serviceId: id, name }, `is pinned to ${node.hostname}, and would wait for it`),
  ),
  nextSteps: [
    ...moveSteps,
    ...pinned.map(({ service: { name } }) =>
      mutationStep(`Let ${name} run on another node, without its data`, skep.unpinService(name)),
    ),
  ],
});
