// Notification channels against loopback receivers and a real SMTP server: setup, filters and silences.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { readLog } from '../../../../../lab/processes.ts';
import { openCertificate } from '../../../../../server/api/certificate.ts';
import { at } from '../../../../support/at.ts';
import { blockAuditWrites, postgresLacks } from '../../../../support/database.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type Receiver, startReceiver, verifyWebhook } from '../webhooks/receiver.ts';
import {
  type ChatReceiver,
  type ChatType,
  type MailServer,
  ntfyToken,
  secretPath,
  smtpLogin,
  startChatReceiver,
  startMailServer,
} from './receivers.ts';

let system: System;
let perform: Perform;
let skep: CliRunner;
let cluster: string;
let folder: string;
let json: Receiver;
let signingSecret: string;
let chats: Record<ChatType, ChatReceiver>;
let mail: Record<'starttls' | 'tls' | 'plain' | 'untrusted', MailServer>;
const ids: Record<string, string> = {};
const addresses = { from: 'skep@example.com', to: ['ops@example.com'] };

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'skep-notify-'));
  const createCertificate = async () => {
    const certificate = await openCertificate({ kind: 'self-signed' }, mkdtempSync(join(folder, 'tls-')), [
      '127.0.0.1',
    ]);
    return { key: String(certificate?.key), cert: String(certificate?.cert) };
  };
  const trusted = await createCertificate();
  writeFileSync(join(folder, 'ca.pem'), trusted.cert);
  system = await startSystem({
    processes: 'server',
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    env: {
      NODE_EXTRA_CA_CERTS: join(folder, 'ca.pem'),
      SKEP_NOTIFY_DELAY_SECONDS: '2',
      SKEP_NOTIFY_RESOLVE_SECONDS: '10',
    },
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  skep = createAdminCli(system);
  cluster = await system.formSwarm();
  json = await startReceiver();
  chats = {
    SLACK: await startChatReceiver('SLACK', system.now),
    DISCORD: await startChatReceiver('DISCORD', system.now),
    NTFY: await startChatReceiver('NTFY', system.now),
  };
  mail = {
    starttls: await startMailServer('STARTTLS', trusted),
    tls: await startMailServer('TLS', trusted),
    plain: await startMailServer('PLAIN'),
    untrusted: await startMailServer('STARTTLS', await createCertificate()),
  };
});
afterAll(async () => {
  await system?.stop();
  await json?.close();
  for (const receiver of [...Object.values(chats ?? {}), ...Object.values(mail ?? {})]) receiver.close();
  rmSync(folder, { recursive: true, force: true });
});

const createChannel = async (name: string, input: object) => {
  const created = await perform('createNotificationChannel', { name, ...input });
  expect(created).toMatchObject({ state: 'SUCCEEDED' });
  ids[name] = created.payload.channel.id;
  return created.payload;
};
const testChannel = (name: string) => perform('testNotificationChannel', { id: ids[name] });

/** Returns the types of the messages that were queued for a channel, oldest first. */
const listQueued = async (name: string): Promise<string[]> => {
  const { notificationChannel } = await system.graphql(
    'query($id: ID!) { notificationChannel(id: $id) { deliveries { edges { node { type } } } } }',
    { id: ids[name] },
  );
  const types = notificationChannel.deliveries.edges.map(({ node }: any) => node.type);
  return types.filter((type: string) => type !== 'webhook.test').reverse();
};
const waitForJson = (type: string, service: string) =>
  json.waitFor(type, ({ problem }) => problem?.subject.name === service);
const findProblem = async (service: string) =>
  (await system.graphql('{ problems { id severity silencedUntil subject { name } } }')).problems.find(
    ({ subject, severity }: any) => subject.name === service && severity !== 'NOTE',
  );

const base = { image: 'bb:1', command: gracefulCommand, updateConfig: { monitorSeconds: 0.1 }, detach: true };
/** The service can run only while the node has a label of its name. */
const createBrokenService = (name: string, more: object = {}) =>
  perform('createService', { cluster, name, ...base, constraints: [`node.labels.${name}==yes`], ...more });
const setLabel = (key: string, value: string) =>
  perform('updateNodeLabels', {
    cluster,
    nodes: [at(system.members, 0).host.hostname],
    set: [{ key, value }],
  });
