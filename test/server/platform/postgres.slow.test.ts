// Failures between a server and its PostgreSQL: commits with an unknown outcome, offline replicas, an old
// primary that returns, and databases that are configured differently.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type Postgres, startPostgres } from '../../../lab/postgres.ts';
import { createDatabaseFromStore, type Database } from '../../../server/platform/database/database.ts';
import { connectToPrimary, disconnect } from '../../../server/platform/database/postgres/connect.ts';
import { openPostgres } from '../../../server/platform/database/postgres/open.ts';
import { startRelay } from '../../support/relay.ts';
import { until } from '../../support/until.ts';
import { MIGRATIONS } from './temporary-database.ts';

let postgres: Postgres;
const admin = async (url: string, text: string) => {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    return (await client.query(text)).rows;
  } finally {
    await client.end();
  }
};
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-'));
  chmodSync(folder, 0o755);
  const access = join(folder, 'pg_hba.conf');
  writeFileSync(
    access,
    'host all app 127.0.0.1/32 scram-sha-256\nhost all,replication all 127.0.0.1/32 trust\n',
  );
  postgres = await startPostgres(['fsync = off', `hba_file = '${access}'`]);
});
afterAll(async () => {
  await postgres.stop();
  rmSync(folder, { recursive: true, force: true });
});

type Opened = { db: Database; lost: string[]; warnings: string[] };
const open = async (url: string): Promise<Opened> => {
  const lost: string[] = [];
  const warnings: string[] = [];
  const store = await openPostgres({
    url,
    migrations: MIGRATIONS,
    onWaiting: ({ reason }) => void warnings.push(reason ?? ''),
    onLost: ({ message }) => void lost.push(message),
    warn: (text) => void warnings.push(text),
  });
  const db = createDatabaseFromStore(store, {});
  onTestFinished(async () => {
    if (lost.length === 0) await db.close().catch(() => undefined);
  });
  return { db, lost, warnings };
};
const write = (db: Database, key: string) =>
  db.write(async (tx) => void (await tx.setting.create({ data: { key, value: '' } })));
const keysOf = async (url: string) => (await admin(url, 'SELECT "key" FROM "Setting"')).map(({ key }) => key);
it('reports no outcome for a write when the connection is lost during its COMMIT', async () => {
  const url = await postgres.createDatabase('doubt');
  const relay = await startRelay(postgres.port);
  onTestFinished(() => relay.close());
  const { db, lost } = await open(url.replace(`:${postgres.port}`, `:${relay.port}`));
  expect(db.problem()).toBeNull();
  await postgres.query(`ALTER SYSTEM SET synchronous_standby_names = 'away'`);
  await postgres.query('SELECT pg_reload_conf()');
  onTestFinished(async () => {
    await postgres.query('ALTER SYSTEM RESET synchronous_standby_names');
    await postgres.query('SELECT pg_reload_conf()');
  });
  let outcome = 'nothing';
  write(db, 'in doubt').then(
    () => {
      outcome = 'done';
    },
    () => {
      outcome = 'not done';
    },
  );
  const waits = `SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND datname = 'doubt'`;
  await until(async () => (await postgres.query(waits)).length === 1, 'the COMMIT waits for the copy');
  await until(() => db.problem() !== null, 'it is reported that nothing is confirmed');
  expect(db.problem()).toMatchObject({ why: expect.stringContaining('copy may be down'), canRead: true });

  relay.cut();
  await until(() => lost.length === 1, 'the lease is lost');
  expect(outcome).toBe('nothing');
});

it('uses a schema of its own, a password with any characters, and numbers that were not copied', async () => {
  const url = await postgres.createDatabase('own');
  const password = 'p@ss:w/r?d#%&ü ';
  await admin(
    url,
    `CREATE ROLE app LOGIN PASSWORD '${password}'; CREATE SCHEMA app AUTHORIZATION app; REVOKE ALL ON SCHEMA public FROM public`,
  );
  const address = `postgres://app:${encodeURIComponent(password)}@127.0.0.1:${postgres.port}/own`;
  const first = await open(address);
  const emit = (db: Database) =>
    db.write((tx) =>
      tx.$sql.insertNext('Event', {
        at: new Date(),
        topic: 'node',
        kind: 'CHANGED',
        subjectId: 'one',
        afterJson: 'null',
        changesJson: '[]',
      }),
    );
  expect(await emit(first.db)).toBe(1);
  expect(await first.db.read.event.count()).toBe(1);
  await first.db.close();
  await admin(url, `SELECT setval(pg_get_serial_sequence('app."Event"', 'seq'), 1, false)`);

  const second = await open(address);
  expect(await emit(second.db)).toBe(2);
  await expect(open(address.replace('p%40ss', 'wrong'))).rejects.toMatchObject({ code: 'DATABASE_UNUSABLE' });
});

it('refuses a database that cannot store all text', async () => {
  await postgres.query(`CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0`);
  await expect(open(`${postgres.url}/latin`)).rejects.toThrow(
    `stores text as LATIN1; create the database with`,
  );
});

it('takes the lease again when its session ends during the start', async () => {
  const url = await postgres.createDatabase('early');
  const { db } = await open(url);
  await db.close();
  const lock = new pg.Client({ connectionString: url });
  await lock.connect();
  await lock.query('BEGIN; LOCK TABLE "Setting"');
  const opening = open(url);
  const holder = `SELECT a.pid FROM pg_locks JOIN pg_stat_activity a USING (pid)
    WHERE locktype = 'advisory' AND datname = 'early' AND wait_event = 'relation'`;
  await until(async () => (await postgres.query(holder)).length === 1, 'the server waits for the table');
  await postgres.query(`SELECT pg_terminate_backend(pid) FROM (${holder}) AS found`);
  await lock.end();
  const again = await opening;
  await write(again.db, 'here');
  expect(again.lost).toEqual([]);
});

it('uses the PostgreSQL that was promoted last when an old one still runs', async () => {
  await postgres.createDatabase('twice');
  const copy = await postgres.startReplica();
  onTestFinished(() => copy.stop());
  await copy.promote();
  const { db, warnings } = await open(
    `postgres://skep@127.0.0.1:${postgres.port},127.0.0.1:${copy.port}/twice`,
  );
  await write(db, 'here');
  expect(await keysOf(`${copy.url}/twice`)).toContain('here');
  expect(warnings.join()).toContain(`127.0.0.1:${postgres.port}/twice takes writes too`);
});

// Amazon Aurora refuses this function unless wal_level is logical.
it('starts on a PostgreSQL that refuses to report its WAL position', async () => {
  const url = await postgres.createDatabase('managed');
  await admin(
    url,
    `CREATE ROLE tenant LOGIN; CREATE SCHEMA tenant AUTHORIZATION tenant;
     REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn() FROM public`,
  );
  const host = `127.0.0.1:${postgres.port}`;
  disconnect((await connectToPrimary(`postgres://tenant@${host}/managed`)).client);

  const relay = await startRelay(postgres.port);
  onTestFinished(() => relay.close());
  const { db, warnings } = await open(`postgres://tenant@${host},127.0.0.1:${relay.port}/managed`);
  await write(db, 'here');
  expect(warnings.join()).toContain(
    `:${relay.port}/managed takes writes too, and PostgreSQL does not report`,
  );
});
