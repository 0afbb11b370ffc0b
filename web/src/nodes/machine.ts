// A machine is a node, a host, or both: a node may have no agent, and a host may be in no swarm.
import { getNodeAddress } from '../../../shared/node-address.ts';
import {
  getAutoJoinState,
  getHostState,
  getReachableAddresses,
  type HostSummary,
  hasVanished,
} from '../hosts/state.ts';
import type { StateName } from '../ui/state.tsx';
import { getNodeState, hasCurrentUsage, type NodeResourceUsage, type NodeSummary } from './state.ts';

export type Machine = {
  /** The node's id, or the host's if it is in no swarm. */
  id: string;
  name: string;
  address: string | null;
  node: NodeSummary | null;
  host: HostSummary | null;
  /** Null while the node is down, because its last report is outdated. */
  usage: NodeResourceUsage | null;
  state: readonly [StateName, string];
};

export const nodesBreadcrumbs = [{ title: 'Nodes', href: '/nodes' }];

/** @param id the id of a node or host. */
export const getDiskUsageHref = (id: string): string => `/nodes/${id}?do=disk`;

const getMachineState = (
  node: NodeSummary & { usage?: NodeResourceUsage | null },
  host: HostSummary | null,
): Machine['state'] => {
  const nodeState = getNodeState(node);
  if (!host) return nodeState;
  if (hasVanished(host) && node.health.state === 'DOWN' && node.role === 'WORKER')
    return ['off', nodeState[1]];
  if (nodeState[0] === 'bad') return nodeState;
  const hostState = getHostState(host);
  return hostState[0] === 'bad' ? hostState : (getAutoJoinState(host) ?? nodeState);
};

/** Whether the state of the machine is just its availability, because nothing more urgent applies. */
export const showsAvailability = ({ node, host, state: [stateName] }: Machine): boolean =>
  stateName === 'off' && node?.health.cause === null && !(host && getAutoJoinState(host));

export const toNodeMachine = (
  node: NodeSummary & { usage?: NodeResourceUsage | null },
  host: HostSummary | null,
): Machine => {
  return {
    id: node.id,
    name: node.hostname,
    address: getNodeAddress(node),
    node,
    host,
    usage: hasCurrentUsage(node) ? (node.usage ?? null) : null,
    state: getMachineState(node, host),
  };
};

export const toHostMachine = (host: HostSummary): Machine => ({
  id: host.id,
  name: host.name,
  address: getReachableAddresses(host)[0]?.address ?? null,
  node: null,
  host,
  usage: null,
  state: getHostState(host),
});

/**
 * Returns one machine for each host that reports the node. There are several after a machine was copied, and only
 * the first has the node, so that it is counted once.
 */
export const toNodeMachines = (
  node: Parameters<typeof toNodeMachine>[0],
  hosts: readonly HostSummary[],
): [Machine, ...Machine[]] => {
  const isConnected = ({ status }: HostSummary): boolean => status === 'CONNECTED';
  const [first, ...others] = hosts.toSorted(
    (a, b) => Number(isConnected(b)) - Number(isConnected(a)) || a.enrolledAt.localeCompare(b.enrolledAt),
  );
  if (!first || !others.some(isConnected))
    return [toNodeMachine(node, first ?? null), ...others.map(toHostMachine)];
  const toCopy = (host: HostSummary): Machine => ({
    ...toHostMachine(host),
    ...(isConnected(host) && { state: ['bad', 'Shares its node'] as const }),
  });
  // The node's own hostname and address alternate between those of the machines.
  return [{ ...toCopy(first), id: node.id, node }, ...others.map(toCopy)];
};

/** A copy has no node in its row, but it is in a swarm. */
export const isOutsideSwarm = ({ node, host }: Machine): boolean => node === null && !host?.node;

export const getNodes = (machines: readonly Machine[]): NodeSummary[] =>
  machines.flatMap(({ node }) => node ?? []);

export const getHosts = (machines: readonly Machine[]): HostSummary[] =>
  machines.flatMap(({ host }) => host ?? []);
