// Invitations and TOTP second factors: what they let a person do, and what they refuse.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { requestSession, signIn } from '../../support/console-session.ts';
import {
  addSecondFactor,
  createSignedInAccount,
  generateCode,
  generateSecret,
  password,
  performInSession,
  readInvitation,
  sendInvitation,
} from '../../support/credentials.ts';
import { ensureRowsFile } from '../../support/database.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { createAdminCli } from '../../support/skep.ts';
import { hourMs, startTimeTravelServer, type TimeTravelServer } from '../../support/time-travel.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';

let system: TimeTravelServer;
let server: TimeTravelServer['server'];
let owner: Perform;
const newPassword = 'another long password';
/** Everything that must not appear in a file of the server. */
const secrets: string[] = [password, newPassword];
const codes: string[] = [];

beforeAll(async () => {
  system = await startTimeTravelServer(() => ({
    SKEP_WRONG_KEYS_PER_MINUTE: '1000',
    SKEP_LOG_LEVEL: 'debug',
  }));
  ({ server } = system);
  owner = createPerform(server.url, server.adminKey);
});
afterAll(() => system?.stop());

const createKey = async (input: object): Promise<{ id: string; perform: Perform }> => {
  const { payload } = await owner('createApiKey', { name: 'issuer', ...input });
  return { id: payload.apiKey.id, perform: createPerform(server.url, payload.key) };
};
const invite = async (input: Record<string, unknown>, perform = owner): Promise<string> => {
  const { payload, failure } = await perform('inviteAccount', input);
  expect(failure).toBeNull();
  secrets.push(readInvitation(payload.link));
  return readInvitation(payload.link);
};
const isUsable = async (invitation: string): Promise<boolean> =>
  (await sendInvitation(server, invitation)).status === 200;
const isSignedIn = async (cookie: string): Promise<boolean> =>
  (await performInSession(server, cookie, 'createSignInLink', { dryRun: true })) !== undefined;
const tryCode = (name: string, code?: string) => requestSession(server, { body: { name, password, code } });
const forbidden = { state: 'REFUSED', failure: { code: 'FORBIDDEN' } };

