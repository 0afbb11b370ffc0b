// The GraphQL queries for services.

import { builder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { paginateSorted } from '../../../graphql/pagination.ts';
import { dependsOn } from '../../../graphql/projection.ts';
import { byName, sortedBy } from '../../../platform/order.ts';
import { listClustersInScope } from '../../clusters/find.ts';
import { isInStacks } from '../../clusters/object-rules/stack-scope.ts';
import { ServiceModeEnum } from './enums.ts';
import { ServiceConnection, ServiceRef, type ServiceView } from './swarm-service.ts';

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
const allowStale = 'Answer with what was seen last if the managers cannot be read. `stale` says so.';

/**
 * Checks whether the in-memory state can be used: it is current, or the caller accepts stale data and some
 * exists.
 */
const canServeFromCache = (
  { state, services }: Context,
  clusterId: string,
  acceptsStale: boolean | null | undefined,
): boolean =>
  services.isCurrent(clusterId) || (acceptsStale === true && state.readAt(clusterId).services !== null);

const canSeeService = ({ principals, requester }: Context, service: Pick<ServiceView, 'labels'>): boolean =>
  isInStacks(principals.getStackScope(requester.actor), service);

/** Returns the id if the cluster exists and the caller may see it, and null otherwise. */
const findVisibleClusterId = ({ clusters, scopeOf, requester }: Context, id: string): string | null =>
  listClustersInScope(clusters, scopeOf(requester)).find((cluster) => cluster.id === id)?.id ?? null;

builder.queryFields((t) => ({
  services: t.field({
    type: ServiceConnection,
    nullable: true,
    ...withPermission(
      'cluster:read',
      `The services of a cluster, sorted by name. Null if the cluster does not exist or you may not see it. \`first\`: 1 to 1,000. ${cacheNote}`,
    ),
    extensions: { cost: 500, ...dependsOn('now').extensions },
    args: {
      cluster: t.arg.id({ required: true }),
      filter: t.arg({ type: ServiceFilterInput }),
      ...pageArgs(t.arg),
      allowStale: t.arg.boolean({ description: allowStale }),
    },
    resolve: (_, { cluster, filter, allowStale, ...page }, context) => {
      const clusterId = findVisibleClusterId(context, String(cluster));
      if (clusterId === null) return null;
      const { state, services, clock } = context;
      const toPage = (all: readonly ServiceView[], observedAt: Date | null) => {
        const found = all.filter(
          (service) => matchesServiceFilter(filter, service) && canSeeService(context, service),
        );
        return { ...paginateSorted(found, byName, page), clusterId, observedAt };
      };
      if (canServeFromCache(context, clusterId, allowStale))
        return toPage(state.services(clusterId), state.readAt(clusterId).services);
      return services.all(clusterId).then((all) =>
        toPage(
          sortedBy(all, byName).map((service) => ({ ...service, clusterId })),
          clock.now(),
        ),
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
      allowStale: t.arg.boolean({ description: allowStale }),
    },
    resolve: async (_, { id, cluster, allowStale }, context) => {
      const clusterId = findVisibleClusterId(context, String(cluster));
      if (clusterId === null) return null;
      const useCache = canServeFromCache(context, clusterId, allowStale);
      const cached = useCache ? context.state.service(clusterId, String(id)) : null;
      // A service that is not in the cache may have been created a moment ago.
      const found = cached ?? (await context.services.one(clusterId, String(id)))?.service;
      return found && canSeeService(context, found) ? { ...found, clusterId } : null;
    },
  }),
}));
