// The Watcher type: which host a cluster is read through, and how old the data is.
import { builder, withPermission } from '../../../graphql/builder.ts';
import { findVisibleHost, HostRef } from '../../../hosts/schema/host.ts';
import { type Cluster, isStale } from '../cluster.ts';

export const WatcherRef = builder.objectRef<Cluster>('Watcher').implement({
  description: 'Which host Skep reads the cluster through, and how current the data is.',
  fields: (t) => ({
    host: t.field({
      type: HostRef,
      nullable: true,
      ...withPermission('host:read', 'The host that answered last. Null if none has, or you may not see it.'),
      resolve: ({ watchedThrough }, _, context) => findVisibleHost(watchedThrough, context),
    }),
    observedAt: t.expose('observedAt', {
      type: 'DateTime',
      nullable: true,
      description: 'When the last successful read began. Null if never read.',
    }),
    stale: t.boolean({
      description: 'The last read failed or could not be stored, so the data may be out of date.',
      resolve: isStale,
    }),
    trouble: t.string({
      nullable: true,
      description: 'Why the data is stale.',
      resolve: ({ readError, unrecordedSince }) =>
        unrecordedSince ? 'the server cannot write to its database' : (readError?.message ?? null),
    }),
  }),
});
