// Finds out what has become of each node of the lost cluster, and which nodes the new cluster will have.

import { withoutPinLabels } from '../../../../shared/service-pins.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';

/**
 * - SILENT: nothing shows that it has stopped its tasks.
 * - MEMBER: it is still in the old swarm.
 * - FREE: it is in no swarm.
 * - JOINED: it is in the new cluster.
 * - ELSEWHERE: it is in another swarm.
 */
type MachineState = 'SILENT' | 'MEMBER' | 'FREE' | 'JOINED' | 'ELSEWHERE';

export type Machine = { node: ObservedNode; host: Host | null; name: string; state: MachineState };

/** A node of the new cluster, as it will be when the services start. */
export type FutureNode = NodeObservation & {
  host: Host | null;
  /** Null until it has joined. */
  current: NodeObservation | null;
  /** The old node of the same host, or else a lost one with the same hostname. */
  predecessor: ObservedNode | null;
};

const getState = (node: ObservedNode, host: Host | null, newNodeIds: ReadonlySet<string>): MachineState => {
  const swarm = host?.report?.swarm;
  if (!swarm || swarm.localState === 'LOCKED' || swarm.localState === 'ERROR') return 'SILENT';
  if (newNodeIds.has(swarm.nodeId ?? '')) return 'JOINED';
  if (swarm.localState === 'INACTIVE') return host.status === 'CONNECTED' ? 'FREE' : 'ELSEWHERE';
  if (swarm.nodeId && swarm.nodeId !== node.id) return 'ELSEWHERE';
  return host.status === 'CONNECTED' ? 'MEMBER' : 'SILENT';
};

/** A host that joined twice has left a node behind, so the newest node comes first. */
export const listMachines = (
  hosts: Hosts,
  oldNodes: readonly ObservedNode[],
  newNodes: readonly NodeObservation[],
): Machine[] => {
  const newNodeIds = new Set(newNodes.map(({ id }) => id));
  return oldNodes
    .toSorted((a, b) => Date.parse(b.joinedAt) - Date.parse(a.joinedAt))
    .map((node) => {
      const host = hosts.find(node.hostId ?? '') ?? hosts.findByMember(node.id);
      return { node, host, name: host?.name ?? node.hostname, state: getState(node, host, newNodeIds) };
    });
};

const isLost = ({ state }: Machine): boolean => state === 'SILENT' || state === 'ELSEWHERE';

export const listFutureNodes = (
  hosts: Hosts,
  machines: readonly Machine[],
  newNodes: readonly NodeObservation[],
): FutureNode[] => {
  const joined = newNodes.map((current): FutureNode => {
    const host = hosts.findByMember(current.id);
    const predecessor =
      machines.find((machine) => host !== null && machine.host?.id === host.id)?.node ??
      machines.find((machine) => isLost(machine) && machine.node.hostname === current.hostname)?.node ??
      null;
    return {
      ...current,
      labels: withoutPinLabels({ ...predecessor?.labels, ...current.labels }),
      host,
      current,
      predecessor,
    };
  });
  const joining = machines
    .filter(({ state }) => state === 'MEMBER' || state === 'FREE')
    .filter(({ host }, index, all) => all.findIndex((other) => other.host?.id === host?.id) === index)
    .map(
      ({ node, host }): FutureNode => ({
        ...node,
        labels: withoutPinLabels(node.labels),
        availability: 'ACTIVE',
        status: { ...node.status, state: 'READY' },
        host,
        current: null,
        predecessor: node,
      }),
    );
  return [...joined, ...joining].sort((a, b) => (a.hostname < b.hostname ? -1 : 1));
};
