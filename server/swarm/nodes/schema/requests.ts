// The field that lists who wants a node drained or paused.
import { ActorRef } from '../../../audit/schema/record.ts';
import { builder, withPermission } from '../../../graphql/builder.ts';
import type { AvailabilityRequest } from '../../../hosts/host.ts';
import { AvailabilityEnum } from './enums.ts';
import { NodeRef } from './node.ts';

const AvailabilityRequestRef = builder.objectRef<AvailabilityRequest>('AvailabilityRequest').implement({
  description: 'A drain or pause of a node that has not been withdrawn or ended by an activation.',
  fields: (t) => ({
    availability: t.expose('availability', { type: AvailabilityEnum, description: 'DRAIN or PAUSE.' }),
    actor: t.expose('actor', {
      type: ActorRef,
      description: 'Its kind is EXTERNAL for a change with docker.',
    }),
    isOwn: t.boolean({
      description: 'Whether you are its actor.',
      resolve: ({ actor }, _, { requester }) => actor.id === requester.actor.id,
    }),
    reason: t.exposeString('reason', { nullable: true }),
    requestedAt: t.field({ type: 'DateTime', resolve: ({ at }) => new Date(at) }),
    action: t.exposeString('action', {
      nullable: true,
      description: 'The mutation, such as `drainNodes` or `rollMaintenance`. Null for a change with docker.',
    }),
    operationId: t.exposeID('operationId', { nullable: true }),
  }),
});

builder.objectField(NodeRef, 'availabilityRequests', (t) =>
  t.field({
    type: [AvailabilityRequestRef],
    nullable: true,
    ...withPermission(
      'operation:read',
      'Who wants the node drained or paused now, oldest first. It includes requests that changed nothing, except those made with docker. Empty for an active node. A request that changes nothing causes no node event.',
    ),
    resolve: ({ clusterId, id }, _, { clusters }) => clusters.find(clusterId)?.nodes.get(id)?.requests ?? [],
  }),
);
