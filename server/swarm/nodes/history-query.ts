// Reads rows of the nodes' history in the order of time, using the index that has the fewest rows for the filter.
import type { NodeChange } from '../../../prisma/generated/client.ts';
import type { SqlCondition } from '../../audit/filter.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import {
  type HistoryField,
  membershipFields,
  toIndexedText,
  toIndexedValue,
  toJoinValue,
  toTokenKey,
} from '../clusters/changes/history-entry.ts';

export type HistoryRow = Omit<NodeChange, 'at' | 'isInternal'> & { at: string };
/** The position of an entry. Entries of the same millisecond are ordered by their ids. */
export type HistoryPosition = { at: Date; id: number };

/** All conditions that are set must match. */
export type HistoryFilter = {
  clusterIds?: readonly string[] | null | undefined;
  /** The ids of all hosts and nodes of the machines. */
  machineIds?: readonly string[] | null | undefined;
  fields?: readonly HistoryField[] | null | undefined;
  labelKeys?: readonly string[] | null | undefined;
  /** Fingerprints, or `unknownToken`. */
  joinTokens?: readonly string[] | null | undefined;
  newValues?: readonly string[] | null | undefined;
  actorIds?: readonly string[] | null | undefined;
  /** Inclusive. */
  since?: Date | null | undefined;
  /** Exclusive. */
  until?: Date | null | undefined;
};

/** The bounds are exclusive. */
export type HistoryRange = {
  above: HistoryPosition | null;
  below: HistoryPosition | null;
  order: 'asc' | 'desc';
  take: number;
};

/** The first column of an index, and the values that it may have. */
type IndexedCondition = { column: string; values: readonly string[] };

/** The indexes of these columns continue with `field`, `at` and `id`, and the others with `at` and `id`. */
const columnsWithField: ReadonlySet<string> = new Set(['newValue', 'actorId']);

const allFields: readonly HistoryField[] = [...membershipFields, 'ROLE', 'AVAILABILITY', 'LABELS'];
const joinValues = (['MANAGER', 'WORKER', undefined] as const).flatMap((role) =>
  (['ACTIVE', 'PAUSE', 'DRAIN', undefined] as const).map((availability) =>
    toJoinValue({ ...(role && { role }), ...(availability && { availability }) }),
  ),
);
/** Counting this many entries of an index takes about a millisecond. */
const maxCounted = 10_000;

const expandValue = (value: string): string[] => {
  const indexed = toIndexedValue(value);
  const isPartOf = (joinValue: string): boolean =>
    indexed !== '' && joinValue.split(':').indexOf(indexed) > 0;
  return [indexed, ...joinValues.filter(isPartOf)];
};

/**
 * The first column is used unless another has few rows. Except for that of the nodes, which have few rows, the index
 * of each column also contains the later ones, so that it can reject a row without reading it.
 */
const listIndexedConditions = (filter: HistoryFilter): IndexedCondition[] =>
  Object.entries({
    nodeId: filter.machineIds,
    newValue: filter.newValues?.flatMap(expandValue),
    actorId: filter.actorIds,
    labelKey: filter.labelKeys?.map(toIndexedText) ?? filter.joinTokens?.map(toTokenKey),
    // The index of the keys does not contain the field.
    field: filter.labelKeys || filter.joinTokens ? null : filter.fields,
    clusterId: filter.clusterIds,
  }).flatMap(([column, values]) => (values ? { column, values: [...new Set(values)] } : []));

const oneOf = (expression: string, values: readonly string[]): SqlCondition => [
  `${expression} IN (${values.map(() => '?').join()})`,
  ...values,
];

const toIndexConditions = (
  { column, values }: IndexedCondition,
  fields: readonly HistoryField[],
): SqlCondition[] => [
  oneOf(`"${column}"`, values),
  ...(columnsWithField.has(column) ? [oneOf('"field"', fields)] : []),
];

/** Splits a condition into the parts of its index that are sorted by time. */
const listIndexRanges = (
  { column, values }: IndexedCondition,
  fields: readonly HistoryField[],
): SqlCondition[] =>
  values.flatMap((value): SqlCondition[] =>
    columnsWithField.has(column)
      ? fields.map((field) => [`"${column}" = ? AND "field" = ?`, value, field])
      : [[`"${column}" = ?`, value]],
  );

const listTimeConditions = (
  { since, until }: HistoryFilter,
  { above, below }: HistoryRange,
): SqlCondition[] => {
  // SQLite uses only one bound on each side of an index.
  const conditions: SqlCondition[] = [];
  if (above && !(since && since > above.at))
    conditions.push(['"at" >= ? AND ("at" > ? OR "id" > ?)', above.at, above.at, above.id]);
  else if (since) conditions.push(['"at" >= ?', since]);
  if (below && !(until && until <= below.at))
    conditions.push(['"at" <= ? AND ("at" < ? OR "id" < ?)', below.at, below.at, below.id]);
  else if (until) conditions.push(['"at" < ?', until]);
  return conditions;
};