describe('an invitation', () => {
  it('lets a colleague choose a password, once, and the audit log names who issued it', async () => {
    const invitation = await invite({ name: 'Alice', role: 'OPERATOR' });
    expect((await tryCode('alice')).code).toBe('UNAUTHENTICATED');
    expect((await sendInvitation(server, invitation)).body).toMatchObject({
      name: 'alice',
      issuedBy: 'first admin',
    });
    expect((await sendInvitation(server, invitation, 'short')).body.errors[0].message).toContain(
      '12 characters',
    );
    const fromOtherSite = {
      path: '/session/invitation',
      body: { invitation, password },
      headers: { origin: 'https://other.example' },
    };
    expect((await requestSession(server, fromOtherSite)).status).toBe(403);

    const responses = await Promise.all([1, 2].map(() => sendInvitation(server, invitation, password)));
    expect(responses.map(({ code }) => code).sort()).toEqual(['INVITATION_INVALID', undefined]);
    expect(responses.map(({ cookie }) => cookie)).toEqual([null, null]);
    expect((await sendInvitation(server, invitation, newPassword)).code).toBe('INVITATION_INVALID');
    await signIn(server, { name: 'alice', password });
    const records = await readAuditRecords(system.graphql, { action: 'acceptInvitation' });
    expect(records.filter(({ phase }) => phase === 'OBSERVED')).toMatchObject([
      {
        actor: { kind: 'PERSON', name: 'alice' },
        input: { issuedBy: { kind: 'API_KEY', name: 'first admin' } },
      },
    ]);
    expect(records.map(({ phase }) => phase)).toContain('DENIED');
  });

  it('replaces a forgotten password when it is used, and only then ends the sessions', async () => {
    const cookie = await signIn(server, { name: 'alice', password });
    const invitation = await invite({ name: 'ALICE' });
    expect(await isSignedIn(cookie)).toBe(true);
    expect((await sendInvitation(server, invitation, newPassword)).status).toBe(200);
    expect(await isSignedIn(cookie)).toBe(false);
    expect((await tryCode('alice')).code).toBe('UNAUTHENTICATED');
    await signIn(server, { name: 'alice', password: newPassword });
  });

  it('can be repeated with its grants until it is used, but never gives an account to a namesake', async () => {
    expect((await owner.error('inviteAccount', { name: 'b o b', role: 'VIEWER' })).code).toBe(
      'BAD_USER_INPUT',
    );
    await invite({ name: 'Bob ', role: 'VIEWER' });
    await invite({ name: 'bob', role: 'VIEWER' });
    for (const input of [
      { name: 'bob', role: 'ADMIN' },
      { name: 'alice', role: 'OPERATOR' },
    ])
      expect((await owner('inviteAccount', input)).failure.code).toBe('NAME_TAKEN');
  });

  it.each([
    ['inviteAccount', { name: 'bob' }],
    ['setPassword', { account: 'bob', password }],
    ['removeSecondFactor', { account: 'bob' }],
    ['updateAccount', { account: 'bob', role: 'OPERATOR' }],
    ['updateAccount', { account: 'bob', disabled: true }],
  ])('is void after %s %j', async (mutation, input) => {
    const invitation = await invite({ name: 'bob' });
    expect((await owner(mutation, input)).state).toBe('SUCCEEDED');
    expect(await isUsable(invitation)).toBe(false);
  });

  it('is refused for a disabled account, for an owner if an admin asks, and for more than the issuer has', async () => {
    expect((await owner('inviteAccount', { name: 'bob' })).failure.message).toContain('is disabled');
    await invite({ name: 'olga', role: 'OWNER' });
    const admin = await createKey({ role: 'ADMIN' });
    expect(await admin.perform('inviteAccount', { name: 'olga' })).toMatchObject(forbidden);
    expect(await admin.perform('inviteAccount', { name: 'oscar', role: 'OWNER' })).toMatchObject(forbidden);
    const weak = await createKey({ role: 'VIEWER', permissions: ['key:admin'] });
    expect(await weak.perform('inviteAccount', { name: 'alice' })).toMatchObject(forbidden);
  });

  it('stops working when its issuer loses the rights, or the key is revoked', async () => {
    const admin = await createKey({ role: 'ADMIN' });
    const invitation = await invite({ name: 'alice' }, admin.perform);
    await owner('updateApiKey', { id: admin.id, grants: [{ role: 'VIEWER', permissions: ['key:admin'] }] });
    expect((await sendInvitation(server, invitation, password)).code).toBe('INVITATION_INVALID');
    await owner('updateApiKey', { id: admin.id, grants: [{ role: 'ADMIN' }] });
    expect(await isUsable(invitation)).toBe(true);
    await owner('revokeApiKey', { id: admin.id });
    expect(await isUsable(invitation)).toBe(false);
  });

  it('outlasts a restart and the session of its issuer, but not the issuer’s rights or 72 hours', async () => {
    const cookie = await createSignedInAccount(server, 'adam', 'ADMIN');
    const asAdam = (input: object) => performInSession(server, cookie, 'inviteAccount', input);
    expect(await asAdam({ name: 'adam' })).toMatchObject(forbidden);
    const invitation = readInvitation((await asAdam({ name: 'alice' })).payload.link);
    await system.advance(71 * hourMs);
    await system.restart();
    expect([await isSignedIn(cookie), await isUsable(invitation)]).toEqual([false, true]);
    for (const [change, expected] of [
      [{ role: 'OPERATOR' }, false],
      [{ role: 'ADMIN', disabled: true }, false],
      [{ disabled: false }, true],
    ] as const) {
      await owner('updateAccount', { account: 'adam', ...change });
      expect([change, await isUsable(invitation)]).toEqual([change, expected]);
    }
    await system.advance(hourMs);
    expect((await sendInvitation(server, invitation, password)).code).toBe('INVITATION_INVALID');
  });
});

