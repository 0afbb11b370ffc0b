// Reads the live state that a fleet document is compared with, limited to the caller's scope.

import type { Network } from '../../../../protocol/results/networks.ts';
import type { Requester } from '../../../audit/actor.ts';
import { isHostInScope } from '../../../hosts/actions.ts';
import { listCopies } from '../../../hosts/copies.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { listClustersInScope } from '../../../swarm/clusters/find.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { ClusterReader } from '../../../swarm/clusters/observe/read.ts';
import { readNetworks } from '../../../swarm/networks/network.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { toServiceSubject } from '../../../swarm/versions/service-state.ts';
import { withConcurrencyLimits } from '../../deploy/stacks/concurrency.ts';
import type { StacksDeps } from '../../deploy/stacks/plan/checks.ts';
import type { ParseStack } from '../../deploy/stacks/source.ts';
import { compareStacks, type StackComparison } from './compare-stacks.ts';
import type { FleetDocument } from './document.ts';
import type { PlanOptions } from './fleet-plan.ts';
import type { StackFiles } from './stack-files.ts';
import { findUnfinishedRollouts, type UnfinishedRollout } from './unfinished-rollouts.ts';

export type FleetState = {
  /** Null if the cluster does not exist yet. */
  cluster: Pick<Cluster, 'id' | 'name'> | null;
  nodes: readonly NodeObservation[];
  /** The nodes that several hosts report. */
  copiedNodeIds: ReadonlySet<string>;
  /** The hosts that the document may reference, sorted by name. */
  hosts: readonly Host[];
  /** Null if they were not read, because the document does not need them. */
  networks: readonly Network[] | null;
  services: readonly Service[] | null;
  stacks: readonly StackComparison[];
  /** Those of the document's `services`. */
  rollouts: readonly UnfinishedRollout[];
};

export type FleetDeps = StacksDeps & { read: ClusterReader; parseStack: ParseStack };

/** Matches the format of Docker's ids, which is unlikely to be a cluster name. */
const isDockerId = (ref: string): boolean => /^[a-z0-9]{25}$/.test(ref);

/**
 * Falls back to a case-insensitive match, so that DEMO does not create a second cluster next to demo.
 * @returns null if the cluster must be created, or undefined for an id that is unknown or out of scope.
 */
export const findFleetCluster = (
  { clusters, scopeOf }: Pick<FleetDeps, 'clusters' | 'scopeOf'>,
  ref: string,
  requester: Requester,
): Cluster | null | undefined => {
  const activeClusters = listClustersInScope(clusters, scopeOf(requester)).filter(
    ({ dissolvedAt }) => !dissolvedAt,
  );
  const found =
    activeClusters.find(({ id }) => id === ref) ?? activeClusters.find(({ name }) => name === ref);
  if (found) return found;
  const caseInsensitiveMatches = activeClusters.filter(
    ({ name }) => name.toLowerCase() === ref.toLowerCase(),
  );
  if (caseInsensitiveMatches.length > 1)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${ref} matches several clusters: ${caseInsensitiveMatches.map(({ id, name }) => `${name} (${id})`).join(', ')}`,
      'use the exact name or the id',
    );
  return caseInsensitiveMatches[0] ?? (isDockerId(ref) ? undefined : null);
};

/** @throws Failure of the first read that fails, such as CLUSTER_UNREACHABLE, NO_LEADER or NOT_ALLOWED. */
export const readFleetState = async (
  unlimitedDeps: FleetDeps,
  document: FleetDocument,
  requester: Requester,
  files: StackFiles | null,
  options: PlanOptions,
): Promise<FleetState> => {
  const deps = withConcurrencyLimits(unlimitedDeps);
  const cluster = findFleetCluster(deps, document.cluster, requester);
  if (cluster === undefined)
    throw new Failure('NOT_FOUND', `no cluster ${document.cluster}`, remedies.listClusters);
  const scope = deps.scopeOf(requester);
  const listHosts = () =>
    deps.hosts.sorted().filter((host) => host.status !== 'REVOKED' && isHostInScope(host, scope));
  const compareDeclaredStacks = (services: readonly Service[] | null): Promise<StackComparison[]> =>
    compareStacks(deps, requester, cluster?.id ?? null, document.stacks, services ?? [], files, options);
  if (!cluster)
    return {
      cluster: null,
      nodes: [],
      copiedNodeIds: new Set(),
      hosts: listHosts(),
      networks: null,
      services: null,
      rollouts: [],
      stacks: await compareDeclaredStacks(null),
    };
  const needsNetworks =
    document.networks.length > 0 || document.services.some(({ desired }) => desired.networks !== null);
  const [{ nodes }, networks, services] = await Promise.all([
    deps.read.fresh(cluster.id),
    needsNetworks ? readNetworks(deps, cluster.id) : null,
    document.services.length + document.stacks.length > 0 ? deps.services.all(cluster.id) : null,
  ]);
  const stacks = await compareDeclaredStacks(services);
  const checkedNames = new Set(options.specsOnly ? [] : document.services.map(({ name }) => name));
  const rollouts = await Promise.all(
    (services ?? [])
      .filter(({ name }) => checkedNames.has(name))
      .map((service) => findUnfinishedRollouts(deps, toServiceSubject(cluster.id, service.name), [service])),
  );
  return {
    cluster,
    nodes,
    copiedNodeIds: new Set(nodes.flatMap(({ id }) => (listCopies(deps.hosts, id).length > 0 ? [id] : []))),
    hosts: listHosts(),
    networks: networks?.networks ?? null,
    services,
    stacks,
    rollouts: rollouts.flat(),
  };
};
