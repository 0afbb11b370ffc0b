// Reads the running services of a stack, and its networks and configs, in the form that the export converts.

import type { Network } from '../../../../../protocol/results/networks.ts';
import { addPin, hasMultiHostPin, hasPin } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { subnetContains } from '../../../../platform/subnet.ts';
import type { Cluster } from '../../../../swarm/clusters/cluster.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { type ManagerDeps, queryManager } from '../../../../swarm/clusters/managers/query-manager.ts';
import {
  readSecretsOrConfigs,
  rotationLabel,
  type SecretOrConfig,
} from '../../../../swarm/secrets/secret-or-config.ts';
import { hasSchedulerLabel } from '../../../../swarm/services/kinds/service-kind.ts';
import { parseSettableFields } from '../../../../swarm/services/swarm-service.ts';
import type { VersionStore } from '../../../../swarm/versions/store.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import { indexByName } from '../by-name.ts';
import { getReferencedIds } from '../references.ts';
import { isScheduledSpec, withoutReplicas } from '../releases/release.ts';
import { createNetworkNameResolver, type DeployedService, getStackLabel } from '../stack-state.ts';
import type { ExportedConfig, ExportedNetwork } from './declarations.ts';
import { readNewestContent } from './newest-content.ts';
import type { StackSpecs } from './to-stack-file.ts';

/** `docker stack deploy` would drop a pin that the file lacks. The limit of a pin on one host would pass for the user's own. */
const exportPin = (engineSpec: ServiceSpec, userSpec: ServiceSpec): ServiceSpec =>
  hasPin(engineSpec) ? addPin(userSpec, hasMultiHostPin(engineSpec)) : userSpec;

/** Something of the running stack that the file does not reproduce. `fields` are Docker's. */
export type ExportLimitation = { name: string; fields: string[]; message: string };

export type RunningStack = {
  specs: StackSpecs;
  /** The networks of the cluster. */
  networks: Network[];
  /** The stack's own networks that its services use. */
  ownNetworks: Network[];
  /** What could not be read. */
  limitations: ExportLimitation[];
};

type AddressPool = { defaultAddrPool: readonly string[]; subnetSize: number };

const isFromPool = (subnet: string, { defaultAddrPool, subnetSize }: AddressPool): boolean =>
  subnet.endsWith(`/${subnetSize || 24}`) &&
  (defaultAddrPool.length > 0 ? defaultAddrPool : ['10.0.0.0/8']).some((pool) =>
    subnetContains(pool, subnet),
  );

/**
 * Docker does not tell whether it chose a subnet itself. One that it could have chosen is taken as its choice,
 * unless the stack's newest version declares it.
 */
const listOwnSubnets = ({ name, subnets }: Network, pool: AddressPool, stored: VersionContent): string[] => {
  const spec = stored.networks.find((network) => network.name === name)?.spec ?? {};
  const declared = (spec.IPAM?.Config ?? []).flatMap(({ Subnet }) =>
    typeof Subnet === 'string' ? Subnet : [],
  );
  // The network may have been observed before the managers allocated it.
  if (subnets.length === 0) return declared;
  const current = subnets.map(({ subnet }) => subnet);
  return current.some((subnet) => declared.includes(subnet) || !isFromPool(subnet, pool)) ? current : [];
};

const toNetworkSpec = (network: Network, subnets: readonly string[]): ExportedNetwork['spec'] => ({
  Driver: network.driver,
  Options: network.driverOptions ?? (network.encrypted ? { encrypted: '' } : {}),
  Attachable: network.attachable,
  Internal: network.internal,
  Labels: network.labels,
  IPAM: {
    Driver: network.ipamDriver,
    Config: subnets.map((subnet) => ({ Subnet: subnet })),
  },
});

export const toExportedConfig = (
  { name, labels }: Pick<SecretOrConfig, 'name' | 'labels'>,
  { data, templateDriver }: { data: string; templateDriver?: string | null | undefined },
): ExportedConfig => {
  const { [rotationLabel]: baseName, ...otherLabels } = labels;
  const isVersion = baseName !== undefined && name.replace(/-v\d+$/, '') === baseName;
  const spec = { Labels: isVersion ? otherLabels : labels, Templating: { Name: templateDriver } };
  return { name, spec, data, ...(isVersion && { baseName }) };
};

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
    const content = await queryManager(deps, clusterId, { kind: 'ReadConfigData', id });
    configs.push(toExportedConfig({ name, labels }, content));
  }
  return configs;
};

export const listUsedIds = (services: readonly DeployedService[]): Set<string> =>
  new Set(services.flatMap(({ spec }) => getReferencedIds(spec)));

/** @param networks those of the whole cluster. */
export const toRunningStack = (
  { swarm }: Cluster,
  {
    name,
    services,
    networks,
    configs,
    stored,
  }: {
    name: string;
    services: DeployedService[];
    networks: Network[];
    configs: ExportedConfig[];
    stored: VersionContent;
  },
): RunningStack => {
  const usedIds = listUsedIds(services);
  const pool = swarm ?? { defaultAddrPool: [], subnetSize: 0 };
  const ownNetworks = networks.filter(
    (network) => getStackLabel(network) === name && (usedIds.has(network.id) || usedIds.has(network.name)),
  );
  const getNetworkName = createNetworkNameResolver({ networks, services });
  const exportedNetworks = [...usedIds].map((id): ExportedNetwork => {
    const own = ownNetworks.find((network) => network.name === getNetworkName(id));
    return {
      id,
      name: getNetworkName(id),
      spec: own ? toNetworkSpec(own, listOwnSubnets(own, pool, stored)) : null,
    };
  });
  const storedServices = indexByName(stored.services);
  // With the count that a scheduler has set, deploying the file could start a run.
  const isScheduled = ({ name: service, spec }: DeployedService): boolean =>
    hasSchedulerLabel(parseSettableFields(spec)) ||
    (isScheduledSpec(storedServices.get(service)?.spec) && Boolean(spec.TaskTemplate?.ForceUpdate));
  const specs = {
    name,
    services: services.map((service) => ({
      name: service.name,
      spec: exportPin(
        service.engineSpec,
        isScheduled(service) ? withoutReplicas(service.spec) : service.spec,
      ),
    })),
    networks: exportedNetworks,
    configs,
  };
  return { specs, networks, ownNetworks, limitations: [] };
};

/** @throws Failure as `queryManager` does. */
export const readRunningStack = async (
  deps: ManagerDeps & { versions: VersionStore },
  clusterId: string,
  { name, services, withConfigs }: { name: string; services: DeployedService[]; withConfigs: boolean },
): Promise<RunningStack> => {
  const [{ networks }, configs, stored] = await Promise.all([
    queryManager(deps, clusterId, { kind: 'ReadNetworks', withoutServices: true, withOptions: true }),
    withConfigs ? readOwnConfigs(deps, clusterId, name, listUsedIds(services)) : [],
    readNewestContent(deps.versions, clusterId, name),
  ]);
  return toRunningStack(requireCluster(deps.clusters, clusterId), {
    name,
    services,
    networks,
    configs,
    stored,
  });
};
