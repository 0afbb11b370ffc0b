// Finds the tasks on each overlay network of a cluster, and so the paths between nodes that services use.
import type { Network } from '../../../protocol/results/networks.ts';
import { listTaskNetworks, publishesThroughIngress } from '../services/address-usage.ts';
import type { SwarmState } from '../services/state.ts';
import { hasNotEnded, isEnding, type Task } from '../tasks/tasks.ts';

/** `nodeIds` are the nodes of `tasks`. */
export type AttachedNetwork = { network: Network; tasks: Task[]; nodeIds: Set<string> };

/** Returns the networks that have tasks, including those that are about to start. Returns null if they are unknown. */
export const listAttachedNetworks = (state: SwarmState, clusterId: string): AttachedNetwork[] | null => {
  const networks = state.networks(clusterId);
  if (networks === null || state.readAt(clusterId).tasks === null) return null;
  const entries = networks
    .filter(({ driver }) => driver === 'overlay')
    .map((network): AttachedNetwork => ({ network, tasks: [], nodeIds: new Set() }));
  // A service may refer to a network by name, but an id takes precedence.
  const byRef = new Map([
    ...entries.map((entry) => [entry.network.name, entry] as const),
    ...entries.map((entry) => [entry.network.id, entry] as const),
  ]);
  const ingress = entries.filter(({ network }) => network.ingress);
  for (const service of state.services(clusterId))
    for (const task of state.tasks(clusterId, service.id)) {
      if (task.nodeId === null || !hasNotEnded(task) || isEnding(task)) continue;
      const named = listTaskNetworks(service, task).flatMap((ref) => byRef.get(ref) ?? []);
      for (const entry of publishesThroughIngress(service) ? [...named, ...ingress] : named) {
        entry.tasks.push(task);
        entry.nodeIds.add(task.nodeId);
      }
    }
  return entries.filter(({ tasks }) => tasks.length > 0);
};

/** Every node is on the ingress network, and forwards requests to the tasks there. */
export const isOnNetwork = ({ network, nodeIds }: AttachedNetwork, nodeId: string): boolean =>
  network.ingress || nodeIds.has(nodeId);

/** Lists the names of the networks whose tasks may send packets between two nodes. */
export const listNetworksBetween = (attached: readonly AttachedNetwork[], a: string, b: string): string[] =>
  attached
    .filter((entry) => isOnNetwork(entry, a) && isOnNetwork(entry, b))
    .filter(({ nodeIds }) => nodeIds.has(a) || nodeIds.has(b))
    .map(({ network }) => network.name);
