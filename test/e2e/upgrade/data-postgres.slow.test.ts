// Runs the current server on the PostgreSQL databases of earlier releases.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { getPostgresProgramPath, type Postgres, startPostgres } from '../../../lab/postgres.ts';
import { getReleaseFile, releases } from '../../support/releases.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { testReleaseData } from './release-data.ts';

let postgres: Postgres;
beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(() => postgres?.stop());

const releasesWithPostgres = releases.filter((name) => existsSync(getReleaseFile(name, 'postgres')));

describe.each(releasesWithPostgres)('the current server on the PostgreSQL data of %s', (release) => {
  const name = `${release}/postgres`;
  testReleaseData(name, async (data) => {
    mkdirSync(data, { mode: 0o700 });
    execFileSync('tar', ['xzf', getReleaseFile(name, 'data.tar.gz'), '--no-same-owner', '-C', data]);
    const url = await postgres.createDatabase(`skep_${release}`);
    const restore = [
      '--no-owner',
      '--exit-on-error',
      `--dbname=${url}`,
      getReleaseFile(name, 'database.dump'),
    ];
    execFileSync(getPostgresProgramPath('pg_restore'), restore);
    // An upgrade makes its backup before the new server has migrated the tables.
    const backup = await runServerCommand([
      'backup',
      '--data',
      data,
      '--database',
      url,
      '--to',
      `${data}.tar.gz`,
    ]);
    expect(backup).toMatchObject({ code: 0, text: expect.not.stringContaining('warning') });
    expect((await runServerCommand(['backup', '--verify', `${data}.tar.gz`])).code).toBe(0);
    return { SKEP_DATABASE: url };
  });
});
