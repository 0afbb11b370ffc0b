// The plan of a move, as a field of its operation.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { OperationRef } from '../../../../operations/schema/operation.ts';
import { type MoveNode, type MovePlan, moveServiceMutation, type PlannedMove, sumBytes } from '../plan.ts';

const MoveNodeRef = builder.objectRef<MoveNode>('MoveNode').implement({
  description: 'The source or the target of a move.',
  fields: (t) => ({
    nodeId: t.exposeID('nodeId'),
    hostId: t.exposeID('hostId'),
    hostname: t.exposeString('hostname'),
  }),
});

const MovedVolumeRef = builder.objectRef<PlannedMove['volumes'][number]>('MovedVolume').implement({
  description: 'A volume that a move copies.',
  fields: (t) => ({
    name: t.exposeString('name'),
    bytes: t.exposeFloat('bytes', { description: 'Its size when the move was planned.' }),
  }),
});

export const ServiceMoveRef = builder.objectRef<PlannedMove>('ServiceMove').implement({
  description: 'What `moveService` copies, and where to.',
  fields: (t) => ({
    source: t.expose('source', { type: MoveNodeRef }),
    target: t.expose('target', { type: MoveNodeRef }),
    services: t.stringList({
      description: 'The names of the requested service and of those that share its volumes.',
      resolve: ({ services }) => services.map(({ name }) => name),
    }),
    volumes: t.expose('volumes', { type: [MovedVolumeRef] }),
    totalBytes: t.float({ resolve: ({ volumes }) => sumBytes(volumes) }),
    downtimeSeconds: t.exposeInt('downtimeSeconds', {
      description: 'An estimate of how long the services are stopped.',
    }),
  }),
});

builder.objectField(OperationRef, 'move', (t) =>
  t.field({
    type: ServiceMoveRef,
    nullable: true,
    ...withPermission(
      'operation:read',
      'The plan of `moveService`, also in a dry run. Null for other operations, in `OperationEvent.operation`, and if there is nothing to move.',
    ),
    resolve: ({ action, plan }) =>
      action === moveServiceMutation.name ? ((plan as MovePlan | null | undefined)?.move ?? null) : null,
  }),
);
