// The clusterChanged subscription.

import { builder } from '../../../graphql/builder.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
} from '../../../operations/schema/events.ts';
import type { ClusterScalars } from '../cluster.ts';
import { ClusterRef } from './cluster.ts';
import { ClusterStateEnum } from './enums.ts';
import { ClusterFilter, matchesClusterFilter } from './filter.ts';
import { findVisibleCluster } from './queries.ts';

const ClusterEvent = builder.objectRef<ChangeEvent & { of: ClusterScalars }>('ClusterEvent').implement({
  interfaces: [ChangeEventRef],
  description:
    'A change of leader, quorum, state, name, join tokens, autolock, unlock key, root CA, spec or watcher.',
  fields: (t) => ({
    clusterId: t.id({ resolve: ({ of }) => of.id }),
    name: t.string({ resolve: ({ of }) => of.name }),
    state: t.field({
      type: ClusterStateEnum,
      description: 'The state at that time.',
      resolve: ({ of }) => of.state,
    }),
    leader: t.id({
      nullable: true,
      description: 'Node id of the leader at that time.',
      resolve: ({ of }) => of.leader,
    }),
    cluster: t.field({
      type: ClusterRef,
      nullable: true,
      description: 'The cluster as it is now. Null if forgotten.',
      resolve: ({ of }, _, context) => findVisibleCluster(of.id, context),
    }),
  }),
});

addChangeSubscription('clusterChanged', {
  type: ClusterEvent,
  topic: 'CLUSTER',
  permission: 'cluster:read',
  description: 'Sends every change of a cluster itself, not of its nodes.',
  args: (arg) => ({ filter: arg({ type: ClusterFilter }) }),
  matches: (cluster, { filter }) => matchesClusterFilter(filter, cluster),
});
