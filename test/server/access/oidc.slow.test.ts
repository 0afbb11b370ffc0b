// Users who sign in at a real OpenID provider: who is admitted, as whom, with which permissions, and what
// ends the session.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { getOrigin, requestSession, signIn, signOut } from '../../support/console-session.ts';
import { createHeadlessBrowser, signInWithOidc } from '../../support/oidc-browser.ts';
import {
  clientSecret,
  createUserFromCookie,
  type OidcFixture,
  type SignedInUser,
  signInAsUser,
  startOidcFixture,
} from '../../support/oidc-fixture.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { readAuditRecords } from '../../support/transcript.ts';
import { until } from '../../support/until.ts';
import { openSocket, type RawSocket } from '../api/raw.ts';

const rules = `
- { group: admins, role: ADMIN, clusters: ["*"], permissions: [secret:reveal] }
- { group: ops, role: OPERATOR, clusters: ["*"] }
- { group: keepers, role: ADMIN, clusters: [somewhere] }
- { group: readers, role: VIEWER, clusters: [somewhere, elsewhere] }
`;
const who = '{ viewer { kind id name role clusters permissions } }';
const waiting = 'subscription { auditRecorded { cursor } }';

let fixture: OidcFixture;
let perform: Perform;
let own: string;
const sockets: RawSocket[] = [];
/** All that must be found nowhere. */
const secrets: string[] = [clientSecret];

beforeAll(async () => {
  fixture = await startOidcFixture({
    rules,
    accounts: {
      anna: { preferred_username: 'anna', name: 'Anna A.', groups: ['admins'] },
      olga: { preferred_username: 'olga', groups: ['everybody', 'ops'] },
      oleg: { preferred_username: 'olga', groups: 'ops' },
      kim: { preferred_username: 'kim', groups: ['keepers'] },
      rita: { email: 'rita@example.org', groups: ['readers', 'ops of another system'] },
      both: { name: 'Both of them', groups: ['readers', 'ops'] },
      moves: { groups: ['ops'] },
      nemo: { name: 'Nemo', groups: ['everybody'] },
      none: {},
      odd: { groups: { ops: true } },
    },
    env: { SKEP_MUTATIONS_PER_MINUTE: '40' },
  });
  perform = createPerform(fixture.server.url, fixture.server.adminKey);
  own = getOrigin(fixture.server);
});
afterAll(async () => {
  for (const each of sockets) each.close();
  await fixture.stop();
});

const enter = async (login: string): Promise<SignedInUser> => {
  const person = await signInAsUser(fixture.server, login);
  secrets.push(person.cookie.split('=')[1] ?? '');
  return person;
};
const idOf = async ({ graphql }: SignedInUser): Promise<string> =>
  (await graphql('{ viewer { id } }')).viewer.id;
const connected = async ({ cookie }: SignedInUser): Promise<RawSocket> => {
  const socket = openSocket(fixture.server, { headers: { cookie }, origin: own });
  sockets.push(socket);
  socket.init(null);
  await until(() => socket.messages.some(({ type }) => type === 'connection_ack'), 'it is let in');
  return socket;
};

