// Checks the networks of a deployment: the new ones as `network create` does, and the addresses of all. They only warn, because
// `docker stack deploy` accepts these files.
import type { Network } from '../../../../../protocol/results/networks.ts';
import { isObject } from '../../../../../shared/json.ts';
import type { NetworkSpec } from '../../../../../shared/service-spec.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import { defaultSubnetSize } from '../../../../hosts/preflight/address-pool.ts';
import { mtuOption } from '../../../../hosts/preflight/overlay-mtu.ts';
import type { Warning } from '../../../../operations/operation.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import { checkNewNetwork, describeSubnetOverlaps } from '../../../../swarm/networks/check-network.ts';
import { getSubnetWarnings, toPlannedNetwork } from '../../../../swarm/services/plan/subnet-warnings.ts';
import { indexByName } from '../by-name.ts';
import type { StackState } from '../stack-state.ts';
import type { StacksDeps } from './checks.ts';
import { isServiceStep, type StackStep, withLocation } from './step.ts';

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

/** @param current has the networks that the caller may use. */
export const warnOfFullSubnets = (
  { state }: Pick<StacksDeps, 'state'>,
  cluster: Cluster,
  stack: Stack,
  steps: readonly StackStep[],
  current: StackState,
): Warning[] => {
  const [deployed, existing] = [indexByName(current.services), indexByName(current.networks)];
  const changes = steps
    .filter((step) => isServiceStep(step) && step.does !== 'KEEP')
    .map(({ name, write }) => ({ current: deployed.get(name) ?? null, spec: write?.spec ?? null }));
  // The size of a subnet from another IPAM driver is unknown.
  const created = stack.networks
    .filter(({ name, spec }) => !existing.has(name) && spec.Driver === 'overlay')
    .filter(({ spec }: { spec: NetworkSpec }) => (spec.IPAM?.Driver || 'default') === 'default')
    .map(({ name, spec }) =>
      toPlannedNetwork(name, listSubnets(spec), cluster.swarm?.subnetSize || defaultSubnetSize),
    );
  return getSubnetWarnings(state, cluster, changes, [
    ...created,
    ...current.networks.filter(({ ingress }) => !ingress),
    ...(state.networks(cluster.id) ?? []).filter(({ ingress }) => ingress),
  ]);
};