const setAvailability = async (availability: string): Promise<void> => {
  const nodes = [at(system.members, 0).host.hostname];
  expect(
    await perform('setNodeAvailability', {
      cluster,
      nodes,
      availability,
      override: ['LAST_ACTIVE_NODE'],
      reason: 'test',
    }),
  ).toMatchObject({
    failure: null,
  });
};
const removeService = (service: string) => perform('removeService', { cluster, service });

it('sets up a channel with one command, and tests it with another', async () => {
  writeFileSync(join(folder, 'password'), `${smtpLogin.password}\n`);
  const login = `--username skep --password-file ${join(folder, 'password')}`;
  const line = `notify create mail --url-file - --from skep@example.com --to ops@example.com,dev@example.com ${login}`;
  const created = await skep(`${line} --format json`, { input: mail.starttls.url });
  ids.mail = JSON.parse(created.out).channel.id;
  expect(await skep('notify test mail')).toMatchObject({ code: 0, out: expect.stringContaining('accepted') });
  expect(mail.starttls.received).toMatchObject([
    { isSecure: true, to: ['ops@example.com', 'dev@example.com'] },
  ]);

  await createChannel('slack', { type: 'SLACK', url: chats.SLACK.url });
  await createChannel('discord', { type: 'DISCORD', url: chats.DISCORD.url, minSeverity: 'ERROR' });
  await createChannel('ntfy', { type: 'NTFY', url: chats.NTFY.url, token: ntfyToken, stacks: ['shop'] });
  signingSecret = (await createChannel('json', { type: 'JSON', url: json.url })).secret;
  for (const name of ['slack', 'discord', 'ntfy', 'json'])
    expect(await testChannel(name), name).toMatchObject({ state: 'SUCCEEDED' });
  expect(JSON.parse(at(chats.NTFY.received, 0)).topic).toBe(secretPath);
});

it('sends mail only over verified TLS, and says why it fails', async () => {
  const send = async (url: string, more: object = smtpLogin): Promise<string> => {
    await createChannel('other', { url, ...addresses, ...more });
    const { failure } = await testChannel('other');
    await perform('deleteNotificationChannel', { id: ids.other });
    return failure?.message ?? 'sent';
  };
  expect(await send(mail.tls.url)).toBe('sent');
  expect(mail.tls.received).toMatchObject([{ isSecure: true }]);
  expect(await send(mail.tls.url, { ...smtpLogin, password: 'wrong' })).toContain('login');
  expect(await send(mail.tls.url, {})).toContain('login');
  expect(await send(mail.tls.url, { ...smtpLogin, to: ['ops@example.com', 'nobody@example.com'] })).toContain(
    'rejected',
  );
  expect(await send(mail.untrusted.url)).toContain('TLS');
  expect(await send(mail.plain.url)).toContain('TLS');
  expect(await send(mail.plain.url.replace('smtp:', 'smtps:'))).toContain('TLS');
  expect([...mail.untrusted.logins, ...mail.plain.logins]).toEqual([]);
  expect(await send(mail.plain.url, {})).toBe('sent');
  await json.close();
  expect(await send(`smtp://127.0.0.1:${json.port}`)).toContain('refused');
  await json.open();
});

it('refuses settings that cannot work, or that would hand a secret to another server', async () => {
  /** Invalid input is a GraphQL error, and other refusals are operations. */
  const refuse = (mutation: string, input: object, by = perform) =>
    by(mutation, { ...input }).then(
      ({ failure }) => failure,
      (error: Error) => error,
    );
  const create = (input: object, by = perform) =>
    refuse('createNotificationChannel', { name: 'new', ...input }, by);
  const { url } = chats.SLACK;
  expect((await create({ url })).message).toContain('input.type');
  expect((await create({ url, type: 'EMAIL', ...addresses })).message).toContain('smtp://');
  expect((await create({ url: mail.tls.url, from: addresses.from })).message).toContain('input.to');
  expect((await create({ url: mail.tls.url.replace('//', '//a:b@'), ...addresses })).message).toContain(
    'login',
  );
  expect((await create({ url: new URL(url).origin, type: 'NTFY' })).message).toContain('topic');
  expect((await create({ url, type: 'SLACK', token: 'a' })).message).toContain('input.token');
  expect((await create({ url, type: 'SLACK', name: 'mail' })).code).toBe('NAME_TAKEN');
  const update = (input: object) => refuse('updateNotificationChannel', { id: ids.mail, ...input });
  expect((await update({ name: 'slack' })).code).toBe('NAME_TAKEN');
  expect((await update({ url: mail.tls.url })).message).toContain('input.password');

  const { key } = (await perform('createApiKey', { name: 'limited', role: 'ADMIN', clusters: [cluster] }))
    .payload;
  const limited = createPerform(system.server.url, key);
  expect((await create({ url, type: 'SLACK', clusters: [cluster] }, limited)).code).toBe('FORBIDDEN');
  for (const host of ['127.0.0.1', '127.0.0.2', '127.1', 'LOCALHOST']) {
    const local = `smtp://${host}:${new URL(mail.plain.url).port}`;
    expect((await create({ url: local, ...addresses, clusters: [cluster] }, limited))?.code, host).toBe(
      'FORBIDDEN',
    );
  }
});

