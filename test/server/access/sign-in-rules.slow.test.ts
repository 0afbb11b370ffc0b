// A required second factor, the caller's address behind proxies, and refusals that must name their cause.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { browserSkipReason, findViolations, openBrowser, openBrowserSession } from '../../support/browser.ts';
import { getOrigin, requestSession, signIn } from '../../support/console-session.ts';
import {
  createSignedInAccount,
  generateCode,
  generateSecret,
  password,
  readInvitation,
  sendInvitation,
} from '../../support/credentials.ts';
import { cliClient, postForm, requestToken, startFlow } from '../../support/oauth.ts';
import { createUserFromCookie } from '../../support/oidc-fixture.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { createCliRunner } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { transports } from '../../support/transports.ts';
import { until } from '../../support/until.ts';
import { send } from '../api/raw.ts';
import { openShell } from './grants/shell.ts';

const env: NodeJS.ProcessEnv = { SKEP_ALLOWED_ORIGINS: 'https://frontend.example' };
let system: System;
let perform: Perform;

const restart = async (settings: NodeJS.ProcessEnv): Promise<void> => {
  await system.server.stop();
  Object.assign(env, settings);
  await system.server.start();
};

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 1 }, hosts: 1, env });
  await system.formSwarm();
  perform = createPerform(system.server.url, system.server.adminKey);
});
afterAll(() => system?.stop());

describe('a new password', () => {
  it.each([
    '123456789012',
    'Christopher.K',
    'christopher.k2027',
    'qwertyuiop12',
    'abcabcabcabc',
    'Password1234',
  ])('cannot be %s', async (weak) => {
    const input = { name: 'christopher.k', password: weak, role: 'VIEWER' };
    await expect(perform('createAccount', input)).rejects.toThrow(/BAD_USER_INPUT.*easy to guess/);
  });

  it('is also checked for an invitation, which stays valid, and for a reset', async () => {
    const { payload } = await perform('inviteAccount', { name: 'christopher.k', role: 'VIEWER' });
    const invitation = readInvitation(payload.link);
    expect((await sendInvitation(system.server, invitation, 'christopher.k')).code).toBe('BAD_USER_INPUT');
    expect((await sendInvitation(system.server, invitation, 'Xq7k:Zw9v/Jh')).status).toBe(200);
    const input = { account: 'christopher.k', password: 'christopher.k' };
    await expect(perform('setPassword', input)).rejects.toThrow('easy to guess');
  });
});

it('an allowed origin may send the headers that it asks for', async () => {
  const { headers } = await send(system.server, {
    method: 'OPTIONS',
    headers: {
      origin: 'https://frontend.example',
      'access-control-request-headers': 'authorization,traceparent',
    },
  });
  expect(headers.get('access-control-allow-headers')).toBe('Authorization, Content-Type, traceparent');
});

it('an OAuth client with a secret gets invalid_client, but a proxy’s header does no harm', async () => {
  const flow = startFlow(system.server, cliClient);
  const code = await flow.getCode(await createSignedInAccount(system.server, 'olaf'));
  const form = { grant_type: 'authorization_code', code, code_verifier: flow.verifier, ...cliClient };
  const exchange = (fields: object) =>
    postForm(
      system.server,
      '/oauth/token',
      { ...form, ...fields },
      { authorization: `Basic ${btoa('a:b')}` },
    );
  expect(await exchange({ client_id: undefined })).toMatchObject({
    status: 401,
    body: { error: 'invalid_client' },
  });
  expect((await exchange({})).status).toBe(200);
});

