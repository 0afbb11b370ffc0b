// Exports the audit log as CSV, in which a spreadsheet finds no formula, whichever separator it uses.
import { stringify } from 'csv-stringify';
import type { AuditRecord as Row } from '../../prisma/generated/client.ts';
import type { Summarize } from './export.ts';
import { readOverriddenChecks } from './record-overrides.ts';
import { redactRecord } from './redact-record.ts';

/** Programs read columns by position, so new ones come last. */
const columns = [
  ...['seq', 'at', 'phase', 'action', 'outcome', 'actorKind', 'actorId', 'actorName', 'clusterId'],
  ...['targetsJson', 'reason', 'inputJson', 'changesJson', 'failureJson', 'durationMs', 'requestId'],
  ...['sourceAddress', 'operationId', 'previousHash', 'hash', 'overriddenChecks', 'summary'],
];

/**
 * A spreadsheet that splits at semicolons or tabs ignores the quotes around a value, so a cell can also start after
 * one of those characters, or after a line break.
 */
const separatorBeforeFormula = /[;\t\r\n](?=[ "]*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20])/g;

/** In JSON, such a separator can only be a semicolon in a string. Escaping it keeps the value for programs. */
const escapeFormulas = (text: string, column: unknown): string =>
  text.replace(separatorBeforeFormula, String(column).endsWith('Json') ? '\\u003b' : "$&'");

/** `escape_formulas` covers the start of a value. */
export const createCsvWriter = () =>
  stringify({
    header: true,
    columns,
    bom: true,
    escape_formulas: true,
    cast: { string: (text, { column }) => escapeFormulas(text, column) },
  });

export async function* toCsvRows(pages: AsyncIterable<Row[]>, summarize: Summarize): AsyncGenerator<object> {
  for await (const rows of pages)
    for (const row of rows)
      yield {
        ...redactRecord(row),
        at: row.at.toISOString(),
        overriddenChecks: readOverriddenChecks(row).join(' '),
        summary: await summarize(row),
      };
}
