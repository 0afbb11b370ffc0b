// A rotation that is killed has either changed nothing, or is finished by the next start or run.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startSecureApp } from '../../../../support/secure-app.ts';
import { type Receiver, startReceiver } from '../../monitoring/webhooks/receiver.ts';
import { readKeyFile, rotateKey, runOnData } from './support.ts';

let dir: string;
let receiver: Receiver;
let adminKey: string;
let channelId: string;

const readTls = (): string => readFileSync(join(dir, 'data/tls.pem'), 'utf8');

const killRotation = async (failpoint: string, time = 1): Promise<void> => {
  const env = { SKEP_FAILPOINTS: `rotateKey.${failpoint}=kill@${time}` };
  expect(await runOnData(dir, ['rotate-key'], env)).toMatchObject({ signal: 'SIGKILL' });
};

/** The client trusts only `tls-certificate.pem`, so that file must match the served certificate. */
const expectWorkingServer = async (): Promise<void> => {
  const { app, graphql } = await startSecureApp(dir, { SKEP_TLS: 'self-signed' }, adminKey);
  try {
    const { testNotificationChannel } = await graphql(
      `mutation { testNotificationChannel(input: { id: "${channelId}" }) { state } }`,
    );
    expect(testNotificationChannel.state).toBe('SUCCEEDED');
    expect(await graphql('{ verifyAudit { ok } }')).toEqual({ verifyAudit: { ok: true } });
  } finally {
    await app.close();
  }
};

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-'));
  receiver = await startReceiver();
  const server = await startSecureApp(dir);
  ({ adminKey } = server);
  const { createNotificationChannel } = await server.graphql(
    `mutation { createNotificationChannel(input: { name: "ops", type: JSON, url: "${receiver.url}" }) { channel { id } } }`,
  );
  channelId = createNotificationChannel.channel.id;
  await server.app.close();
});
afterAll(async () => {
  await receiver?.close();
  rmSync(dir, { recursive: true, force: true });
});

it.each([
  ['staged', 1, false],
  ['tableRewritten', 5, false],
  ['beforeCommit', 1, false],
  ['committed', 1, true],
  ['beforeRename', 1, true],
  ['beforeRename', 2, true],
  ['beforeRename', 3, true],
])('starts after a kill at %s, time %i; with new keys: %s', async (failpoint, time, isRotated) => {
  const [key, tls] = [readKeyFile(dir), readTls()];
  await killRotation(failpoint, time);
  await expectWorkingServer();
  expect([readKeyFile(dir) !== key, readTls() !== tls]).toEqual([isRotated, isRotated]);
});

it('makes no backup with the old key, and finishes when it is run again', async () => {
  await killRotation('committed');
  const archive = join(dir, 'backup.tar.gz');
  expect((await runOnData(dir, ['backup', '--to', archive])).text).toContain('rotate-key was interrupted');
  expect(existsSync(archive)).toBe(false);
  expect((await rotateKey(dir)).text).toContain('Finished an earlier, interrupted rotation');
  await expectWorkingServer();
});

it('does not reuse the key of a rotation that changed nothing', async () => {
  await killRotation('beforeCommit');
  const staged = readFileSync(join(dir, 'data/server-key.pem.rotation.new'), 'utf8');
  expect((await rotateKey(dir)).text).toMatch(/^The server has a new key/);
  expect(readKeyFile(dir)).not.toBe(staged);
  await expectWorkingServer();
});

it('refuses a folder without a key or a database, and creates neither', async () => {
  const folder = join(dir, 'other');
  mkdirSync(folder);
  const run = () => runOnData(dir, ['rotate-key', '--data', folder], { SKEP_DATABASE: undefined });
  expect(await run()).toMatchObject({ code: 2, text: expect.stringContaining('cannot read server-key.pem') });
  writeFileSync(join(folder, 'server-key.pem'), readKeyFile(dir));
  expect(await run()).toMatchObject({ code: 2, text: expect.stringContaining('set SKEP_DATABASE') });
  expect(readdirSync(folder)).toEqual(['server-key.pem']);
});
