// The GraphQL queries for services.

import { builder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { paginateSorted } from '../../../graphql/pagination.ts';
import { dependsOn } from '../../../graphql/projection.ts';
import { byName, sortedBy } from '../../../platform/order.ts';
import { listClustersInScope } from '../../clusters/find.ts';
import { isInStacks } from '../../clusters/object-rules/stack-scope.ts';
import type { SwarmState } from '../state.ts';
import { ServiceModeEnum } from './enums.ts';
import { listStaleServices, ServiceConnection, ServiceRef, type ServiceView } from './swarm-service.ts';

const ServiceLabelFilterInput = builder.inputType('ServiceLabelFilter', {
  description: 'Matches a service label by its key, and optionally its value.',
  fields: (t) => ({
    key: t.string({ required: true }),
    value: t.string({ description: 'Null: any value.' }),
  }),
});
export const ServiceFilterInput = builder.inputType('ServiceFilter', {
  description: 'All conditions must match.',
  fields: (t) => ({
    ids: t.idList(),
    name: t.string({ description: 'Part of the name. Ignores case.' }),
    label: t.field({ type: ServiceLabelFilterInput, description: 'A label of the service.' }),
    mode: t.field({ type: [ServiceModeEnum] }),
  }),
});

type ServiceFilter = typeof ServiceFilterInput.$inferInput;

/** Checks whether a service meets every condition of the filter. */
export const matchesServiceFilter = (
  filter: ServiceFilter | null | undefined,
  { id, name, mode, labels }: Pick<ServiceView, 'id' | 'name' | 'mode' | 'labels'>,
): boolean => {
  const nameFilter = filter?.name?.toLowerCase();
  const label = filter?.label;
  return (
    (filter?.ids == null || filter.ids.includes(id)) &&
    (nameFilter == null || name.toLowerCase().includes(nameFilter)) &&
    (filter?.mode == null || filter.mode.includes(mode)) &&
    (label == null ||
      labels.some(({ key, value }) => key === label.key && (label.value == null || value === label.value)))
  );
};

const cacheNote =
  'Answered from memory, which follows the cluster. While the managers cannot be read, it fails unless you set `allowStale`. Codes: CLUSTER_UNREACHABLE, NO_SUITABLE_MANAGER, NOT_ALLOWED (the agent does not allow services), and the engine’s.';
export const allowStaleDescription =
  'Answer with what was seen last if the managers cannot be read, also after a restart of the server. `stale` says so.';

/** Returns the stale result from memory at once. After a restart, the managers are tried before the database. */
const readAllowingStale = <Result>(
  { state, lastKnown }: Context,
  clusterId: string,
  readLive: () => Promise<Result>,
  readStale: (known: SwarmState) => Result | Promise<Result>,
): Result | Promise<Result> =>
  state.readAt(clusterId).services === null
    ? lastKnown.readWithFallback(clusterId, readLive, readStale)
    : readStale(state);

const canSeeService = (
  { principals, requester }: Context,
  service: Pick<ServiceView, 'labels' | 'clusterId'>,
): boolean =>
  isInStacks(principals.getStackScope(requester.actor, 'cluster:read', service.clusterId), service);

/** Returns the id if the cluster exists and the caller may see it, and null otherwise. */
const findVisibleClusterId = ({ clusters, scopeOf, requester }: Context, id: string): string | null =>
  listClustersInScope(clusters, scopeOf(requester)).find((cluster) => cluster.id === id)?.id ?? null;

const findVisibleService = async (
  context: Context,
  clusterId: string,
  id: string,
  allowStale: boolean,
): Promise<ServiceView | null> => {
  const { services, state } = context;
  const readLive = async (): Promise<ServiceView | null> => {
    const found = await services.one(clusterId, id);
    return found && { ...found.service, clusterId };
  };
  // A service that is not in the cache may have been created a moment ago.
  const find = (): ServiceView | Promise<ServiceView | null> | null => {
    if (services.isCurrent(clusterId)) return state.service(clusterId, id) ?? readLive();
    if (!allowStale) return readLive();
    return readAllowingStale<ServiceView | null>(context, clusterId, readLive, (staleState) => {
      const cached = staleState.service(clusterId, id);
      // The error must not reveal to a key for stacks which other services exist.
      return cached && canSeeService(context, cached) ? { ...cached, staleState } : readLive();
    });
  };
  const found = await find();
  return found && canSeeService(context, found) ? found : null;
};

/** Finds the service of an event. The engine is not asked about one that an up-to-date cache lacks: it was removed. */
export const findCurrentService = async (
  context: Context,
  clusterId: string,
  id: string,
): Promise<ServiceView | null> =>
  context.services.isCurrent(clusterId) && !context.state.service(clusterId, id)
    ? null
    : findVisibleService(context, clusterId, id, true);

builder.queryFields((t) => ({
  services: t.field({
    type: ServiceConnection,
    nullable: true,
    ...withPermission(
      'cluster:read',
      `The services of a cluster, sorted by name. Null if the cluster does not exist or you may not see it. \`first\`: 0 to 1,000. ${cacheNote}`,
    ),
    extensions: { cost: 500, ...dependsOn('now').extensions },
    args: {
      cluster: t.arg.id({ required: true }),
      filter: t.arg({ type: ServiceFilterInput }),
      ...pageArgs(t.arg),
      allowStale: t.arg.boolean({ description: allowStaleDescription }),
    },
    resolve: (_, { cluster, filter, allowStale, ...page }, context) => {
      const clusterId = findVisibleClusterId(context, String(cluster));
      if (clusterId === null) return null;
      const { state, services, clock } = context;
      const toPage = (all: readonly ServiceView[], observedAt: Date | null, isStale = false) => {
        const stacks = context.principals.getStackScope(context.requester.actor, 'cluster:read', clusterId);
        const found = all.filter(
          (service) => matchesServiceFilter(filter, service) && isInStacks(stacks, service),
        );
        return { ...paginateSorted(found, byName, page), clusterId, observedAt, isStale };
      };
      if (services.isCurrent(clusterId))
        return toPage(state.services(clusterId), state.readAt(clusterId).services);
      const readLive = async () =>
        toPage(
          sortedBy(await services.all(clusterId), byName).map((service) => ({ ...service, clusterId })),
          clock.now(),
        );
      if (!allowStale) return readLive();
      return readAllowingStale(context, clusterId, readLive, (known) =>
        toPage(listStaleServices(known, clusterId), known.readAt(clusterId).services, true),
      );
    },
  }),
  service: t.field({
    type: ServiceRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      `One service, by id or exact name. Null if it or the cluster does not exist, or you may not see the cluster. ${cacheNote}`,
    ),
    extensions: { cost: 500 },
    args: {
      id: t.arg.id({ required: true }),
      cluster: t.arg.id({ required: true }),
      allowStale: t.arg.boolean({ description: allowStaleDescription }),
    },
    resolve: (_, { id, cluster, allowStale }, context) => {
      const clusterId = findVisibleClusterId(context, String(cluster));
      if (clusterId === null) return null;
      return findVisibleService(context, clusterId, String(id), allowStale === true);
    },
  }),
}));
