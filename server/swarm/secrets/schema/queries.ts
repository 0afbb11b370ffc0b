// Queries of secrets and configs.

import { builder, type FieldArgBuilder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { type PageArgs, paginateSorted } from '../../../graphql/pagination.ts';
import { sortedBy } from '../../../platform/order.ts';
import { filterByStackScope } from '../../clusters/object-rules/stack-scope.ts';
import { listQueriedClusters } from '../../clusters/query-scope.ts';
import { type KeptKind, readKept } from '../secret-or-config.ts';
import { ConfigConnection, SecretConnection, type SecretOrConfigView } from './secret-or-config.ts';

type Args = PageArgs & { cluster?: string | null | undefined; text?: string | null | undefined };

const pageOfKept = async (context: Context, kind: KeptKind, { cluster, text, ...page }: Args) => {
  const order = { getKey: ({ object }: SecretOrConfigView) => object.name, descending: false };
  const all = await Promise.all(
    listQueriedClusters(context, cluster).map(async ({ id: clusterId }) => {
      const { kept, services } = await readKept(context, kind, clusterId);
      return kept.map((each) => ({ id: each.id, clusterId, object: each, services }));
    }),
  );
  const wanted = (text ?? '').toLowerCase();
  const seen = filterByStackScope(context, all.flat(), ({ object }) => object.labels);
  const found = seen.filter(({ object }) => object.name.toLowerCase().includes(wanted));
  return paginateSorted(sortedBy(found, order), order, page);
};

const described = (what: string) =>
  withPermission(
    'cluster:read',
    `${what} without their values, sorted by name, read live from a manager. \`first\`: 1 to 1,000. CLUSTER_UNREACHABLE: no manager can be reached.`,
  );
const args = (arg: FieldArgBuilder) => ({
  cluster: arg.id({
    description: 'Default: all clusters that you can see. If one cannot be read, the query fails.',
  }),
  text: arg.string({ description: 'Part of the name. Ignores case.' }),
  ...pageArgs(arg),
});

builder.queryFields((t) => ({
  secrets: t.field({
    type: SecretConnection,
    ...described('Swarm secrets'),
    extensions: { cost: 500 },
    args: args(t.arg),
    resolve: (_, asked, context) => pageOfKept(context, 'SECRET', asked),
  }),
  configs: t.field({
    type: ConfigConnection,
    ...described('Swarm configs'),
    extensions: { cost: 500 },
    args: args(t.arg),
    resolve: (_, asked, context) => pageOfKept(context, 'CONFIG', asked),
  }),
}));
