// Checks whether a swarm's subnets overlap those of its hosts. swarmkit allocates subnets in order, starting
// with the ingress network, and ignores the networks that the hosts are in (moby#24220, #50011).

import { sh } from '../../../shared/shell-quote.ts';
import { normalizeSubnet, subnetsOverlap } from '../../platform/subnet.ts';
import { listCandidateAddresses } from '../addresses.ts';
import type { Host } from '../host.ts';
import { type ReadinessFinding, warningFinding } from './readiness.ts';

/** The options of `docker swarm init`. Null means Docker's default. */
export type AddressPool = { defaultAddrPool: readonly string[] | null; subnetSize: number | null };

export const defaultAddressPool = '10.0.0.0/8';
export const defaultSubnetSize = 24;
/** 256 networks are more than most swarms ever have. */
const likelyBits = 8;
/** The first of these pools that no host is in is recommended. */
const alternativePools = ['172.30.0.0/16', '192.168.128.0/17', '10.200.0.0/16', '100.64.0.0/16'];

const listHostSubnets = ({ report }: Host): string[] =>
  (report ? listCandidateAddresses(report) : [])
    .filter(({ prefixLength }) => prefixLength > 0 && prefixLength < 32)
    .map(({ address, prefixLength }) => normalizeSubnet(`${address}/${prefixLength}`));

/** Lists the hosts whose networks overlap the subnet, as text. Returns null if there are none. */
export const describeHostsInSubnet = (hosts: readonly Host[], subnet: string): string | null => {
  const within = hosts.flatMap((host) => {
    const overlapping = listHostSubnets(host).find((hostSubnet) => subnetsOverlap(hostSubnet, subnet));
    return overlapping ? [`${host.name} (${overlapping})`] : [];
  });
  return within.length === 0 ? null : within.slice(0, 8).join(', ');
};

/** Warns if the first networks of a new swarm would get a subnet that these hosts are in. */
export const checkAddressPool = (
  hosts: readonly Host[],
  { defaultAddrPool, subnetSize }: AddressPool = { defaultAddrPool: null, subnetSize: null },
): ReadinessFinding[] => {
  const pool = defaultAddrPool?.[0] ?? defaultAddressPool;
  const [start = '', length = ''] = pool.split('/');
  const size = subnetSize ?? defaultSubnetSize;
  const likely = `${start}/${Math.max(Number(length), size - likelyBits)}`;
  const within = describeHostsInSubnet(hosts, likely);
  if (within === null) return [];
  const isIngress = describeHostsInSubnet(hosts, `${start}/${size}`) !== null;
  const free = alternativePools.find((other) => describeHostsInSubnet(hosts, other) === null);
  return [
    warningFinding(
      null,
      'SUBNET_OF_HOSTS',
      `a new swarm would take subnets from ${pool}, and ${isIngress ? 'the ingress network' : 'soon one of its networks'} would get one that your hosts use: ${within}. These hosts would then lose traffic to each other or to published ports`,
      sh`use another pool: skep swarm init --default-addr-pool ${free ?? 'SUBNET'}`,
    ),
  ];
};

/** Returns the subnets of a swarm's overlay networks, or an empty list if they cannot be read. */
export type ListClusterNetworks = (
  clusterId: string,
) => Promise<readonly { name: string; subnets: readonly { subnet: string }[] }[]>;

/** Warns if a network of an existing swarm has a subnet that these hosts are in. */
export const findSubnetOverlaps = (
  hosts: readonly Host[],
  networks: Awaited<ReturnType<ListClusterNetworks>>,
): ReadinessFinding[] =>
  networks.flatMap(({ name, subnets }) =>
    subnets.flatMap(({ subnet }): ReadinessFinding[] => {
      const within = describeHostsInSubnet(hosts, subnet);
      if (within === null) return [];
      const free = alternativePools.find((other) => describeHostsInSubnet(hosts, other) === null);
      return [
        warningFinding(
          null,
          'SUBNET_OF_HOSTS',
          `network ${name} of the swarm has the subnet ${subnet}, which hosts are in: ${within}; they lose traffic to each other or to published ports`,
          `create the network again with another subnet${free === undefined ? '' : `, such as one of ${free}`}, or give these hosts other addresses`,
        ),
      ];
    }),
  );

export const checkNetworkSubnets = async (
  hosts: readonly Host[],
  clusterId: string,
  listNetworks: ListClusterNetworks,
): Promise<ReadinessFinding[]> => findSubnetOverlaps(hosts, await listNetworks(clusterId));