it('sends one start with cause, next step and link, and one end, also across a crash of the server', async () => {
  await perform('createWebhook', { name: 'old', url: json.url, alarms: ['NODE_DOWN'] });
  await createBrokenService('shop_web', { labels: [{ key: 'com.docker.stack.namespace', value: 'shop' }] });
  const start = await waitForJson('problem.started', 'shop_web');
  expect(verifyWebhook(signingSecret, start).data).toMatchObject({
    cluster: { name: 'test' },
    problem: { kind: 'TASKS_MISSING', severity: 'ERROR', stack: 'shop' },
  });
  const findTexts = (word: string) => {
    const lists = [
      ...Object.values(chats).map(({ received }) => received),
      mail.starttls.received.map(({ text }) => text),
    ];
    const found = lists.flatMap((texts) => texts.filter((text) => text.includes(word)));
    return found.length === lists.length ? found : null;
  };
  for (const text of await until(() => findTexts('Error: shop'), 'all have the start')) {
    // The channel for ntfy belongs to a team, which cannot change nodes.
    const step = chats.NTFY.received.includes(text) ? 'Ask an operator' : 'skep node update --label-add';
    for (const part of ['no node can run it', step, `/services/${cluster}/`]) expect(text).toContain(part);
  }

  await system.server.kill9();
  await system.server.start();
  await until(async () => (await setLabel('shop_web', 'yes')).state === 'SUCCEEDED', 'the label is set');
  const end = await waitForJson('problem.resolved', 'shop_web');
  expect(end.body.data.incidentId).toBe(start.body.data.incidentId);
  await until(
    () =>
      [chats.SLACK, chats.DISCORD, chats.NTFY].every(({ received }) =>
        received.at(-1)?.includes('Resolved: shop'),
      ),
    'all have the end',
  );
  for (const name of ['slack', 'discord', 'ntfy', 'mail', 'json'])
    expect(await listQueued(name), name).toEqual(['problem.started', 'problem.resolved']);
  const { webhooks } = await system.graphql('{ webhooks { name deliveries { edges { node { type } } } } }');
  expect(webhooks).toEqual([{ name: 'old', deliveries: { edges: [] } }]);
  // A delivery that the crash interrupted may have been repeated at once.
  for (const { violations } of Object.values(chats)) violations.length = 0;
});

it('filters by severity and stack, sends a warning again when it becomes an error, and keeps the order', async () => {
  chats.SLACK.refuse(429, 500);
  await setLabel('api', 'yes');
  expect(await createBrokenService('api', { detach: false })).toMatchObject({ state: 'SUCCEEDED' });
  await setAvailability('PAUSE');
  await perform('updateService', { cluster, service: 'api', replicas: 2, detach: true });
  await waitForJson('problem.started', 'api');
  expect(await listQueued('discord')).toHaveLength(2);
  await setLabel('api', 'no');
  await setAvailability('ACTIVE');
  await waitForJson('problem.escalated', 'api');
  await removeService('api');
  expect((await waitForJson('problem.resolved', 'api')).body.data.problem.isSubjectRemoved).toBe(true);
  await until(() => chats.SLACK.received.at(-1)?.includes('Closed: api'), 'Slack has the end');
  expect(chats.SLACK.received.slice(-3).map((text) => JSON.parse(text).text)).toEqual([
    'Warning: api has 1 of 2 tasks (test)',
    'Error: api has 0 of 2 tasks (test)',
    'Closed: api has 0 of 2 tasks (test)',
  ]);
  expect((await listQueued('discord')).slice(2)).toEqual(['problem.started', 'problem.resolved']);
  expect(await listQueued('ntfy')).toHaveLength(2);
});

