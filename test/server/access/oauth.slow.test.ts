// Tests the OAuth flow and its tokens through HTTP and WebSockets: what they allow, and each refusal.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import WebSocket from 'ws';
import { createSkepClient } from '../../../client/client.ts';
import { readConfig } from '../../../server/config/config.ts';
import { getOrigin, requestSession, signIn, signOut } from '../../support/console-session.ts';
import { addSecondFactor, generateCode, password } from '../../support/credentials.ts';
import { cliClient, type OauthClient, postForm, requestToken, startFlow } from '../../support/oauth.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { startSystem } from '../../support/system.ts';
import { hourMs, startTimeTravelServer, type TimeTravelServer } from '../../support/time-travel.ts';
import { until } from '../../support/until.ts';
import { openSocket, send } from '../api/raw.ts';

const origin = 'https://dashboard.example';
const frontend: OauthClient = { client_id: origin, redirect_uri: `${origin}/callback?tenant=1` };
const viewerQuery = JSON.stringify({ query: '{ viewer { name } }' });

describe('on a server without hosts', () => {
  let fixture: TimeTravelServer;
  let server: TimeTravelServer['server'];
  let asAdmin: Perform;
  /** The session of the owner olga. */
  let cookie: string;
  beforeAll(async () => {
    fixture = await startTimeTravelServer(() => ({
      SKEP_REDIRECT_URLS: ` ${frontend.redirect_uri} , http://localhost:5173`,
      SKEP_LOG_LEVEL: 'debug',
    }));
    server = fixture.server;
    asAdmin = createPerform(server.url, server.adminKey);
    cookie = await createPerson('olga', 'OWNER');
  });
  afterAll(() => fixture?.stop());

  const createPerson = async (name: string, role: string): Promise<string> => {
    await asAdmin('createAccount', { name, password, role });
    return signIn(server, { name, password });
  };
  const isAccepted = async (token: string): Promise<boolean> =>
    (await send(server, { key: token, body: viewerQuery })).status === 200;
  const findCurrentSession = async (token: string): Promise<Record<string, any>> => {
    const { sessions } = await fixture.as(token)('{ sessions { id isCurrent actor { name client } } }');
    return sessions.find(({ isCurrent }: { isCurrent: boolean }) => isCurrent);
  };

  describe('the flow', () => {
    it('publishes its metadata to any page', async () => {
      const response = await fetch(`${getOrigin(server)}/.well-known/oauth-authorization-server`);
      expect(response.headers.get('access-control-allow-origin')).toBe('*');
      expect(await response.json()).toMatchObject({
        issuer: getOrigin(server),
        token_endpoint: `${getOrigin(server)}/oauth/token`,
        code_challenge_methods_supported: ['S256'],
        grant_types_supported: ['authorization_code'],
      });
    });

    it('redirects with the code, the state and the issuer, and keeps the registered query', async () => {
      const flow = startFlow(server, frontend);
      const { searchParams } = new URL((await flow.confirm({ cookie })).body.redirectUrl);
      expect(Object.fromEntries(searchParams)).toEqual({
        tenant: '1',
        code: expect.any(String),
        state: 'a state',
        iss: getOrigin(server),
      });
      const { body, headers } = await flow.exchange(` ${searchParams.get('code')}\n`);
      expect(body).toMatchObject({ token_type: 'Bearer', expires_in: expect.closeTo(12 * 3_600, -3) });
      expect([headers.get('cache-control'), headers.get('set-cookie')]).toEqual(['no-store', null]);
      expect((await findCurrentSession(body.access_token)).actor).toEqual({ name: 'olga', client: origin });
    });

    it('accepts an origin with or without its trailing slash', async () => {
      const client = { client_id: 'http://localhost:5173/', redirect_uri: 'http://localhost:5173' };
      expect(await isAccepted(await requestToken(server, cookie, client))).toBe(true);
    });

    it('allows CORS only for the origins of the redirect URLs, and never with cookies', async () => {
      const readCors = async (from: string) => {
        const responses = [
          await postForm(server, '/oauth/token', {}, { origin: from }),
          await send(server, { method: 'OPTIONS', headers: { origin: from } }),
          await startFlow(server, frontend).confirm({ cookie, origin: from }),
        ];
        expect(responses.some(({ headers }) => headers.has('access-control-allow-credentials'))).toBe(false);
        return responses.map(({ headers }) => headers.get('access-control-allow-origin'));
      };
      expect(await readCors(origin)).toEqual([origin, origin, null]);
      expect(await readCors('https://other.example')).toEqual([null, null, null]);
    });

    it.each([
      [
        'another site',
        { redirect_uri: 'https://other.example/callback', client_id: 'https://other.example' },
      ],
      ['another path', { redirect_uri: `${origin}/other?tenant=1` }],
      ['a longer query', { redirect_uri: `${frontend.redirect_uri}&next=x` }],
      ['another port', { redirect_uri: 'http://localhost:5174/', client_id: 'http://localhost:5174' }],
      ['no redirect', { redirect_uri: undefined }],
      ['the redirect of another client', { client_id: 'http://localhost:5173' }],
      ['a frontend on a loopback port', { redirect_uri: cliClient.redirect_uri }],
      ['a frontend with a pasted code', { redirect_uri: 'urn:ietf:wg:oauth:2.0:oob' }],
      ['skep login at a frontend', { client_id: 'skep-cli' }],
      [
        'skep login at a similar host',
        { ...cliClient, redirect_uri: 'http://127.0.0.1:1@other.example/callback' },
      ],
    ])('refuses an unlisted redirect without following it: %s', async (_, params) => {
      const { status, body } = await startFlow(server, frontend, params).confirm({ cookie });
      expect([status, Object.keys(body)]).toEqual([400, ['errors']]);
    });

    it.each(['http://dashboard.example/', 'https://*.example/', 'https://a.example/#x', 'a.example'])(
      'does not start with the redirect URL %s',
      (url) => expect(() => readConfig({ SKEP_REDIRECT_URLS: url })).toThrow('SKEP_REDIRECT_URLS'),
    );

    it.each([
      ['invalid_request', { code_challenge_method: 'plain' }, true],
      ['invalid_request', { code_challenge_method: undefined }, true],
      ['invalid_request', { code_challenge: undefined }, true],
      ['unsupported_response_type', { response_type: 'token' }, true],
      ['access_denied', {}, false],
    ])('reports %s to the client, without a code: %j', async (error, params, approve) => {
      const { body } = await startFlow(server, frontend, params).confirm({ cookie }, approve);
      const { searchParams } = new URL(body.redirectUrl);
      expect([searchParams.get('error'), searchParams.get('code')]).toEqual([error, null]);
    });

    it.each([origin, 'https://other.example', 'null', ''])(
      'refuses a confirmation from “%s”',
      async (from) => {
        expect((await startFlow(server, frontend).confirm({ cookie, origin: from })).status).toBe(403);
      },
    );

    it('refuses a confirmation without a session, or with one from a key or a sign-in link', async () => {
      const { data } = await send(server, {
        key: null,
        headers: { cookie, origin: getOrigin(server) },
        body: JSON.stringify({ query: 'mutation { createSignInLink(input: {}) { ticket } }' }),
      });
      const fromLink = await signIn(server, { ticket: data?.createSignInLink.ticket });
      for (const other of ['', await signIn(server, { key: server.adminKey }), fromLink])
        expect((await startFlow(server, frontend).confirm({ cookie: other })).status).toBe(401);
    });

    it.each([
      ['a wrong verifier', { code_verifier: 'x'.repeat(43) }],
      ['no verifier', { code_verifier: undefined }],
      ['another client', { client_id: 'skep-cli' }],
      ['another redirect', { redirect_uri: `${origin}/` }],
    ])('refuses a code with %s, which uses it up', async (_, form) => {
      const flow = startFlow(server, frontend);
      const code = await flow.getCode(cookie);
      const refusal = { status: 400, body: { error: 'invalid_grant' } };
      expect(await flow.exchange(code, form)).toMatchObject(refusal);
      expect(await flow.exchange(code)).toMatchObject(refusal);
    });

    it('refuses a reused code, and ends its token if the caller also has the verifier', async () => {
      const flow = startFlow(server, frontend);
      const code = await flow.getCode(cookie);
      const token = (await flow.exchange(code)).body.access_token;
      expect((await flow.exchange(code, { code_verifier: undefined })).body.error).toBe('invalid_grant');
      expect(await isAccepted(token)).toBe(true);
      expect((await flow.exchange(code)).body.error).toBe('invalid_grant');
      expect(await isAccepted(token)).toBe(false);
    });

    it('gives a token to only one of several concurrent exchanges', async () => {
      const flow = startFlow(server, frontend);
      const code = await flow.getCode(cookie);
      const responses = await Promise.all([1, 2, 3].map(() => flow.exchange(code)));
      expect(responses.map(({ status }) => status).sort()).toEqual([200, 400, 400]);
    });

    it('refuses a code after five minutes, or after its person signed out', async () => {
      const flow = startFlow(server, frontend);
      const other = await signIn(server, { name: 'olga', password });
      const [expired, orphaned] = [await flow.getCode(cookie), await flow.getCode(other)];
      await signOut(server, other);
      expect((await flow.exchange(orphaned)).body.error_description).toContain('has ended');
      await fixture.advance(5 * 60_000);
      expect((await flow.exchange(expired)).body.error_description).toContain('has expired');
    });
  });

  describe('a token', () => {
    it.each([frontend, cliClient])('of $client_id gets no wider credential', async (client) => {
      const token = await requestToken(server, cookie, client);
      const asCookie = `skep_session=${token}`;
      const headers = { cookie: asCookie, origin: getOrigin(server) };
      expect((await send(server, { key: null, headers, body: viewerQuery })).status).toBe(401);
      expect(await requestSession(server, { body: { key: token } })).toMatchObject({
        status: 403,
        cookie: null,
      });
      const flow = startFlow(server, cliClient);
      expect((await flow.confirm({ cookie: asCookie })).status).toBe(401);
      expect((await flow.confirm({ authorization: `Bearer ${token}` })).status).toBe(401);
      expect((await flow.exchange(token)).body.error).toBe('invalid_grant');
      const refresh = { grant_type: 'refresh_token', refresh_token: token };
      expect((await postForm(server, '/oauth/token', refresh)).body.error).toBe('unsupported_grant_type');
      expect(await createPerform(server.url, token).error('createSignInLink', {})).toEqual({
        code: 'FORBIDDEN',
        message: 'a token cannot create a sign-in link',
      });
    });

    it('cannot change its person’s password or second factor, even with both, or invite that person', async () => {
      const session = await createPerson('otto', 'OWNER');
      const before = await requestToken(server, session, cliClient);
      const secret = await addSecondFactor(server, session, fixture.now());
      expect(await isAccepted(before)).toBe(false);
      const credentials = {
        currentPassword: password,
        code: generateCode(secret, new Date(fixture.now().getTime() + 30_000)),
      };
      const changes: [mutation: string, input: Record<string, unknown>][] = [
        ['setPassword', { currentPassword: password, password: 'another long password' }],
        ['setPassword', { account: 'Otto', password: 'another long password' }],
        ['addSecondFactor', { ...credentials, secret }],
        ['removeSecondFactor', credentials],
        ['removeSecondFactor', { account: 'otto' }],
      ];
      const asFrontend = createPerform(server.url, await requestToken(server, session, frontend));
      const asCli = createPerform(server.url, await requestToken(server, session, cliClient));
      for (const perform of [asFrontend, asCli])
        for (const [mutation, input] of changes)
          expect((await perform(mutation, input)).failure, mutation).toMatchObject({
            code: 'FORBIDDEN',
            message: 'a token cannot change its person’s password or second factor',
          });
      expect((await asCli('inviteAccount', { name: 'otto' })).failure.code).toBe('FORBIDDEN');
      expect((await asFrontend.error('inviteAccount', { name: 'new', role: 'VIEWER' })).code).toBe(
        'FORBIDDEN',
      );
      expect((await asFrontend('setPassword', { account: 'olga', password })).failure.code).toBe('FORBIDDEN');
    });

    it('is not interchangeable with the secret of a cookie', async () => {
      expect(await isAccepted(cookie.replace('skep_session=', ''))).toBe(false);
    });

    it('of a frontend lacks key:admin and secret:reveal, and creates no install command, even for an owner', async () => {
      const token = await requestToken(server, cookie, frontend);
      const { viewer } = await fixture.as(token)('{ viewer { permissions } }');
      expect(viewer.permissions).toContain('node:availability');
      expect(viewer.permissions.filter((name: string) => /key:admin|secret:reveal/.test(name))).toEqual([]);
      const refused: [mutation: string, input: Record<string, unknown>][] = [
        ['createApiKey', { name: 'mine', role: 'VIEWER' }],
        ['createAccount', { name: 'mine', password, role: 'VIEWER' }],
        ['revealJoinToken', { cluster: 'any', role: 'WORKER' }],
        ['revealUnlockKey', { cluster: 'any' }],
        ['createEnrolment', {}],
        ['confirmEnrolments', {}],
      ];
      for (const [mutation, input] of refused) {
        const { codes, text } = await send(server, {
          key: token,
          body: JSON.stringify({
            query: `mutation($input: ${mutation.replace(/^./, (letter) => letter.toUpperCase())}Input!) { ${mutation}(input: $input) { __typename } }`,
            variables: { input },
          }),
        });
        expect(codes, mutation).toEqual(['FORBIDDEN']);
        expect(text, mutation).toContain('a frontend’s token');
      }
      await expect(fixture.as(token)('{ apiKeys { id } }')).rejects.toThrow('FORBIDDEN');
    });

    it('of skep login has all permissions of its person, and no others', async () => {
      const asOwner = createPerform(server.url, await requestToken(server, cookie, cliClient));
      expect((await asOwner('createEnrolment', {})).state).toBe('SUCCEEDED');
      expect((await asOwner('createApiKey', { name: 'ci', role: 'VIEWER' })).state).toBe('SUCCEEDED');
      const token = await requestToken(server, await createPerson('ada', 'ADMIN'), cliClient);
      const asAda = createPerform(server.url, token);
      expect((await asAda.error('revealUnlockKey', { cluster: 'any' })).code).toBe('FORBIDDEN');
      for (const input of [{ name: 'olga' }, { name: 'ada-2', role: 'OWNER' }])
        expect((await asAda('inviteAccount', input)).failure.code).toBe('FORBIDDEN');
    });

    it('is named with its person in each audit record, whose chain stays intact', async () => {
      const token = await requestToken(server, await createPerson('adam', 'ADMIN'), frontend);
      const perform = createPerform(server.url, token);
      await perform.error('createEnrolment', {});
      await perform('revokeSession', { id: (await findCurrentSession(token)).id });
      const { auditLog, verifyAudit } = await fixture.graphql(
        '{ auditLog(filter: { actor: "adam" }) { edges { node { action phase actor { client } } } } verifyAudit { ok } }',
      );
      const records = auditLog.edges.map(
        ({ node }: any) => `${node.action} ${node.phase} ${node.actor.client}`,
      );
      expect(records.sort()).toEqual([
        `createEnrolment DENIED ${origin}`,
        `revokeSession INTENT ${origin}`,
        `revokeSession OUTCOME ${origin}`,
        `signIn OBSERVED ${origin}`,
        'signIn OBSERVED null',
      ]);
      expect(verifyAudit.ok).toBe(true);
    });

    const endings: Record<string, (token: string, account: string) => Promise<unknown>> = {
      revoked: async (token) => asAdmin('revokeSession', { id: (await findCurrentSession(token)).id }),
      'signed-out': (token) => postForm(server, '/oauth/revoke', { token }),
      disabled: (_, account) => asAdmin('updateAccount', { account, disabled: true }),
    };
    it.each(Object.entries(endings))('closes its subscriptions once it is %s', async (name, end) => {
      const token = await requestToken(server, await createPerson(name, 'VIEWER'), frontend);
      const socket = openSocket(server, { origin });
      socket.init(token);
      await until(
        () => socket.messages.some(({ type }) => type === 'connection_ack'),
        'the socket is accepted',
      );
      const client = createSkepClient({ url: server.url, key: token, webSocket: WebSocket });
      onTestFinished(() => client.close());
      const { eventCursor: after } = await fixture.graphql('{ eventCursor }');
      const events = client.subscribe(
        'subscription($after: String) { operationChanged(after: $after) { cursor } }',
        {},
        { after },
      );
      await asAdmin('createEnrolment', {});
      expect((await events.next()).done).toBe(false);
      const readToEnd = async (): Promise<void> => {
        while (!(await events.next()).done);
      };
      const ended = expect(readToEnd()).rejects.toMatchObject({
        code: 'UNAUTHENTICATED',
        hint: 'sign in again',
      });
      await end(token, name);
      await ended;
      expect((await socket.closed).code).toBe(4403);
      expect(await isAccepted(token)).toBe(false);
    });

    it('keeps its limits after a restart, and expires with the sign-in that confirmed it', async () => {
      await fixture.advance(6 * hourMs);
      const token = await requestToken(server, cookie, frontend);
      await fixture.restart();
      await expect(fixture.as(token)('{ apiKeys { id } }')).rejects.toThrow('FORBIDDEN');
      await fixture.advance(6 * hourMs);
      expect((await send(server, { key: token, body: viewerQuery })).text).toContain('sign in again');
    });

    it('is in no log or record, and neither is a code, even if it is pasted into a reason', async () => {
      const flow = startFlow(server, cliClient);
      const code = await flow.getCode(await signIn(server, { name: 'olga', password }));
      const token = (await flow.exchange(code)).body.access_token;
      const { reason } = await createPerform(server.url, token)('createEnrolment', {
        reason: `${token} ${code}`,
      });
      expect(reason).toBe('skep_token_[redacted] skep_signin_[redacted]');
      const exported = await send({ ...server, url: `${getOrigin(server)}/audit/export` }, { method: 'GET' });
      expect(exported.text).toContain('skep-cli');
      const files = readdirSync(fixture.dir, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'latin1'));
      for (const text of [exported.text, ...files]) {
        expect(/skep_(token|signin)_[\w-]{43}/.exec(text)?.[0]).toBeUndefined();
        expect(text.includes(flow.verifier)).toBe(false);
      }
    });
  });
});

