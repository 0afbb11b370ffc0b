// Exports the audit log as JSON lines, each with a `kind`. The offline verifier (offline/check.ts) reads this
// format.
import { setImmediate } from 'node:timers/promises';
import type { AuditRecord as Row } from '../../prisma/generated/client.ts';
import type { Database } from '../platform/database/database.ts';
import type { RecordFilter } from './filter.ts';
import { toSignedHead } from './heads.ts';
import { readRecords } from './read-records.ts';
import type { Installation } from './signing-keys.ts';

const pageSize = 500;

export type ExportSelection = {
  filter: RecordFilter;
  scope: readonly string[] | null;
  /** The first record. Default: the oldest that exists. */
  fromSeq?: number;
  /** The last record. Records that are appended during the export are left out. */
  toSeq: number;
};

type ReadAccess = Pick<Database, 'read' | 'sql'>;

/** Yields the records in pages, oldest first. */
export async function* readRecordPages(
  { sql }: Pick<ReadAccess, 'sql'>,
  { filter, scope, fromSeq = 1, toSeq }: ExportSelection,
): AsyncGenerator<Row[]> {
  for (let above = fromSeq - 1; ; ) {
    const rows = await readRecords(sql, {
      filter,
      scope,
      above,
      below: toSeq + 1,
      order: 'asc',
      take: pageSize,
    });
    yield rows;
    const last = rows.at(-1);
    if (!last || rows.length < pageSize) return;
    above = last.seq;
    // Yield to the event loop between pages, however fast the client reads.
    await setImmediate();
  }
}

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
 */
export async function* exportLines(
  { read, sql }: ReadAccess,
  selection: ExportSelection,
  header: Installation & { at: Date; sealed?: true },
): AsyncGenerator<string> {
  const isComplete =
    selection.scope === null && Object.values(selection.filter).every((value) => value == null);
  const fromSeq = selection.fromSeq ?? (isComplete ? await findFirstExportedSeq(read) : 1);
  yield formatLine('export', { version: 1, whole: isComplete, filter: selection.filter, ...header });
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
      text += formatLine('record', row);
      for (const head of heads)
        if (head.seq === row.seq) text += formatLine('head', toSignedHead(header.server, head));
    }
    records += rows.length;
    yield text;
  }
  yield formatLine('end', { records });
}
