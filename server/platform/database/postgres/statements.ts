// Runs SQL with `?` placeholders on PostgreSQL: numbers the placeholders and prepares each statement under
// its own name.
import { LRUCache } from 'lru-cache';
import pg, { type QueryConfig, type QueryResult } from 'pg';
import type { ColumnValue, Statements } from '../prepared-sql.ts';
import { formatTimestamp } from '../sqlite-queries.ts';
import type { QueryFunction } from './connect.ts';

/** A session retains every named statement, so statements beyond this limit are not prepared. */
const maxNames = 1_000;
const names = new Map<string, string>();

/** Returns the name under which sessions prepare this SQL, or an empty string if they do not. */
export const getStatementName = (sql: string): string => {
  const cached = names.get(sql);
  if (cached !== undefined || names.size >= maxNames) return cached ?? '';
  const name = `skep_${names.size}`;
  names.set(sql, name);
  return name;
};

const convertedSql = new LRUCache<string, string>({ max: maxNames });
export const numberPlaceholders = (text: string): string => {
  const cached = convertedSql.get(text);
  if (cached !== undefined) return cached;
  let count = 0;
  const converted = text.replaceAll('?', () => {
    count += 1;
    return `$${count}`;
  });
  convertedSql.set(text, converted);
  return converted;
};

const { builtins, getTypeParser } = pg.types;
/** Parses integers as numbers and times as strings, to match SQLite. */
export const types = {
  getTypeParser: (type: number, format?: 'text' | 'binary') => {
    if (type === builtins.INT8) return Number;
    if (type === builtins.TIMESTAMP)
      return (text: string) => formatTimestamp(new Date(`${text.replace(' ', 'T')}Z`));
    return getTypeParser(type, format as 'text');
  },
} as QueryConfig['types'];

export const createStatements = (query: QueryFunction): Statements => {
  const send = (sql: string, values: readonly ColumnValue[]): Promise<QueryResult> => {
    const text = numberPlaceholders(sql);
    return query({
      name: getStatementName(text),
      text,
      values: values.map((value) => (value instanceof Date ? formatTimestamp(value) : value)),
      ...(types && { types }),
    });
  };
  return {
    all: async (text, values) => (await send(text, values)).rows,
    // The transaction records a failure (group-transaction.ts).
    run: (text, values) => void send(text, values).catch(() => undefined),
    insertNext: async (text, values) => (await send(`${text} RETURNING "seq"`, values)).rows[0].seq,
  };
};
