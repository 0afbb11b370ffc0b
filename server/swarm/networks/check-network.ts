// Checks an overlay network before it is created, by itself or with a stack. The engine accepts all that is
// found here, and the network then fails silently.
import { type Host, isClusterMember } from '../../hosts/host.ts';
import { describeHostsInSubnet } from '../../hosts/preflight/address-pool.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { isUnspecifiedSubnet, subnetsOverlap } from '../../platform/subnet.ts';
import type { Clusters } from '../clusters/registry.ts';
import { validateKernelSupport } from './kernels.ts';
import { getLowMtuWarnings } from './mtu.ts';

type NewNetwork = {
  encrypted: boolean;
  subnets: readonly string[];
  driverOptions: unknown;
  /** Returns the sentence that says how to set the network's MTU. */
  formatMtuRemedy: (mtu: number) => string;
};

/** Docker chooses a free subnet for an unspecified one. */
const listFixedSubnets = (subnets: readonly string[]): string[] =>
  subnets.filter((subnet) => !isUnspecifiedSubnet(subnet));

/** Returns a sentence for each subnet and each network that overlaps it. */
export const describeSubnetOverlaps = (
  subnets: readonly string[],
  networks: readonly { name: string; subnets: readonly { subnet: string }[] }[],
): string[] =>
  listFixedSubnets(subnets).flatMap((subnet) =>
    networks.flatMap((network) => {
      const taken = network.subnets.find((other) => subnetsOverlap(other.subnet, subnet));
      return taken ? `${subnet} overlaps ${taken.subnet} of network ${network.name}` : [];
    }),
  );

const getHostSubnetWarnings = (members: readonly Host[], subnets: readonly string[]): Warning[] =>
  listFixedSubnets(subnets).flatMap((subnet): Warning[] => {
    const overlappingHosts = describeHostsInSubnet(members, subnet);
    if (overlappingHosts === null) return [];
    const message = `hosts of the cluster have addresses in ${subnet}: ${overlappingHosts}. Containers on this network could not reach them. Choose another subnet`;
    return [{ code: 'SUBNET_OF_HOSTS', message, target: null }];
  });

/**
 * Newer managers cannot allocate an IPv6 subnet, so the network never gets addresses:
 * https://github.com/moby/moby/issues/52469
 */
const getIpv6Warnings = (members: readonly Host[], subnets: readonly string[]): Warning[] => {
  const subnet = subnets.find((candidate) => candidate.includes(':'));
  const hasAffectedEngine = members.some(
    ({ report }) => Number.parseInt(report?.engine?.version ?? '', 10) >= 28,
  );
  if (subnet === undefined || !hasAffectedEngine) return [];
  const message = `Docker 28 and later give overlay networks no IPv6 subnet, so this network would get no addresses. Leave ${subnet} out`;
  return [{ code: 'IPV6_SUBNET_FAILS', message, target: null }];
};

export const checkNewNetwork = (
  deps: { clusters: Clusters; hosts: Hosts },
  clusterId: string,
  { encrypted, subnets, driverOptions, formatMtuRemedy }: NewNetwork,
): { guards: Guard[]; warnings: Warning[] } => {
  const members = deps.hosts.list().filter((host) => isClusterMember(host, clusterId));
  const { guards, warnings } = validateKernelSupport(deps, { cluster: clusterId, encrypted });
  return {
    guards,
    warnings: [
      ...warnings,
      ...getHostSubnetWarnings(members, subnets),
      ...getIpv6Warnings(members, subnets),
      ...getLowMtuWarnings(members, driverOptions, formatMtuRemedy),
    ],
  };
};
