// `skep-server move` goes from SQLite to PostgreSQL and back, with backups in between. Nothing is lost, and
// cursors stay valid.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createRequester, type GraphQLRequester } from '../../../../../lab/client.ts';
import { type Postgres, startPostgres } from '../../../../../lab/postgres.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { startInProcessServer } from '../../../../support/in-process.ts';
import { createPerform } from '../../../../support/perform.ts';

const program = fileURLToPath(new URL('../../../../../dist/server.cjs', import.meta.url));

let postgres: Postgres;
let dir: string;
beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  postgres = await startPostgres();
});
afterAll(async () => {
  await postgres.stop();
  rmSync(dir, { recursive: true, force: true });
});

type Ended = { code: number; output: string };
const type = (...args: string[]): Promise<Ended> =>
  new Promise((resolve) =>
    execFile(process.execPath, [program, ...args], (error, out, err) =>
      resolve({ code: Number(error?.code ?? 0), output: out + err }),
    ),
  );

const addKey = (graphql: GraphQLRequester, name: string) =>
  graphql(
    'mutation($name: String!) { createApiKey(input: { name: $name, role: VIEWER }) { operation { state } } }',
    {
      name,
    },
  );
const stateOf = async (graphql: GraphQLRequester) => {
  const { apiKeys, verifyAudit, eventCursor } = await graphql(
    '{ apiKeys { name } verifyAudit { ok checked signedHeads } eventCursor }',
  );
  const [generation] = Buffer.from(eventCursor, 'base64url').toString().split(':');
  return { names: apiKeys.map(({ name }: { name: string }) => name).sort(), verifyAudit, generation };
};

it('moves a server to PostgreSQL and back, and backs it up there', { timeout: 240_000 }, async () => {
  const data = join(dir, 'data');
  const url = await postgres.createDatabase('skep');
  const env: NodeJS.ProcessEnv = { SKEP_DATABASE: undefined };
  const server = await startInProcessServer({ dir, env, web: null });
  const graphql = createRequester(() => server.url, server.adminKey);
  const perform = createPerform(server.url, server.adminKey);
  const seal = () => perform('sealAudit', { before: new Date().toISOString() });
  await addKey(graphql, 'made on SQLite');
  expect(await seal()).toMatchObject({ state: 'SUCCEEDED' });
  expect(await type('move', '--data', data, '--to', url)).toMatchObject({
    code: 2,
    output: expect.stringContaining('Another Skep server uses the database'),
  });
  const first = await stateOf(graphql);
  await server.stop();
  const sealedKey = 'the ciphertext of an unlock key';
  await queryDatabase(
    dir,
    `INSERT INTO "StoredUnlockKey" VALUES ('c', ?, 'd', 1, ?, NULL)`,
    sealedKey,
    new Date().toISOString(),
  );
  const hasUnlockKey = (file: string): boolean => readFileSync(join(data, file)).includes(sealedKey);

  expect(await type('move', '--data', data, '--to', url)).toMatchObject({
    code: 0,
    output: expect.stringContaining('The audit log is valid on both sides'),
  });
  expect(hasUnlockKey('skep.db.before-move')).toBe(false);
  await expect(server.start()).rejects.toThrow('was moved to PostgreSQL');
  env.SKEP_DATABASE = url;
  await server.start();
  const second = await stateOf(graphql);
  expect(second.generation).toBe(first.generation);
  expect(second.names).toEqual(first.names);
  expect(second.verifyAudit).toMatchObject({ ok: true });
  expect(second.verifyAudit.checked).toBeGreaterThanOrEqual(first.verifyAudit.checked);
  await addKey(graphql, 'made on PostgreSQL');
  expect(await seal()).toMatchObject({ state: 'SUCCEEDED' });

  const backup = await type('backup', '--data', data, '--database', url, '--to', dir);
  expect(backup).toMatchObject({ code: 0, output: expect.stringContaining('is saved and verified') });
  expect(await type('move', '--data', data, '--from', url)).toMatchObject({
    code: 2,
    output: expect.stringContaining('a server uses this PostgreSQL database'),
  });
  const third = await stateOf(graphql);
  await server.stop();

  expect(await type('move', '--data', data, '--from', url)).toMatchObject({ code: 0 });
  expect(hasUnlockKey('skep.db')).toBe(true);
  await expect(server.start()).rejects.toThrow('was moved to SQLite');
  env.SKEP_DATABASE = undefined;
  await server.start();
  const last = await stateOf(graphql);
  expect(last).toMatchObject({ generation: first.generation, names: third.names });
  expect(last.verifyAudit).toMatchObject({ ok: true });
  expect(last.names).toContain('made on PostgreSQL');
  await server.stop();

  // The backup of PostgreSQL is restored as any other, and moved into an empty database.
  const archive = readdirSync(dir).find((name) => name.endsWith('.tar.gz')) ?? '';
  const restored = join(dir, 'restored');
  expect(await type('restore', '--from', join(dir, archive), '--to', restored)).toMatchObject({ code: 0 });
  expect(await type('move', '--data', restored, '--to', url)).toMatchObject({
    code: 2,
    output: expect.stringContaining('create an empty one'),
  });
  expect(existsSync(join(restored, 'skep.db'))).toBe(true);
  const other = await postgres.createDatabase('restored');
  expect(await type('move', '--data', restored, '--to', other)).toMatchObject({ code: 0 });
  Object.assign(env, { SKEP_DATABASE: other, SKEP_DATA_DIR: restored });
  await server.start();
  const again = await stateOf(graphql);
  expect(again.names).toEqual(third.names);
  expect(again.generation).not.toBe(first.generation);
  await server.stop();
});
