// Selects the nodes of a cluster whose overlay network can be tested, and builds the links between them.
import { capabilities, listUnmetNeeds } from '../../../protocol/capabilities.ts';
import type { Host } from '../../hosts/host.ts';
import { type DataPathLink, dataPathCommands } from '../../hosts/preflight/check-data-paths.ts';
import type { DataPathMember } from '../../hosts/preflight/data-path-addresses.ts';
import { defaultDataPathPort } from '../../hosts/preflight/pairs.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';

export type OverlayMember = { node: ObservedNode; host: Host };

/** Lists the Ready nodes whose agents are connected, and report that their engines run them. */
export const listOverlayMembers = (cluster: Cluster, hosts: Pick<Hosts, 'findByMember'>): OverlayMember[] =>
  [...cluster.nodes.values()].flatMap((node) => {
    const host = node.status.state === 'READY' ? hosts.findByMember(node.id) : null;
    const swarm = host?.status === 'CONNECTED' ? host.report?.swarm : null;
    return host && swarm?.localState === 'ACTIVE' && swarm.nodeId === node.id ? [{ node, host }] : [];
  });

/** An agent reports an MTU only if it has the address of its node, which it lacks behind NAT. */
export const hasNodeAddress = ({ report }: Host): boolean => report?.overlay?.mtu !== undefined;

export const allowsRoutineProbes = ({ report }: Host): boolean =>
  listUnmetNeeds(report, [...dataPathCommands, capabilities.routineProbes]).length === 0;

export const canReadOverlayState = ({ report }: Host): boolean =>
  report?.allow.includes('ReadOverlayState') === true;

/** The reported MTU is that of the node address, and says nothing about another one. */
export const toDataPathMember = (host: Host, address: string, isGuessed: boolean): DataPathMember => ({
  host,
  address,
  isGuessed,
  mtu: address === host.report?.swarm?.nodeAddress ? (host.report.overlay?.mtu ?? null) : null,
});

export const toDataPathLink = (
  cluster: Cluster,
  from: DataPathMember,
  to: DataPathMember,
  requiredMtu: number | null,
): DataPathLink => ({
  clusterId: cluster.id,
  from,
  to,
  port: cluster.swarm?.dataPathPort || defaultDataPathPort,
  requiredMtu,
  isInUse: true,
  isCutOff: false,
});