it('an operation outlasts the expiry of its session, and its later steps name the person and the client', async () => {
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 3,
    env: { SKEP_REDIRECT_URLS: frontend.redirect_uri, SKEP_SESSION_HOURS: '0.01' },
  });
  onTestFinished(() => system.stop());
  const { server } = system;
  await system.formSwarm();
  const asAdmin = createPerform(server.url, server.adminKey);
  await asAdmin('createAccount', { name: 'adam', password, role: 'ADMIN' });
  const document = JSON.stringify({
    skepFleet: 1,
    cluster: 'test',
    nodes: system.members.map(({ host }) => ({ host: host.hostname, role: 'manager' })),
    services: [{ name: 'later', image: 'bb:1' }],
  });
  const listOperations = async (): Promise<string[]> => {
    const { operations } = await system.graphql(
      '{ operations(filter: { actor: "adam" }) { edges { node { action state actor { client } } } } }',
    );
    return operations.edges
      .map(({ node }: any) => `${node.action} ${node.state} ${node.actor.client}`)
      .sort();
  };
  await system.whileHolding('promotion', async () => {
    const token = await system.withFrozenClock(async () => {
      const issued = await requestToken(server, await signIn(server, { name: 'adam', password }), frontend);
      await createPerform(server.url, issued)('applyFleet', { document, waitSeconds: 0 });
      await until(
        async () => (await listOperations()).join().includes('promoteNodes RUNNING'),
        'the first step runs',
      );
      return issued;
    });
    await until(
      async () => (await send(server, { key: token, body: viewerQuery })).status === 401,
      'the session has expired',
    );
    expect(await listOperations()).toEqual([
      `applyFleet RUNNING ${origin}`,
      `promoteNodes RUNNING ${origin}`,
    ]);
  });
  await until(async () => !(await listOperations()).join().includes('RUNNING'), 'the operation has ended');
  expect(await listOperations()).toEqual(
    ['applyFleet', 'createService', 'promoteNodes'].map((action) => `${action} SUCCEEDED ${origin}`),
  );
});
