// Second factors survive a key rotation, a restore and a takeover, while invitations survive only the takeover.
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startPostgres } from '../../../lab/postgres.ts';
import { reservePort, type ServerProcess, startServer } from '../../../lab/processes.ts';
import { requestSession } from '../../support/console-session.ts';
import {
  addSecondFactor,
  createSignedInAccount,
  generateCode,
  password,
  readInvitation,
  sendInvitation,
} from '../../support/credentials.ts';
import { postgresLacks } from '../../support/database.ts';
import { createPerform } from '../../support/perform.ts';
import { startTimeTravelServer } from '../../support/time-travel.ts';
import { until } from '../../support/until.ts';
import { rotateKey, runOnData } from '../features/admin/key-rotation/support.ts';

const prepareAccounts = async (
  server: ServerProcess,
  now: Date,
): Promise<{ secret: string; invitation: string }> => {
  const secret = await addSecondFactor(server, await createSignedInAccount(server, 'tina'), now);
  const { payload } = await createPerform(server.url, server.adminKey)('inviteAccount', {
    name: 'nina',
    role: 'VIEWER',
  });
  return { secret, invitation: readInvitation(payload.link) };
};

/** Returns the error code of a sign-in, or undefined if it succeeded. */
const tryCode = async (server: ServerProcess, code?: string): Promise<string | undefined> =>
  (await requestSession(server, { body: { name: 'tina', password, code } })).code;

const checkSurvival = async (changeStoppedServer: (dir: string) => Promise<unknown>): Promise<void> => {
  const system = await startTimeTravelServer();
  onTestFinished(system.stop);
  const { server } = system;
  const { secret, invitation } = await prepareAccounts(server, system.now());
  await server.stop();
  await changeStoppedServer(system.dir);
  await server.start();
  await system.advance(30_000);
  expect(await tryCode(server)).toBe('CODE_REQUIRED');
  expect(await tryCode(server, generateCode(secret, system.now()))).toBeUndefined();
  expect((await sendInvitation(server, invitation, password)).code).toBe('INVITATION_INVALID');
};

it('a key rotation keeps second factors and voids invitations', () => checkSurvival(rotateKey));

it.skipIf(postgresLacks('a restore into the data folder'))(
  'a restore keeps second factors and voids invitations',
  () =>
    checkSurvival(async (dir) => {
      const file = join(dir, 'backup.tar.gz');
      for (const args of [
        ['backup', '--to', file],
        ['restore', '--from', file, '--force'],
      ]) {
        const { code, text } = await runOnData(dir, args);
        expect(code, text).toBe(0);
      }
    }),
);

it('a takeover on PostgreSQL keeps second factors, used codes and invitations', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  await postgres.createDatabase('skep');
  const env = { SKEP_DATABASE: `postgres://skep@127.0.0.1:${postgres.port}/skep` };
  const active = await startServer({ dir, env });
  onTestFinished(() => active.kill9().catch(() => undefined));
  const standbyDir = join(dir, 'standby');
  mkdirSync(join(standbyDir, 'data'), { recursive: true, mode: 0o700 });
  copyFileSync(join(dir, 'data/server-key.pem'), join(standbyDir, 'data/server-key.pem'));
  const port = await reservePort();
  const takenOver = startServer({ dir: standbyDir, port, env });
  await until(
    async () => (await (await fetch(`http://127.0.0.1:${port}/readyz`)).text()).startsWith('standby'),
    'the other server waits',
    60_000,
  );

  // The standby started before these accounts existed.
  const addedAt = new Date();
  const { secret, invitation } = await prepareAccounts(active, addedAt);
  await active.kill9();
  const next = await takenOver;
  onTestFinished(() => next.stop());
  expect(await tryCode(next)).toBe('CODE_REQUIRED');
  expect(await tryCode(next, generateCode(secret, addedAt))).toBe('CODE_INVALID');
  expect(await tryCode(next, generateCode(secret, new Date(Date.now() + 30_000)))).toBeUndefined();
  expect((await sendInvitation(next, invitation, password)).status).toBe(200);
});
