// Adds the staleness of its services to the GraphQL type of a cluster.
import { builder } from '../../../graphql/builder.ts';
import { getStaleSince } from '../../clusters/cluster.ts';
import { ClusterRef } from '../../clusters/schema/cluster.ts';

builder.objectField(ClusterRef, 'servicesStaleSince', (t) =>
  t.field({
    type: 'DateTime',
    nullable: true,
    description:
      'Like `staleSince`, but also set while only the services cannot be read, after an earlier read.',
    resolve: (cluster, _, { clusters, services, state }) =>
      getStaleSince(cluster) ??
      (clusters.find(cluster.id) && !services.isCurrent(cluster.id)
        ? state.readAt(cluster.id).services
        : null),
  }),
);
