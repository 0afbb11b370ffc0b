// GET /audit/export downloads the audit log. It is outside GraphQL because it may contain a million records.

import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { AuditRecord as Row } from '../../prisma/generated/client.ts';
import { createEndpoint, type Endpoint } from '../platform/endpoint.ts';
import { auditUnavailable, Failure } from '../platform/failure.ts';
import type { Requester } from './actor.ts';
import type { AuditLogLock } from './audit-log-lock.ts';
import type { AuditDeps } from './deps.ts';
import { assertCanResume, exportLines, readRecordPages } from './export.ts';
import { createCsvWriter, toCsvRows } from './export-csv.ts';
import { type ExportFilter, parseExportQuery } from './export-query.ts';
import type { RecordFilter } from './filter.ts';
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

/** Concurrent exports are limited, because each reads the entire audit log. */
const maxExports = 4;
/** A client that reads nothing for this long is disconnected. */
const idleTimeoutMs = 60_000;

/** @param server the id and key of the installation, which are needed to verify the export. */
export const createExportEndpoint = ({
  db,
  events,
  audit,
  admit,
  resolveFilter,
  summarize,
  server,
  auditLogLock,
  clock,
  log,
}: AuditDeps & {
  admit: AuthorizeExport;
  resolveFilter: (
    filter: ExportFilter,
    requester: Requester,
    scope: readonly string[] | null,
  ) => Promise<RecordFilter>;
  summarize: (row: Row, requester: Requester) => Promise<string>;
  server: Installation;
  auditLogLock: AuditLogLock;
}): Endpoint => {
  let running = 0;

  /**
   * Records the export before its first byte is sent.
   * @returns the number of this record, which is the last one of the export.
   */
  const recordExport = async (requester: Requester, input: object): Promise<number> => {
    try {
      return await events.transact(
        async (tx, emit) =>
          (
            await audit.append(tx, emit, {
              ...requester,
              phase: 'AUDIT_EXPORT',
              action: 'exportAudit',
              input,
            })
          ).seq,
      );
    } catch (error) {
      log.error({ err: error }, 'an export could not be recorded');
      throw auditUnavailable('the export, so it sent nothing');
    }
  };

  return createEndpoint({ description: 'an export', log }, async (request, response) => {
    const { requester, scope, onEnd } = await admit(request);
    const { format, summary, afterSeq, afterHash, input, ...query } = parseExportQuery(request.url);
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
      const filters: RecordFilter[] = [];
      for (const filter of query.filters) filters.push(await resolveFilter(filter, requester, scope));
      const summarizeRow = (row: Row): Promise<string> => summarize(row, requester);
      await auditLogLock.withReadLock(async () => {
        if (afterSeq !== undefined) await assertCanResume(db, afterSeq, afterHash);
        const selection = { filters, scope, afterSeq, toSeq: await recordExport(requester, input) };
        response.writeHead(200, {
          'content-type': format === 'csv' ? 'text/csv; charset=utf-8' : 'application/x-ndjson',
          'content-disposition': `attachment; filename="skep-audit-${selection.toSeq}.${format}"`,
        });
        response.setTimeout(idleTimeoutMs, () => response.destroy());
        if (format === 'csv')
          return pipeline(
            toCsvRows(readRecordPages(db, selection), summarizeRow),
            createCsvWriter(),
            response,
          );
        const lines = exportLines(
          db,
          selection,
          { ...server, at: clock.now() },
          summary ? summarizeRow : undefined,
        );
        return pipeline(Readable.from(lines, { objectMode: true, highWaterMark: 1 }), response);
      });
    } finally {
      running -= 1;
      unsubscribe();
    }
  });
};
