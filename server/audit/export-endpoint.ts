// GET /audit/export downloads the audit log. It is outside GraphQL because it may contain a million records.

import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { stringify } from 'csv-stringify';
import * as z from 'zod';
import { redactText } from '../../shared/redact.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { auditUnavailable, Failure } from '../platform/failure.ts';
import type { Requester } from './actor.ts';
import type { AuditLogLock } from './audit-log-lock.ts';
import type { AuditDeps } from './deps.ts';
import { type ExportSelection, exportLines, readRecordPages } from './export.ts';
import { readOverriddenChecks } from './record-overrides.ts';
import { redactRecord } from './redact-record.ts';
import type { ResolveAuditFilter } from './resolve-filter.ts';
import type { Installation } from './signing-keys.ts';

/**
 * Authorizes an export and returns its scope.
 * @throws Failure UNAUTHENTICATED, FORBIDDEN, RATE_LIMITED
 */
export type AuthorizeExport = (request: IncomingMessage) => Promise<{
  requester: Requester;
  scope: readonly string[] | null;
  /**
   * Calls the listener when the key is revoked or expires.
   * @returns a function that unsubscribes.
   */
  onEnd: (listener: () => void) => () => void;
}>;

const dateTimeSchema = z.iso.datetime({ offset: true }).transform((text) => new Date(text));
const idSchema = z.string().min(1).max(255);
const querySchema = z.strictObject({
  format: z.enum(['ndjson', 'csv']).default('ndjson'),
  cluster: idSchema.optional(),
  actor: idSchema.optional(),
  action: idSchema.optional(),
  outcome: idSchema.optional(),
  phase: idSchema.transform((text) => text.split(',')).optional(),
  target: idSchema.optional(),
  machine: idSchema.optional(),
  operation: idSchema.optional(),
  hasOverride: z.stringbool({ truthy: ['true'], falsy: ['false'] }).optional(),
  overriddenChecks: z
    .string()
    .min(1)
    .max(1_000)
    .transform((text) => text.split(','))
    .optional(),
  from: dateTimeSchema.optional(),
  to: dateTimeSchema.optional(),
});

/** Concurrent exports are limited, because each reads the entire audit log. */
const maxExports = 4;
/** A client that reads nothing for this long is disconnected. */
const idleTimeoutMs = 60_000;

/** Programs read columns by position, so new ones come last. */
const columns = [
  ...['seq', 'at', 'phase', 'action', 'outcome', 'actorKind', 'actorId', 'actorName', 'clusterId'],
  ...['targetsJson', 'reason', 'inputJson', 'changesJson', 'failureJson', 'durationMs', 'requestId'],
  ...['sourceAddress', 'operationId', 'previousHash', 'hash', 'overriddenChecks'],
];

const parseQuery = (url: string | undefined): z.infer<typeof querySchema> => {
  const query = new URL(url ?? '/', 'http://localhost').searchParams;
  const parsed = querySchema.safeParse(Object.fromEntries(query));
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const names = issue?.code === 'unrecognized_keys' ? issue.keys.join(', ') : (issue?.path.join('.') ?? '');
  throw new Failure(
    'BAD_USER_INPUT',
    `${redactText(names)}: ${redactText(issue?.message ?? 'invalid')}`,
    `use format=ndjson or csv, and ${Object.keys(querySchema.shape).slice(1).join(', ')}`,
  );
};

/** @param server the id and key of the installation, which are needed to verify the export. */
export const createExportEndpoint = ({
  db,
  events,
  audit,
  admit,
  resolveAuditFilter,
  server,
  auditLogLock,
  clock,
  log,
}: AuditDeps & {
  admit: AuthorizeExport;
  resolveAuditFilter: ResolveAuditFilter;
  server: Installation;
  auditLogLock: AuditLogLock;
}): Endpoint => {
  let running = 0;

  /**
   * Records the export before its first byte is sent.
   * @returns the number of this record, which is the last one of the export.
   */
  const recordExport = async (requester: Requester, query: z.infer<typeof querySchema>): Promise<number> => {
    try {
      return await events.transact(
        async (tx, emit) =>
          (
            await audit.append(tx, emit, {
              ...requester,
              phase: 'AUDIT_EXPORT',
              action: 'exportAudit',
              input: query,
            })
          ).seq,
      );
    } catch (error) {
      log.error({ err: error }, 'an export could not be recorded');
      throw auditUnavailable('the export, so it sent nothing');
    }
  };

  async function* csvRows(selection: ExportSelection): AsyncGenerator<Record<string, unknown>> {
    for await (const rows of readRecordPages(db, selection))
      for (const row of rows)
        yield {
          ...redactRecord(row),
          at: row.at.toISOString(),
          overriddenChecks: readOverriddenChecks(row).join(' '),
        };
  }

  return createEndpoint({ description: 'an export', log }, async (request, response) => {
    const { requester, scope, onEnd } = await admit(request);
    const query = parseQuery(request.url);
    if (running >= maxExports)
      throw new Failure(
        'RATE_LIMITED',
        `${maxExports} exports are already running`,
        'wait until one has finished',
        {
          retryAfterSeconds: 10,
        },
      );
    running += 1;
    const unsubscribe = onEnd(() => response.destroy());
    try {
      const { format, ...named } = query;
      const filter = await resolveAuditFilter(named, scope);
      const selection = { filter, scope, toSeq: await recordExport(requester, query) };
      response.writeHead(200, {
        'content-type': format === 'csv' ? 'text/csv; charset=utf-8' : 'application/x-ndjson',
        'content-disposition': `attachment; filename="skep-audit-${selection.toSeq}.${format}"`,
      });
      response.setTimeout(idleTimeoutMs, () => response.destroy());
      await auditLogLock.withReadLock(() =>
        format === 'ndjson'
          ? pipeline(
              Readable.from(exportLines(db, selection, { ...server, at: clock.now() }), {
                objectMode: true,
                highWaterMark: 1,
              }),
              response,
            )
          : pipeline(
              Readable.from(csvRows(selection)),
              // Spreadsheets treat a cell that starts with =, +, - or @ as a formula.
              stringify({ header: true, columns, escape_formulas: true, bom: true }),
              response,
            ),
      );
    } finally {
      running -= 1;
      unsubscribe();
    }
  });
};
