// A server on PostgreSQL refuses an emptied database or another key, changes nothing, and prints ways out that work.
import { copyFileSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../../../../../lab/postgres.ts';
import { readLog } from '../../../../../lab/processes.ts';
import { generateServerKey } from '../../../../../server/hosts/agents/server-identity.ts';
import { until } from '../../../../support/until.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';
import { createInstallation, createUsedInstallation, type Installation } from './support.ts';

let postgres: Postgres;
beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(() => postgres?.stop());

const query = async (url: string, sql: string): Promise<unknown[]> => {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  return (await client.query(sql).finally(() => client.end())).rows;
};
const dropTables = (url: string) => query(url, 'DROP SCHEMA public CASCADE; CREATE SCHEMA public');
const listTables = (url: string) => query(url, `SELECT 1 FROM pg_tables WHERE schemaname = 'public'`);
const readSettings = (url: string) => query(url, 'SELECT * FROM "Setting" ORDER BY 1');
const waitForLog = ({ dir }: Installation, text: string) =>
  until(() => existsSync(join(dir, 'server.log')) && readLog(join(dir, 'server.log')).includes(text), text);

it('refuses an emptied database until it is restored or given up', async () => {
  const url = await postgres.createDatabase('emptied');
  const { start, stop, run, backUp, expectRefusal, follow, expectIntact } = await createUsedInstallation(url);
  await backUp();
  expect(await run('fresh-start')).toMatchObject({ code: 2, text: expect.stringContaining('has data') });
  await dropTables(url);
  const message = await expectRefusal('the PostgreSQL database is empty');
  for (const args of [['backup', '--to', '-'], ['rotate-key'], ['move', '--from', url]])
    expect(await run(...args)).toMatchObject({ code: 2, text: expect.stringContaining('database is empty') });
  expect(await listTables(url)).toEqual([]);
  await follow(message, 'Restore a backup');
  await expectIntact();

  await dropTables(url);
  await follow(await expectRefusal('the PostgreSQL database is empty'), 'Give up the data');
  expect(await start()).toMatch(/^skep_key_/);
  await stop();
  await dropTables(url);
  await expectRefusal('the PostgreSQL database is empty');
});

it('refuses a changed SKEP_DATABASE until the data is moved', async () => {
  const { env, expectRefusal, follow, expectIntact } = await createUsedInstallation();
  env.SKEP_DATABASE = await postgres.createDatabase('moved');
  await follow(await expectRefusal('the PostgreSQL database is empty'), 'Move the data');
  await expectIntact();

  const other = await createUsedInstallation(await postgres.createDatabase('unset'));
  other.env.SKEP_DATABASE = undefined;
  await other.expectRefusal('set SKEP_DATABASE');
});

it('needs only the key in the data folder, and refuses a second server with another key', async () => {
  const url = await postgres.createDatabase('shared');
  const first = createInstallation(url);
  const second = createInstallation(url);
  second.useAdminKey(await first.start());
  mkdirSync(second.data);
  writeFileSync(second.keyFile, '');
  const refused = second.expectRefusal(`${second.keyFile} is empty`);
  await waitForLog(second, `standby: ${second.keyFile} is empty: copy it from the active server`);
  await first.stop();
  await refused;

  const settings = await readSettings(url);
  rmSync(second.keyFile);
  await second.expectRefusal('Copy server-key.pem from another server');
  writeFileSync(second.keyFile, generateServerKey());
  await second.expectRefusal('is not the key of this database');
  expect(await readSettings(url)).toEqual(settings);
  copyFileSync(first.keyFile, second.keyFile);
  await second.expectIntact();

  rmSync(second.keyFile);
  await second.follow(await second.expectRefusal('is missing'), 'Give up the old key');
  await second.expectIntact();
  await first.expectRefusal('is not the key of this database');
});

it('does not let a standby that was never active take over an emptied database', async () => {
  const url = await postgres.createDatabase('standby');
  const [active, standby] = [createInstallation(url), createInstallation(url)];
  await active.start();
  mkdirSync(standby.data);
  copyFileSync(active.keyFile, standby.keyFile);
  const started = standby.start().catch((error: Error) => error.message);
  await waitForLog(standby, 'another server is active');
  await dropTables(url);
  await active.stop();
  expect(await started).toContain('the PostgreSQL database is empty');
});

it('reports damaged data as a problem', async () => {
  const url = await postgres.createDatabase('damaged');
  const server = createInstallation(url);
  await server.start();
  await query(
    url,
    `CREATE FUNCTION damage() RETURNS boolean LANGUAGE plpgsql AS $$
     BEGIN RAISE EXCEPTION 'invalid page in block 1' USING ERRCODE = 'XX001'; END $$;
     ALTER TABLE "AuditSeal" RENAME TO damaged;
     CREATE VIEW "AuditSeal" AS SELECT * FROM damaged UNION ALL SELECT damaged.* FROM damage() LEFT JOIN damaged ON true`,
  );
  await expect(server.graphql('{ verifyAudit { ok } }')).rejects.toThrow('database is damaged (XX001)');
  expect((await waitForProblem(server, 'DATABASE_DAMAGED')).nextStep.text).toContain('restore a backup');
});
