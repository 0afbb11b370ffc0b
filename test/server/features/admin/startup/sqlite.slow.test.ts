// A server refuses to start without its key or its database, changes nothing, and prints ways out that work.
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readLog, startServer } from '../../../../../lab/processes.ts';
import { generateServerKey } from '../../../../../server/hosts/agents/server-identity.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { releases, unpackRelease } from '../../../../support/releases.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { createInstallation, createUsedInstallation, hashFolder, type Installation } from './support.ts';

/** Leaves the write-ahead log and its index behind. */
const createKilledInstallation = async (): Promise<Installation> => {
  const installation = createInstallation();
  const server = await startServer({ dir: installation.dir, env: installation.env });
  installation.useAdminKey(server.adminKey);
  await installation.backUp();
  await server.kill9();
  return installation;
};

/** Releases up to 0.6.0 did not record the key. */
const forgetKey = ({ dir }: Installation) =>
  queryDatabase(dir, `DELETE FROM "Setting" WHERE "key" = 'serverKey'`);

describe('the key', () => {
  it('is required after a kill, and can be taken from a backup', async () => {
    const { keyFile, expectRefusal, follow, expectIntact, run } = await createKilledInstallation();
    writeFileSync(keyFile, generateServerKey());
    await expectRefusal(`${keyFile} is not the key of this database`);
    expect((await run('move', '--to', 'postgres://skep@127.0.0.1:9/skep', '--force')).text).toContain(
      'is not the key',
    );
    writeFileSync(keyFile, '');
    await expectRefusal(`${keyFile} is empty`);
    writeFileSync(keyFile, 'key');
    await expectRefusal(`${keyFile} is not a private key`);
    rmSync(keyFile);
    symlinkSync('/nonexistent/secret', keyFile);
    await expectRefusal(`cannot read ${keyFile}`);
    expect(await run('give-up-key')).toMatchObject({ code: 2, text: expect.stringContaining('cannot read') });
    rmSync(keyFile);
    await follow(await expectRefusal(`${keyFile} is missing`), 'Put the right file back');
    await expectIntact();
  });

  it('can be given up once, and can return', async () => {
    const { keyFile, start, stop, graphql, run, expectRefusal, follow, expectIntact, backUp } =
      createInstallation();
    const url = 'http://127.0.0.1:9/';
    const readUrl = async (): Promise<string | null> => {
      await start();
      const { webhooks } = await graphql('{ webhooks { url } }');
      await stop();
      return webhooks[0].url;
    };
    await start();
    await graphql(
      `mutation { createWebhook(input: { name: "a", url: "${url}", alarms: [AUDIT_UNAVAILABLE] }) { secret } }`,
    );
    await stop();
    const oldKey = readFileSync(keyFile);
    expect(await run('give-up-key')).toMatchObject({ code: 2, text: expect.stringContaining('rotate-key') });

    rmSync(keyFile);
    await follow(await expectRefusal('is missing'), 'Give up the old key');
    await expectIntact();
    expect(await readUrl()).toBeNull();
    await backUp();

    rmSync(keyFile);
    await expectRefusal('is missing');
    writeFileSync(keyFile, oldKey);
    await follow(await expectRefusal('is not the key of this database'), 'Give up the old key');
    await expectIntact();
    expect(await readUrl()).toBe(url);
  });

  it('does not return after a rotation', async () => {
    const { data, keyFile, run, expectRefusal, follow, expectIntact } = await createUsedInstallation();
    const oldKey = readFileSync(keyFile, 'utf8');
    expect(await run('rotate-key')).toMatchObject({ code: 0 });
    writeFileSync(keyFile, oldKey);
    await follow(await expectRefusal('was replaced by skep-server rotate-key'), 'Give up the old key');
    expect(readFileSync(keyFile, 'utf8')).not.toBe(oldKey);
    expect(readdirSync(data)).toContainEqual(expect.stringMatching(/^server-key\.pem\.before-give-up-/));
    await expectIntact();
  });

  it('is recorded if it was replaced before the upgrade', async () => {
    const installation = await createUsedInstallation();
    const { dir, keyFile, start, stop, expectRefusal, follow, expectIntact } = installation;
    const firstKey = readFileSync(keyFile);
    await forgetKey(installation);
    // A rotation by an older release has left this setting.
    await queryDatabase(dir, `INSERT INTO "Setting" VALUES ('publicKey', 'outdated')`);
    writeFileSync(keyFile, generateServerKey());
    await start();
    await stop();
    writeFileSync(keyFile, firstKey);
    await follow(await expectRefusal('is not the key of this database'), 'Give up the old key');
    await expectIntact();
  });

  it('may have been rotated by an older release after a downgrade', async () => {
    const { dir, run, expectIntact } = await createUsedInstallation();
    const [before] = await queryDatabase(dir, `SELECT "value" FROM "Setting" WHERE "key" = 'serverKey'`);
    expect(await run('rotate-key')).toMatchObject({ code: 0 });
    await queryDatabase(dir, `UPDATE "Setting" SET "value" = ? WHERE "key" = 'serverKey'`, before?.value);
    await expectIntact();
  });

  it('is required before the data of an older release is migrated', async () => {
    const { data, keyFile, start, expectRefusal, follow } = createInstallation();
    unpackRelease(releases.at(-1) ?? '', data);
    rmSync(keyFile);
    expect(await follow(await expectRefusal(`${keyFile} is missing`), 'Give up the old key')).toContain(
      'reports its signatures as invalid',
    );
    expect(await start()).toBe('');
  });
});

