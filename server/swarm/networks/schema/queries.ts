// Queries of networks.

import type { Network } from '../../../../protocol/results/networks.ts';
import { builder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { paginateSorted } from '../../../graphql/pagination.ts';
import { byName, sortedBy } from '../../../platform/order.ts';
import { filterByStackScope } from '../../clusters/object-rules/stack-scope.ts';
import { listQueriedClusters } from '../../clusters/query-scope.ts';
import { readNetworks } from '../network.ts';
import { NetworkConnection, NetworkRef, type NetworkView } from './network.ts';

const NetworkFilterInput = builder.inputType('NetworkFilter', {
  description: 'All conditions must match.',
  fields: (t) => ({
    text: t.string({ description: 'Part of the name. Ignores case.' }),
    encrypted: t.boolean(),
    attachable: t.boolean(),
    ingress: t.boolean(),
  }),
});

type Filter = typeof NetworkFilterInput.$inferInput;

const matchesFilter = ({ text, ...flags }: Filter, network: Network): boolean =>
  (text == null || network.name.toLowerCase().includes(text.toLowerCase())) &&
  (['encrypted', 'attachable', 'ingress'] as const).every(
    (flag) => flags[flag] == null || flags[flag] === network[flag],
  );

const clusterArgDescription =
  'Default: all clusters that you can see. If one cannot be read, the query fails.';

const readVisibleNetworks = async (
  context: Context,
  cluster: string | null | undefined,
): Promise<NetworkView[]> => {
  const all = await Promise.all(
    listQueriedClusters(context, cluster).map(async ({ id: clusterId }) => {
      const { networks, services } = await readNetworks(context, clusterId);
      return networks.map((network) => ({ ...network, clusterId, services }));
    }),
  );
  return filterByStackScope(context, all.flat(), ({ labels }) => labels);
};

builder.queryFields((t) => ({
  networks: t.field({
    type: NetworkConnection,
    ...withPermission(
      'cluster:read',
      'Networks, sorted by name, read live from a manager. `first`: 0 to 1,000. CLUSTER_UNREACHABLE: no manager can be reached.',
    ),
    extensions: { cost: 500 },
    args: {
      cluster: t.arg.id({ description: clusterArgDescription }),
      filter: t.arg({ type: NetworkFilterInput }),
      ...pageArgs(t.arg),
    },
    resolve: async (_, { cluster, filter, ...page }, context) => {
      const found = (await readVisibleNetworks(context, cluster)).filter(
        (network) => !filter || matchesFilter(filter, network),
      );
      return paginateSorted(sortedBy(found, byName), byName, page);
    },
  }),
  network: t.field({
    type: NetworkRef,
    nullable: true,
    ...withPermission(
      'cluster:read',
      'One network, read live. Null if it does not exist or you may not see it.',
    ),
    extensions: { cost: 500 },
    args: { id: t.arg.id({ required: true }), cluster: t.arg.id({ description: clusterArgDescription }) },
    resolve: async (_, { id, cluster }, context) =>
      (await readVisibleNetworks(context, cluster)).find((network) => network.id === id) ?? null,
  }),
}));