describe('sign-in is refused for', () => {
  it.each([
    ['whose groups may do nothing here', 'nemo', 'Nemo'],
    ['without groups', 'none', 'none'],
  ])('a user %s, recorded by name', async (_, login, name) => {
    expect(await signInWithOidc(fixture.server, login)).toMatchObject({
      status: 303,
      cookie: null,
      code: 'NO_GROUP_FITS',
    });
    const denied = await readAuditRecords(fixture.graphql, { phase: ['DENIED'], action: 'signIn' });
    expect(denied.at(-1)).toMatchObject({
      actor: { kind: 'PERSON', id: expect.stringMatching(/^person_/), name },
      failure: { code: 'NO_GROUP_FITS' },
      sourceAddress: expect.stringContaining('127.0.0.1'),
    });
  });

  it.each([
    ['nemo', /"user":"Nemo".*"groups":\["everybody"\].*no group of this user has an entry/],
    ['none', /"user":"none".*"claim":"groups".*the provider sent no groups/],
  ])('logs which groups the provider sent for %s', async (login, line) => {
    await signInWithOidc(fixture.server, login);
    await until(() => line.test(readFileSync(fixture.server.logPath, 'utf8')), 'the log names the groups');
  });

  it('a user whose groups are not a list', async () => {
    expect(await signInWithOidc(fixture.server, 'odd')).toMatchObject({
      cookie: null,
      code: 'SIGN_IN_INVALID',
    });
  });

  it('a user who cancels at the provider', async () => {
    expect(await signInWithOidc(fixture.server, '')).toMatchObject({ cookie: null, code: 'SIGN_IN_REFUSED' });
  });
});

