// Lists the nodes of a cluster together with the hosts that are in no known swarm.
import { useMemo } from 'react';
import { AvailabilityReasonsDocument, NodeListDocument } from '../../generated/documents.ts';
import type { HostSummary } from '../hosts/state.ts';
import { useHosts } from '../hosts/use-hosts.ts';
import { type LiveQueryResult, useLiveList, useLiveQuery } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { compareNames } from '../ui/columns.ts';
import { urgencyRanks } from '../ui/state.tsx';
import { type Machine, toHostMachine, toNodeMachines } from './machine.ts';

/** `reason` is why the node was drained or paused. */
export type MachineRow = Machine & { reason?: string | null | undefined; runningTaskCount?: number | null };

export const getUrgencyRank = ({ state: [is] }: Machine): number => urgencyRanks[is];

export const isManager = ({ node }: Machine): boolean => node?.observedRole === 'MANAGER';

/** Sorts machines that need attention first, then managers, then by name. */
const compareMachines = (a: Machine, b: Machine): number =>
  getUrgencyRank(a) - getUrgencyRank(b) ||
  Number(isManager(b)) - Number(isManager(a)) ||
  compareNames(a.name, b.name);

export const useMachines = (
  clusterId: string | undefined,
): Omit<LiveQueryResult<unknown>, 'data'> & { machines: readonly MachineRow[] } => {
  const variables = { cluster: clusterId ?? '' };
  const nodeList = useLiveList(NodeListDocument, variables, ({ nodes }) => nodes, {
    topics: ['node'],
    partialTopic: 'node',
    pollSeconds: 15,
    pause: clusterId === undefined,
  });
  const { items: nodes } = nodeList;
  const hostList = useHosts();
  const { hosts } = hostList;
  const canReadAudit = usePermission()('audit:read') === null;
  const { data: reasonData } = useLiveQuery(AvailabilityReasonsDocument, variables, {
    topics: ['node', 'audit'],
    pause: !canReadAudit || !nodes?.some(({ availability }) => availability !== 'ACTIVE'),
  });
  const machines = useMemo(() => {
    const hostsByNode = new Map<string, HostSummary[]>();
    for (const host of hosts) {
      const nodeId = host.node?.id ?? host.swarm?.nodeId;
      if (nodeId) hostsByNode.set(nodeId, [...(hostsByNode.get(nodeId) ?? []), host]);
    }
    const requests = new Map(reasonData?.nodes.edges.map(({ node }) => [node.id, node.availabilityRequests]));
    const members = (nodes ?? []).flatMap((node): MachineRow[] => {
      const reason =
        requests.get(node.id)?.find(({ availability }) => availability === node.availability)?.reason ?? null;
      const [machine, ...copies] = toNodeMachines(node, hostsByNode.get(node.id) ?? []);
      return [{ ...machine, reason, runningTaskCount: node.runningTaskCount }, ...copies];
    });
    const memberHosts = new Set(members.map(({ host }) => host));
    const others = hosts.filter((host) => host.node === null && !memberHosts.has(host));
    return [...members, ...others.map(toHostMachine)].sort(compareMachines);
  }, [nodes, hosts, reasonData]);
  return {
    machines,
    errors: nodeList.errors.length > 0 ? nodeList.errors : hostList.errors,
    loading: clusterId === undefined ? hostList.loading : nodeList.loading,
    reload: () => {
      if (clusterId !== undefined) nodeList.reload();
      if (hostList.errors.length > 0) hostList.reload();
    },
  };
};
