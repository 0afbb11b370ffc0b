// Applies the checks of `network create` to the networks that a deployment creates. They only warn, because
// `docker stack deploy` accepts these files.
import type { Network } from '../../../../../protocol/results/networks.ts';
import { isObject } from '../../../../../shared/json.ts';
import type { NetworkSpec } from '../../../../../shared/service-spec.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import { mtuOption } from '../../../../hosts/preflight/overlay-mtu.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { checkNewNetwork, describeSubnetOverlaps } from '../../../../swarm/networks/check-network.ts';
import type { StacksDeps } from './checks.ts';
import { withLocation } from './step.ts';

const listSubnets = ({ IPAM }: NetworkSpec): string[] =>
  (IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []);

/**
 * @param existing all networks of the cluster.
 * @param isLimited whether the caller sees only some stacks, and so must not learn of other networks and of the
 * addresses of hosts.
 */
export const warnOfNewNetworks = (
  deps: Pick<StacksDeps, 'clusters' | 'hosts'>,
  clusterId: string,
  stack: Stack,
  { existing, isLimited }: { existing: readonly Network[]; isLimited: boolean },
): Warning[] => {
  const existingNames = new Set(existing.map(({ name }) => name));
  const created = stack.networks
    .filter(({ name, spec }) => spec.Driver === 'overlay' && !existingNames.has(name))
    .map((network) => ({ ...network, subnets: listSubnets(network.spec).map((subnet) => ({ subnet })) }));
  return created.flatMap(({ name, place, spec }, index) => {
    const subnets = listSubnets(spec);
    const { guards, warnings } = checkNewNetwork(deps, clusterId, {
      encrypted: isObject(spec.Options) && 'encrypted' in spec.Options,
      subnets,
      driverOptions: spec.Options,
      formatMtuRemedy: (mtu) => `Set ${mtuOption}: ${mtu} in its driver_opts`,
    });
    const overlaps = describeSubnetOverlaps(subnets, [...existing, ...created.slice(0, index)]);
    const findings: Pick<Warning, 'code' | 'message'>[] = [
      ...guards.map(({ message }) => ({ code: 'KERNEL_LACKS_ESP' as const, message })),
      ...warnings,
      ...overlaps.slice(0, 1).map((overlap) => ({
        code: 'SUBNET_TAKEN' as const,
        message: `${overlap}, so this network may get no addresses. Choose another subnet`,
      })),
    ];
    return findings.map(({ code, message }) => {
      const isHidden = isLimited && (code === 'SUBNET_TAKEN' || code === 'SUBNET_OF_HOSTS');
      const text = isHidden ? 'its subnet is already in use. Choose another subnet' : message;
      return { code, message: withLocation(place, `${name}: ${text}`), target: null };
    });
  });
};
