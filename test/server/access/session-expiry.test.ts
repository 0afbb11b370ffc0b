// Tests the expiry of sessions and tickets, which takes hours on a running server, and their behaviour when
// the audit log cannot be written.
import { expect, it, onTestFinished, vi } from 'vitest';
import { createApiKeys } from '../../../server/access/api-keys.ts';
import { createPrincipals } from '../../../server/access/principals.ts';
import { createSessions, maxSessions, signInsPerMinute } from '../../../server/access/sessions.ts';
import { createTickets, maxTickets } from '../../../server/access/tickets.ts';
import { createUsers } from '../../../server/access/users.ts';
import { createAudit } from '../../../server/audit/record.ts';
import { createEvents } from '../../../server/platform/events/events.ts';
import { createLog } from '../../../server/platform/log.ts';
import { createClock } from '../../../shared/clock.ts';
import { at } from '../../support/at.ts';
import { createTemporaryDatabase } from '../platform/temporary-database.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

const createClockByHand = () => {
  let now = new Date('2030-01-01T00:00:00Z').getTime();
  return {
    clock: { ...createClock(), now: () => new Date(now) },
    pass: (ms: number) => {
      now += ms;
    },
  };
};

const createParts = async () => {
  const { db } = await createTemporaryDatabase();
  const { clock, pass } = createClockByHand();
  const events = await createEvents({ db, clock, generation: 'g' });
  const apiKeys = await createApiKeys({ db, events, clock });
  const key = {
    name: 'a',
    grants: [{ role: 'viewer', permissions: [], clusters: null, stacks: null }],
    createdById: null,
  } as const;
  const created = await apiKeys.create('aaaaaaaa', { ...key, expiresAt: null });
  const actor = { kind: 'API_KEY', id: created.key.id, name: created.key.name } as const;
  const requester = { actor, requestId: 'r', sourceAddress: null };
  const principals = createPrincipals({
    apiKeys,
    users: await createUsers({ db, events, clock }),
    isAccount: () => false,
    isKeyNameUnique: () => true,
    hasOwner: () => true,
    dataDir: 'data',
  });
  const deps = { db, events, apiKeys, principals, clock, log: createLog({ level: 'silent' }) };
  let broken = false;
  const audit = createAudit({ clock });
  const start = (wasRestored = false) =>
    createSessions({
      ...deps,
      audit: {
        append: (...record) =>
          broken ? Promise.reject(new Error('the disk is full')) : audit.append(...record),
      },
      hours: 12,
      wasRestored: wasRestored,
    });
  return {
    ...deps,
    key: created.key,
    requester,
    pass,
    start,
    breakAudit: (isBroken: boolean) => {
      broken = isBroken;
    },
  };
};

const codeOf = (refused: Promise<unknown>): Promise<unknown> =>
  refused.then(
    () => 'done',
    (error: unknown) => (error as { code: unknown }).code,
  );

it('a session expires after its lifetime, used or not, and listeners are notified', async () => {
  const { start, key, requester, pass } = await createParts();
  const sessions = await start();
  const { session, secret } = await sessions.signIn(key, requester, 'KEY');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  let ended = 0;
  sessions.onEnd(session.id, () => {
    ended += 1;
  });
  for (let hour = 1; hour <= 12; hour += 1) {
    expect(sessions.authenticate(secret), `in hour ${hour}`).toMatchObject({
      session,
      holder: { id: key.id },
    });
    expect(ended).toBe(0);
    pass(hourMs);
    vi.advanceTimersByTime(hourMs);
  }
  expect(sessions.authenticate(secret)).toBeNull();
  expect(ended).toBe(1);
  // A listener that is added afterwards is notified too.
  await new Promise((resolve) => void sessions.onEnd(session.id, resolve));
});

it('what cannot be recorded does not happen', async () => {
  const { start, key, requester, breakAudit, db } = await createParts();
  const sessions = await start();
  breakAudit(true);
  expect(await codeOf(sessions.signIn(key, requester, 'KEY'))).toBe('AUDIT_UNAVAILABLE');
  expect(await db.read.session.count()).toBe(0);
  breakAudit(false);
  const { session, secret } = await sessions.signIn(key, requester, 'KEY');
  let ended = false;
  sessions.onEnd(session.id, () => {
    ended = true;
  });
  breakAudit(true);
  expect(await codeOf(sessions.signOut(session, requester))).toBe('AUDIT_UNAVAILABLE');
  expect([sessions.authenticate(secret)?.session, ended]).toEqual([session, false]);
  breakAudit(false);
  await sessions.signOut(session, requester);
  await sessions.signOut(session, requester);
  expect([sessions.authenticate(secret), ended]).toEqual([null, true]);
  const actions = (await db.read.auditRecord.findMany({ orderBy: { seq: 'asc' } })).map(
    ({ action }) => action,
  );
  expect(actions).toEqual(['signIn', 'signOut']);
});

it('limits a key’s open sessions and new sessions per minute, and evicts the oldest', async () => {
  const { start, key, requester } = await createParts();
  const sessions = await start();
  const secrets: string[] = [];
  for (let n = 0; n < signInsPerMinute; n += 1)
    secrets.push((await sessions.signIn(key, requester, 'KEY')).secret);
  expect(await codeOf(sessions.signIn(key, requester, 'KEY'))).toBe('RATE_LIMITED');
  const open = secrets.map((secret) => sessions.authenticate(secret) !== null);
  expect(open.filter(Boolean)).toHaveLength(maxSessions);
  expect(open.lastIndexOf(false)).toBe(signInsPerMinute - maxSessions - 1);
});

it('startup retains valid sessions and deletes the rest; after a restore none is retained', async () => {
  const { start, key, requester, pass, apiKeys, db } = await createParts();
  const before = await start();
  const old = await before.signIn(key, requester, 'KEY');
  pass(6 * hourMs);
  const young = await before.signIn(key, requester, 'TICKET');
  pass(6 * hourMs);
  const after = await start();
  expect(after.authenticate(old.secret)).toBeNull();
  expect(after.authenticate(young.secret)?.session).toEqual(young.session);
  expect((await db.read.session.findMany()).map(({ id }) => id)).toEqual([young.session.id]);
  // One that ended in the time that is lost would live again.
  expect((await start(true)).authenticate(young.secret)).toBeNull();
  expect(await db.read.session.count()).toBe(0);
  await before.signIn(key, requester, 'KEY');
  await apiKeys.revoke(key.id);
  await start();
  expect(await db.read.session.count()).toBe(0);
});

it('a ticket is valid once, for five minutes, and their number per key is limited', () => {
  const { clock, pass } = createClockByHand();
  const tickets = createTickets(clock);
  expect(tickets.take('nosuch')).toBeNull();
  const late = tickets.create('a');
  pass(5 * minuteMs - 1);
  const inTime = tickets.create('a');
  pass(1);
  expect(tickets.take(late.ticket)).toBeNull();
  expect(tickets.take(inTime.ticket)).toMatchObject({ holderId: 'a' });
  expect(tickets.take(inTime.ticket)).toBeNull();
  const other = tickets.create('b');
  const many = Array.from({ length: maxTickets + 1 }, () => tickets.create('a'));
  expect(tickets.take(at(many, 0).ticket)).toBeNull();
  for (const { ticket } of many.slice(1)) expect(tickets.take(ticket)).toMatchObject({ holderId: 'a' });
  expect(tickets.take(other.ticket)).toMatchObject({ holderId: 'b' });
});
