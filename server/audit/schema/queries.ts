// The queries for the audit log.
import type { AuditRecord as Row } from '../../../prisma/generated/client.ts';
import { builder, keysetArgs, withPermission } from '../../graphql/builder.ts';
import { paginateByKeyset } from '../../graphql/pagination.ts';
import { readRecords } from '../read-records.ts';
import { AuditFilter, toRecordFilter } from './filter.ts';
import { SignedHeadRef } from './head.ts';
import { AuditRecordRef } from './record.ts';
import { VerificationRef } from './verification.ts';
import { getAuditScope } from './visible-records.ts';

const AuditRecordConnection = builder.connectionObject({
  type: AuditRecordRef,
  name: 'AuditRecordConnection',
});

const isSeq = (value: unknown): value is number => typeof value === 'number' && Number.isSafeInteger(value);

builder.queryFields((t) => ({
  auditLog: t.field({
    type: AuditRecordConnection,
    ...withPermission(
      'audit:read',
      'The audit log, newest first. `first` or `last`: 0 to 100, default 50. There is no total count.',
    ),
    args: {
      filter: t.arg({ type: AuditFilter }),
      ...keysetArgs(t.arg),
    },
    resolve: async (_, { filter: named, ...page }, context) => {
      const { db } = context;
      const scope = getAuditScope(context, 'audit:read');
      const filter = named && (await toRecordFilter(context, named, scope));
      return paginateByKeyset(
        page,
        100,
        ({ seq }: Row) => seq,
        isSeq,
        (range) => readRecords(db.sql, { filter, scope, ...range }),
      );
    },
  }),
  verifyAudit: t.field({
    type: VerificationRef,
    ...withPermission(
      'audit:read',
      'Checks the whole audit log: every link of its hash chain, every signed head, and the heads that connected agents have saved.',
    ),
    extensions: { cost: 50_000 },
    resolve: async (_, __, { verifyAudit, scopeOf, requester }) => {
      const found = await verifyAudit();
      if (scopeOf(requester) === null) return found;
      // Agents belong to hosts, so only callers who may see all hosts learn which agent holds which head.
      const byAgent = found.witnesses.some(({ contradiction }) => contradiction !== null);
      const fault = found.fault && {
        seq: found.fault.seq,
        message: byAgent ? 'the audit log contradicts a head saved outside the server' : found.fault.message,
      };
      return { ...found, fault, witnesses: [] };
    },
  }),
  auditHead: t.field({
    type: SignedHeadRef,
    nullable: true,
    ...withPermission(
      'audit:read',
      'The latest signed head; save it outside the server. Null if the log is empty.',
    ),
    resolve: (_, __, { heads }) => heads.newest(),
  }),
  eventCursor: t.string({
    ...withPermission(
      'operation:read',
      'The current position in the event stream. Subscribe with it as `after`.',
    ),
    resolve: (_, __, { events }) => events.head(),
  }),
}));
