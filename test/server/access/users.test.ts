// Tests the expiry of users, which takes hours on a running server, and their state across restarts.

import { expect, it, vi } from 'vitest';
import { createApiKeys } from '../../../server/access/api-keys.ts';
import { createPrincipals, toActor } from '../../../server/access/principals.ts';
import { createSessions } from '../../../server/access/sessions.ts';
import { createTickets } from '../../../server/access/tickets.ts';
import { createUsers, deriveUserId, type User, type Users } from '../../../server/access/users.ts';
import { createAudit } from '../../../server/audit/record.ts';
import { createEvents } from '../../../server/platform/events/events.ts';
import { createLog } from '../../../server/platform/log.ts';
import { createClock } from '../../../shared/clock.ts';
import { wholeCluster } from '../../../shared/grants.ts';
import { createTemporaryDatabase } from '../platform/temporary-database.ts';

const hourMs = 3_600_000;

const createParts = async () => {
  const { db } = await createTemporaryDatabase();
  let now = new Date('2030-01-01T00:00:00Z').getTime();
  const clock = { ...createClock(), now: () => new Date(now) };
  const events = await createEvents({ db, clock, generation: 'g' });
  const apiKeys = await createApiKeys({ db, events, clock });
  const start = async () => {
    const users = await createUsers({ db, events, clock });
    const principals = createPrincipals({
      apiKeys,
      users,
      isAccount: () => false,
      isKeyNameUnique: () => true,
      hasOwner: () => true,
      dataDir: 'data',
    });
    const deps = {
      db,
      events,
      clock,
      principals,
      audit: createAudit({ clock }),
      log: createLog({ level: 'silent' }),
    };
    return { users, principals, sessions: await createSessions({ ...deps, hours: 12, wasRestored: false }) };
  };
  const personNow = (more: Partial<User> = {}): User => ({
    kind: 'PERSON',
    id: deriveUserId('https://id.example', 'a'),
    issuer: 'https://id.example',
    subject: 'a',
    name: 'somebody',
    grants: [{ role: 'operator', permissions: ['secret:reveal'], clusters: ['one'], stacks: null }],
    expiresAt: new Date(now + 12 * hourMs),
    endedAt: null,
    ...more,
  });
  const requester = { actor: toActor(personNow()), requestId: 'r', sourceAddress: null };
  const signIn = async ({ users, sessions }: Awaited<ReturnType<typeof start>>, person: User) =>
    sessions.signIn(person, requester, 'OIDC', { input: {}, write: (tx) => users.write(tx, person) });
  return {
    clock,
    start,
    signIn,
    personNow,
    requester,
    pass: (ms: number) => {
      now += ms;
    },
  };
};

const actor = { kind: 'PERSON', id: deriveUserId('https://id.example', 'a'), name: 'somebody' } as const;

it('a user has the permissions of the sign-in for its clusters, and none before it or as another actor kind', async () => {
  const { start, signIn, personNow } = await createParts();
  const deps = await start();
  const { principals } = deps;
  expect([
    principals.authorize(actor, 'cluster:read', 'anywhere'),
    principals.getClusterScope(actor, 'cluster:read'),
  ]).toEqual([false, []]);
  await signIn(deps, personNow());
  const may = (permission: string, clusterId?: string | null) =>
    principals.authorize(actor, permission, clusterId === undefined ? 'anywhere' : wholeCluster(clusterId));
  expect([may('node:promote'), may('node:promote', 'one'), may('secret:reveal', 'one')]).toEqual([
    true,
    true,
    true,
  ]);
  expect([may('node:promote', 'two'), may('node:promote', null), may('key:admin')]).toEqual([
    false,
    false,
    false,
  ]);
  expect(principals.getClusterScope(actor, 'cluster:read')).toEqual(['one']);
  for (const kind of ['API_KEY', 'AGENT', 'EXTERNAL', 'ANONYMOUS'] as const)
    expect([
      principals.authorize({ ...actor, kind }, 'cluster:read', 'anywhere'),
      principals.getClusterScope({ ...actor, kind }, 'cluster:read'),
    ]).toEqual([false, []]);
});

