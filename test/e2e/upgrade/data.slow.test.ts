// Runs the current server on the data of earlier releases, including failed migrations and rollback.

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { readOperation } from '../../support/operations.ts';
import {
  addMigration,
  createLaterRelease,
  getReleaseClockEnv,
  getReleaseFile,
  newestRelease,
  readReleaseInfo,
  releases,
  unpackRelease,
} from '../../support/releases.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { expectAuditLogIntact, testReleaseData } from './release-data.ts';

const checkout = fileURLToPath(new URL('../../..', import.meta.url));
const migrations = readdirSync(join(checkout, 'prisma/migrations'))
  .filter((name) => /^\d/.test(name))
  .sort();

const lastMigrationIn = (file: string): string => {
  const db = openSqlite(file, { readonly: true });
  try {
    expect(db.pragma('integrity_check')).toBe('ok');
    return db.prepare<string>('SELECT max(migration_name) FROM _prisma_migrations').pluck().get() ?? '';
  } finally {
    db.close();
  }
};
const copiesIn = (data: string): string[] => readdirSync(data).filter((file) => file.includes('.before-'));

describe.each(releases)('the current server on the data of %s', (name) => {
  const about = readReleaseInfo(name);
  const running = testReleaseData(name, async (data) => {
    unpackRelease(name, data);
    return {};
  });

  it('has created a copy if it had to migrate', () => {
    const { data, server } = running();
    expect(lastMigrationIn(join(data, 'skep.db'))).toBe(migrations.at(-1));
    const pending = migrations.filter((migration) => migration > about.lastMigration);
    expect(copiesIn(data)).toEqual(pending.slice(0, 1).map((first) => `skep.db.before-${first}`));
    if (pending.length > 0) expect(readFileSync(server.logPath, 'utf8')).toContain('updating the database');
    for (const copy of copiesIn(data)) expect(lastMigrationIn(join(data, copy))).toBe(about.lastMigration);
  });
});

describe('the current server on a restored backup of the last release', () => {
  const name = newestRelease;
  const about = readReleaseInfo(name);
  const graphql = createRequester(() => server?.url ?? '', about.adminKey);
  let dir: string;
  let data: string;
  /** A later release. */
  let later: string;
  let server: ServerProcess | null = null;
  const start = async (entry?: string): Promise<void> => {
    server = await startServer({
      dir,
      env: getReleaseClockEnv(name),
      ...(entry === undefined ? {} : { entry }),
    });
  };
  const stop = async (): Promise<void> => {
    await server?.stop();
    server = null;
  };

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-'));
    data = join(dir, 'data');
    const from = getReleaseFile(name, 'backup.tar.gz');
    expect(await runServerCommand(['restore', '--from', from, '--to', data])).toMatchObject({ code: 0 });
  });
  afterAll(async () => {
    await stop();
    rmSync(dir, { recursive: true, force: true });
  });

  it('starts after a later release whose migration failed', async () => {
    later = createLaterRelease(dir, 'CREATE TABLE later (id TEXT); INSERT INTO none VALUES (1);');
    await expect(start(later)).rejects.toThrow(
      /The migration 20990101000000_later failed and was undone: .*a copy from before the first one is .*skep\.db\.before-/s,
    );
    expect(lastMigrationIn(join(data, at(copiesIn(data), 0)))).toBe(about.lastMigration);
    await start();
    await expectAuditLogIntact(graphql, name);
    expect(await readAudit(graphql, { action: 'restored' })).toHaveLength(1);
    for (const id of [
      about.openOperation,
      about.openMaintenance,
      ...(about.data ? [about.data.openMove.id] : []),
    ])
      expect(await readOperation(graphql, id)).toMatchObject({ failure: { code: 'RESTORED' } });
  });

  // The way back is typed by docs/backup-and-upgrade.long.test.ts.
  it('refuses the database of a later release', async () => {
    await stop();
    rmSync(join(dirname(later), 'migrations/20990101000000_later'), { recursive: true });
    addMigration(later, '20990102000000_later', 'CREATE TABLE later (id TEXT);');
    await start(later);
    await stop();
    await expect(start()).rejects.toThrow(
      'The database went through 20990102000000_later, which this version does not know yet.',
    );
  });
});
