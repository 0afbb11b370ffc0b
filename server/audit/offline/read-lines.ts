// Reads the lines to verify from an export, a sealed segment or a database file.
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { createGunzip } from 'node:zlib';
import type { Sqlite } from '../../platform/database/open-sqlite.ts';
import { parseRetiredKeys, type RetiredKey, retiredKeysSetting } from '../signing-keys.ts';
import type { ExportLine } from './check.ts';

/** An invalid export. The message includes the line number. */
export class InvalidExportError extends Error {}

/**
 * Reads NDJSON, which may be gzipped (`.gz`).
 * @throws InvalidExportError
 */
export async function* readExport(path: string): AsyncGenerator<ExportLine> {
  const file = createReadStream(path);
  const input = path.endsWith('.gz') ? file.pipe(createGunzip()) : file;
  file.once('error', (error) => input.destroy(error));
  let lineNumber = 0;
  let isEmpty = true;
  for await (const text of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
    lineNumber += 1;
    if (text === '') continue;
    let line: unknown;
    try {
      line = JSON.parse(text);
    } catch {
      throw new InvalidExportError(`${path}, line ${lineNumber}: not JSON`);
    }
    if (typeof line !== 'object' || line === null || !('kind' in line))
      throw new InvalidExportError(`${path}, line ${lineNumber}: not a line of an export`);
    isEmpty = false;
    yield line as ExportLine;
  }
  if (isEmpty) throw new InvalidExportError(`${path} is empty: it is not an export of the audit log`);
}

type Rows = Iterable<{ at: unknown }>;

const toIsoString = (at: unknown): string => new Date(String(at)).toISOString();

/** Opens a Skep database read-only. Its server may be running. */
export async function* readDatabase(path: string, publicKey: string): AsyncGenerator<ExportLine> {
  // Imported lazily, so that the single-file verifier needs the SQLite library only for databases.
  const { openSqlite } = await import('../../platform/database/open-sqlite.ts');
  const db = openSqlite(path, { readonly: true });
  try {
    yield* readRows(db, publicKey);
  } finally {
    db.close();
  }
}

/** Their signatures are not checked yet. */
export const readRetiredKeyRows = (db: Sqlite): RetiredKey[] =>
  parseRetiredKeys(
    db.prepare<string>('SELECT value FROM Setting WHERE key = ?').pluck().get(retiredKeysSetting),
  );

/** Yields the export lines of an open database. */
export function* readRows(db: Sqlite, publicKey: string): Generator<ExportLine> {
  const settings = db.prepare<{ key: string; value: string }>('SELECT key, value FROM Setting').all();
  const getSetting = (key: string): string => settings.find((row) => row.key === key)?.value ?? '';
  const header = { server: getSetting('id'), generation: getSetting('generation'), publicKey };
  yield { kind: 'export', whole: true, ...header, retiredKeys: readRetiredKeyRows(db) };
  for (const seal of db.prepare('SELECT * FROM AuditSeal ORDER BY toSeq').all())
    yield { kind: 'seal', ...(seal as object) } as ExportLine;
  const heads = db
    .prepare<{ seq: number; at: string }>('SELECT * FROM AuditHead ORDER BY seq, generation')
    .all();
  let next = 0;
  let records = 0;
  let last = 0;
  for (const row of db.prepare('SELECT * FROM AuditRecord ORDER BY seq').iterate() as Rows) {
    const record = { kind: 'record', ...row, at: toIsoString(row.at) } as unknown as Extract<
      ExportLine,
      { kind: 'record' }
    >;
    yield record;
    records += 1;
    last = record.seq;
    while ((heads[next]?.seq ?? Number.POSITIVE_INFINITY) <= last) {
      const head = heads[next];
      next += 1;
      if (head?.seq === last)
        yield {
          kind: 'head',
          server: header.server,
          ...head,
          at: toIsoString(head.at),
        } as unknown as ExportLine;
    }
  }
  for (const head of heads.slice(next))
    yield { kind: 'head', server: header.server, ...head, at: toIsoString(head.at) } as unknown as ExportLine;
  yield { kind: 'end', records };
}
