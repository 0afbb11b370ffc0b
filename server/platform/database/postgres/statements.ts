// SQL with a `?` for each value, as PostgreSQL and its driver take it: numbered, and prepared under a name of its own.
import { LRUCache } from 'lru-cache';
import pg, { type QueryConfig, type QueryResult } from 'pg';
import type { ColumnValue, Statements } from '../prepared-sql.ts';
import { timeText } from '../sqlite-queries.ts';
import type { Ask } from './connect.ts';

/** A session keeps each name; what comes after so many is not prepared. */
const maxNames = 1_000;
const names = new Map<string, string>();

/** The name under which each session prepares this text; empty: it does not. */
export const nameOf = (sql: string): string => {
  const known = names.get(sql);
  if (known !== undefined || names.size >= maxNames) return known ?? '';
  const name = `skep_${names.size}`;
  names.set(sql, name);
  return name;
};

const texts = new LRUCache<string, string>({ max: maxNames });
export const numbered = (text: string): string => {
  const known = texts.get(text);
  if (known !== undefined) return known;
  let count = 0;
  const made = text.replaceAll('?', () => {
    count += 1;
    return `$${count}`;
  });
  texts.set(text, made);
  return made;
};

const { builtins, getTypeParser } = pg.types;
/** Integers as numbers and times as text, as SQLite has them. */
export const types = {
  getTypeParser: (type: number, format?: 'text' | 'binary') => {
    if (type === builtins.INT8) return Number;
    if (type === builtins.TIMESTAMP)
      return (text: string) => timeText(new Date(`${text.replace(' ', 'T')}Z`));
    return getTypeParser(type, format as 'text');
  },
} as QueryConfig['types'];

export const statementsOf = (ask: Ask): Statements => {
  const send = (sql: string, values: readonly ColumnValue[]): Promise<QueryResult> => {
    const text = numbered(sql);
    return ask({
      name: nameOf(text),
      text,
      values: values.map((value) => (value instanceof Date ? timeText(value) : value)),
      ...(types && { types }),
    });
  };
  return {
    all: async (text, values) => (await send(text, values)).rows,
    // The transaction hears of a failure (group-transaction.ts).
    run: (text, values) => void send(text, values).catch(() => undefined),
  };
};
