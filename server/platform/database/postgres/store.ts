// The PostgreSQL store: the session that holds the lease writes, and a pool of other sessions reads.
import { PrismaPg } from '@prisma/adapter-pg';
import pg from 'pg';
import { createDamageMonitor } from '../damage.ts';
import { createWriterAdapter } from '../prisma-adapters.ts';
import type { Store } from '../store.ts';
import type { Session } from './connect.ts';
import { createGroupTransaction } from './group-transaction.ts';
import { createClient } from './prisma-client.ts';
import { createStatements, getStatementName } from './statements.ts';

/**
 * @param session a session on a migrated database.
 * @param readers are closed with the store, as is the session.
 * @param term see `Store`.
 */
export const createPostgresStore = async (
  { client, schema, query: send }: Session,
  readers: pg.Pool,
  term: number,
): Promise<Omit<Store, 'problem'>> => {
  const options = { schema, statementNameGenerator: ({ sql }: { sql: string }) => getStatementName(sql) };
  const { query, ...transaction } = createGroupTransaction(send);
  // Prisma's adapter requires a pool. This one never connects, because all writes go through the one session.
  const session = await new PrismaPg(Object.assign(new pg.Pool(), { query }), options).connect();
  const damage = createDamageMonitor();
  const read = createClient(damage.observeAdapter(new PrismaPg(readers, options)));
  const cleanups = [() => read.$disconnect()];
  return {
    term,
    transaction,
    damage,
    writer: (guard) => {
      const writer = createClient(createWriterAdapter(session, guard));
      cleanups.push(() => writer.$disconnect());
      return { client: writer, statements: createStatements(query) };
    },
    reader: { client: read, statements: createStatements((query) => readers.query(query)) },
    close: async () => {
      for (const close of cleanups) await close();
      await readers.end();
      await client.end();
    },
  };
};
