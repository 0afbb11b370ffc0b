// Says whether the managers' agents hold the pins of a cluster's Down nodes (agent/pins/).

import { getHostNodeId, type Host } from '../../../../hosts/host.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import type { Cluster } from '../../../clusters/cluster.ts';

type HostLookup = Pick<Hosts, 'findByMember'>;

/** Returns the hosts of managers whose agents are new enough to hold pins and allow it, also if they are offline. */
export const listPinHoldHosts = (hosts: HostLookup, { nodes }: Cluster): Host[] =>
  [...nodes.values()].flatMap(({ id, role }) => {
    const host = role === 'MANAGER' ? hosts.findByMember(id) : null;
    const isTrusted = host && !host.revokedAt && !host.quarantine && getHostNodeId(host) === id;
    return isTrusted && host.report?.allow.includes('HoldPins') ? host : [];
  });

export const hasPinHoldOrder = (host: Host): boolean => host.report?.pinHoldNodeId === getHostNodeId(host);

/** Whether a new pin would be held. The server gives the order with the cluster's first pin. */
export const canHoldPins = (hosts: HostLookup, cluster: Cluster): boolean =>
  listPinHoldHosts(hosts, cluster).length > 0;
