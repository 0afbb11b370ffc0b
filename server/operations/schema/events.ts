// Defines the `Event` interface, a helper for change subscriptions, and the `operationChanged` subscription.

import type { ArgBuilder, InputFieldMap, InputShapeFromFields, ObjectRef } from '@pothos/core';
import { redact } from '../../../shared/redact.ts';
import { ChangeRef } from '../../audit/schema/record.ts';
import { builder, withPermission } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { createChangeStream, type EventOrFailure, unwrapEvent } from '../../graphql/event-stream.ts';
import type { Change, EventKind, StoredEvent, Topic } from '../../platform/events/event.ts';
import type { Operation } from '../operation.ts';
import { canAccessOperation } from '../operation-access.ts';
import { EventKindEnum } from './enums.ts';
import { OperationFilter, operationMatches, resolveOperationFilter } from './filter.ts';
import { OperationRef } from './operation.ts';
import { findVisibleOperation } from './visible-operations.ts';

/** The fields that all events have in common. */
export type ChangeEvent = {
  cursor: string;
  at: Date;
  kind: EventKind;
  changes: readonly Change[];
  operationId: string | null;
};

export const ChangeEventRef = builder.interfaceRef<ChangeEvent>('Event').implement({
  description: 'One observed change. To continue from here, subscribe with its cursor.',
  fields: (t) => ({
    cursor: t.exposeString('cursor'),
    at: t.expose('at', { type: 'DateTime', description: 'When Skep saw the change.' }),
    kind: t.expose('kind', { type: EventKindEnum }),
    changes: t.field({ type: [ChangeRef], resolve: ({ changes }) => redact([...changes]) }),
    operation: t.field({
      type: OperationRef,
      nullable: true,
      ...withPermission('operation:read', 'The operation that caused the change. Null if none did.'),
      resolve: ({ operationId }, _, context) => findVisibleOperation(context, operationId),
    }),
  }),
});

/**
 * Converts a stream item to an event. `of` is the changed object.
 * @throws the Failure that ended the stream.
 */
export const toChangeEvent = <Subject>(
  item: EventOrFailure,
  { events }: Context,
): ChangeEvent & { subjectId: string; clusterId: string | null; of: Subject } => {
  const { seq, at, kind, subjectId, clusterId, after, changes, operationId } = unwrapEvent(item);
  return {
    cursor: events.toCursor(seq),
    at,
    kind,
    subjectId,
    clusterId,
    changes,
    operationId,
    of: after as Subject,
  };
};

type Types = typeof builder.$inferSchemaTypes;

/**
 * Adds a subscription to the events of a topic: `name(…args, after: String): Event!`.
 * @param matches is applied to the object before and after the change. One match is enough.
 */
export const addChangeSubscription = <Scalars, Args extends InputFieldMap>(
  name: string,
  {
    type,
    topic,
    permission,
    description,
    args,
    matches,
    isVisibleWithStacks,
    requiresWrites,
    resolveNames,
    resolve = (item, context) => toChangeEvent<Scalars>(item, context),
  }: {
    type: ObjectRef<Types, ChangeEvent & { of: Scalars }>;
    topic: Topic;
    permission: Parameters<typeof withPermission>[0];
    description: string;
    args: (arg: ArgBuilder<Types>) => Args;
    matches: (scalars: Scalars, args: InputShapeFromFields<Args>, event: StoredEvent) => boolean;
    /** See `createChangeStream`. */
    isVisibleWithStacks?: (event: StoredEvent, context: Context) => boolean;
    /** See `createChangeStream`. */
    requiresWrites?: boolean;
    /** Replaces names in the arguments by ids, once, when the subscription starts. */
    resolveNames?: (
      args: InputShapeFromFields<Args>,
      context: Context,
    ) => Promise<InputShapeFromFields<Args>>;
    /** Overrides the resolver, for events that expose more or less than the default. */
    resolve?: (item: EventOrFailure, context: Context) => object;
  },
): void =>
  builder.subscriptionField(name, (t) =>
    t.field({
      type,
      ...withPermission(permission, description),
      args: { ...args(t.arg), after: t.arg.string() },
      subscribe: (_: unknown, { after, ...rest }: { after?: string | null }, context: Context) => {
        const named = rest as InputShapeFromFields<Args>;
        // The position is taken first, so that no event is missed while the names are resolved.
        const start = after ?? context.events.head();
        const open = (resolved: InputShapeFromFields<Args>) =>
          createChangeStream(context, {
            topic,
            permission,
            after: start,
            requiresWrites,
            matches: (scalars: Scalars, event) => matches(scalars, resolved, event),
            isVisibleWithStacks: isVisibleWithStacks && ((event) => isVisibleWithStacks(event, context)),
          });
        return resolveNames ? resolveNames(named, context).then(open) : open(named);
      },
      resolve: (item: EventOrFailure, _: unknown, context: Context) => resolve(item, context),
    } as never),
  );

const OperationEvent = builder.objectRef<ChangeEvent & { of: Operation }>('OperationEvent').implement({
  interfaces: [ChangeEventRef],
  description: '`changes` lists changes of the operation’s state. Its steps and targets are in `operation`.',
  fields: (t) => ({
    operation: t.expose('of', { type: OperationRef, description: 'The operation at that time.' }),
    currentOperation: t.field({
      type: OperationRef,
      nullable: true,
      description:
        'The operation as it is now, or null if it was deleted. Use it to update a cache that may be newer than the event.',
      resolve: ({ of }, _, context) => findVisibleOperation(context, of.id),
    }),
  }),
});

addChangeSubscription('operationChanged', {
  type: OperationEvent,
  topic: 'OPERATION',
  permission: 'operation:read',
  description: 'Sends every step of every operation.',
  args: (arg) => ({ filter: arg({ type: OperationFilter }) }),
  resolveNames: async ({ filter }, context) => ({ filter: await resolveOperationFilter(context, filter) }),
  matches: (operation, { filter }) => operationMatches(filter, operation),
  isVisibleWithStacks: ({ after }, { principals, requester }) =>
    canAccessOperation(principals, requester.actor, 'operation:read', after as Operation),
});
