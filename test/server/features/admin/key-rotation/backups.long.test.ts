// Backups during and after a rotation have a key that fits their database.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createRequester } from '../../../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../../../lab/processes.ts';
import { readAudit } from '../../../../support/audit-log.ts';
import { until } from '../../../../support/until.ts';
import { readKeyFile, rotateKey, runOnData } from './support.ts';

let dir: string;
let server: ServerProcess;

const waitForBackup = (count: number): Promise<string> =>
  until(
    async () => {
      const records = await readAudit(
        createRequester(() => server.url, server.adminKey),
        { action: 'backup' },
      );
      return records.sort((a, b) => a.seq - b.seq)[count - 1]?.input.file;
    },
    `backup ${count} is recorded`,
    120_000,
  );

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  server = await startServer({ dir, env: { SKEP_BACKUP_DIR: join(dir, 'backups') } });
  await waitForBackup(1);
  await server.stop();
});
afterAll(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

it('refuses a backup that a rotation overtakes', async () => {
  const [rules, folder] = [join(dir, 'failpoints'), join(dir, 'manual')];
  writeFileSync(rules, 'backup.keysCopied=pause');
  const backup = runOnData(dir, ['backup', '--to', `${folder}/`], { SKEP_FAILPOINTS: `file:${rules}` });
  await until(
    () => readdirSync(folder).some((name) => existsSync(join(folder, name, 'data/server-key.pem'))),
    'the key is copied',
    120_000,
  );
  await rotateKey(dir);
  rmSync(rules);
  expect(await backup).toMatchObject({ code: 1, text: expect.stringContaining('is a retired key') });
  expect(readdirSync(folder)).toEqual([]);
});

it('makes a scheduled backup with the new key at once', async () => {
  await server.start();
  const restored = join(dir, 'restored');
  mkdirSync(restored);
  const args = ['restore', '--from', await waitForBackup(2), '--to', join(restored, 'data')];
  expect(await runOnData(dir, args)).toMatchObject({ code: 0 });
  expect(readKeyFile(restored)).toBe(readKeyFile(dir));
});
