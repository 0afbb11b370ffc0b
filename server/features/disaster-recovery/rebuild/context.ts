// Reads everything that a rebuild is planned from: the stored state of the lost cluster, and the new one as it is now.
import type { Network } from '../../../../protocol/results/networks.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getWritableCluster, requireCluster } from '../../../swarm/clusters/find.ts';
import { queryManager } from '../../../swarm/clusters/managers/query-manager.ts';
import type { SwarmObservation } from '../../../swarm/clusters/observe/observation.ts';
import { readSecretsOrConfigs, type SecretOrConfig } from '../../../swarm/secrets/secret-or-config.ts';
import { getReferencedIds } from '../../deploy/stacks/references.ts';
import { type DeployedService, parseDeployedService } from '../../deploy/stacks/stack-state.ts';
import { type LostService, type LostState, readLostState } from '../recovery/lost-state.ts';
import type { RebuildDeps } from './deps.ts';
import type { FileValues, RebuildOptions } from './input.ts';
import { type FutureNode, listFutureNodes, listMachines, type Machine } from './machines.ts';

export type RebuildContext = {
  options: RebuildOptions;
  values: FileValues;
  from: Cluster;
  into: Cluster;
  lost: LostState;
  current: {
    swarm: SwarmObservation;
    services: DeployedService[];
    networks: Network[];
    files: Record<'SECRET' | 'CONFIG', SecretOrConfig[]>;
  };
  machines: Machine[];
  nodes: FutureNode[];
  /** The new id for each old id of a node, service, network, secret or config that exists by now. */
  newIds: ReadonlyMap<string, string>;
};

type Named = { id: string; name: string };

const pairIds = (old: readonly Named[], current: readonly Named[]): [string, string][] => {
  const idByName = new Map(current.map(({ id, name }) => [name, id]));
  return old.flatMap(({ id, name }): [string, string][] => {
    const newId = idByName.get(name);
    return newId === undefined ? [] : [[id, newId]];
  });
};

/** Replaces only strings that are an id as a whole. */
export const replaceIds = <Value>(json: string, newIds: RebuildContext['newIds']): Value =>
  JSON.parse(json, (_, value) => (typeof value === 'string' ? (newIds.get(value) ?? value) : value));

/** No running task has the secrets of a scheduled service, so a missing value must not hold up the other services. */
const withFileObstacle = (
  service: LostService,
  { lost, values, newIds }: Pick<RebuildContext, 'lost' | 'values' | 'newIds'>,
): LostService => {
  if (!service.isScheduled || service.obstacle !== null) return service;
  const usedIds = getReferencedIds(service.spec);
  const missing = lost.files.find(
    ({ id, kind, name, data }) =>
      usedIds.includes(id) && data === null && !newIds.has(id) && !values[kind].has(name),
  );
  return missing
    ? { ...service, obstacle: `Skep has no value for the ${missing.kind.toLowerCase()} ${missing.name}` }
    : service;
};

/** @throws Failure if the new cluster cannot be read or changed. */
export const readContext = async (
  deps: RebuildDeps,
  options: RebuildOptions,
  values: FileValues,
): Promise<RebuildContext> => {
  const [from, into] = [
    requireCluster(deps.clusters, options.cluster),
    getWritableCluster(deps, options.into),
  ];
  const [lost, { swarm, nodes: newNodes }, read, { networks }, secrets, configs] = await Promise.all([
    readLostState(deps, from.id),
    deps.read.fresh(into.id),
    queryManager(deps, into.id, { kind: 'ReadServices', ofService: null }),
    queryManager(deps, into.id, { kind: 'ReadNetworks', withoutServices: true, withOptions: true }),
    readSecretsOrConfigs(deps, 'SECRET', into.id, true),
    readSecretsOrConfigs(deps, 'CONFIG', into.id, true),
  ]);
  const services = read.services.map(parseDeployedService);
  const files = { SECRET: secrets.kept, CONFIG: configs.kept };
  const machines = listMachines(deps.hosts, lost.nodes, newNodes);
  const nodes = listFutureNodes(deps.hosts, machines, newNodes);
  const newIds = new Map([
    ...nodes.flatMap(({ id, predecessor }) => (predecessor ? [[predecessor.id, id] as const] : [])),
    ...pairIds(lost.services, services),
    ...pairIds(lost.networks, networks),
    ...(['SECRET', 'CONFIG'] as const).flatMap((kind) =>
      pairIds(
        lost.files.filter((file) => file.kind === kind),
        files[kind],
      ),
    ),
  ]);
  return {
    options,
    values,
    from,
    into,
    lost: {
      ...lost,
      services: lost.services.map((service) => withFileObstacle(service, { lost, values, newIds })),
    },
    current: { swarm, services, networks, files },
    machines,
    nodes,
    newIds,
  };
};
