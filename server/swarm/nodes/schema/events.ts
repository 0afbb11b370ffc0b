// The nodeChanged subscription and the Node.events field.

import { toHoldChange } from '../../../../shared/service-pins.ts';
import { type Actor, externalActor } from '../../../audit/actor.ts';
import { ActorRef } from '../../../audit/schema/record.ts';
import { builder, toEnumValues, withPermission } from '../../../graphql/builder.ts';
import type { Context } from '../../../graphql/context.ts';
import { validatePageSize } from '../../../graphql/pagination.ts';
import {
  addChangeSubscription,
  type ChangeEvent,
  ChangeEventRef,
  toChangeEvent,
} from '../../../operations/schema/events.ts';
import { findVisibleOperation } from '../../../operations/schema/visible-operations.ts';
import type { StoredEvent } from '../../../platform/events/event.ts';
import { readPastEvents } from '../../../platform/events/past-events.ts';
import { isUserChange } from '../../clusters/changes/compare.ts';
import { readActorOfVersion, readCauses } from '../../clusters/changes/history-entry.ts';
import type { ObservedNode } from '../../clusters/cluster.ts';
import { type FilterableNode, matchesNodeFilter } from '../list.ts';
import { type NodeView, toNodeView } from '../node.ts';
import { NodeFilterInput } from './filter.ts';
import { NodeRef } from './node.ts';

const findActor = async (
  { kind, changes, operationId, of: node }: ChangeEvent & { of: ObservedNode },
  _: unknown,
  context: Context,
): Promise<Actor | null> => {
  if (operationId !== null) return (await findVisibleOperation(context, operationId))?.actor ?? null;
  // The operation of a join may be found only after its event.
  if (kind === 'ADDED') {
    const joins = await readCauses(context.db.sql, node.id, 'JOINED');
    return joins.findLast(({ action }) => action !== 'recoverCluster')?.actor ?? null;
  }
  const userChanges = changes.filter(isUserChange);
  // An agent holds and releases pins without an operation.
  if (userChanges.length > 0 && userChanges.every((change) => toHoldChange(change)))
    return (await readActorOfVersion(context.db.sql, node.id, node.version)) ?? externalActor;
  return kind === 'REMOVED' || userChanges.length > 0 ? externalActor : null;
};

const NodeEvent = builder
  .objectRef<ChangeEvent & { clusterId: string | null; of: ObservedNode & FilterableNode }>('NodeEvent')
  .implement({
    interfaces: [ChangeEventRef],
    description: 'A node was added, changed or removed.',
    fields: (t) => ({
      node: t.field({
        type: NodeRef,
        description: 'The node at that time. Its cluster, host, tasks and history are as of now.',
        resolve: ({ of, clusterId }): NodeView => ({ ...of, tlsInfo: null, clusterId: clusterId ?? '' }),
      }),
      actor: t.field({
        type: ActorRef,
        nullable: true,
        ...withPermission(
          'operation:read',
          'Who made the change. Its kind is EXTERNAL for a change with docker. Null if the change has no actor, such as a new status, or the actor is unknown.',
        ),
        resolve: findActor,
      }),
      currentNode: t.field({
        type: NodeRef,
        nullable: true,
        description:
          'The node as it is now, or null if it was removed. Use it to update a cache that may be newer than the event.',
        resolve: ({ of, clusterId }, _, { clusters }) => {
          const cluster = clusters.find(clusterId ?? '');
          const node = cluster?.nodes.get(of.id);
          return cluster && node ? toNodeView(cluster, node) : null;
        },
      }),
    }),
  });

builder.objectField(NodeRef, 'events', (t) =>
  t.field({
    type: [NodeEvent],
    ...withPermission(
      'cluster:read',
      'Observed changes of the node, including status changes, newest first. `first`: at most 100. Old events are deleted; status changes are not in the audit log.',
    ),
    extensions: { cost: 200 },
    args: { first: t.arg.int({ defaultValue: 20 }) },
    resolve: async ({ id, clusterId }, { first }, context) =>
      (
        await readPastEvents(context.db.sql, {
          topic: 'NODE',
          subjectId: id,
          first: validatePageSize('first', first ?? 20, 100),
        })
      )
        .filter((event) => event.clusterId === clusterId)
        .map((event) => toChangeEvent<ObservedNode & FilterableNode>(event, context)),
  }),
);

const NodeFieldEnum = builder.enumType('NodeField', {
  description: 'What an event changes about a node.',
  values: toEnumValues({
    HEALTH: '`health`: the node failed or recovered, or Skep can no longer tell.',
    STATUS: '`status`: the managers lost the node or hear from it again, or its address changed.',
    AVAILABILITY: '`availability`.',
    ROLE: '`role` or `observedRole`.',
    LABELS: '`labels`.',
    MANAGER_STATUS: '`managerStatus`: leadership and reachability.',
    DESCRIPTION: 'What the engine reports about itself, such as hostname, version and resources.',
    MEMBERSHIP: 'The node was added to the swarm or removed from it.',
  }),
});
type NodeField = typeof NodeFieldEnum.$inferType;

const fieldsByProperty: Readonly<Record<string, NodeField>> = {
  health: 'HEALTH',
  status: 'STATUS',
  availability: 'AVAILABILITY',
  role: 'ROLE',
  observedRole: 'ROLE',
  labels: 'LABELS',
  managerStatus: 'MANAGER_STATUS',
};

const listChangedFields = ({ kind, changes }: StoredEvent): NodeField[] =>
  kind === 'UPDATED'
    ? changes.map(({ path }) => fieldsByProperty[path.split('.', 1)[0] ?? ''] ?? 'DESCRIPTION')
    : ['MEMBERSHIP'];

addChangeSubscription('nodeChanged', {
  type: NodeEvent,
  topic: 'NODE',
  permission: 'cluster:read',
  requiresWrites: true,
  description:
    'Sends every change of a node itself, not of its tasks. A filter matches if the node fits before or after the change.',
  args: (arg) => ({
    filter: arg({ type: NodeFilterInput }),
    fields: arg({
      type: [NodeFieldEnum],
      description: 'Only events that change one of these. Default: all.',
    }),
  }),
  matches: (node, { filter, fields }, event) =>
    (fields == null || listChangedFields(event).some((field) => fields.includes(field))) &&
    // The cluster is a property of the event, not of the node in it.
    (!filter || matchesNodeFilter(filter, { ...node, clusterId: event.clusterId ?? '' })),
});
