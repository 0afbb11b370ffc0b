// Recognizes errors that damaged data causes, and remembers the first of them.

import type { SqlDriverAdapterFactory, SqlQueryable } from '@prisma/driver-adapter-utils';
import { getSqliteCode } from './sqlite-code.ts';

/** PostgreSQL's codes are `data_corrupted` and `index_corrupted`. Its `XX000` is any internal error. */
const damageCodePattern = /^(SQLITE_CORRUPT\w*|SQLITE_NOTADB|XX001|XX002)$/;
const maxCauseDepth = 5;

/** Returns the code with which the database reported damage, also if Prisma or GraphQL has wrapped the error. */
const findDamageCode = (error: unknown, depth = 0): string | null => {
  if (typeof error !== 'object' || error === null || depth > maxCauseDepth) return null;
  const { originalCode, code, meta, cause, originalError } = Object(error);
  const ownCode = getSqliteCode(error) || String(originalCode ?? code);
  return damageCodePattern.test(ownCode)
    ? ownCode
    : findDamageCode(meta?.driverAdapterError ?? originalError ?? cause, depth + 1);
};

/** Returns what callers are told about an error that damaged data has caused, or null for any other error. */
export const describeDamage = (error: unknown) => {
  const damageCode = findDamageCode(error);
  if (damageCode === null) return null;
  return {
    code: 'DATABASE_UNAVAILABLE',
    message: `the server’s database is damaged (${damageCode})`,
    hint: 'stop the server, and restore a backup with skep-server restore',
  } as const;
};

export type DamageMonitor = ReturnType<typeof createDamageMonitor>;

/** Damage counts until the process ends, because only a query of the same page would show it again. */
export const createDamageMonitor = () => {
  let code: string | null = null;
  const listeners: (() => void)[] = [];
  const observe = (error: unknown): void => {
    if (code !== null) return;
    code = findDamageCode(error);
    if (code !== null) for (const listener of listeners) listener();
  };
  const observeAndThrow = (error: unknown): never => {
    observe(error);
    throw error;
  };
  const observeQueries = <Queryable extends SqlQueryable>(queryable: Queryable): Queryable => {
    const queryRaw = queryable.queryRaw.bind(queryable);
    queryable.queryRaw = (query) => queryRaw(query).catch(observeAndThrow);
    return queryable;
  };
  return {
    /** Returns the code of the first error that showed damage, or null. */
    getCode: (): string | null => code,
    onDetected: (listener: () => void): void => void listeners.push(listener),
    observe,
    observeAndThrow,
    /** Observes the reads of a Prisma client, also those in transactions. */
    observeAdapter: (factory: SqlDriverAdapterFactory): SqlDriverAdapterFactory => ({
      provider: factory.provider,
      adapterName: factory.adapterName,
      connect: async () => {
        const adapter = observeQueries(await factory.connect());
        const startTransaction = adapter.startTransaction.bind(adapter);
        adapter.startTransaction = (level) => startTransaction(level).then(observeQueries, observeAndThrow);
        return adapter;
      },
    }),
  };
};
