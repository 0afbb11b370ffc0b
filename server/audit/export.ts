// Exports the audit log as JSON lines, each with a `kind`. The offline verifier (offline/check.ts) reads this
// format.
import { setImmediate } from 'node:timers/promises';
import type { AuditRecord as Row } from '../../prisma/generated/client.ts';
import type { Database } from '../platform/database/database.ts';
import { Failure } from '../platform/failure.ts';
import type { RecordFilter } from './filter.ts';
import { toSignedHead } from './heads.ts';
import { readRecords } from './read-records.ts';
import type { Installation } from './signing-keys.ts';

const pageSize = 500;

export type Summarize = (row: Row) => Promise<string>;

type ExportSelection = {
  /** A record must match one of them. */
  filters: readonly RecordFilter[];
  scope: readonly string[] | null;
  /** The first record. Default: the oldest that exists. */
  fromSeq?: number;
  /** The last record that the caller already has. */
  afterSeq?: number | undefined;
  /** The last record. Records that are appended during the export are left out. */
  toSeq: number;
};

type ReadAccess = Pick<Database, 'read' | 'sql'>;

/** Yields the records in pages, oldest first. Each filter is read at its own pace, so no part of the log is searched twice. */
export async function* readRecordPages(
  { sql }: Pick<ReadAccess, 'sql'>,
  { filters, scope, fromSeq = 1, afterSeq = 0, toSeq }: ExportSelection,
): AsyncGenerator<Row[]> {
  const readers = filters.map((filter) => ({
    filter,
    readUpTo: Math.max(fromSeq - 1, afterSeq),
    rows: [] as Row[],
  }));
  for (let upTo = 0; upTo < toSeq;) {
    for (const reader of readers) {
      const { filter, readUpTo: above } = reader;
      if (reader.rows.length > 0 || above >= toSeq) continue;
      reader.rows = await readRecords(sql, {
        filter,
        scope,
        above,
        below: toSeq + 1,
        order: 'asc',
        take: pageSize,
      });
      reader.readUpTo = reader.rows[pageSize - 1]?.seq ?? toSeq;
    }
    upTo = Math.min(...readers.map(({ readUpTo }) => readUpTo));
    const page = new Map<number, Row>();
    for (const reader of readers) {
      for (const row of reader.rows) if (row.seq <= upTo) page.set(row.seq, row);
      reader.rows = reader.rows.filter(({ seq }) => seq > upTo);
    }
    yield [...page.values()].sort((a, b) => a.seq - b.seq);
    // Yield to the event loop between pages, however fast the client reads.
    await setImmediate();
  }
}

/**
 * @param hash that of the record `afterSeq`. A restored database uses sequence numbers again, for other records.
 * @throws Failure CURSOR_TOO_OLD if an export that starts after this record would silently leave records out.
 */
export const assertCanResume = async (
  { read }: ReadAccess,
  afterSeq: number,
  hash: string | undefined,
): Promise<void> => {
  const [nearest] = await read.auditRecord.findMany({
    where: { seq: { gte: afterSeq } },
    orderBy: { seq: 'asc' },
    select: { seq: true, hash: true, previousHash: true },
    take: 1,
  });
  if (nearest && nearest.seq > afterSeq + 1)
    throw new Failure(
      'CURSOR_TOO_OLD',
      `records ${afterSeq + 1} to ${nearest.seq - 1} have been moved to sealed files`,
      `read them from the folder sealed of the server, then continue with afterSeq=${nearest.seq - 1}`,
    );
  const storedHash = nearest?.seq === afterSeq ? nearest.hash : nearest?.previousHash;
  if (!nearest || (hash !== undefined && hash !== storedHash))
    throw new Failure(
      'CURSOR_TOO_OLD',
      `the audit log does not have your record ${afterSeq}, so it was restored from a backup or belongs to another server`,
      'find the first record after the restore with skep audit --action generationBegan --records, and continue with the number before it as afterSeq',
    );
};

/** If a sealed segment is partly deleted, the rest of it is skipped, because its file contains all of it. */
const findFirstExportedSeq = async (read: ReadAccess['read']): Promise<number> => {
  const first = await read.auditRecord.findFirst({ orderBy: { seq: 'asc' }, select: { seq: true } });
  if (!first) return 1;
  const seal = await read.auditSeal.findFirst({
    where: { fromSeq: { lt: first.seq }, toSeq: { gte: first.seq } },
  });
  return seal ? seal.toSeq + 1 : 1;
};

const formatLine = (kind: string, content: object): string => `${JSON.stringify({ kind, ...content })}\n`;

/**
 * Yields an `export` header, then the records, each followed by its signed heads, and finally `end` with the
 * record count. A file without `end` is truncated.
 * @param summarize adds `summary` to each record. Verifiers up to 0.6.0 take that for a changed record.
 */
export async function* exportLines(
  { read, sql }: ReadAccess,
  selection: ExportSelection,
  header: Installation & { at: Date; sealed?: true },
  summarize?: Summarize,
): AsyncGenerator<string> {
  const { filters, scope, afterSeq } = selection;
  const hasConditions = filters.some((filter) => Object.values(filter).some((value) => value != null));
  const isComplete = scope === null && !hasConditions && !afterSeq;
  const fromSeq = selection.fromSeq ?? (isComplete ? await findFirstExportedSeq(read) : 1);
  yield formatLine('export', {
    version: 1,
    whole: isComplete,
    filter: filters.length === 1 ? filters[0] : { anyOf: filters },
    afterSeq,
    ...header,
  });
  if (isComplete)
    for (const row of await read.auditSeal.findMany({
      where: { toSeq: { lt: selection.fromSeq ?? selection.toSeq } },
      orderBy: { toSeq: 'asc' },
    }))
      yield formatLine('seal', row);
  let records = 0;
  for await (const rows of readRecordPages({ sql }, { ...selection, fromSeq })) {
    const heads = await read.auditHead.findMany({
      where: { seq: { gte: rows[0]?.seq ?? 0, lte: rows.at(-1)?.seq ?? 0 } },
      orderBy: { seq: 'asc' },
    });
    let text = '';
    for (const row of rows) {
      text += formatLine('record', summarize ? { ...row, summary: await summarize(row) } : row);
      for (const head of heads)
        if (head.seq === row.seq) text += formatLine('head', toSignedHead(header.server, head));
    }
    records += rows.length;
    yield text;
  }
  yield formatLine('end', { records });
}