const toWhere = (conditions: readonly SqlCondition[]) => ({
  text: conditions.map(([text]) => text).join(' AND '),
  values: conditions.flatMap(([, ...values]) => values),
});

/**
 * Returns the fields whose rows can match. Conditions that are frequent but never occur together, such as drains by a
 * key that only sets labels, would otherwise scan a whole index.
 */
const listPossibleFields = async (
  sql: PreparedRead,
  filter: HistoryFilter,
  indexed: readonly IndexedCondition[],
): Promise<HistoryField[]> => {
  const conditions = indexed.filter(({ column }) => columnsWithField.has(column));
  const isPossible = async (field: HistoryField): Promise<boolean> => {
    if (filter.labelKeys && field !== 'LABELS') return false;
    if (filter.joinTokens && field !== 'JOINED') return false;
    for (const condition of conditions) {
      const { text, values } = toWhere(toIndexConditions(condition, [field]));
      const rows = await sql.all(`SELECT 1 FROM "NodeChange" WHERE ${text} LIMIT 1`, values);
      if (rows.length === 0) return false;
    }
    return true;
  };
  const fields: HistoryField[] = [];
  for (const field of new Set(filter.fields ?? allFields)) if (await isPossible(field)) fields.push(field);
  return fields;
};

const chooseIndex = async (
  sql: PreparedRead,
  candidates: readonly IndexedCondition[],
  fields: readonly HistoryField[],
  times: readonly SqlCondition[],
): Promise<IndexedCondition> => {
  let best = { condition: candidates[0] ?? { column: 'field', values: allFields }, count: maxCounted };
  if (candidates.length < 2) return best.condition;
  for (const condition of candidates) {
    const { text, values } = toWhere([...toIndexConditions(condition, fields), ...times]);
    const [row] = await sql.all<{ count: number }>(
      `SELECT COUNT(*) AS "count" FROM (SELECT 1 FROM "NodeChange" WHERE ${text} LIMIT ?) counted`,
      [...values, best.count],
    );
    if (row && row.count < best.count) best = { condition, count: row.count };
  }
  return best.condition;
};

/**
 * The copy of a machine leaves the node of its original. Such entries are looked up once, because sending all ids
 * again with the query for each node takes longer than the queries.
 */
const excludeLeavesOfCopies = async (
  sql: PreparedRead,
  machineIds: readonly string[],
): Promise<SqlCondition[]> => {
  const { text, values } = toWhere([oneOf('"nodeId"', machineIds), [`"field" = 'LEFT'`]]);
  const leaves = await sql.all<Pick<HistoryRow, 'id' | 'hostId'>>(
    `SELECT "id", "hostId" FROM "NodeChange" WHERE ${text}`,
    values,
  );
  return leaves.flatMap(({ id, hostId }): SqlCondition[] =>
    hostId === null || machineIds.includes(hostId) ? [] : [['"id" <> ?', id]],
  );
};

export const readHistoryRows = async (
  sql: PreparedRead,
  filter: HistoryFilter,
  range: HistoryRange,
): Promise<HistoryRow[]> => {
  const indexed = listIndexedConditions(filter);
  if (indexed.some(({ values }) => values.length === 0)) return [];
  const fields = await listPossibleFields(sql, filter, indexed);
  if (fields.length === 0) return [];
  const chosen = await chooseIndex(sql, indexed, fields, listTimeConditions(filter, range));
  const conditions: SqlCondition[] = [
    ['NOT "isInternal"'],
    // The concatenation keeps the database from using the index of the column.
    ...indexed.flatMap((other) =>
      other === chosen ? [] : [oneOf(`("${other.column}" || '')`, other.values)],
    ),
  ];
  // A label can have the same key as a token.
  if (filter.labelKeys || filter.joinTokens) conditions.push(oneOf(`("field" || '')`, fields));
  if (filter.machineIds) conditions.push(...(await excludeLeavesOfCopies(sql, filter.machineIds)));
  const { order, take } = range;
  const sign = order === 'asc' ? 1 : -1;
  let rows: HistoryRow[] = [];
  // With several ranges in one query, the database would sort all matches.
  await mapInSlices(listIndexRanges(chosen, fields), async (indexRange) => {
    // Once the page is full, only rows that come before its last one can change it.
    const last = rows[take - 1];
    const bound = last && { [order === 'asc' ? 'below' : 'above']: { at: new Date(last.at), id: last.id } };
    const { text, values } = toWhere([
      indexRange,
      ...conditions,
      ...listTimeConditions(filter, { ...range, ...bound }),
    ]);
    // Without the cast, SQLite compiles the statement again each time its limit is bound.
    const found = await sql.all<HistoryRow>(
      `SELECT * FROM "NodeChange" WHERE ${text} ORDER BY "at" ${order}, "id" ${order} LIMIT CAST(? AS INTEGER)`,
      [...values, take],
    );
    rows = [...rows, ...found]
      .sort((a, b) => sign * (a.at < b.at ? -1 : a.at > b.at ? 1 : a.id - b.id))
      .slice(0, take);
  });
  return rows;
};
