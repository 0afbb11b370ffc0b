// Accounts are users who sign in with a name and a password. Tests who may create them, what ends their
// sessions, and the limit on password attempts.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester, type GraphQLRequester } from '../../../lab/client.ts';
import { getOrigin, requestSession, signIn } from '../../support/console-session.ts';
import { ensureRowsFile } from '../../support/database.ts';
import { type InProcessServer, startInProcessServer } from '../../support/in-process.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { createCliRunner } from '../../support/skep.ts';
import { readAuditRecords } from '../../support/transcript.ts';

const dir = mkdtempSync(join(tmpdir(), 'skep-'));
/** Read anew at each start. */
const env: NodeJS.ProcessEnv = { SKEP_WRONG_KEYS_PER_MINUTE: '5' };
let server: InProcessServer;
let graphql: GraphQLRequester;
let admin: Perform;
/** None of them is ever stored or recorded. */
const passwords = ['correct horse battery', 'another long password', 'a third long password'] as const;
const [first, second, third] = passwords;

/** As a signed-in browser asks. */
const asPerson =
  (cookie: string) =>
  async (query: string, variables: object = {}): Promise<any> => {
    const response = await fetch(server.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', origin: getOrigin(server), cookie },
      body: JSON.stringify({ query, variables }),
    });
    return response.json();
  };
const who = '{ viewer { kind name role hasPassword } }';
const isSignedIn = async (cookie: string): Promise<boolean> =>
  (await asPerson(cookie)(who)).data?.viewer !== undefined;
const changeOwn =
  'mutation($input: SetPasswordInput!) { setPassword(input: $input) { state failure { code message } } }';

beforeAll(async () => {
  server = await startInProcessServer({ dir, env });
  graphql = createRequester(() => server.url, server.adminKey);
  admin = createPerform(server.url, server.adminKey);
});
afterAll(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true });
});

