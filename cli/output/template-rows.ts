// Renders the rows of a list with a Go template, as the Docker CLI does.
import { parseTemplate } from './template.ts';

/**
 * Exceptions to the rule that derives a field name from a column title (`DESIRED STATE` becomes
 * .DesiredState).
 */
const fieldNames: Readonly<Record<string, string>> = {
  ID: 'ID',
  'NETWORK ID': 'ID',
  CREATED: 'CreatedAt',
  UPDATED: 'UpdatedAt',
  OBJECTS: 'Targets',
};
const toFieldName = (title: string): string =>
  fieldNames[title] ??
  title.toLowerCase().replace(/(?:^| )(\w)/g, (_, letter: string) => letter.toUpperCase());

/** Converts a field name to a heading: `TLSStatus` becomes TLS STATUS. */
const toHeading = (field: string): string =>
  field.replace(/([a-z])([A-Z])|([A-Z])([A-Z][a-z])/g, '$1$3 $2$4').toUpperCase();

/** Returns a frozen record with the fields sorted by name. */
const toSortedRecord = (fields: Readonly<Record<string, unknown>>): object =>
  Object.freeze(Object.fromEntries(Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1))));

/**
 * Renders one string per row, or a single table if the template starts with `table`.
 * @param getExtraFields returns the template fields that are not columns
 */
export const renderRowsWithTemplate = <Row>(
  template: string,
  rows: readonly Row[],
  columns: readonly (readonly [string, (row: Row) => string])[],
  getExtraFields: (row: Row) => Readonly<Record<string, unknown>>,
  formatTable: (head: readonly string[], rows: readonly (readonly string[])[]) => string,
): string[] => {
  const [, isTable, body = ''] = /^(table\s+)?(.*)$/s.exec(template) ?? [];
  const render = parseTemplate(body.replaceAll('\\t', '\t').replaceAll('\\n', '\n'));
  const records = rows.map((row) =>
    toSortedRecord({
      ...Object.fromEntries(columns.map(([title, cell]) => [toFieldName(title), cell(row).trim()])),
      ...getExtraFields(row),
    }),
  );
  if (!isTable) return records.map(render);
  const sampleRecord =
    records[0] ?? toSortedRecord(Object.fromEntries(columns.map(([title]) => [toFieldName(title), ''])));
  const titles = new Map(columns.map(([title]) => [toFieldName(title), title]));
  const head = toSortedRecord(
    Object.fromEntries(
      Object.keys(sampleRecord).map((field) => [field, titles.get(field) ?? toHeading(field)]),
    ),
  );
  const renderCells = (record: object): string[] => render(record).split('\t');
  return [formatTable(renderCells(head), records.map(renderCells))];
};
