// A client that inserts 50 rows a second. It remembers the acknowledged rows in this process, which no fault reaches.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import pg from 'pg';

export type RowWriter = {
  countAcknowledged(): number;
  /** @throws Error if the database does not answer. */
  countLost(): Promise<number>;
  stop(): Promise<void>;
};

const intervalMs = 20;
const retryDelayMs = 250;

/** Connects to any container that accepts, as a client does that resolves the name of the service. */
const connect = async (socketsFolder: string): Promise<pg.Client> => {
  for (const container of await readdir(socketsFolder)) {
    const client = new pg.Client({
      host: join(socketsFolder, container),
      port: 5432,
      user: 'postgres',
      database: 'postgres',
      connectionTimeoutMillis: 10_000,
      query_timeout: 30_000,
    });
    // A lost connection also fails the next query.
    client.on('error', () => undefined);
    try {
      await client.connect();
      return client;
    } catch {
      await client.end();
    }
  }
  throw new Error('no container of the database accepts connections');
};

/** @param getSocketsFolder is called for each connection, because the path changes when the host reboots. */
export const startRowWriter = (getSocketsFolder: () => string): RowWriter => {
  const acknowledged: number[] = [];
  // A number is never sent twice, so no later insert hides a lost row.
  let nextNumber = 1;
  let isStopped = false;

  const withClient = async <T>(action: (client: pg.Client) => Promise<T>): Promise<T> => {
    const client = await connect(getSocketsFolder());
    try {
      // A database that has started on an empty volume has no table.
      await client.query('CREATE TABLE IF NOT EXISTS orders (number integer)');
      return await action(client);
    } finally {
      await client.end();
    }
  };

  const insertRows = async (client: pg.Client): Promise<void> => {
    for (let dueAtMs = performance.now(); !isStopped; dueAtMs += intervalMs) {
      if (dueAtMs > performance.now()) await delay(dueAtMs - performance.now());
      const number = nextNumber++;
      await client.query(`INSERT INTO orders VALUES (${number})`);
      acknowledged.push(number);
    }
  };

  const writing = (async () => {
    while (!isStopped) await withClient(insertRows).catch(() => delay(retryDelayMs));
  })();

  return {
    countAcknowledged: () => acknowledged.length,
    countLost: async () => {
      const expected = [...acknowledged];
      const { rows } = await withClient((client) => client.query('SELECT number FROM orders'));
      const stored = new Set(rows.map(({ number }) => number));
      return expected.filter((number) => !stored.has(number)).length;
    },
    stop: () => {
      isStopped = true;
      return writing;
    },
  };
};
