// The subscription to new audit records.
import type { AuditRecord as Row } from '../../../prisma/generated/client.ts';
import { builder, guarded } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import { changeStream, type EventOrFailure, eventOf } from '../../graphql/event-stream.ts';
import { AuditFilter, matchesAuditFilter } from './filter.ts';
import { AuditRecordRef } from './record.ts';

const AuditEvent = builder.objectRef<{ cursor: string; record: Row }>('AuditEvent').implement({
  fields: (t) => ({
    cursor: t.exposeString('cursor'),
    record: t.expose('record', { type: AuditRecordRef }),
  }),
});

builder.subscriptionField('auditRecorded', (t) =>
  t.field({
    type: AuditEvent,
    ...guarded('audit:read', 'Sends every new audit record.'),
    args: { filter: t.arg({ type: AuditFilter }), after: t.arg.string() },
    subscribe: (_, { filter, after }, context: Context) =>
      changeStream(context, {
        topic: 'AUDIT',
        permission: 'audit:read',
        after,
        matches: (row: Row) => matchesAuditFilter(filter, row),
      }),
    resolve: (item: EventOrFailure, _, { events }) => {
      const event = eventOf(item);
      return { cursor: events.toCursor(event.seq), record: event.after as Row };
    },
  }),
);
