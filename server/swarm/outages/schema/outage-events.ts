// The deprecated query that lists when nodes were marked Down and came back.
import { builder, keysetArgs, withPermission } from '../../../graphql/builder.ts';
import { paginateByKeyset } from '../../../graphql/pagination.ts';
import type { ObservedNode } from '../../clusters/cluster.ts';
import { listClustersInScope } from '../../clusters/find.ts';
import { listVisibleClusterIds } from './periods.ts';

type OutageEvent = { seq: number; at: Date; node: Pick<ObservedNode, 'id' | 'hostname' | 'status'> };

const OutageEventRef = builder.objectRef<OutageEvent>('OutageEvent').implement({
  description: 'A node went down or came back.',
  fields: (t) => ({
    at: t.expose('at', { type: 'DateTime', description: 'When Skep saw it.' }),
    nodeId: t.id({ resolve: ({ node }) => node.id }),
    hostname: t.string({ resolve: ({ node }) => node.hostname }),
    isDown: t.boolean({ resolve: ({ node }) => node.status.state === 'DOWN' }),
  }),
});
const OutageEventConnection = builder.connectionObject({
  type: OutageEventRef,
  name: 'OutageEventConnection',
});

/** Changes between READY and UNKNOWN are left out, because every election of a leader causes them. */
const changePatterns = [
  ...['READY', 'UNKNOWN', 'DISCONNECTED'].map((old) => ({ old, new: 'DOWN' })),
  ...['READY', 'UNKNOWN'].map((state) => ({ old: 'DOWN', new: state })),
].map((values) => JSON.stringify({ path: 'status.state', ...values }));

const isSeq = (value: unknown): value is number => typeof value === 'number' && value === (value | 0);

builder.queryField('outageEvents', (t) =>
  t.field({
    type: OutageEventConnection,
    ...withPermission(
      'cluster:read',
      'When nodes went down and came back, newest first, as far as the newest 100,000 events of all kinds reach. `first` or `last`: 0 to 100, default 50.',
    ),
    deprecationReason:
      'Use `outages`. These events include planned departures, and lack the outages that Docker did not mark as Down.',
    extensions: { cost: 500 },
    args: {
      cluster: t.arg.id({ description: 'Default: all clusters that you can see.' }),
      nodeId: t.arg.id(),
      from: t.arg({ type: 'DateTime' }),
      to: t.arg({ type: 'DateTime', description: 'Exclusive.' }),
      ...keysetArgs(t.arg),
    },
    resolve: (_, { cluster, nodeId, from, to, ...page }, context) =>
      paginateByKeyset(
        page,
        100,
        ({ seq }: OutageEvent) => seq,
        isSeq,
        async ({ above, below, order, take }) => {
          const rows = await context.db.read.event.findMany({
            where: {
              topic: 'NODE',
              clusterId: {
                in: listClustersInScope(context.clusters, listVisibleClusterIds(context, cluster)).map(
                  ({ id }) => id,
                ),
              },
              ...(nodeId != null && { subjectId: nodeId }),
              seq: { ...(above !== null && { gt: above }), ...(below !== null && { lt: below }) },
              at: { ...(from && { gte: from }), ...(to && { lt: to }) },
              OR: changePatterns.map((contains) => ({ changesJson: { contains } })),
            },
            orderBy: { seq: order },
            take,
          });
          return rows.map(({ seq, at, afterJson }) => ({ seq, at, node: JSON.parse(afterJson) }));
        },
      ),
  }),
);
