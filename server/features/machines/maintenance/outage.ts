// The rules for nodes that the cluster cannot do without: one of only one or two managers, a single node, and the
// node on which this server is a task.

import { readOwnContainerId } from '../../../hosts/own-host.ts';
import type { Guard, Operation } from '../../../operations/operation.ts';
import { nodeSubject } from '../../../platform/finding.ts';
import { nextStep, stepView } from '../../../platform/next-step.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { MaintenanceDeps } from './deps.ts';
import { causesOutage, validateFaultTolerance } from './rules.ts';

/** Whether this server is a task on the node, which its data or its constraints may keep from running elsewhere. */
const isServerTiedTo = ({ state }: { state: SwarmState }, clusterId: string, nodeId: string): boolean => {
  const containerId = readOwnContainerId();
  return (
    containerId !== null &&
    state
      .services(clusterId)
      .some(
        ({ id, replicas, mounts, constraints }) =>
          replicas === 1 &&
          mounts.length + constraints.length > 0 &&
          state
            .tasks(clusterId, id)
            .some((task) => task.nodeId === nodeId && task.containerId === containerId),
      )
  );
};

/** The tasks of a single node have nowhere to go, and a server that drained itself could not activate its node. */
export const skipsDrain = (
  deps: MaintenanceDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): boolean => nodes.length === 1 || isServerTiedTo(deps, clusterId, node.id);

/** Returns the guards for starting a node. MANAGER_OUTAGE includes the outage of a server on that machine. */
export const validateNode = (
  deps: MaintenanceDeps,
  operation: Operation,
  clusterId: string,
  nodes: readonly NodeObservation[],
  node: NodeObservation,
): Guard[] => {
  const keepsTasks = skipsDrain(deps, clusterId, nodes, node);
  const guards = [
    ...deps.guards.validate(operation, nodes, [node]),
    ...validateFaultTolerance(nodes, node),
  ].filter(({ guard }) => !(keepsTasks && guard === 'LAST_ACTIVE_NODE'));
  if (!causesOutage(nodes, node)) return guards;
  const isOnlyNode = nodes.length === 1;
  const consequences = [
    isOnlyNode
      ? `${node.hostname} is the only node, so it is not drained, and all services are down while it restarts`
      : `while ${node.hostname} restarts, the cluster has no quorum: nothing can be deployed or changed, and failed tasks are not replaced; tasks on other nodes run on, but Swarm replaces them if their node reconnects late afterwards`,
    ...(deps.guards.hostsServer(node.id)
      ? ['the Skep server runs there too, and continues the maintenance when it has started again']
      : []),
  ];
  const detail = isOnlyNode
    ? 'is the only node, so it is not drained'
    : 'is needed for the quorum: tasks run on, but nothing can be changed and failed tasks are not replaced';
  const serverDetail = deps.guards.hostsServer(node.id) ? '; the Skep server restarts with it' : '';
  return [
    {
      guard: 'MANAGER_OUTAGE',
      message: consequences.join('; '),
      title: `${isOnlyNode ? 'all services are down' : 'the cluster has no quorum'} while ${node.hostname} restarts`,
      subjects: [nodeSubject(node, `${detail}${serverDetail}`)],
      nextSteps: [nextStep('To avoid the outage, run three managers', null, stepView('NODES'))],
    },
    ...guards.filter(({ guard }) => guard !== 'HOSTS_SKEP'),
  ];
};
