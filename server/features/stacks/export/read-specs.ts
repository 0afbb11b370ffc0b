// Reads the running services of a stack, and its networks and configs, in the form that the export converts.
import type { Network } from '../../../../protocol/results/networks.ts';
import { subnetContains } from '../../../platform/subnet.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { type ManagerDeps, queryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import { readSecretsOrConfigs, rotationLabel } from '../../../swarm/secrets/secret-or-config.ts';
import { getReferencedIds } from '../references.ts';
import { createNetworkNameResolver, type DeployedService, getStackLabel } from '../stack-state.ts';
import type { ExportedConfig, ExportedNetwork } from './declarations.ts';
import type { StackSpecs } from './to-stack-file.ts';

export type RunningStack = {
  specs: StackSpecs;
  /** The networks of the cluster. */
  networks: Network[];
  /** The stack's own networks that its services use. */
  ownNetworks: Network[];
};

type AddressPool = { defaultAddrPool: readonly string[]; subnetSize: number };

/** Docker does not tell whether it chose a subnet itself. One that it could have chosen is taken as its choice. */
const isFromPool = (subnet: string, { defaultAddrPool, subnetSize }: AddressPool): boolean =>
  subnet.endsWith(`/${subnetSize || 24}`) &&
  (defaultAddrPool.length > 0 ? defaultAddrPool : ['10.0.0.0/8']).some((pool) =>
    subnetContains(pool, subnet),
  );

const toNetworkSpec = (network: Network, pool: AddressPool): ExportedNetwork['spec'] => ({
  Driver: network.driver,
  Options: network.driverOptions ?? (network.encrypted ? { encrypted: '' } : {}),
  Attachable: network.attachable,
  Internal: network.internal,
  Labels: network.labels,
  IPAM: {
    Driver: network.ipamDriver,
    Config: network.subnets.every(({ subnet }) => isFromPool(subnet, pool))
      ? []
      : network.subnets.map(({ subnet }) => ({ Subnet: subnet })),
  },
});

const readOwnConfigs = async (
  deps: ManagerDeps,
  clusterId: string,
  stack: string,
  usedIds: ReadonlySet<string>,
): Promise<ExportedConfig[]> => {
  const { kept } = await readSecretsOrConfigs(deps, 'CONFIG', clusterId, true);
  const configs: ExportedConfig[] = [];
  // Each config can have a megabyte, so they are read one after another.
  for (const { id, name, labels } of kept) {
    if (!usedIds.has(id) || getStackLabel({ labels }) !== stack) continue;
    const { data, templateDriver } = await queryManager(deps, clusterId, { kind: 'ReadConfigData', id });
    const { [rotationLabel]: baseName, ...otherLabels } = labels;
    const isVersion = baseName !== undefined && name.replace(/-v\d+$/, '') === baseName;
    const spec = { Labels: isVersion ? otherLabels : labels, Templating: { Name: templateDriver } };
    configs.push({ name, spec, data, ...(isVersion && { baseName }) });
  }
  return configs;
};

/** @throws Failure as `queryManager` does. */
export const readRunningStack = async (
  deps: ManagerDeps,
  clusterId: string,
  { name, services, withConfigs }: { name: string; services: DeployedService[]; withConfigs: boolean },
): Promise<RunningStack> => {
  const usedIds = new Set(services.flatMap(({ spec }) => getReferencedIds(spec)));
  const [{ networks }, configs] = await Promise.all([
    queryManager(deps, clusterId, { kind: 'ReadNetworks', withoutServices: true, withOptions: true }),
    withConfigs ? readOwnConfigs(deps, clusterId, name, usedIds) : [],
  ]);
  const pool = requireCluster(deps.clusters, clusterId).swarm ?? { defaultAddrPool: [], subnetSize: 0 };
  const ownNetworks = networks.filter(
    (network) => getStackLabel(network) === name && (usedIds.has(network.id) || usedIds.has(network.name)),
  );
  const getNetworkName = createNetworkNameResolver({ networks, services });
  const exportedNetworks = [...usedIds].map((id): ExportedNetwork => {
    const own = ownNetworks.find((network) => network.name === getNetworkName(id));
    return { id, name: getNetworkName(id), spec: own ? toNetworkSpec(own, pool) : null };
  });
  const specs = {
    name,
    services: services.map(({ name: service, spec }) => ({ name: service, spec })),
    networks: exportedNetworks,
    configs,
  };
  return { specs, networks, ownNetworks };
};
