// The server reports on itself: its backups, channels and API keys, and its health to a dead man's switch.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { blockAuditWrites, withDatabase } from '../../../../support/database.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import {
  dayMs,
  hourMs,
  startTimeTravelServer,
  type TimeTravelServer,
} from '../../../../support/time-travel.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { type MailServer, startMailServer } from '../notifications/receivers.ts';

let server: TimeTravelServer;
let perform: Perform;
let mail: MailServer;
const pings: string[] = [];
const heartbeatReceiver = createServer(({ method, url }, response) => {
  pings.push(`${method} ${url}`);
  response.end();
});

beforeAll(async () => {
  await new Promise<void>((resolve) => heartbeatReceiver.listen(0, '127.0.0.1', resolve));
  const { port } = heartbeatReceiver.address() as AddressInfo;
  server = await startTimeTravelServer(() => ({ SKEP_HEARTBEAT_URL: `http://127.0.0.1:${port}/ping?id=1` }));
  perform = createPerform(server.server.url, server.server.adminKey);
  mail = await startMailServer('PLAIN');
});
afterAll(async () => {
  await server?.stop();
  mail?.close();
  heartbeatReceiver.close();
});

const createChannel = async (name: string, ...names: string[]): Promise<string> => {
  const to = names.map((recipient) => `${recipient}@example.com`);
  const input = { name, url: mail.url, from: `${name}@example.org`, to };
  return (await perform('createNotificationChannel', input)).payload.channel.id;
};
const listRecipients = (text: string): string[] =>
  mail.received.filter((message) => message.text.includes(text)).flatMap(({ to }) => to);
const waitForMail = (text: string, name: string) =>
  until(() => listRecipients(text).includes(`${name}@example.com`), `${name} has the mail "${text}"`);
const listDeliveries = async (id: string): Promise<Record<string, any>[]> =>
  (
    await server.graphql(
      'query($id: ID!) { notificationChannel(id: $id) { deliveries { edges { node { state body nextAttemptAt attempts { smtpStatus refusedRecipients { address status } } } } } } }',
      { id },
    )
  ).notificationChannel.deliveries.edges.map(({ node }: any) => node);
/** Creates a key that is in use and expires in less than two days, which is a warning. */
const createExpiringKey = async (name: string, beforeJump = async () => {}): Promise<void> => {
  const expiresAt = new Date(server.now().getTime() + 3 * dayMs).toISOString();
  const { key } = (await perform('createApiKey', { name, role: 'VIEWER', expiresAt })).payload;
  await server.as(key)('{ problems { id } }');
  await beforeJump();
  await server.advance(2 * dayMs);
};

let ops: string;
let team: string;

it('has only a note without backups, which sends no message', async () => {
  ops = await createChannel('ops', 'ops');
  await waitForProblem(server, 'NO_BACKUP');
  await server.advance(hourMs);
  expect(await listProblems(server)).toMatchObject([{ severity: 'NOTE', what: 'the server has no backup' }]);
});

it('warns while backups fail, and about a changed audit log that a backup finds', async () => {
  const parent = join(server.dir, 'disk');
  writeFileSync(parent, '');
  server.env.SKEP_BACKUP_DIR = join(parent, 'backups');
  await server.restart();
  expect(await waitForProblem(server, 'BACKUP_FAILED')).toMatchObject({
    severity: 'WARNING',
    cause: `${join(parent, 'backups')} is not a folder`,
  });
  await waitForMail('backups fail', 'ops');
  expect(mail.received).toHaveLength(1);
  const change = `UPDATE "AuditRecord" SET "action" = 'other' WHERE "seq" = 1`;
  await withDatabase(server.dir, (query) => query(change), { protect: false });
  rmSync(parent);
  mkdirSync(parent);
  await waitForProblemToEnd(server, 'BACKUP_FAILED');
  expect((await waitForProblem(server, 'AUDIT_CHECK_FAILED')).cause).toContain('record 1');
  expect(await listProblems(server)).toHaveLength(1);
  delete server.env.SKEP_BACKUP_DIR;
  await server.restart();
});

it('greets the mail server with the domain of the sender', () => {
  expect(new Set(mail.greetings)).toEqual(new Set(['example.org']));
});

it('counts a mail as delivered if one recipient gets it, and retries a deferred one without delaying the rest', async () => {
  mail.refusals.set('later@example.com', 450);
  team = await createChannel('team', 'first', 'nobody', 'later');
  await waitForMail('audit log failed', 'first');
  await until(async () => (await listDeliveries(team))[0]?.attempts.length > 0, 'the attempt is recorded');
  const [delivery] = await listDeliveries(team);
  expect(delivery?.state).toBe('SUCCEEDED');
  expect(delivery?.attempts[0].refusedRecipients).toEqual([
    { address: 'nobody@example.com', status: 550 },
    { address: 'later@example.com', status: 450 },
  ]);
  await createExpiringKey('one');
  await waitForMail('key one expires', 'first');
  mail.refusals.delete('later@example.com');
  await server.advance(hourMs);
  await waitForMail('key one expires', 'later');
  await waitForMail('key one expires', 'ops');
  expect(listRecipients('key one expires').sort()).toEqual(
    ['first', 'later', 'ops'].map((name) => `${name}@example.com`),
  );
  expect((await listProblems(server)).map(({ kind }) => kind)).not.toContain('DELIVERY_FAILING');
});

it('tells the other channels that one cannot deliver', async () => {
  // An attempt that starts before the jump of the clock and fails would count as failing for two days.
  await createExpiringKey('two', async () => {
    for (const id of [team, ops])
      await until(
        async () => (await listDeliveries(id)).every(({ state }) => state !== 'PENDING'),
        'earlier messages are delivered',
      );
    mail.refusals.set('ops@example.org', 451);
  });
  // The jump of the clock can cause further messages, which wait behind the first one.
  await until(
    async () => (await listDeliveries(ops)).some(({ attempts }) => attempts[0]?.smtpStatus === 451),
    'ops has failed',
  );
  expect((await listProblems(server)).map(({ kind }) => kind)).not.toContain('DELIVERY_FAILING');
  await server.advance(hourMs);
  expect(await waitForProblem(server, 'DELIVERY_FAILING')).toMatchObject({
    what: 'the notification channel ops cannot deliver',
    nextStep: { command: 'skep notify test ops' },
  });
  await waitForMail('channel ops cannot', 'first');
  expect(JSON.stringify(await listDeliveries(ops))).not.toContain('cannot deliver');
  mail.refusals.delete('ops@example.org');
  expect(await perform('testNotificationChannel', { id: ops })).toMatchObject({ state: 'SUCCEEDED' });
  await waitForProblemToEnd(server, 'DELIVERY_FAILING');
});

it('pings the heartbeat address, except while changes fail', async () => {
  expect(new Set(pings)).toEqual(new Set(['GET /ping?id=1']));
  const readReadiness = async (): Promise<string> =>
    (await fetch(new URL('/readyz', server.server.url))).text();
  const change = () => server.graphql('mutation { createEnrolment(input: {}) { secret } }');
  const unblock = await blockAuditWrites(server.dir);
  await expect(change()).rejects.toThrow('AUDIT_UNAVAILABLE');
  expect(await readReadiness()).toBe(
    'ready: the last change failed, because the audit log could not be written\n',
  );
  await server.advance(0);
  const count = pings.length;
  await server.clock.delay(130_000);
  expect(pings).toHaveLength(count);
  await unblock();
  await change();
  expect(await readReadiness()).toBe('ready\n');
  await until(() => pings.length > count, 'the heartbeat is back');
});