describe('with a required second factor', () => {
  const code = 'SECOND_FACTOR_REQUIRED';
  const add = (fields: string): string =>
    `mutation($input: AddSecondFactorInput!) { addSecondFactor(input: $input) { ${fields} } }`;
  let cookie: string;
  let token: string;

  beforeAll(async () => {
    cookie = await createSignedInAccount(system.server, 'ann', 'OWNER');
    token = await requestToken(system.server, cookie, cliClient);
    await restart({ SKEP_REQUIRE_SECOND_FACTOR: 'yes' });
  });

  it('an earlier session can only read its viewer', async () => {
    const ann = createUserFromCookie(system.server, cookie);
    expect(await ann.graphql('{ viewer { name } }')).toEqual({ viewer: { name: 'ann' } });
    const input = { secret: generateSecret(), code: '000000', currentPassword: password };
    // The admin's request fills the response cache.
    await system.graphql('{ clusters { id } }');
    for (const query of [
      '{ clusters { id } }',
      '{ viewer { name } ...on Query { viewer2: clusters { id } } }',
      'mutation { createApiKey(input: { name: "k", role: OWNER }) { key } }',
      add('cluster { id }'),
    ])
      expect(await ann.expectRefusal(query, { input }), query).toEqual([code]);
    for (const path of ['/audit/export', '/metrics'])
      expect(await requestSession(system.server, { path, method: 'GET', headers: { cookie } })).toMatchObject(
        {
          status: 403,
          code,
        },
      );
    const { body } = await startFlow(system.server, cliClient).confirm({ cookie });
    expect(body.errors[0].extensions.code).toBe(code);
  });

  it.each(transports)('an earlier token cannot subscribe over $transport', async ({ listen }) => {
    const subscriber = listen(system, 'subscription { nodeChanged { cursor } }', {}, token);
    onTestFinished(() => subscriber.stop());
    await until(() => subscriber.errors.length > 0, 'the subscription is refused');
    expect(JSON.stringify(subscriber.errors)).toContain(code);
  });

  it('an earlier token cannot open a shell', async () => {
    const shell = openShell(
      system.server,
      { authorization: `Bearer ${token}` },
      { cluster: 'test', task: 'any' },
    );
    expect(await shell.refusal).toBe(code);
  });

  it('skep names the console', async () => {
    const skep = createCliRunner(system.dir, { SKEP_SERVER: system.server.url, SKEP_KEY: token });
    expect(await skep('node ls')).toMatchObject({
      code: 5,
      err: expect.stringContaining(`in at ${getOrigin(system.server)} to add one`),
    });
  });

  it('adding the factor opens the session, and removing it ends the session', async () => {
    const ann = createUserFromCookie(system.server, cookie);
    const secret = generateSecret();
    const addWithCodeAt = async (offsetMs: number) => {
      const input = { secret, code: generateCode(secret, new Date(Date.now() + offsetMs)) };
      const variables = { input: { ...input, currentPassword: password } };
      return (await ann.graphql(add('state failure { hint }'), variables)).addSecondFactor;
    };
    expect((await addWithCodeAt(120_000)).failure.hint).toMatch(/server’s, which shows [\d-]+ [\d:]+ UTC/);
    expect((await addWithCodeAt(0)).state).toBe('SUCCEEDED');
    expect((await ann.graphql('{ clusters { id } }')).clusters).toHaveLength(1);

    const input = { code: generateCode(secret, new Date(Date.now() + 30_000)), currentPassword: password };
    expect((await ann.perform('removeSecondFactor', input)).state).toBe('SUCCEEDED');
    expect(await ann.expectRefusal('{ viewer { name } }')).toEqual(['UNAUTHENTICATED']);
    const again = createUserFromCookie(system.server, await signIn(system.server, { name: 'ann', password }));
    expect(await again.expectRefusal('{ clusters { id } }')).toEqual([code]);
  });

  const login = new URLSearchParams({
    ...cliClient,
    response_type: 'code',
    code_challenge_method: 'S256',
    code_challenge: 'a'.repeat(43),
  });
  it.skipIf(browserSkipReason !== null).each([
    ['console', '/nodes', 'Nodes'],
    ['login', `/oauth/authorize?${login}`, 'Allow the skep command to act as you?'],
  ])('the %s page leads through the setup, and then continues', async (name, path, heading) => {
    await perform('createAccount', { name, password, role: 'VIEWER' });
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const { page } = await openBrowserSession(browser);
    await page.goto(`${getOrigin(system.server)}${path}`);
    await page.getByLabel('Name').fill(name);
    await page.getByLabel('Password').fill(password);
    await page.getByLabel('Password').press('Enter');
    const secret = await page.getByRole('textbox', { name: 'setup key' }).inputValue();
    expect(await findViolations(page)).toEqual([]);
    await page.getByLabel('Current password').fill(password);
    await page.getByRole('textbox', { name: /^Code/ }).fill(generateCode(secret));
    await page.getByRole('button', { name: 'Add the second factor' }).click();
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByRole('heading', { name: heading, level: 1 }).waitFor();
  });
});

describe('behind a proxy', () => {
  const origin = 'https://skep.example';
  const signInFrom = (headers: Record<string, string>) =>
    requestSession(system.server, { body: { key: system.server.adminKey }, headers: { origin, ...headers } });

  it.each([
    ['', '198.51.100.1, 203.0.113.9', '203.0.113.9'],
    ['', 'the office', '127.0.0.1'],
    ['127.0.0.1,203.0.113.0/24', '192.0.2.66, 198.51.100.1:50123, 203.0.113.9', '198.51.100.1'],
    ['127.0.0.1,203.0.113.0/24', '[2001:db8::1]:443, 203.0.113.9', '2001:db8::1'],
    ['127.0.0.1,203.0.113.0/24', '192.0.2.66, unknown, 203.0.113.9', '203.0.113.9'],
    ['203.0.113.0/24', '198.51.100.1', '127.0.0.1'],
  ])('that trusts "%s", a request for "%s" is audited with %s', async (trusted, forwarded, address) => {
    if (env.SKEP_TRUSTED_PROXIES !== trusted)
      await restart({ SKEP_BEHIND_PROXY: 'yes', SKEP_CONSOLE_URL: origin, SKEP_TRUSTED_PROXIES: trusted });
    await signInFrom({ 'x-forwarded-for': forwarded });
    const { auditLog } = await system.graphql(
      '{ auditLog(first: 1, filter: { action: "signIn" }) { edges { node { sourceAddress } } } }',
    );
    expect(auditLog.edges[0].node.sourceAddress).toBe(address);
  });

  it('the proxy’s Authorization header does not hide the cookie, but a wrong key does', async () => {
    const cookie = (await signInFrom({})).cookie ?? '';
    const getStatus = async (authorization: string): Promise<number> => {
      const headers = { origin, cookie, authorization };
      return (await send(system.server, { body: '{"query":"{ viewer { name } }"}', headers })).status;
    };
    expect(await getStatus(`Basic ${btoa('a:b')}`)).toBe(200);
    expect(await getStatus('Bearer token.of.proxy')).toBe(200);
    expect(await getStatus('Bearer skep_key_wrong')).toBe(401);
  });

  it('the refusal of another origin names the console’s address', async () => {
    const { body } = await signInFrom({ origin: 'https://other.example' });
    expect(body.errors[0].extensions.hint).toContain(`open the console at ${origin}`);
  });
});
