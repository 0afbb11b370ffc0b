// Lists what a new swarm would not get back from the exported stacks.
import type { Network } from '../../../protocol/results/networks.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import { getStackName } from '../../swarm/clusters/object-rules/stack-scope.ts';
import type { SecretOrConfig } from '../../swarm/secrets/secret-or-config.ts';
import type { DataTracker } from '../../swarm/services/inventory/tracker.ts';
import type { CachedService } from '../../swarm/services/state.ts';
import type { LastKnownDeps } from '../stacks/export/last-known.ts';
import { readNewestContent } from '../stacks/export/newest-content.ts';
import { getStackLabel } from '../stacks/stack-state.ts';

export const lossKinds = {
  SECRET: 'Values of secrets, which Skep never stores',
  CONFIG: 'Contents of configs that the export lacks',
  SERVICE: 'Services that no exported stack has',
  NETWORK: 'Networks that belong to no stack',
  NODE_LABEL: 'Node labels',
  LOCAL_DATA: 'Volumes and bind mounts on the lost managers, which a copy of the swarm’s state lacks too',
} as const;
export type Loss = { kind: keyof typeof lossKinds; names: string[] };
export type LossDeps = LastKnownDeps & { dataTracker: DataTracker };

/** Without environment values, a stack file would be wrong. */
export const listExportableStacks = async (
  { lastKnown }: LastKnownDeps,
  clusterId: string,
  services: readonly CachedService[],
  hasManager: boolean,
): Promise<string[]> =>
  hasManager || (await lastKnown.hasValues(clusterId))
    ? [...new Set(services.flatMap((service) => getStackName(service) ?? []))].sort()
    : [];

export const listLosses = async (
  deps: LossDeps,
  { id: clusterId, nodes }: Cluster,
  services: readonly CachedService[],
  { hasManager, withConfigs }: { hasManager: boolean; withConfigs: boolean },
): Promise<Loss[]> => {
  const { lastKnown, versions, dataTracker } = deps;
  const stacks = new Set(await listExportableStacks(deps, clusterId, services, hasManager));
  const isExported = (stack: string | null): boolean => stack !== null && stacks.has(stack);
  const storedConfigs = new Set<string | null>();
  for (const stack of stacks)
    for (const { id, data } of (await readNewestContent(versions, clusterId, stack)).configs)
      if (data !== null) storedConfigs.add(id);
  const [secrets, configs, networks] = await Promise.all([
    lastKnown.listObjects<SecretOrConfig>(clusterId, 'SECRET'),
    lastKnown.listObjects<SecretOrConfig>(clusterId, 'CONFIG'),
    lastKnown.listObjects<Network>(clusterId, 'NETWORK'),
  ]);
  const toNames = (items: readonly { name: string }[]): string[] => items.map(({ name }) => name);
  const namesByKind: Record<Loss['kind'], string[]> = {
    SECRET: toNames(secrets),
    CONFIG: toNames(
      configs.filter(
        (item) =>
          !(withConfigs && isExported(getStackLabel(item)) && (hasManager || storedConfigs.has(item.id))),
      ),
    ),
    SERVICE: toNames(services.filter((service) => !isExported(getStackName(service)))),
    NETWORK: toNames(networks.filter((network) => !network.ingress && !isExported(getStackLabel(network)))),
    NODE_LABEL: [...nodes.values()].flatMap(({ hostname, labels }) =>
      Object.entries(labels).map(([key, value]) => `${key}=${value} on ${hostname}`),
    ),
    LOCAL_DATA: [...nodes.values()]
      .filter(({ managerStatus }) => !hasManager && managerStatus)
      .flatMap(({ id }) => dataTracker.listStoredData(id))
      .map(({ source, hostname }) => `${source} on ${hostname}`),
  };
  return (Object.keys(lossKinds) as Loss['kind'][])
    .map((kind) => ({ kind, names: [...new Set(namesByKind[kind])].sort() }))
    .filter(({ names }) => names.length > 0);
};
