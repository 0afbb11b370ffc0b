// Hosts that 0.3.0 stored are linked to their enrolments, and repositories to their creators, in both databases.
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../../../lab/postgres.ts';
import { applyMigrations } from '../../../server/platform/database/apply-migrations.ts';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { connectToPrimary } from '../../../server/platform/database/postgres/connect.ts';
import { migratePostgres } from '../../../server/platform/database/postgres/migrations.ts';
import { createTemporaryFolder, MIGRATIONS } from '../platform/temporary-database.ts';

const lastReleasedMigration = '20261228185508_usage_history';
const time = "'2026-12-29T00:00:00.000Z'";
const insert = `
  INSERT INTO "Enrolment" ("id", "hash", "createdAt", "createdById", "expiresAt", "hostId", "hostsLeft")
    VALUES ('line', 'hash', ${time}, 'key', ${time}, 'last', 2);
  INSERT INTO "Host" ("id", "name", "publicKey", "enrolledAt")
    VALUES ('audited', 'a', 'a', ${time}), ('last', 'b', 'b', ${time}), ('sealed', 'c', 'c', ${time});
  INSERT INTO "AuditRecord"
    ("seq", "at", "phase", "action", "actorKind", "actorId", "actorName", "targetsJson", "changesJson", "previousHash", "hash")
    VALUES (1, ${time}, 'OBSERVED', 'enrolHost', 'AGENT', 'audited', 'a', '[]', '[]', '', '');
  INSERT INTO "AuditTarget" ("seq", "kind", "targetId") VALUES (1, 'HOST', 'audited'), (1, 'ENROLMENT', 'line');
  INSERT INTO "Repository"
    ("id", "clusterId", "name", "url", "intervalSeconds", "hostKeysJson", "secretsSealed", "statusJson", "createdAt")
    VALUES ('audited', 'c', 'a', '', 60, '[]', '', '{}', ${time}), ('sealed', 'c', 'b', '', 60, '[]', '', '{}', ${time});
  INSERT INTO "AuditRecord"
    ("seq", "at", "phase", "action", "actorKind", "actorId", "actorName", "targetsJson", "changesJson", "previousHash", "hash")
    VALUES (2, ${time}, 'INTENT', 'addRepository', 'API_KEY', 'key', 'k', '[]', '[]', '', '');
  INSERT INTO "AuditTarget" ("seq", "kind", "targetId") VALUES (2, 'REPOSITORY', 'audited')`;
const select = 'SELECT "id", "enrolmentId" FROM "Host" ORDER BY "id"';
const expected = [
  { id: 'audited', enrolmentId: 'line' },
  { id: 'last', enrolmentId: 'line' },
  { id: 'sealed', enrolmentId: null },
];
const selectCreators = 'SELECT "createdById" FROM "Repository" ORDER BY "id"';
const expectedCreators = [{ createdById: 'key' }, { createdById: null }];

const copyReleasedMigrations = (): string => {
  const folder = createTemporaryFolder();
  cpSync(MIGRATIONS, folder, { recursive: true });
  for (const name of readdirSync(folder))
    if (/^\d/.test(name) && name > lastReleasedMigration) rmSync(join(folder, name), { recursive: true });
  return folder;
};

it('migrates SQLite', async () => {
  const file = join(createTemporaryFolder(), 'skep.db');
  await applyMigrations({ file, folder: copyReleasedMigrations() });
  const before = openSqlite(file);
  before.exec(insert);
  before.close();
  await applyMigrations({ file, folder: MIGRATIONS });
  const after = openSqlite(file);
  onTestFinished(() => void after.close());
  expect(after.prepare(select).all()).toEqual(expected);
  expect(after.prepare(selectCreators).all()).toEqual(expectedCreators);
});

it('migrates PostgreSQL', async () => {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const session = await connectToPrimary(await server.createDatabase('skep'));
  onTestFinished(() => session.client.end());
  await migratePostgres(session, copyReleasedMigrations());
  await session.client.query(insert);
  await migratePostgres(session, MIGRATIONS);
  expect((await session.client.query(select)).rows).toEqual(expected);
  expect((await session.client.query(selectCreators)).rows).toEqual(expectedCreators);
});