describe('a second factor', () => {
  let cookie: string;
  let secret = generateSecret();
  const getCode = (offsetMs = 0): string => {
    const code = generateCode(secret, new Date(system.now().getTime() + offsetMs));
    codes.push(code);
    return code;
  };
  const getNextCode = async (): Promise<string> => {
    await system.advance(30_000);
    return getCode();
  };
  const getWrongCode = (): string => getCode(-hourMs);
  const signInAsTina = async (): Promise<string> =>
    signIn(server, { name: 'tina', password, code: await getNextCode() });
  const addAgain = async (): Promise<void> => {
    secret = await addSecondFactor(server, await signIn(server, { name: 'tina', password }), system.now());
    secrets.push(secret);
  };

  it('needs the password and a first code, ends other sessions and tickets, and lists the keys that bypass it', async () => {
    secrets.push(secret);
    cookie = await createSignedInAccount(server, 'tina', 'ADMIN');
    const other = await signIn(server, { name: 'tina', password });
    const asTina = (mutation: string, input: object) => performInSession(server, cookie, mutation, input);
    const { key } = (await asTina('createApiKey', { name: 'laptop', role: 'VIEWER' })).payload;
    const { ticket } = (await asTina('createSignInLink', {})).payload;
    const input = { secret, code: getCode(), currentPassword: password };
    expect(await asTina('addSecondFactor', { ...input, currentPassword: newPassword })).toMatchObject(
      forbidden,
    );
    expect((await asTina('addSecondFactor', { ...input, code: getWrongCode() })).failure.code).toBe(
      'CODE_INVALID',
    );
    expect((await owner.error('addSecondFactor', { ...input, secret: 'ABCDEFGH' })).code).toBe(
      'BAD_USER_INPUT',
    );

    expect(await asTina('addSecondFactor', input)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'KEYS_NEED_NO_CODE', message: expect.stringContaining('laptop') }],
    });
    expect([await isSignedIn(cookie), await isSignedIn(other)]).toEqual([true, false]);
    expect((await requestSession(server, { body: { ticket } })).status).toBe(401);
    await signIn(server, { key });
    expect((await tryCode('tina', input.code)).body.errors[0].message).toBe('the code was already used');
    expect((await asTina('addSecondFactor', input)).failure.code).toBe('IN_USE');
  });

  it('asks for a code only after the right password, and records a wrong code but not the question', async () => {
    expect(await tryCode('tina')).toMatchObject({ status: 401, code: 'CODE_REQUIRED', cookie: null });
    expect(await tryCode('tina', getWrongCode())).toMatchObject({ code: 'CODE_INVALID', cookie: null });
    const body = { name: 'tina', password: newPassword, code: getCode(30_000) };
    expect((await requestSession(server, { body })).code).toBe('UNAUTHENTICATED');
    const denials = await until(async () => {
      const records = await readAuditRecords(system.graphql, { action: 'signIn' });
      const found = records
        .filter(({ phase, actor }) => phase === 'DENIED' && actor.name.endsWith(' tina'))
        .map(({ actor, failure }) => `${failure?.code}: ${actor.name}`);
      return found.some((text) => text.startsWith('UNAUTHENTICATED')) ? found : null;
    }, 'the wrong password is recorded');
    expect(new Set(denials)).toEqual(
      new Set(['CODE_INVALID: wrong code for tina', 'UNAUTHENTICATED: wrong password for tina']),
    );
  });

  it('accepts the current code, with a space too, exactly once: also concurrently and after a restart', async () => {
    const code = await getNextCode();
    const typed = ` ${code.slice(0, 3)} ${code.slice(3)}`;
    const responses = await Promise.all([tryCode('Tina', typed), tryCode('Tina', typed)]);
    expect(responses.map(({ status }) => status).sort()).toEqual([200, 401]);
    await system.restart();
    expect((await tryCode('tina', code)).code).toBe('CODE_INVALID');
    expect((await tryCode('tina', getCode(120_000))).code).toBe('CODE_INVALID');
    // The clock of a phone may be a little ahead.
    expect((await tryCode('tina', getCode(30_000))).status).toBe(200);
  });

  it('delays guesses, also concurrent ones, longer each time and across a restart', async () => {
    await system.advance(60_000);
    await server.withFrozenClock(async () => {
      const wrong = getWrongCode();
      const responses = await Promise.all(Array.from({ length: 7 }, () => tryCode('tina', wrong)));
      expect(responses.map(({ status }) => status).sort()).toEqual([401, 401, 401, 401, 401, 429, 429]);
    });
    const getDelaySeconds = async (): Promise<number> =>
      Number((await tryCode('tina', getCode())).headers.get('retry-after'));
    for (const seconds of [30, 60, 120]) {
      await system.advance(seconds * 1_000);
      await server.withFrozenClock(async () => {
        expect((await tryCode('tina', getWrongCode())).code).toBe('CODE_INVALID');
        expect(await getDelaySeconds()).toBeCloseTo(2 * seconds, -1);
      });
    }
    await system.restart();
    expect((await tryCode('tina', getCode())).code).toBe('RATE_LIMITED');
    await system.advance(240_000);
    await signInAsTina();
  });

  it('stays when the password is reset by an admin, with a link or on the server', async () => {
    await owner('setPassword', { account: 'tina', password });
    expect((await tryCode('tina')).code).toBe('CODE_REQUIRED');
    expect(await sendInvitation(server, await invite({ name: 'tina' }), password)).toMatchObject({
      status: 200,
      cookie: null,
    });
    expect((await tryCode('tina')).code).toBe('CODE_REQUIRED');
    const { stdout } = await runServerCommand(['reset-password', 'tina'], { env: system.storageEnv });
    const body = { name: 'tina', password: stdout.toString().trim() };
    expect((await requestSession(server, { body })).code).toBe('CODE_REQUIRED');
    await owner('setPassword', { account: 'tina', password });
  });

  it('is removed by its user only with the password and a new code', async () => {
    cookie = await signInAsTina();
    const remove = (input: object) =>
      performInSession(server, cookie, 'removeSecondFactor', { account: 'tina', ...input });
    const code = await getNextCode();
    expect(await remove({ code })).toMatchObject(forbidden);
    expect((await remove({ currentPassword: password })).failure.code).toBe('CODE_REQUIRED');
    expect((await remove({ currentPassword: password, code: getWrongCode() })).failure.code).toBe(
      'CODE_INVALID',
    );
    expect((await remove({ currentPassword: password, code })).state).toBe('SUCCEEDED');
    expect(await isSignedIn(cookie)).toBe(true);
    await addAgain();
  });

  it('is removed by an admin under the rules for passwords, and skep shows who has none', async () => {
    const weak = await createKey({ role: 'VIEWER', permissions: ['key:admin'] });
    expect(await weak.perform('removeSecondFactor', { account: 'tina' })).toMatchObject(forbidden);
    const admin = await createKey({ role: 'ADMIN' });
    expect(await admin.perform('removeSecondFactor', { account: 'olga' })).toMatchObject(forbidden);
    const skep = createAdminCli(system);
    const { out: link, err } = await skep('account invite Nina');
    expect(err).toContain('Created the account Nina as a viewer.');
    expect(await isUsable(readInvitation(link))).toBe(true);
    const { out } = await skep('account ls');
    expect(out).toMatch(/^nina +viewer .* never +Invited +none$/m);
    expect(out).toMatch(/^olga +owner .* never +Needs a new link +none$/m);
    expect(out).toMatch(/^tina +admin .* Active +TOTP$/m);
    cookie = await signInAsTina();
    expect((await skep('account remove-second-factor tina')).code).toBe(0);
    expect(await isSignedIn(cookie)).toBe(false);
    await addAgain();
  });

  it('does not let the password alone exempt an address from the limit on wrong passwords', async () => {
    Object.assign(system.env, { SKEP_BEHIND_PROXY: 'yes', SKEP_WRONG_KEYS_PER_MINUTE: '2' });
    await system.restart();
    const origin = new URL(server.url).origin.replace('http:', 'https:');
    const from = async (address: string, credentials: object) =>
      (
        await requestSession(server, {
          body: { name: 'tina', password, ...credentials },
          headers: { origin, 'x-forwarded-for': address },
        })
      ).code;
    expect(await from('192.0.2.1', { code: await getNextCode() })).toBeUndefined();
    expect(await from('192.0.2.2', {})).toBe('CODE_REQUIRED');
    expect(await from('192.0.2.2', { code: getWrongCode() })).toBe('CODE_INVALID');
    for (const address of ['198.51.100.1', '198.51.100.2']) await from(address, { password: newPassword });
    expect([await from('192.0.2.1', {}), await from('192.0.2.2', {})]).toEqual([
      'CODE_REQUIRED',
      'RATE_LIMITED',
    ]);
    delete system.env.SKEP_BEHIND_PROXY;
    await system.restart();
  });

  it('is removed on the server with reset-password --remove-second-factor', async () => {
    const args = ['reset-password', 'tina', '--remove-second-factor'];
    const { code, stdout } = await runServerCommand(args, { env: system.storageEnv });
    expect(code).toBe(0);
    await signIn(server, { name: 'tina', password: stdout.toString().trim() });
    const records = await readAuditRecords(system.graphql, { action: 'removeSecondFactor' });
    expect(records.at(-1)).toMatchObject({ actor: { kind: 'SYSTEM' }, targets: [{ name: 'tina' }] });
  });
});

it('no invitation, password, TOTP secret or code is in a file or record of the server', async () => {
  secrets.push(await addSecondFactor(server, await createSignedInAccount(server, 'uma'), system.now()));
  await owner('updateAccount', {
    account: 'uma',
    role: 'VIEWER',
    reason: `sent ${await invite({ name: 'nina' })}`,
  });
  const rows = await ensureRowsFile(system.dir);
  const files = readdirSync(system.dir, { recursive: true, encoding: 'utf8' })
    .map((name) => join(system.dir, name))
    .filter((path) => statSync(path).isFile());
  expect(files.filter((path) => path.endsWith(rows) || path === server.logPath)).toHaveLength(2);
  const text = [
    ...files.map((path) => readFileSync(path, 'latin1')),
    JSON.stringify(await readAuditRecords(system.graphql, {})),
  ].join();
  // Six digits also occur by chance, but not between quotes.
  expect([...secrets, ...codes.map((code) => `"${code}"`)].filter((secret) => text.includes(secret))).toEqual(
    [],
  );
});