it('permissions outlast the session for started operations, survive a restart, and expire with the sign-in', async () => {
  const { start, signIn, personNow, requester, pass } = await createParts();
  const deps = await start();
  const { session } = await signIn(deps, personNow());
  await deps.sessions.signOut(session, requester);
  expect(deps.principals.authorize(actor, 'node:promote', wholeCluster('one'))).toBe(true);
  const again = await start();
  expect(again.principals.authorize(actor, 'node:promote', wholeCluster('one'))).toBe(true);
  pass(12 * hourMs);
  expect(again.principals.authorize(actor, 'node:promote', wholeCluster('one'))).toBe(false);
  expect((await start()).principals.authorize(actor, 'node:promote', wholeCluster('one'))).toBe(false);
});

it('an ended user has no permissions until the next sign-in, also after a restart, and listeners are notified', async () => {
  const { start, signIn, personNow } = await createParts();
  const deps = await start();
  const { secret, session } = await signIn(deps, personNow());
  let notificationCount = 0;
  deps.sessions.onEnd(session.id, () => {
    notificationCount += 1;
  });
  await deps.users.end(actor.id);
  expect(notificationCount).toBe(1);
  expect([
    deps.sessions.authenticate(secret),
    deps.principals.authorize(actor, 'cluster:read', 'anywhere'),
  ]).toEqual([null, false]);
  expect((await start()).principals.authorize(actor, 'cluster:read', 'anywhere')).toBe(false);
  await signIn(
    deps,
    personNow({ grants: [{ role: 'viewer', permissions: [], clusters: ['one'], stacks: null }] }),
  );
  expect(deps.principals.authorize(actor, 'cluster:read', 'anywhere')).toBe(true);
  expect(deps.principals.authorize(actor, 'node:promote', 'anywhere')).toBe(false);
});

it('a link cannot extend a user’s expiry', async () => {
  const { start, signIn, personNow, requester, pass, clock } = await createParts();
  const deps = await start();
  const { session } = await signIn(deps, personNow());
  pass(11 * hourMs);
  const tickets = createTickets(clock);
  const taken = tickets.take(tickets.create(actor.id).ticket);
  const holder = deps.principals.use(taken?.holderId ?? '');
  if (!holder) throw new Error('nobody');
  const linked = await deps.sessions.signIn(holder, requester, 'TICKET');
  expect(linked.session.expiresAt).toEqual(session.expiresAt);
  pass(hourMs);
  expect(deps.sessions.authenticate(linked.secret)).toBeNull();
});

it('a sign-in that cannot be recorded grants no permissions', async () => {
  const { start, personNow, requester } = await createParts();
  const deps = await start();
  const write: Users['write'] = async (tx, person) => {
    await deps.users.write(tx, person);
    throw new Error('the disk is full');
  };
  const person = personNow();
  const refused = deps.sessions.signIn(person, requester, 'OIDC', {
    input: {},
    write: (tx) => write(tx, person),
  });
  await expect(refused).rejects.toMatchObject({ code: 'AUDIT_UNAVAILABLE' });
  expect([deps.users.find(actor.id), deps.principals.authorize(actor, 'cluster:read', 'anywhere')]).toEqual([
    null,
    false,
  ]);
  expect((await start()).users.find(actor.id)).toBeNull();
});

it('a user’s sessions close automatically when they expire', async () => {
  const { start, signIn, personNow } = await createParts();
  const deps = await start();
  const { session } = await signIn(deps, personNow());
  vi.useFakeTimers();
  try {
    let notificationCount = 0;
    const forget = deps.sessions.onEnd(session.id, () => {
      notificationCount += 1;
    });
    vi.advanceTimersByTime(12 * hourMs - 1);
    expect(notificationCount).toBe(0);
    vi.advanceTimersByTime(1);
    expect(notificationCount).toBe(1);
    forget();
  } finally {
    vi.useRealTimers();
  }
});
