// The serviceChanged subscription.

import { builder } from '../../../graphql/builder.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
} from '../../../operations/schema/events.ts';
import { getStackName } from '../../clusters/object-rules/stack-scope.ts';
import {
  findCurrentService,
  matchesServiceFilter,
  ServiceFilterInput,
} from '../../services/schema/queries.ts';
import { ServiceRef, type ServiceView } from '../../services/schema/swarm-service.ts';
import type { ObjectSnapshot } from '../object.ts';

/** Events store timestamps as strings, so this converts them back to dates. */
const toServiceView = (snapshot: ObjectSnapshot): ServiceView => {
  const { createdAt, updatedAt, updateStatus, ...rest } = snapshot as unknown as ServiceView;
  const toDate = (at: Date | null): Date | null => at && new Date(at);
  return {
    ...rest,
    createdAt: new Date(createdAt),
    updatedAt: new Date(updatedAt),
    updateStatus: updateStatus && {
      ...updateStatus,
      startedAt: toDate(updateStatus.startedAt),
      completedAt: toDate(updateStatus.completedAt),
    },
  };
};

const ServiceEvent = builder.objectRef<ChangeEvent & { of: ObjectSnapshot }>('ServiceEvent').implement({
  interfaces: [ChangeEventRef],
  description:
    'A change of a service: its spec, the number of running tasks, or its update state. Task counts are samples; short-lived values can be missing.',
  fields: (t) => ({
    service: t.field({
      type: ServiceRef,
      description:
        'The service at that time, with names but no values of environment variables. Its tasks are as of now.',
      resolve: ({ of }) => toServiceView(of),
    }),
    currentService: t.field({
      type: ServiceRef,
      nullable: true,
      description:
        'The service as it is now, or null if it was removed. Use it to update a cache that may be newer than the event. It is `stale` while the managers cannot be read.',
      extensions: { cost: 500 },
      resolve: ({ of }, _, context) => findCurrentService(context, of.clusterId, of.id),
    }),
  }),
});

addChangeSubscription('serviceChanged', {
  type: ServiceEvent,
  topic: 'SERVICE',
  permission: 'cluster:read',
  description:
    'Sends every observed change of a service, in one cluster or all that you can see. A filter matches if the service fits before or after the change. Requires a manager whose agent allows services. Changes made with other tools are recorded as EXTERNAL.',
  args: (arg) => ({ cluster: arg.id(), filter: arg({ type: ServiceFilterInput }) }),
  matches: (snapshot, { cluster, filter }) =>
    (cluster == null || snapshot.clusterId === cluster) &&
    matchesServiceFilter(filter, snapshot as unknown as ServiceView),
  // Fields such as `tasks` and `docker` are as of now, so the service must not have moved to another stack since.
  isVisibleWithStacks: (
    { clusterId: cluster, stack = null, subjectId },
    { principals, requester, state },
  ) => {
    const current = state.service(cluster ?? '', subjectId);
    return [stack, current ? getStackName(current) : stack].every((name) =>
      principals.authorize(requester.actor, 'cluster:read', { cluster, stack: name }),
    );
  },
});
