// The GraphQL queries for secrets and configs.

import { builder, type FieldArgBuilder, pageArgs, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { type PageArgs, paginateSorted } from '../../../graphql/pagination.ts';
import { sortedBy } from '../../../platform/order.ts';
import { filterByStackScope } from '../../clusters/object-rules/stack-scope.ts';
import { listQueriedClusters } from '../../clusters/query-scope.ts';
import { readSecretsOrConfigs, type SecretOrConfigKind } from '../secret-or-config.ts';
import { ConfigConnection, SecretConnection, type SecretOrConfigView } from './secret-or-config.ts';

type ListArgs = PageArgs & { cluster?: string | null | undefined; text?: string | null | undefined };

const listSecretsOrConfigs = async (
  context: Context,
  kind: SecretOrConfigKind,
  { cluster, text, ...page }: ListArgs,
) => {
  const order = { getKey: ({ object }: SecretOrConfigView) => object.name, descending: false };
  const all = await Promise.all(
    listQueriedClusters(context, cluster).map(async ({ id: clusterId }) => {
      const { kept, services } = await readSecretsOrConfigs(context, kind, clusterId);
      return kept.map((object) => ({ id: object.id, clusterId, object, services }));
    }),
  );
  const search = (text ?? '').toLowerCase();
  const visible = filterByStackScope(context, all.flat(), ({ object }) => object.labels);
  const matching = visible.filter(({ object }) => object.name.toLowerCase().includes(search));
  return paginateSorted(sortedBy(matching, order), order, page);
};

const describeListField = (subject: string) =>
  withPermission(
    'cluster:read',
    `${subject} without their values, sorted by name, read live from a manager. \`first\`: 0 to 1,000. CLUSTER_UNREACHABLE: no manager can be reached.`,
  );
const listArgs = (arg: FieldArgBuilder) => ({
  cluster: arg.id({
    description: 'Default: all clusters that you can see. If one cannot be read, the query fails.',
  }),
  text: arg.string({ description: 'Part of the name. Ignores case.' }),
  ...pageArgs(arg),
});

builder.queryFields((t) => ({
  secrets: t.field({
    type: SecretConnection,
    ...describeListField('Swarm secrets'),
    extensions: { cost: 500 },
    args: listArgs(t.arg),
    resolve: (_, input, context) => listSecretsOrConfigs(context, 'SECRET', input),
  }),
  configs: t.field({
    type: ConfigConnection,
    ...describeListField('Swarm configs'),
    extensions: { cost: 500 },
    args: listArgs(t.arg),
    resolve: (_, input, context) => listSecretsOrConfigs(context, 'CONFIG', input),
  }),
}));
