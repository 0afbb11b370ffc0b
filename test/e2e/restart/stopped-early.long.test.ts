// A server that is stopped at an awkward moment finishes its current work, closes in time, and reports
// success.

import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { type ExitStatus, readLog, type ServerProcess, startServer } from '../../../lab/processes.ts';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { postgresLacks } from '../../support/database.ts';
import { engines } from '../../support/engines.ts';
import { addMigration, createLaterRelease } from '../../support/releases.ts';
import { startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

let dir: string;
let server: ServerProcess;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
});
afterEach(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

/** @param reached whether the program is at the point where it should get the signal. */
const signalDuringStart = async (signal: NodeJS.Signals, reached: () => boolean): Promise<ExitStatus> => {
  const starting = server.start().catch(() => undefined);
  await until(reached, 'the start is under way');
  process.kill(server.pid(), signal);
  const end = await server.whenEnded();
  await starting;
  return end;
};
const works = async (): Promise<void> => {
  await server.start();
  const graphql = createRequester(() => server.url, server.adminKey);
  expect((await graphql('{ verifyAudit { ok } }')).verifyAudit).toEqual({ ok: true });
};

it.each(['SIGTERM', 'SIGINT'] as const)('exits cleanly on %s before it listens', async (signal) => {
  const env: NodeJS.ProcessEnv = {};
  server = await startServer({ dir, env });
  await server.stop();
  env.SKEP_FAILPOINTS = 'recovery.begun=sleep(500)';
  expect(
    await signalDuringStart(signal, () => readLog(server.logPath).includes('"failpoint":"recovery.begun"')),
  ).toEqual({ code: 0, signal: null });
  delete env.SKEP_FAILPOINTS;
  await works();
});

it.skipIf(postgresLacks('a copy of the file that shows when they begin'))(
  'finishes its migrations first',
  async () => {
    const entry = createLaterRelease(dir, 'CREATE TABLE later (id TEXT);');
    server = await startServer({ dir, entry });
    await server.stop();
    const name = '20990102000000_slow';
    addMigration(
      entry,
      name,
      `CREATE TABLE slow (at INTEGER);
     WITH RECURSIVE many (at) AS (SELECT 1 UNION ALL SELECT at + 1 FROM many WHERE at < 2000000)
     INSERT INTO slow SELECT at FROM many WHERE at % 1000 = 0;`,
    );
    const file = join(dir, 'data', 'skep.db');
    expect(await signalDuringStart('SIGTERM', () => existsSync(`${file}.before-${name}`))).toEqual({
      code: 0,
      signal: null,
    });
    const db = openSqlite(file, { readonly: true });
    try {
      expect(db.prepare('SELECT COUNT(*) FROM slow').pluck().get()).toBe(2_000);
      expect(db.prepare('SELECT MAX(migration_name) FROM _prisma_migrations').pluck().get()).toBe(name);
    } finally {
      db.close();
    }
    await works();
  },
);

// systemd kills it after 30 seconds.
it('does not wait for an agent that is frozen', async () => {
  const system = await startSystem({ engines, hosts: 1, processes: 'all' });
  const agent = system.members[0]?.agent.pid() ?? 0;
  try {
    process.kill(agent, 'SIGSTOP');
    const began = Date.now();
    await system.server.stop();
    expect(Date.now() - began).toBeLessThan(15_000);
    expect(await system.server.whenEnded()).toEqual({ code: 0, signal: null });
  } finally {
    process.kill(agent, 'SIGCONT');
    await system.stop();
  }
});