describe('an account', () => {
  it('signs in with its name and password, as a user with its permissions', async () => {
    expect((await requestSession(server, { method: 'GET' })).body.passwords).toBe(false);
    expect(await admin('createAccount', { name: 'Alice', password: first, role: 'OPERATOR' })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect((await requestSession(server, { method: 'GET' })).body.passwords).toBe(true);
    const cookie = await signIn(server, { name: 'ALICE', password: first });
    const { viewer } = (await asPerson(cookie)(who)).data;
    expect(viewer).toEqual({ kind: 'PERSON', name: 'alice', role: 'OPERATOR', hasPassword: true });
    const [record] = (await readAuditRecords(graphql, { action: 'signIn' })).slice(-1);
    expect(record).toMatchObject({ actor: { kind: 'PERSON', name: 'alice' }, input: { with: 'PASSWORD' } });
  });

  it('a wrong password and an unknown name get the same response', async () => {
    const wrong = await requestSession(server, { body: { name: 'alice', password: second } });
    const unknown = await requestSession(server, { body: { name: 'nobody', password: second } });
    expect([wrong.status, wrong.body]).toEqual([unknown.status, unknown.body]);
    expect(wrong.code).toBe('UNAUTHENTICATED');
  });

  it('needs a unique name and a long password, and gets no more permissions than its creator has', async () => {
    const input = { name: 'alice', password: first, role: 'VIEWER' };
    expect(await admin('createAccount', input)).toMatchObject({ failure: { code: 'NAME_TAKEN' } });
    await expect(admin('createAccount', { ...input, name: 'b', password: 'short' })).rejects.toThrow(
      '12 characters',
    );
    const { payload } = await admin('createApiKey', {
      name: 'weak',
      role: 'VIEWER',
      permissions: ['key:admin'],
    });
    const weak = createPerform(server.url, payload.key);
    for (const [mutation, typedName] of [
      ['createAccount', { name: 'mallory', password: first, role: 'ADMIN' }],
      ['updateAccount', { account: 'alice', role: 'ADMIN' }],
      // Whoever sets its password could sign in as it.
      ['setPassword', { account: 'alice', password: second }],
    ] as const)
      expect([mutation, await weak(mutation, typedName)]).toMatchObject([
        mutation,
        { state: 'REFUSED', failure: { code: 'FORBIDDEN' } },
      ]);
  });

  it('changes its own password with the current one, which ends all its sessions', async () => {
    const [one, other] = [
      await signIn(server, { name: 'alice', password: first }),
      await signIn(server, { name: 'alice', password: first }),
    ];
    const change = async (input: object) => (await asPerson(one)(changeOwn, { input })).data.setPassword;
    expect(await change({ password: second, currentPassword: third })).toMatchObject({
      failure: { code: 'FORBIDDEN' },
    });
    expect(await change({ password: second, currentPassword: first })).toEqual({
      state: 'SUCCEEDED',
      failure: null,
    });
    expect([await isSignedIn(one), await isSignedIn(other)]).toEqual([false, false]);
    expect((await requestSession(server, { body: { name: 'alice', password: first } })).status).toBe(401);
    await signIn(server, { name: 'alice', password: second });
  });

  it('loses its sessions when its permissions change, when it is disabled, and when it is deleted', async () => {
    const enter = () => signIn(server, { name: 'alice', password: second });
    const before = await enter();
    await admin('updateAccount', { account: 'alice', role: 'VIEWER' });
    expect(await isSignedIn(before)).toBe(false);
    const cookie = await enter();
    await admin('updateAccount', { account: 'alice', disabled: true });
    expect(await isSignedIn(cookie)).toBe(false);
    expect(await requestSession(server, { body: { name: 'alice', password: second } })).toMatchObject({
      code: 'FORBIDDEN',
    });
    await admin('updateAccount', { account: 'alice', disabled: false });
    const { accounts } = await graphql('{ accounts { name role disabledAt clusters permissions } }');
    expect(accounts).toEqual([
      { name: 'alice', role: 'VIEWER', disabledAt: null, clusters: null, permissions: [] },
    ]);
    // A restart keeps account and session.
    const persistedSession = await enter();
    await server.stop();
    await server.start();
    expect(await isSignedIn(persistedSession)).toBe(true);
    await admin('deleteAccount', { account: 'alice' });
    expect(await isSignedIn(persistedSession)).toBe(false);
    expect((await requestSession(server, { body: { name: 'alice', password: second } })).status).toBe(401);
  });

  it('guesses are limited, and do not lock the user out where they signed in before', async () => {
    await admin('createAccount', { name: 'bob', password: first, role: 'VIEWER' });
    const from = (address: string, password: string) =>
      requestSession(server, {
        body: { name: 'bob', password },
        headers: { origin: getOrigin(server).replace('http:', 'https:'), 'x-forwarded-for': address },
      });
    await server.stop();
    Object.assign(env, { SKEP_BEHIND_PROXY: 'yes' });
    await server.start();
    expect((await from('192.0.2.1', first)).status).toBe(200);
    for (let guess = 0; guess < 5; guess += 1)
      expect((await from(`198.51.100.${guess}`, second)).status).toBe(401);
    expect(await from('198.51.100.9', first)).toMatchObject({ status: 429, code: 'RATE_LIMITED' });
    expect((await from('192.0.2.1', first)).status).toBe(200);
  });

  it('is managed with skep, which reads passwords from standard input or a file', async () => {
    const skep = createCliRunner(dir, { SKEP_SERVER: server.url, SKEP_KEY: server.adminKey });
    const type = async (line: string, input = '') => {
      const { code, out, err } = await skep(line, { input });
      expect([line, code, code === 0 ? '' : err]).toEqual([line, 0, '']);
      return out;
    };
    await type('account create carol --role operator', `${first}\n`);
    await type('account passwd carol', `${second}\n`);
    await type('account update carol --role viewer --disable');
    expect(await type('account ls')).toMatch(/carol +viewer .* Disabled/);
    await type('account rm carol');
    expect(await type('account ls -q')).not.toContain('carol');
  });

  it('a command on the server sets a new password', async () => {
    const data = join(dir, 'data');
    const result = await runServerCommand(['reset-password', 'bob', '--data', data]);
    expect(result.code).toBe(0);
    expect(await admin('updateAccount', { account: 'bob', role: 'VIEWER' })).toMatchObject({
      state: 'SUCCEEDED',
    });
    const records = await readAuditRecords(graphql, { action: 'setPassword' });
    expect(records.at(-1)).toMatchObject({ actor: { kind: 'SYSTEM' }, targets: [{ name: 'bob' }] });
    expect(await runServerCommand(['reset-password', 'nobody', '--data', data])).toMatchObject({
      code: 2,
      text: expect.stringContaining('no account nobody'),
    });
  });

  it('no password appears in a file of the server', async () => {
    const rows = await ensureRowsFile(dir);
    const files = readdirSync(dir, { recursive: true, encoding: 'utf8' })
      .map((name) => join(dir, name))
      .filter((path) => statSync(path).isFile());
    expect(files.some((path) => path.endsWith(rows))).toBe(true);
    const leaks = files.filter((path) =>
      passwords.some((each) => readFileSync(path, 'latin1').includes(each)),
    );
    expect(leaks).toEqual([]);
  });
});
