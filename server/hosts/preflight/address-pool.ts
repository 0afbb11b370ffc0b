// Where the subnets of a swarm's networks come from, and whether hosts are in them. swarmkit takes them in order, the ingress
// network's first, and does not look at the networks that the hosts themselves are in (moby#24220, #50011).
import { normalizeSubnet, subnetsOverlap } from '../../platform/subnet.ts';
import { listCandidateAddresses } from '../addresses.ts';
import type { Host } from '../host.ts';
import { type Finding, warns } from './readiness.ts';

/** As `docker swarm init` takes them; null: Docker's defaults. */
export type AddressPool = { defaultAddrPool: readonly string[] | null; subnetSize: number | null };

const defaultPool = '10.0.0.0/8';
const defaultSize = 24;
/** 256 networks are more than most swarms ever have. */
const likelyBits = 8;
/** Of these the first is advised that no host is in. */
const otherPools = ['172.30.0.0/16', '192.168.128.0/17', '10.200.0.0/16', '100.64.0.0/16'];

/** The networks that a host is in. */
const subnetsOf = ({ report }: Host): string[] =>
  (report ? listCandidateAddresses(report) : [])
    .filter(({ prefixLength }) => prefixLength > 0 && prefixLength < 32)
    .map(({ address, prefixLength }) => normalizeSubnet(`${address}/${prefixLength}`));

/** Hosts that are in one of these subnets, as text; null: none is. */
export const hostsWithin = (hosts: readonly Host[], subnet: string): string | null => {
  const within = hosts.flatMap((host) => {
    const own = subnetsOf(host).find((each) => subnetsOverlap(each, subnet));
    return own ? [`${host.name} (${own})`] : [];
  });
  return within.length === 0 ? null : within.slice(0, 8).join(', ');
};

/** Whether the first networks of a new swarm would get a subnet that these hosts are in. */
export const poolFindings = (
  hosts: readonly Host[],
  { defaultAddrPool, subnetSize }: AddressPool = { defaultAddrPool: null, subnetSize: null },
): Finding[] => {
  const pool = defaultAddrPool?.[0] ?? defaultPool;
  const [start = '', length = ''] = pool.split('/');
  const size = subnetSize ?? defaultSize;
  const likely = `${start}/${Math.max(Number(length), size - likelyBits)}`;
  const within = hostsWithin(hosts, likely);
  if (within === null) return [];
  const isIngress = hostsWithin(hosts, `${start}/${size}`) !== null;
  const free = otherPools.find((other) => hostsWithin(hosts, other) === null);
  return [
    warns(
      null,
      'SUBNET_OF_HOSTS',
      `a new swarm would take subnets from ${pool}, and ${isIngress ? 'the ingress network' : 'soon one of its networks'} would get one that your hosts use: ${within}. These hosts would then lose traffic to each other or to published ports`,
      `use another pool: skep swarm init --default-addr-pool ${free ?? 'SUBNET'}`,
    ),
  ];
};

/** The overlay networks of a swarm, as far as their addresses go; none where they cannot be read. */
export type NetworksOf = (
  clusterId: string,
) => Promise<readonly { name: string; subnets: readonly { subnet: string }[] }[]>;

/** Whether networks of a swarm that exists have a subnet that these hosts are in. */
export const networkFindings = async (
  hosts: readonly Host[],
  clusterId: string,
  networksOf: NetworksOf,
): Promise<Finding[]> =>
  (await networksOf(clusterId)).flatMap(({ name, subnets }) =>
    subnets.flatMap(({ subnet }): Finding[] => {
      const within = hostsWithin(hosts, subnet);
      if (within === null) return [];
      const free = otherPools.find((other) => hostsWithin(hosts, other) === null);
      return [
        warns(
          null,
          'SUBNET_OF_HOSTS',
          `network ${name} of the swarm has the subnet ${subnet}, which hosts are in: ${within}; they lose traffic to each other or to published ports`,
          `create the network again with another subnet${free === undefined ? '' : `, such as one of ${free}`}, or give these hosts other addresses`,
        ),
      ];
    }),
  );
