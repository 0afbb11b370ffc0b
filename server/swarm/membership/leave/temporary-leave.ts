// The rules for hosts that leave only to join again. A pin names a host, so the join gives its label to the new node.

import { followsPin } from '../../../../shared/service-pins.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Guard } from '../../../operations/operation.ts';
import type { TaskEffect } from '../../../operations/task-effect.ts';
import { nodeSubject, withMessage } from '../../../platform/finding.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import type { Clusters } from '../../clusters/registry.ts';
import type { DrainGuards } from '../../nodes/drain-guards.ts';
import { matchesAllConstraints } from '../../tasks/constraints.ts';

type PlacedService = { name: string; constraints: readonly string[] };

export type TemporaryLeaveDeps = {
  hosts: Hosts;
  clusters: Clusters;
  state: { services(clusterId: string): readonly (PlacedService & { id: string })[] };
  guards: Pick<DrainGuards, 'hostsServer'>;
};

type Nodes = { nodes: readonly NodeObservation[]; leaving: readonly NodeObservation[] };

/** Whether the service can start nowhere else meanwhile, and fits the new node, which has another id. */
export const waitsForReturn = (service: PlacedService, { nodes, leaving }: Nodes): boolean => {
  const matches = (node: NodeObservation): boolean => matchesAllConstraints(service.constraints, node);
  const fitsNewNode = leaving.some((node) => matches({ ...node, id: '' }));
  return (
    fitsNewNode && (followsPin(service) || !nodes.some((node) => !leaving.includes(node) && matches(node)))
  );
};

/** The server could not join its own host again if it ran as a task there. */
const checkOwnHost = ({ guards }: TemporaryLeaveDeps, leaving: readonly NodeObservation[]): Guard[] =>
  leaving
    .filter(({ id }) => guards.hostsServer(id))
    .map((node) =>
      withMessage({
        guard: 'HOSTS_SKEP',
        title: `the Skep server runs on ${node.hostname}`,
        subjects: [
          nodeSubject(node, 'runs the Skep server, which may stop before the host has joined again'),
        ],
      }),
    );

/** The caller expects to keep the data, so a start without it is refused also in a cluster without protection. */
export const validateTemporaryLeave = (
  deps: TemporaryLeaveDeps,
  clusterId: string,
  nodes: Nodes,
  effect: TaskEffect,
): { guards: Guard[]; effect: TaskEffect } => {
  const settledServiceIds = deps.state
    .services(clusterId)
    .filter((service) => waitsForReturn(service, nodes))
    .map(({ id }) => id);
  const dataGuards = effect.warnings.flatMap(({ code, target: _, dataRisk: __, ...finding }): Guard[] =>
    code === 'LOCAL_DATA' ? [{ guard: code, ...finding }] : [],
  );
  const isTemporary = (effect.analysis?.services ?? []).every(
    ({ serviceId, staysDown }) => !staysDown || settledServiceIds.includes(serviceId),
  );
  return {
    guards: [...checkOwnHost(deps, nodes.leaving), ...dataGuards],
    effect: { ...effect, isTemporary, requested: { ...effect.requested, settledServiceIds } },
  };
};

/** The engine's own view counts, because the node is already a worker if the operation resumes after its demotion. */
export const isCutOffManager = (
  { hosts, clusters }: TemporaryLeaveDeps,
  clusterId: string,
  hostId: string,
  { id, status, managerStatus }: NodeObservation,
): boolean => {
  const isManager = managerStatus !== null || hosts.find(hostId)?.report?.swarm?.controlAvailable === true;
  const hasLostAddress =
    clusters.find(clusterId)?.nodes.get(id)?.faults?.address?.cause === 'ADDRESS_CHANGED';
  return isManager && (status.state === 'DOWN' || hasLostAddress);
};
