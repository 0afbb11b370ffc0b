// The server makes, encrypts, records and deletes backups by itself.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readAudit } from '../../../../support/audit-log.ts';
import { withDatabase } from '../../../../support/database.ts';
import { runServerCommand } from '../../../../support/server-command.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { hourMs, startTimeTravelServer, type TimeTravelServer } from '../../../../support/time-travel.ts';
import { until } from '../../../../support/until.ts';

const identity = await generateX25519Identity();
const recipient = await identityToRecipient(identity);
/** A manual backup, and a scheduled one of another installation. */
const otherFiles = ['skep-20200101T000000Z-0123abcd.tar.gz', 'skep-20200101T000000Z.tar.gz'];

let server: TimeTravelServer;
const getPath = (...names: string[]): string => join(server.dir, ...names);
const listBackups = async () =>
  (await readAudit(server.graphql, { action: 'backup' }))
    .sort((a, b) => a.seq - b.seq)
    .map(({ input }) => input);
const waitForBackup = (count: number) =>
  until(async () => (await listBackups())[count - 1], `backup ${count} is recorded`);

beforeAll(async () => {
  server = await startTimeTravelServer((dir) => {
    mkdirSync(join(dir, 'backups'));
    for (const name of otherFiles) writeFileSync(join(dir, 'backups', name), '');
    writeFileSync(join(dir, 'key.txt'), `# public key: ${recipient}\r\n${identity}\r\n`);
    return { SKEP_BACKUP_DIR: join(dir, 'backups'), SKEP_MAX_BACKUPS: '2', SKEP_BACKUP_RECIPIENT: recipient };
  });
});
afterAll(() => server?.stop());

it('makes an encrypted backup at its first start, which restore reads', async () => {
  const { file, ...record } = await waitForBackup(1);
  expect(record).toEqual({ isScheduled: true, isEncrypted: true, auditFault: null });
  expect(file).toMatch(/backups\/skep-\d{8}T\d{6}Z-\w{8}\.tar\.gz\.age$/);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const restore = (from: string, ...args: string[]) =>
    runServerCommand(['restore', '--from', from, '--to', getPath('restored'), ...args]);
  expect(await restore(file)).toMatchObject({ code: 2, text: expect.stringContaining('is encrypted; name') });
  writeFileSync(getPath('other.txt'), await generateX25519Identity());
  expect(await restore(file, '--identity', getPath('other.txt'))).toMatchObject({
    code: 2,
    text: expect.stringContaining('encrypted to another key'),
  });
  writeFileSync(getPath('cut.age'), readFileSync(file).subarray(0, -1));
  expect(await restore(getPath('cut.age'), '--identity', getPath('key.txt'))).toMatchObject({
    code: 1,
    text: expect.stringContaining('it is damaged, incomplete'),
  });
  expect(await restore(file, '--identity', getPath('key.txt'))).toMatchObject({
    code: 0,
    text: expect.stringContaining('this backup has no hosts'),
  });
  expect(readFileSync(getPath('restored/server-key.pem'))).toEqual(
    readFileSync(getPath('data/server-key.pem')),
  );
});

it('shows the last and the next backup', async () => {
  const { file } = await waitForBackup(1);
  const skep = createAdminCli(server);
  const { code, out } = await skep('backup');
  expect(code).toBe(0);
  expect(out).toMatch(/^Last backup: .* ago, encrypted\n/);
  expect(out).toContain(file);
  const { last, nextAt, failure } = JSON.parse((await skep('backup --format json')).out);
  expect(failure).toBeNull();
  expect(Math.round((Date.parse(nextAt) - Date.parse(last.at)) / hourMs)).toBe(24);
});

it('writes a file that the age program decrypts', async () => {
  const archive = execFileSync('age', [
    '--decrypt',
    '--identity',
    getPath('key.txt'),
    (await waitForBackup(1)).file,
  ]);
  expect(String(execFileSync('tar', ['tz'], { input: archive }))).toBe(
    'manifest.json\nserver-key.pem\nskep.db\n',
  );
});

it('makes one a day, also across a restart, and deletes only its own old ones', async () => {
  await server.restart();
  await server.advance(23 * hourMs);
  expect(await listBackups()).toHaveLength(1);
  await server.advance(hourMs);
  const second = await waitForBackup(2);
  await server.advance(24 * hourMs);
  const third = await waitForBackup(3);
  const files = readdirSync(getPath('backups')).map((name) => getPath('backups', name));
  expect(files.sort()).toEqual([
    ...otherFiles.map((name) => getPath('backups', name)),
    second.file,
    third.file,
  ]);
});

it('records a manual backup, and saves and restores a changed audit log with a warning', async () => {
  const change = `UPDATE "AuditRecord" SET "action" = 'other' WHERE "seq" = 1`;
  await withDatabase(server.dir, (query) => query(change), { protect: false });
  const file = getPath('manual.tar.gz');
  const auditFault = expect.stringContaining('record 1: its content was changed');
  const warned = { code: 0, text: expect.stringMatching(/^warning: the audit log failed.*record 1/m) };
  const result = await runServerCommand(['backup', '--to', file], { env: server.storageEnv });
  expect(result).toMatchObject(warned);
  expect(result.text).toContain(`add --recipient ${recipient}`);
  expect((await listBackups()).at(-1)).toEqual({ file, isScheduled: false, isEncrypted: false, auditFault });
  expect(await runServerCommand(['restore', '--from', file, '--to', getPath('changed')])).toMatchObject(
    warned,
  );
});

it('refuses a private key as recipient, without printing it', async () => {
  const { code, text } = await runServerCommand([], {
    env: { ...server.storageEnv, SKEP_BACKUP_RECIPIENT: identity },
  });
  expect({ code, text }).toEqual({
    code: 2,
    text: expect.stringContaining('SKEP_BACKUP_RECIPIENT: use the public key'),
  });
  expect(text.toUpperCase()).not.toContain(identity);
});
