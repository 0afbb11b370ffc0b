// The subscription to new audit records.
import type { AuditRecord as Row } from '../../../prisma/generated/client.ts';
import { builder, withPermission } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { createChangeStream, type EventOrFailure, unwrapEvent } from '../../graphql/event-stream.ts';
import { AuditFilter, matchesAuditFilter, toRecordFilter } from './filter.ts';
import { AuditRecordRef } from './record.ts';
import { getAuditScope } from './visible-records.ts';

const AuditEvent = builder.objectRef<{ cursor: string; record: Row }>('AuditEvent').implement({
  description: 'A new audit record.',
  fields: (t) => ({
    cursor: t.exposeString('cursor'),
    record: t.expose('record', { type: AuditRecordRef }),
  }),
});

builder.subscriptionField('auditRecorded', (t) =>
  t.field({
    type: AuditEvent,
    ...withPermission('audit:read', 'Sends every new audit record.'),
    args: { filter: t.arg({ type: AuditFilter }), after: t.arg.string() },
    subscribe: async (_, args, context: Context) => {
      // The position is taken first, so that no record is missed while the names are resolved.
      const after = args.after ?? context.events.head();
      const scope = getAuditScope(context, 'audit:read');
      const filter = args.filter && (await toRecordFilter(context, args.filter, scope));
      const targetIds = [filter?.target ?? []].flat();
      const hostIds = targetIds.filter((id) => id !== args.filter?.target && context.hosts.find(id));
      // A machine can become another node, and an actor can create keys, while the subscription is open.
      const listNodeIds = (id: string): string[] =>
        context.hosts.find(id)?.memberships.map(({ nodeId }) => nodeId) ?? [];
      const creatorId = filter?.createdKeys && filter.actor;
      const getFilter = () => ({
        ...filter,
        ...(hostIds.length > 0 && { target: [...targetIds, ...hostIds.flatMap(listNodeIds)] }),
        ...(creatorId && {
          createdKeys: context.apiKeys.listCreatedBy(creatorId).map(({ id }) => id),
        }),
      });
      return createChangeStream(context, {
        topic: 'AUDIT',
        permission: 'audit:read',
        after,
        matches: (row: Row, { stack }) => matchesAuditFilter(getFilter(), row, stack),
      });
    },
    resolve: (item: EventOrFailure, _, { events }) => {
      const event = unwrapEvent(item);
      return { cursor: events.toCursor(event.seq), record: event.after as Row };
    },
  }),
);