describe('the database', () => {
  it('is not replaced by the server or a subcommand if it is empty, and can be restored', async () => {
    const { dir, data, run, expectRefusal, follow, expectIntact } = await createKilledInstallation();
    const file = join(data, 'skep.db');
    truncateSync(file);
    const before = hashFolder(data);
    const message = await expectRefusal(`${file} is empty`);
    for (const args of [
      ['start'],
      ['backup', '--to', join(dir, 'second.tar.gz')],
      ['rotate-key'],
      ['give-up-key'],
      ['move', '--to', 'postgres://skep@127.0.0.1:9/skep'],
      ['verify-audit', file],
    ])
      expect(await run(...args), args[0]).toMatchObject({ code: 2 });
    expect(hashFolder(data)).toEqual(before);

    await follow(message, 'Restore a backup');
    expect(Object.values(hashFolder(data))).toContain(before['skep.db-wal']);
    await expectIntact();
  });

  it('can be put back, or be given up once', async () => {
    const { dir, data, start, stop, run, expectRefusal, follow, expectIntact } =
      await createUsedInstallation();
    const [file, copy] = [join(data, 'skep.db'), join(dir, 'copy.db')];
    expect(await run('fresh-start')).toMatchObject({ code: 2, text: expect.stringContaining('has data') });
    copyFileSync(file, copy);
    rmSync(file);
    await expectRefusal(`${file} is missing`);
    copyFileSync(copy, file);
    await expectIntact();

    rmSync(file);
    const before = Object.values(hashFolder(data));
    await follow(await expectRefusal(`${file} is missing`), 'Give up the data');
    expect(Object.values(hashFolder(data))).toEqual(expect.arrayContaining(before));
    expect(await start()).toMatch(/^skep_key_/);
    await stop();
    rmSync(file);
    await expectRefusal(`${file} is missing`);
  });

  it('is missed if only its write-ahead log is left', async () => {
    const { data, start, expectRefusal, follow } = await createKilledInstallation();
    for (const name of ['skep.db', 'generation.json']) rmSync(join(data, name));
    await follow(await expectRefusal('skep.db-wal shows that this server had data'), 'Give up the data');
    expect(await start()).toMatch(/^skep_key_/);
  });
});

describe('a first start', () => {
  it('uses a key that the operator has provided, and says so', async () => {
    const { dir, data, keyFile, start } = createInstallation();
    const secret = join(dir, 'secret');
    writeFileSync(secret, generateServerKey());
    mkdirSync(data);
    symlinkSync(secret, keyFile);
    expect(await start()).toMatch(/^skep_key_/);
    expect(readLog(join(dir, 'server.log'))).toContain('starting a new installation with the existing');
  });

  it('continues after interruptions, also without the key that it had created', async () => {
    const { data, env, keyFile, start } = createInstallation();
    for (const failpoint of ['migration.beforeCommit', 'migration.after', 'recovery.begun'])
      expect(
        await runServerCommand([], {
          env: { ...env, SKEP_DATA_DIR: data, SKEP_PORT: '0', SKEP_FAILPOINTS: `${failpoint}=kill` },
        }),
      ).toMatchObject({ signal: 'SIGKILL' });
    expect(existsSync(keyFile)).toBe(true);
    rmSync(keyFile);
    expect(await start()).toMatch(/^skep_key_/);
  });
});
