// Tells an outage from a scale-in: most hosts of a line vanish together with a machine that is not ephemeral.
import { groupBy } from '../../../../shared/group-by.ts';
import { getLineNodeId } from '../../../hosts/auto-join.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operation } from '../../../operations/operation.ts';
import { type Cluster, isUnfinishedJoin, type ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { isUntouched } from '../../../swarm/clusters/line-attempts.ts';
import { mapNodesInMaintenance } from '../../../swarm/nodes/in-maintenance.ts';
import { findHostOfNode } from '../../../swarm/nodes/node-host.ts';
import { type EphemeralHost, hasLeftSwarm, hasVanished } from './absence.ts';

/** `node` is the one that is not ephemeral. */
export type SharedOutage = { cluster: Cluster; node: ObservedNode; hosts: Host[] };

/** Nodes that went Down at most this far apart have vanished together. */
const togetherMs = 120_000;

const getDownSinceMs = (node: ObservedNode | null): number => Date.parse(node?.downSince ?? '');

/** A node whose agent answers, whose host has left, or that is being maintained has not vanished. */
const listLostNodes = (hosts: Hosts, cluster: Cluster, operations: readonly Operation[]): ObservedNode[] => {
  const inMaintenance = mapNodesInMaintenance(operations);
  return [...cluster.nodes.values()].filter((node) => {
    if (node.status.state !== 'DOWN' || isUnfinishedJoin(node) || inMaintenance.has(node.id)) return false;
    const host = findHostOfNode(hosts, node);
    // This is probably all that is left of a machine that died in its join.
    if (!host) return !isUntouched(node);
    const hasLeft = host.memberships.some(({ nodeId, leftAt }) => nodeId === node.id && leftAt !== null);
    const isEphemeral = host.isEphemeral && getLineNodeId(host) === node.id && node.role === 'WORKER';
    return !isEphemeral && !hasLeft && host.status !== 'CONNECTED';
  });
};

/** Returns at most one for each line. @param isKept whether Skep keeps the host anyway, so that it waits for nothing. */
export const findSharedOutages = (
  hosts: Hosts,
  entries: readonly EphemeralHost[],
  operations: readonly Operation[],
  isKept: (host: Host) => boolean,
): SharedOutage[] =>
  [...groupBy(entries, ({ line }) => line.id).values()].flatMap((ofLine) => {
    // A host that reports its leave has power and a network.
    const vanished = ofLine.filter((entry) => hasVanished(entry) && !hasLeftSwarm(entry.host));
    const cluster = vanished[0]?.cluster;
    if (!cluster) return [];
    for (const node of listLostNodes(hosts, cluster, operations)) {
      const atMs = getDownSinceMs(node);
      const together = vanished.filter((entry) => Math.abs(getDownSinceMs(entry.node) - atMs) <= togetherMs);
      // The machines that a cloud starts in their place must not turn the majority into a minority.
      const members = ofLine.filter(
        (entry) =>
          entry.node !== null &&
          (together.includes(entry) ||
            (entry.host.enrolledAt.getTime() <= atMs && !(getDownSinceMs(entry.node) < atMs))),
      );
      const waiting = together.map(({ host }) => host).filter((host) => !isKept(host));
      if (together.length * 2 > members.length && waiting.length > 0)
        return [{ cluster, node, hosts: waiting }];
    }
    return [];
  });
