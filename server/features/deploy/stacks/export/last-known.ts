// Assembles a stack for the export while no manager can be read: its last known services, networks and configs,
// and what only its newest version has.
import type { Network } from '../../../../../protocol/results/networks.ts';
import { Failure } from '../../../../platform/failure.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../../swarm/clusters/registry.ts';
import type { LastKnown } from '../../../../swarm/last-known/last-known.ts';
import type { SecretOrConfig } from '../../../../swarm/secrets/secret-or-config.ts';
import type { SwarmState } from '../../../../swarm/services/state.ts';
import type { VersionStore } from '../../../../swarm/versions/store.ts';
import { type DeployedService, getStackLabel, parseDeployedService } from '../stack-state.ts';
import { readNewestContent } from './newest-content.ts';
import {
  type ExportLimitation,
  listUsedIds,
  type RunningStack,
  toExportedConfig,
  toRunningStack,
} from './read-specs.ts';

export type LastKnownDeps = { clusters: Clusters; lastKnown: LastKnown; versions: VersionStore };

/** @throws Failure CLUSTER_UNREACHABLE if the server stored no environment values. */
export const readLastKnownServices = async (
  { lastKnown }: LastKnownDeps,
  clusterId: string,
  known: SwarmState,
  stack: string,
): Promise<DeployedService[]> => {
  const members = known.services(clusterId).filter((service) => getStackName(service) === stack);
  if (members.length > 0 && !(await lastKnown.hasValues(clusterId)))
    throw new Failure(
      'CLUSTER_UNREACHABLE',
      'no manager can be read, and this server stored no environment values (SKEP_MAX_VERSIONS=0)',
      'use your own stack file; to see the rest: skep service inspect SERVICE',
    );
  const ids = members.map(({ id }) => id);
  return (await lastKnown.readEngineServices(clusterId, ids)).map(parseDeployedService);
};

export const readLastKnownStack = async (
  { clusters, lastKnown, versions }: LastKnownDeps,
  clusterId: string,
  { name, services, withConfigs }: { name: string; services: DeployedService[]; withConfigs: boolean },
): Promise<RunningStack> => {
  const usedIds = listUsedIds(services);
  const isOwn = (item: Pick<Network, 'id' | 'name' | 'labels'>): boolean =>
    getStackLabel(item) === name && (usedIds.has(item.id) || usedIds.has(item.name));
  const stored = await readNewestContent(versions, clusterId, name);
  const limitations: ExportLimitation[] = [];
  const networks = (await lastKnown.listObjects<Network>(clusterId, 'NETWORK')).map((network) => {
    if (!isOwn(network)) return network;
    const spec = stored.networks.find(({ id }) => id === network.id)?.spec;
    if (spec) return { ...network, driverOptions: spec.Options ?? {} };
    const message = `if the network ${network.name} had driver options, the file lacks them`;
    limitations.push({ name: network.name, fields: ['Options'], message });
    return network;
  });
  const allConfigs = withConfigs ? await lastKnown.listObjects<SecretOrConfig>(clusterId, 'CONFIG') : [];
  const configs = allConfigs.filter(isOwn).flatMap((config) => {
    const { spec, data } = stored.configs.find(({ id }) => id === config.id) ?? {};
    const templateDriver = spec?.Templating?.Name ?? undefined;
    if (data != null) return toExportedConfig(config, { data, templateDriver });
    const message = `the content of the config ${config.name} is not stored, so the file refers to it as external`;
    limitations.push({ name: config.name, fields: ['Data'], message });
    return [];
  });
  const cluster = requireCluster(clusters, clusterId);
  return { ...toRunningStack(cluster, { name, services, networks, configs, stored }), limitations };
};