it('sends a silenced problem only when the silence ends, and keeps the rate limits', async () => {
  const { key } = (await perform('createApiKey', { name: 'on-call', role: 'OPERATOR' })).payload;
  const operator = createPerform(system.server.url, key);
  const input = { stack: 'shop', seconds: 3_600 };
  expect((await operator('createSilence', input)).failure.message).toContain('reason');
  const { silence } = (await operator('createSilence', { ...input, reason: 'migration' })).payload;
  expect(silence).toMatchObject({ kind: 'STACK', createdBy: 'on-call', reason: 'migration' });
  await setLabel('shop_web', 'no');
  await until(async () => (await findProblem('shop_web'))?.silencedUntil, 'it is listed as silenced');
  // These become problems later, so the silenced one would have been sent before them.
  for (const name of ['one', 'two']) await createBrokenService(name);
  await waitForJson('problem.started', 'two');
  expect(await listQueued('ntfy')).toHaveLength(2);

  const silenced = await skep("silence create one --for 1h --reason 'known'");
  expect(silenced).toMatchObject({ code: 0, out: expect.stringContaining('one has 0 of 1 tasks') });
  expect(await operator('deleteSilence', { id: silence.id })).toMatchObject({ state: 'SUCCEEDED' });
  await until(async () => (await listQueued('ntfy')).length === 3, 'it is sent');
  const { operations } = await system.graphql(
    '{ operations(filter: { actions: [createSilence] }) { edges { node { state reason } } } }',
  );
  expect(operations.edges).toContainEqual({ node: { state: 'SUCCEEDED', reason: 'migration' } });
  await until(() => chats.DISCORD.received.at(-1)?.includes('Error: shop'), 'Discord has all three');
  expect(Object.values(chats).flatMap(({ violations }) => violations)).toEqual([]);
});

it('reports that the audit log cannot be written', async () => {
  const unblock = await blockAuditWrites(system.dir);
  await setLabel('one', 'yes').catch(() => undefined);
  await json
    .waitFor('problem.started', ({ problem }) => problem?.kind === 'AUDIT_UNAVAILABLE')
    .finally(unblock);
});

it.skipIf(postgresLacks('a database file'))(
  'stores, logs and returns no URL, token or password',
  async () => {
    const data = join(system.dir, 'data');
    const files = readdirSync(data, { withFileTypes: true }).filter((entry) => entry.isFile());
    const visible = await system.graphql(
      `query($id: ID!) { webhook(id: $id) { url }
      notificationChannels { host deliveries(first: 3) { edges { node { body webhook { url } } } } } }`,
      { id: ids.slack },
    );
    const { key } = (await perform('createApiKey', { name: 'viewer', role: 'VIEWER' })).payload;
    await expect(system.as(key)('{ notificationChannels { host } }')).rejects.toThrow('FORBIDDEN');
    const texts = [
      ...files.map(({ name }) => readFileSync(join(data, name), 'latin1')),
      readLog(system.server.logPath),
      JSON.stringify(visible),
    ].join();
    expect(texts).toContain('ops@example.com');
    for (const secret of [secretPath, ntfyToken, smtpLogin.password, signingSecret])
      expect(texts.includes(secret), secret).toBe(false);
  },
);

it('warns of a stack that it does not know', async () => {
  const input = { name: 'typo', type: 'JSON', url: json.url, stacks: ['shpo'], dryRun: true };
  expect((await perform('createNotificationChannel', input)).warnings).toMatchObject([
    { code: 'STACK_UNKNOWN', message: expect.stringContaining('no stack shpo') },
  ]);
});

it('disables a channel whose Discord webhook was deleted, but retries a 404 of another receiver', async () => {
  const [discord, other] = await Promise.all([startReceiver(), startReceiver()]);
  onTestFinished(async () => void (await Promise.all([discord.close(), other.close()])));
  discord.respondWith(404);
  other.respondWith(404);
  await createChannel('deleted', { type: 'DISCORD', url: discord.url });
  await createChannel('missing', { type: 'JSON', url: other.url });
  await createBrokenService('unheard');
  const findFailing = async () =>
    (await system.graphql('{ problems { kind nextStep { command } } }')).problems.find(
      ({ kind }: any) => kind === 'DELIVERY_FAILING',
    );
  const { nextStep } = await until(findFailing, 'the channel is disabled');
  expect(nextStep.command).toBe('skep notify update deleted --url-file FILE --enable');
  await until(() => other.received.length > 1, 'the other channel retries');
  expect(discord.received).toHaveLength(1);
});
