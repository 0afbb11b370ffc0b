// Prints tables in Docker's plain style, and JSON for scripts.

import { formatTime } from '../../shared/format-time.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { capitalize as capitalizeText, formatEnum, plural } from '../../shared/wording.ts';
import type { Session } from '../session.ts';
import { formatJson } from './format-json.ts';
import { getCellStyle } from './state-style.ts';
import { joinLines, type Span, type StyledText } from './style.ts';
import { renderRowsWithTemplate } from './template-rows.ts';

const columnGap = '   ';

const getColumnWidths = (headings: readonly string[], rows: readonly (readonly string[])[]): number[] =>
  headings.map((title, index) => Math.max(title.length, ...rows.map((row) => row[index]?.length ?? 0)));

const padRow = (row: readonly string[], widths: readonly number[]): string =>
  row
    .map((cell, index) => cell.padEnd(widths[index] ?? 0))
    .join(columnGap)
    .trimEnd();

/** Each column is as wide as its widest cell. Columns are three spaces apart, without borders or colors. */
export const formatTable = (headings: readonly string[], rawRows: readonly (readonly string[])[]): string => {
  const rows = rawRows.map((row) => row.map(toSingleLine));
  const widths = getColumnWidths(headings, rows);
  return [headings, ...rows].map((row) => padRow(row, widths)).join('\n');
};

/** Returns the lines of `formatTable` with coloured states. The padding stays outside of the colours. */
export const formatStyledTable = (
  headings: readonly string[],
  rawRows: readonly (readonly string[])[],
): StyledText[] => {
  const rows = rawRows.map((row) => row.map(toSingleLine));
  const widths = getColumnWidths(headings, rows);
  const styleRow = (row: readonly string[]): Span[] => {
    const cells = row.slice(0, row.findLastIndex((cell) => cell !== '') + 1);
    return cells.flatMap((text, index) => [
      { text, style: getCellStyle(headings[index] ?? '', text) },
      index === cells.length - 1
        ? ''
        : columnGap.padEnd((widths[index] ?? 0) - text.length + columnGap.length),
    ]);
  };
  return [padRow(headings, widths), ...rows.map(styleRow)];
};

const isoTime = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** A person reads a time in the form that the server's messages use. Any other text is returned as it is. */
export const formatTimeFor = (isPretty: boolean, text: string | null | undefined): string =>
  isPretty && text && isoTime.test(text) && !Number.isNaN(Date.parse(text)) ? formatTime(text) : String(text);

export type Column<Row> = [title: string, cell: (row: Row) => string];

/**
 * Prints a list in the selected format. With --quiet it prints the first column of each row by default.
 * @param getExtraFields returns the template fields that are not columns
 */
export const printList = <Row>(
  session: Session,
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  formatQuiet: (row: Row) => string = (row) => columns[0]?.[1](row) ?? '',
  getExtraFields: (row: Row) => Readonly<Record<string, unknown>> = () => ({}),
): void => {
  if (session.template !== undefined) {
    for (const text of renderRowsWithTemplate(session.template, rows, columns, getExtraFields, formatTable))
      session.out(text);
  } else if (session.quiet) for (const row of rows) session.out(toSingleLine(formatQuiet(row)));
  else if (session.format === 'json') session.out(formatJson(rows));
  else {
    const isPretty = session.isPretty.out;
    const headings = columns.map(([title]) => title);
    const cells = rows.map((row) => columns.map(([, cell]) => formatTimeFor(isPretty, cell(row))));
    session.out(isPretty ? joinLines(formatStyledTable(headings, cells)) : formatTable(headings, cells));
  }
};

/** Formats an enum value as Docker's tables do: `READY` becomes `Ready`. */
export const capitalize = (word: string): string => capitalizeText(formatEnum(word));

/** Formats a relative time such as `5 minutes ago`, in the units that Docker uses. */
export const formatTimeAgo = (time: string | null | undefined): string => {
  if (time === null || time === undefined) return '';
  const seconds = Math.max(0, (Date.now() - new Date(time).getTime()) / 1_000);
  const units: [number, string][] = [
    [86_400 * 365, 'year'],
    [86_400 * 30, 'month'],
    [86_400 * 7, 'week'],
    [86_400, 'day'],
    [3_600, 'hour'],
    [60, 'minute'],
    [1, 'second'],
  ];
  const [size, unit] = units.find(([unitSeconds]) => seconds >= unitSeconds) ?? [1, 'second'];
  return `${plural(Math.floor(seconds / size), unit)} ago`;
};

/** Uses binary units and four significant digits: `7.912 GiB`. */
export const formatValue = (value: unknown): string =>
  value === null || value === undefined ? 'none' : typeof value === 'string' ? value : JSON.stringify(value);
