// What is there of what a fleet document speaks of: read live, in the caller's scope.

import type { Network } from '../../../protocol/results/networks.ts';
import { hints } from '../../../shared/hints.ts';
import type { Requester } from '../../audit/actor.ts';
import { inScope } from '../../hosts/actions.ts';
import type { Host } from '../../hosts/host.ts';
import { Failure } from '../../platform/failure.ts';
import type { Cluster } from '../../swarm/clusters/cluster.ts';
import { listClustersInScope } from '../../swarm/clusters/find.ts';
import type { NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import type { ReadCluster } from '../../swarm/clusters/observe/read.ts';
import { readNetworks } from '../../swarm/networks/network.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import type { StacksDeps } from '../stacks/checks.ts';
import type { ParseStack } from '../stacks/source.ts';
import { compareStacks, type StackComparison } from './compare-stacks.ts';
import type { FleetDocument } from './document.ts';
import type { StackFiles } from './stack-files.ts';

export type FleetState = {
  /** Null: it is not there yet. */
  cluster: Pick<Cluster, 'id' | 'name'> | null;
  nodes: readonly NodeObservation[];
  /** Those that may be named, by name. */
  hosts: readonly Host[];
  /** Null: not read, since the document speaks of none. */
  networks: readonly Network[] | null;
  services: readonly Service[] | null;
  stacks: readonly StackComparison[];
};

export type FleetDeps = StacksDeps & { read: ReadCluster; parseStack: ParseStack };

/** Docker's ids: nobody calls a cluster so. */
const isId = (ref: string): boolean => /^[a-z0-9]{25}$/.test(ref);

/** In any letter case: DEMO is no second cluster beside demo. Null: to be made; undefined: an id that is unknown or out of scope. */
export const clusterNamed = (
  { clusters, scopeOf }: Pick<FleetDeps, 'clusters' | 'scopeOf'>,
  ref: string,
  requester: Requester,
): Cluster | null | undefined => {
  const present = listClustersInScope(clusters, scopeOf(requester)).filter(({ dissolvedAt }) => !dissolvedAt);
  const found = present.find(({ id }) => id === ref) ?? present.find(({ name }) => name === ref);
  if (found) return found;
  const alike = present.filter(({ name }) => name.toLowerCase() === ref.toLowerCase());
  if (alike.length > 1)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${ref} matches several clusters: ${alike.map(({ id, name }) => `${name} (${id})`).join(', ')}`,
      'use the exact name or the id',
    );
  return alike[0] ?? (isId(ref) ? undefined : null);
};

/** @throws Failure CLUSTER_UNREACHABLE, NO_LEADER, NOT_ALLOWED …, of the first read that fails */
export const readFleet = async (
  deps: FleetDeps,
  document: FleetDocument,
  requester: Requester,
  files: StackFiles | null,
): Promise<FleetState> => {
  const cluster = clusterNamed(deps, document.cluster, requester);
  if (cluster === undefined)
    throw new Failure('NOT_FOUND', `no cluster ${document.cluster}`, hints.listClusters.api);
  const scope = deps.scopeOf(requester);
  const hosts = () => deps.hosts.sorted().filter((host) => host.status !== 'REVOKED' && inScope(host, scope));
  const stacksOf = (services: readonly Service[] | null): Promise<StackComparison[]> =>
    compareStacks(deps, requester, cluster?.id ?? null, document.stacks, services ?? [], files);
  if (!cluster)
    return {
      cluster: null,
      nodes: [],
      hosts: hosts(),
      networks: null,
      services: null,
      stacks: await stacksOf(null),
    };
  const withNetworks =
    document.networks.length > 0 || document.services.some(({ wanted }) => wanted.networks !== null);
  const [{ nodes }, networks, services] = await Promise.all([
    deps.read.fresh(cluster.id),
    withNetworks ? readNetworks(deps, cluster.id) : null,
    document.services.length + document.stacks.length > 0 ? deps.services.all(cluster.id) : null,
  ]);
  const stacks = await stacksOf(services);
  return { cluster, nodes, hosts: hosts(), networks: networks?.networks ?? null, services, stacks };
};
