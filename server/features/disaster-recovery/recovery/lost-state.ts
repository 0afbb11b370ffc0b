// Collects what Skep has stored about a cluster without managers, for the advice and for a rebuild.

import type { Network } from '../../../../protocol/results/networks.ts';
import type { NetworkSpec } from '../../../../shared/service-spec.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { SecretOrConfig } from '../../../swarm/secrets/secret-or-config.ts';
import { getServiceKind, restartsAfterSuccess } from '../../../swarm/services/kinds/service-kind.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { isRunning } from '../../../swarm/tasks/tasks.ts';
import { emptyContent } from '../../../swarm/versions/version.ts';
import type { LastKnownDeps } from '../../deploy/stacks/export/last-known.ts';
import { readStackHistory } from '../../deploy/stacks/history.ts';
import { hasNoReplicas, isScheduledSpec, withoutReplicas } from '../../deploy/stacks/releases/release.ts';
import {
  type DeployedService,
  getStackLabel,
  parseDeployedService,
} from '../../deploy/stacks/stack-state.ts';

/** `obstacle` is null if a rebuild creates the service. Otherwise it is a clause for users. */
export type LostService = DeployedService & {
  tasks: readonly Task[];
  obstacle: string | null;
  isOneShot: boolean;
  /** A one-time service that a scheduler starts. Its spec has 0 replicas, so creating it runs nothing. */
  isScheduled: boolean;
  needsHostAccess: boolean;
};
/** `data` is in base64, and null unless a version has it. */
export type LostFile = SecretOrConfig & { kind: 'SECRET' | 'CONFIG'; data: string | null };

export type LostState = {
  /** Null if the services were never read. */
  observedAt: Date | null;
  hasValues: boolean;
  nodes: ObservedNode[];
  services: LostService[];
  networks: Network[];
  files: LostFile[];
};

/** A migration that failed looks like a server, so a service that may be either must have been running. */
const describeOneShot = (service: CachedService, tasks: readonly Task[]): string | null => {
  const { kind, isCertain, reason } = getServiceKind({ service, tasks });
  if (kind === 'once') return `it is a one-time service: ${reason}`;
  const mayBeOneShot = !isCertain && !restartsAfterSuccess(service) && service.replicas !== 0;
  return mayBeOneShot && !tasks.some(isRunning) ? 'it may be a one-time service, and was not running' : null;
};

const readObjects = async ({ lastKnown, versions }: LastKnownDeps, clusterId: string) => {
  const [secrets, configs, networks] = await Promise.all([
    lastKnown.listObjects<SecretOrConfig>(clusterId, 'SECRET'),
    lastKnown.listObjects<SecretOrConfig>(clusterId, 'CONFIG'),
    lastKnown.listObjects<Network>(clusterId, 'NETWORK'),
  ]);
  const dataById = new Map<string | null, string>();
  const specById = new Map<string | null, NetworkSpec>();
  for (const stack of new Set([...configs, ...networks].flatMap((item) => getStackLabel(item) ?? []))) {
    const history = await readStackHistory(versions, clusterId, stack);
    // Only an earlier version has the config to which a service would roll back.
    for (const version of history.versions) {
      const content = (await history.read(version)) ?? emptyContent;
      for (const { id, data } of content.configs) if (data !== null) dataById.set(id, data);
      for (const { id, spec } of content.networks) if (spec && !specById.has(id)) specById.set(id, spec);
      if (configs.every((config) => getStackLabel(config) !== stack || dataById.has(config.id))) break;
    }
  }
  const detailedById = new Map((await lastKnown.readNetworks(clusterId))?.map((item) => [item.id, item]));
  const withOptions = (network: Network): Network => {
    const [detailed = network, spec] = [detailedById.get(network.id), specById.get(network.id)];
    return detailed.driverOptions || !spec ? detailed : { ...detailed, driverOptions: spec.Options ?? {} };
  };
  const byName = (a: { name: string }, b: { name: string }): number => (a.name < b.name ? -1 : 1);
  return {
    networks: networks.map(withOptions).sort(byName),
    files: [
      ...secrets.map((item): LostFile => ({ ...item, kind: 'SECRET', data: null })).sort(byName),
      ...configs
        .map((item): LostFile => ({ ...item, kind: 'CONFIG', data: dataById.get(item.id) ?? null }))
        .sort(byName),
    ],
  };
};

export const readLostState = async (deps: LastKnownDeps, clusterId: string): Promise<LostState> => {
  const { lastKnown, clusters } = deps;
  const [known, hasValues] = await Promise.all([
    lastKnown.getState(clusterId),
    lastKnown.hasValues(clusterId),
  ]);
  const ids = known?.services(clusterId).map(({ id }) => id) ?? [];
  const services = await mapInSlices(
    await lastKnown.readEngineServices(clusterId, ids),
    (raw): LostService[] => {
      const deployed = parseDeployedService(raw);
      const [service, tasks = []] = [
        known?.service(clusterId, deployed.id),
        known?.tasks(clusterId, deployed.id),
      ];
      if (!service) return [];
      const oneShot = describeOneShot(service, tasks);
      const isOneShot = oneShot !== null;
      // The count that a scheduler has set stays after the run.
      const isScheduled = isOneShot && (hasNoReplicas(deployed.spec) || isScheduledSpec(deployed.spec));
      const obstacle = isScheduled ? null : oneShot;
      return [
        {
          ...deployed,
          ...(isScheduled && { spec: withoutReplicas(deployed.spec), runningTasks: 0 }),
          tasks,
          obstacle: hasValues ? obstacle : 'this server stored no environment values (SKEP_MAX_VERSIONS=0)',
          isOneShot,
          isScheduled,
          needsHostAccess: (raw.Privileged?.length ?? 0) > 0,
        },
      ];
    },
  );
  return {
    observedAt: known?.readAt(clusterId).services ?? null,
    hasValues,
    nodes: await clusters.readStoredNodes(clusterId),
    services: services.flat().sort((a, b) => (a.name < b.name ? -1 : 1)),
    ...(await readObjects(deps, clusterId)),
  };
};