describe('a user', () => {
  it('signs in with the role of the group, under the same id each time, with an HttpOnly cookie', async () => {
    const before = Date.now();
    const { status, location, setCookies, cookie } = await signInWithOidc(fixture.server, 'olga');
    const after = Date.now();
    expect([status, location]).toEqual([303, `${own}/`]);
    expect(setCookies).toEqual([
      expect.stringMatching(
        /^skep_session=skep_session_[\w-]{43}; Path=\/; Max-Age=\d+; HttpOnly; SameSite=Strict$/,
      ),
      'skep_signin=; Path=/; Max-Age=0; HttpOnly; SameSite=Lax',
      expect.stringMatching(/^skep_signout=[\w-]+; Path=\/; Max-Age=\d+; HttpOnly; SameSite=Strict$/),
    ]);
    const olga = createUserFromCookie(fixture.server, cookie ?? '');
    // It ends with the session, 12 hours after the sign-in.
    const { sessions } = await olga.graphql('{ sessions { isCurrent expiresAt } }');
    const expiresAt = Date.parse(sessions.find(({ isCurrent }: any) => isCurrent).expiresAt);
    const maxAge = Number(/Max-Age=(\d+)/.exec(at(setCookies, 0))?.[1]);
    for (const [min, value, max] of [
      [before + 43_200_000, expiresAt, after + 43_200_000],
      [Math.floor((expiresAt - after) / 1_000), maxAge, Math.floor((expiresAt - before) / 1_000)],
    ] as const) {
      expect(value).toBeGreaterThanOrEqual(min);
      expect(value).toBeLessThanOrEqual(max);
    }
    const { viewer } = await olga.graphql(who);
    expect(viewer).toMatchObject({ kind: 'PERSON', name: 'olga', role: 'OPERATOR', clusters: null });
    expect(viewer.permissions).toContain('node:promote');
    expect(viewer.permissions).not.toContain('key:admin');
    expect(await idOf(await enter('olga'))).toBe(viewer.id);
    // Somebody else with the same name.
    const oleg = await enter('oleg');
    expect((await oleg.graphql(who)).viewer.name).toBe('olga');
    expect(await idOf(oleg)).not.toBe(viewer.id);
  });

  it('in two groups has the permissions of the first entry, not their union', async () => {
    const { viewer } = await (await enter('both')).graphql(who);
    expect(viewer).toMatchObject({ name: 'Both of them', role: 'OPERATOR', clusters: null });
  });

  it('has the extra permissions that the entry grants', async () => {
    const { viewer } = await (await enter('anna')).graphql(who);
    expect(viewer.permissions).toContain('secret:reveal');
    expect(viewer.permissions).not.toContain('cluster:force');
  });

  it('is recorded at sign-in and sign-out under the provider’s identity', async () => {
    const rita = await enter('rita');
    const id = await idOf(rita);
    const [begun] = await readAuditRecords(fixture.graphql, { actor: id, action: 'signIn' });
    expect(begun).toMatchObject({
      phase: 'OBSERVED',
      actor: { kind: 'PERSON', id, name: 'rita@example.org' },
      targets: [{ kind: 'PERSON', id, name: 'rita@example.org' }, { kind: 'SESSION' }],
      input: {
        with: 'OIDC',
        issuer: fixture.provider.issuer,
        subject: 'rita',
        role: 'viewer',
        clusters: ['somewhere', 'elsewhere'],
      },
    });
    await signOut(fixture.server, rita.cookie);
    expect(await rita.expectRefusal(who)).toEqual(['UNAUTHENTICATED']);
    expect(
      (await readAuditRecords(fixture.graphql, { actor: id })).map(({ action, actor }) => [
        action,
        actor.kind,
      ]),
    ).toEqual([
      ['signIn', 'PERSON'],
      ['signOut', 'PERSON'],
    ]);
  });

  it('is refused what the group does not allow, which is recorded', async () => {
    const olga = await enter('olga');
    const id = await idOf(olga);
    expect(await olga.expectRefusal('{ apiKeys { id } }')).toEqual(['FORBIDDEN']);
    await expect(olga.perform('createApiKey', { name: 'x', role: 'VIEWER' })).rejects.toThrow('FORBIDDEN');
    const denied = await until(async () => {
      const found = await readAuditRecords(fixture.graphql, { actor: id, phase: ['DENIED'] });
      return found.length >= 2 ? found : null;
    }, 'both are on record');
    expect(denied.map(({ action }) => action).sort()).toEqual(['apiKeys', 'createApiKey']);
  });

  it('creates an API key, is recorded as its creator, and cannot exceed their own permissions', async () => {
    const anna = await enter('anna');
    const id = await idOf(anna);
    expect(
      await anna.perform('createApiKey', { name: 'more', role: 'ADMIN', permissions: ['cluster:force'] }),
    ).toMatchObject({ state: 'REFUSED', failure: { code: 'FORBIDDEN' } });
    const created = await anna.perform('createApiKey', {
      name: 'script of anna',
      role: 'VIEWER',
      reason: 'nightly',
    });
    secrets.push(created.payload.key);
    const records = await readAuditRecords(fixture.graphql, { operation: created.id });
    expect(records.map(({ phase, actor }) => [phase, actor.kind, actor.id])).toEqual([
      ['INTENT', 'PERSON', id],
      ['OUTCOME', 'PERSON', id],
    ]);
    await signOut(fixture.server, anna.cookie);
    // The key is the script's: it goes on.
    const byKey = createPerform(fixture.server.url, created.payload.key);
    expect(await byKey('createSignInLink', { dryRun: true })).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('for a cluster sees no more than a key for it would', async () => {
    const kim = await enter('kim');
    expect((await kim.graphql(who)).viewer.clusters).toEqual(['somewhere']);
    const inside = await perform('createApiKey', { name: 'inside', role: 'VIEWER', clusters: ['somewhere'] });
    const { apiKeys, sessions } = await kim.graphql('{ apiKeys { name } sessions { actor { name } } }');
    expect(apiKeys).toEqual([{ name: 'inside' }]);
    expect(new Set(sessions.map(({ actor }: any) => actor.name))).toEqual(new Set(['kim']));
    await expect(kim.perform('createEnrolment', {})).resolves.toMatchObject({ state: 'REFUSED' });
    expect(await kim.perform('createApiKey', { name: 'wide', role: 'VIEWER' })).toMatchObject({
      state: 'REFUSED',
    });
    expect(await kim.perform('revokeApiKey', { id: inside.payload.apiKey.id })).toMatchObject({
      state: 'SUCCEEDED',
    });
  });

  it('has separate idempotency keys', async () => {
    const [olga, anna] = [await enter('olga'), await enter('anna')];
    const input = { idempotencyKey: 'mine', reason: 'once' };
    const first = await olga.perform('createSignInLink', input);
    secrets.push(first.payload.ticket);
    const again = await olga.perform('createSignInLink', input);
    expect([again.id, again.payload.ticket]).toEqual([first.id, null]);
    const others = await anna.perform('createSignInLink', input);
    const byKey = await perform('createSignInLink', input);
    secrets.push(others.payload.ticket, byKey.payload.ticket);
    expect(new Set([first.id, others.id, byKey.id]).size).toBe(3);
  });

  it('is rate limited like a key, individually and across all sessions', async () => {
    const [one, other] = [await enter('moves'), await enter('moves')];
    const id = await idOf(one);
    const request = (person: SignedInUser) =>
      person.graphql('mutation { createSignInLink(input: { dryRun: true }) { operation { state } } }').then(
        () => 'answered',
        (error: unknown) => String(error),
      );
    const outcomes: string[] = [];
    for (let count = 0; count < 42; count += 1) outcomes.push(await request(count % 2 ? one : other));
    expect(outcomes.filter((each) => each === 'answered').length).toBe(40);
    expect(outcomes.at(-1)).toContain('RATE_LIMITED');
    const denied = await until(async () => {
      const found = await readAuditRecords(fixture.graphql, { actor: id, phase: ['DENIED'] });
      return found.length > 0 ? found : null;
    }, 'it is on record');
    expect(denied[0]).toMatchObject({ actor: { kind: 'PERSON' }, failure: { code: 'RATE_LIMITED' } });
    expect(await request(await enter('anna'))).toBe('answered');
  });

  it('creates a link that signs in as the same user, until the original sign-in expires', async () => {
    const olga = await enter('olga');
    const created = await olga.perform('createSignInLink', {});
    expect(created.targets).toMatchObject([{ kind: 'PERSON', id: await idOf(olga), name: 'olga' }]);
    const linked = createUserFromCookie(
      fixture.server,
      await signIn(fixture.server, { ticket: created.payload.ticket }),
    );
    secrets.push(created.payload.ticket, linked.cookie.split('=')[1] ?? '');
    expect((await linked.graphql(who)).viewer).toEqual((await olga.graphql(who)).viewer);
    const { sessions } = await linked.graphql('{ sessions { expiresAt isCurrent } }');
    const current = sessions.find(({ isCurrent }: any) => isCurrent);
    const latest = sessions.filter(({ isCurrent }: any) => !isCurrent).map(({ expiresAt }: any) => expiresAt);
    expect(latest).toContain(current.expiresAt);
  });

  it('exports the audit log with the permission for it, and is found by the actor filter', async () => {
    const [anna, olga] = [await enter('anna'), await enter('olga')];
    const id = await idOf(anna);
    const download = (cookie: string) =>
      fetch(`${own}/audit/export?format=csv&actor=${id}`, {
        headers: { cookie, 'sec-fetch-site': 'same-origin' },
      });
    expect((await download(olga.cookie)).status).toBe(403);
    const text = await (await download(anna.cookie)).text();
    const actors = [...text.matchAll(/^\d+,[^,]+,\w+,\w+,\w*,(\w+),([\w-]+),/gm)].map(([, kind, by]) => [
      kind,
      by,
    ]);
    expect(actors.length).toBeGreaterThan(3);
    expect(new Set(actors.map(String))).toEqual(new Set([`PERSON,${id}`]));
  });

  it('receives events over a socket and a stream, according to their permissions', async () => {
    const socket = await connected(await enter('olga'));
    socket.subscribe('s', 'subscription { auditRecorded { record { action } } }');
    await perform('createApiKey', { name: 'an event', role: 'VIEWER' });
    await until(() => JSON.stringify(socket.messages).includes('createApiKey'), 'it is reported');
    const narrow = await connected(await enter('rita'));
    narrow.subscribe('s', 'subscription { auditRecorded { record { reason } } }');
    narrow.subscribe('q', '{ apiKeys { id } }');
    await until(() => JSON.stringify(narrow.messages).includes('FORBIDDEN'), 'it is refused');
    await perform('createSignInLink', { reason: 'of no cluster' });
    const kim = await enter('kim');
    await kim.perform('createSignInLink', { reason: 'of somewhere' });
    await until(
      () => JSON.stringify(narrow.messages).includes('of somewhere'),
      'it receives the event of its cluster',
    );
    expect(JSON.stringify(narrow.messages)).not.toContain('of no cluster');
  });

  it('returns to the page they came from', async () => {
    const path = '/session/oidc?return=%2Fnodes%3Ffilter%3Ddown';
    expect(await signInWithOidc(fixture.server, 'olga', { path })).toMatchObject({
      location: `${own}/nodes?filter=down`,
    });
  });
});

describe('a user’s session', () => {
  const sessionsOf = async (person: SignedInUser): Promise<any[]> =>
    (
      await person.graphql(
        '{ sessions { id actor { kind id name } role isCurrent sourceAddress expiresAt } }',
      )
    ).sessions;

  it('is listed for its owner and for key administrators', async () => {
    const [olga, other] = [await enter('olga'), await enter('olga')];
    const id = await idOf(olga);
    const listed = await sessionsOf(olga);
    expect(listed.length).toBeGreaterThanOrEqual(2);
    expect(new Set(listed.map(({ actor }) => actor.id))).toEqual(new Set([id]));
    expect(listed.filter(({ isCurrent }) => isCurrent)).toMatchObject([
      { actor: { kind: 'PERSON', name: 'olga' }, role: 'OPERATOR' },
    ]);
    expect((await sessionsOf(other)).find(({ isCurrent }) => isCurrent).id).not.toBe(
      listed.find(({ isCurrent }) => isCurrent).id,
    );
    const all = (await fixture.graphql('{ sessions { actor { id } } }')).sessions;
    expect(all.map(({ actor }: any) => actor.id)).toContain(id);
  });

  it('does not exist for another user who may not see it', async () => {
    const [olga, anna] = [await enter('olga'), await enter('anna')];
    const [hers] = (await sessionsOf(anna)).filter(({ isCurrent }) => isCurrent);
    for (const id of [hers.id, 'nosuch'])
      expect(await olga.perform('revokeSession', { id })).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'NOT_FOUND' },
        targets: [{ kind: 'SESSION', id: null, name: id }],
      });
    expect((await anna.graphql(who)).viewer.name).toBe('anna');
  });

  it('ends immediately when revoked, with its connections, but the user’s other sessions do not', async () => {
    const [olga, staying] = [await enter('olga'), await enter('olga')];
    const [socket, open] = [await connected(olga), await connected(staying)];
    socket.subscribe('s', waiting);
    open.subscribe('s', waiting);
    const [{ id }] = (await sessionsOf(olga)).filter(({ isCurrent }) => isCurrent);
    const { payload } = await olga.perform('createSignInLink', {});
    secrets.push(payload.ticket);
    const ended = await staying.perform('revokeSession', { id, reason: 'a lost laptop' });
    expect(ended).toMatchObject({ state: 'SUCCEEDED', targets: [{ kind: 'SESSION', id, name: 'olga' }] });
    expect(await socket.closed).toMatchObject({ code: 4403 });
    expect(await olga.expectRefusal(who)).toEqual(['UNAUTHENTICATED']);
    // Nor is there a way back in by what was made over it.
    expect(await requestSession(fixture.server, { body: { ticket: payload.ticket } })).toMatchObject({
      status: 401,
    });
    expect((await staying.graphql(who)).viewer.name).toBe('olga');
    expect(await staying.perform('revokeSession', { id })).toMatchObject({ failure: { code: 'NOT_FOUND' } });
    const records = await readAuditRecords(fixture.graphql, { operation: ended.id });
    expect(records.map(({ phase, reason }) => [phase, reason])).toEqual([
      ['INTENT', 'a lost laptop'],
      ['OUTCOME', 'a lost laptop'],
    ]);
    await perform('createSignInLink', {});
    await until(() => open.messages.some(({ type }) => type === 'next'), 'the other still receives events');
  });

  it('ends the user’s permissions when it is the last one and an admin revokes it', async () => {
    const kim = await enter('kim');
    const link = await kim.perform('createSignInLink', {});
    secrets.push(link.payload.ticket);
    const kims = (await fixture.graphql('{ sessions { id actor { name } } }')).sessions.filter(
      ({ actor }: any) => actor.name === 'kim',
    );
    for (const { id } of kims) await perform('revokeSession', { id });
    expect(await kim.expectRefusal(who)).toEqual(['UNAUTHENTICATED']);
    // A ticket of before is worth nothing either.
    expect(await requestSession(fixture.server, { body: { ticket: link.payload.ticket } })).toMatchObject({
      status: 401,
    });
    expect((await (await enter('kim')).graphql(who)).viewer.name).toBe('kim');
  });

  it('ends when its user signs in with other permissions, which apply from then on', async () => {
    const { accounts } = fixture.provider;
    accounts.set('moves', { groups: ['ops'] });
    const before = await enter('moves');
    const socket = await connected(before);
    accounts.set('moves', { groups: ['readers'] });
    // What the group was at the sign-in, it is until the session ends.
    expect((await before.graphql(who)).viewer.role).toBe('OPERATOR');
    const after = await enter('moves');
    expect((await after.graphql(who)).viewer).toMatchObject({
      role: 'VIEWER',
      clusters: ['somewhere', 'elsewhere'],
    });
    expect(await socket.closed).toMatchObject({ code: 4403 });
    expect(await before.expectRefusal(who)).toEqual(['UNAUTHENTICATED']);
    expect(await idOf(await enter('moves'))).toBe(await idOf(after));
  });

  it('ends when its user signs in again with no permissions at all', async () => {
    const { accounts } = fixture.provider;
    accounts.set('leaves', { groups: ['admins'] });
    const before = await enter('leaves');
    const id = await idOf(before);
    const socket = await connected(before);
    accounts.set('leaves', { groups: [] });
    expect(await signInWithOidc(fixture.server, 'leaves')).toMatchObject({
      cookie: null,
      code: 'NO_GROUP_FITS',
    });
    expect(await before.expectRefusal(who)).toEqual(['UNAUTHENTICATED']);
    expect(await socket.closed).toMatchObject({ code: 4403 });
    const ended = await readAuditRecords(fixture.graphql, { actor: id, action: 'signOut' });
    expect(ended).toMatchObject([{ phase: 'OBSERVED', actor: { id } }]);
  });

  it('survives a server restart, with its permissions', async () => {
    const olga = await enter('olga');
    const browser = createHeadlessBrowser();
    const begun = await browser.request(`${own}/session/oidc`);
    const { viewer } = await olga.graphql(who);
    await fixture.server.kill9();
    await fixture.server.start();
    expect((await olga.graphql(who)).viewer).toEqual(viewer);
    // One that was under way is over.
    const state = new URL(begun.location ?? '').searchParams.get('state');
    const back = await browser.request(`${own}/session/callback?code=x&state=${state}`);
    expect(back.location).toBe(`${own}/#sign-in=SIGN_IN_EXPIRED`);
  });
});

it('none of these secrets is in the database, the log or the audit log', async () => {
  expect(secrets.length).toBeGreaterThan(30);
  const files = readdirSync(fixture.dir, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name !== 'client-secret')
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'latin1'));
  const text = [...files, JSON.stringify(await readAuditRecords(fixture.graphql))].join('\n');
  expect(text).toContain('signIn');
  expect(secrets.filter((secret) => text.includes(secret))).toEqual([]);
  // Nor what came from the provider: tokens are JWT, and begin so.
  expect(text).not.toMatch(/eyJ[\w-]{20}/);
});
