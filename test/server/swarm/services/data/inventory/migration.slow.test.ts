// The locations of data that 0.2.0 stored for each service become records of the inventory, in both databases.
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../../../../../../lab/postgres.ts';
import { applyMigrations } from '../../../../../../server/platform/database/apply-migrations.ts';
import {
  createDatabase,
  createDatabaseFromStore,
  type Database,
} from '../../../../../../server/platform/database/database.ts';
import { openSqlite } from '../../../../../../server/platform/database/open-sqlite.ts';
import { connectToPrimary } from '../../../../../../server/platform/database/postgres/connect.ts';
import { migratePostgres } from '../../../../../../server/platform/database/postgres/migrations.ts';
import { openPostgres } from '../../../../../../server/platform/database/postgres/open.ts';
import { loadInventory } from '../../../../../../server/swarm/services/data/inventory/inventory.ts';
import { readReleaseInfo } from '../../../../../support/releases.ts';
import { createTemporaryFolder, MIGRATIONS } from '../../../../platform/temporary-database.ts';

const place = { nodeId: 'n1', hostname: 'w1', slot: 1 };
const move = { nodeId: 'n2', hostname: 'w2', source: 'rows', at: '2026-01-01T00:00:00.000Z' };
const homes = [
  { ...place, kind: 'VOLUME', source: 'rows', mount: 'rows', isShared: false, move },
  { ...place, kind: 'BIND', source: '/srv/é "1"', mount: '/srv/é "1"', isShared: null, move: null },
];
const insert = `INSERT INTO "ServiceData" VALUES ('cluster', 'db', '${JSON.stringify(homes)}')`;

const copyReleasedMigrations = (): string => {
  const folder = createTemporaryFolder();
  cpSync(MIGRATIONS, folder, { recursive: true });
  const { lastMigration } = readReleaseInfo('0.2.0');
  for (const name of readdirSync(folder))
    if (/^\d/.test(name) && name > lastMigration) rmSync(join(folder, name), { recursive: true });
  return folder;
};

const expectHomes = async (db: Database): Promise<void> => {
  onTestFinished(() => db.close());
  const inventory = await loadInventory(db);
  expect(inventory.listHomes('cluster').get('db')).toMatchObject(homes);
  await inventory.apply({ saved: inventory.listAll().map((record) => ({ ...record, hostId: 'host' })) });
  expect((await loadInventory(db)).listOnNode('n1')).toMatchObject(
    homes.map((home) => ({ ...home, hostId: 'host' })),
  );
};

it('migrates SQLite', async () => {
  const file = join(createTemporaryFolder(), 'skep.db');
  await applyMigrations({ file, folder: copyReleasedMigrations() });
  const sqlite = openSqlite(file);
  sqlite.exec(insert);
  sqlite.close();
  await applyMigrations({ file, folder: MIGRATIONS });
  await expectHomes(await createDatabase({ file }));
});

it('migrates PostgreSQL', async () => {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const url = await server.createDatabase('skep');
  const session = await connectToPrimary(url);
  await migratePostgres(session, copyReleasedMigrations());
  await session.query(insert);
  await session.client.end();
  const noop = () => undefined;
  const store = await openPostgres({
    url,
    migrations: MIGRATIONS,
    onWaiting: noop,
    onLost: noop,
    warn: noop,
  });
  await expectHomes(createDatabaseFromStore(store, {}));
});
