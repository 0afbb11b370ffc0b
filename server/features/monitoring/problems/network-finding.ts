// The parts that the problems of a cluster's overlay network have in common.

import { formatSortedNames } from '../../../../shared/format-names.ts';
import { formatDirections } from '../../../hosts/format-directions.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operation } from '../../../operations/operation.ts';
import { type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { isPathUsed, type PathGroup } from '../../../swarm/overlay/assess-network.ts';
import { mapPeers } from '../../../swarm/overlay/blame.ts';

export type NetworkContext = {
  cluster: Cluster;
  hosts: Pick<Hosts, 'findByMember'>;
  inMaintenance: ReadonlyMap<string, Operation>;
};

export const getNodeName = ({ cluster, hosts }: NetworkContext, id: string): string =>
  hosts.findByMember(id)?.name ?? cluster.nodes.get(id)?.hostname ?? id;

/** Returns a few nodes that are an end of every path: the blamed ones, then those with the most paths. */
const listSuspectIds = (
  { paths, blamedIds }: PathGroup<unknown>,
  getName: (id: string) => string,
): string[] => {
  const peers = mapPeers(paths);
  const ids = new Set([...blamedIds].filter((id) => peers.has(id)));
  const countPeers = (id: string): number => peers.get(id)?.length ?? 0;
  for (const { from, to } of paths)
    if (!ids.has(from) && !ids.has(to))
      ids.add(
        (countPeers(from) - countPeers(to) || getName(from).localeCompare(getName(to))) > 0 ? from : to,
      );
  return [...ids];
};

/** Lists the nodes whose maintenance waits, because one of their paths has broken since it began. */
const listHeldIds = ({ inMaintenance }: NetworkContext, { paths }: PathGroup<unknown>): string[] =>
  paths.flatMap(({ from, to, sinceMs }) =>
    [from, to].filter((id) => {
      const operation = inMaintenance.get(id);
      return operation?.traits?.outOfService?.isSequential && operation.startedAt.getTime() < sinceMs;
    }),
  );

export const summarizePaths = (context: NetworkContext, group: PathGroup<unknown>) => {
  const { cluster } = context;
  const { paths, blamedIds } = group;
  const getName = (id: string): string => getNodeName(context, id);
  const suspectIds = listSuspectIds(group, getName);
  const suspects = suspectIds.map(getName).sort();
  const others = paths.flatMap(({ from, to }) => [from, to]).filter((id) => !suspectIds.includes(id));
  const isUsed = paths.some(isPathUsed);
  const held = listHeldIds(context, group).map(getName);
  const idleUsage =
    held.length > 0
      ? `. The maintenance of ${formatSortedNames(held)} waits for these paths`
      : '. No service uses these paths at the moment';
  return {
    base: {
      clusterId: cluster.id,
      subject: { kind: 'CLUSTER' as const, id: cluster.id, name: cluster.name },
      since: new Date(
        paths.reduce((earliest, { sinceMs }) => Math.min(earliest, sinceMs), Number.POSITIVE_INFINITY),
      ),
      graceMs: 0,
    },
    isUsed,
    /** The severity while no service suffers. */
    idleSeverity: held.length > 0 ? ('WARNING' as const) : ('NOTE' as const),
    /** A sentence to append to the cause. */
    usage: isUsed ? '' : idleUsage,
    /** Null if the evidence points to no node. */
    blamed: suspectIds.every((id) => blamedIds.has(id)) ? formatSortedNames(suspects) : null,
    between: `between ${formatSortedNames(suspects)} and ${others.length > 0 ? formatSortedNames(others.map(getName)) : 'other nodes'}`,
    directions: formatDirections(paths.map(({ from, to }) => ({ from: getName(from), to: getName(to) }))),
    /** A preflight tests both directions between each named host and all others. */
    toTestStep: (text: string): NextStep => viewStep(text, skep.preflight(suspects, cluster.name)),
  };
};
