// After `skep-server rotate-key`, everything that was stored works with the new key, and nothing with the old one.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readLog } from '../../../../../lab/processes.ts';
import { keyedColumns } from '../../../../../server/features/admin/key-rotation/keyed-columns.ts';
import { at } from '../../../../support/at.ts';
import { readAudit, readExternalChanges } from '../../../../support/audit-log.ts';
import { requestSession } from '../../../../support/console-session.ts';
import { addSecondFactor, createSignedInAccount } from '../../../../support/credentials.ts';
import { queryDatabase } from '../../../../support/database.ts';
import {
  type FollowedRepository,
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { verifyOffline } from '../../../../support/offline-verifier.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { service } from '../../../../support/stack-system.ts';
import type { System } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type Receiver, startReceiver, verifyWebhook } from '../../monitoring/webhooks/receiver.ts';
import { readKeyFile, rotateKey, runOnData, trustKey } from './support.ts';

const env: NodeJS.ProcessEnv = {};
const largeFile = 'a line of a large config\n'.repeat(2_000);
const idempotentInput = { name: 'hook', alarms: ['NODE_DOWN'], idempotencyKey: 'once' };
let fixture: FollowFixture;
let system: System;
let repo: FollowedRepository;
let receiver: Receiver;
let channel: Record<string, any>;
let webhook: Record<string, any>;
let cookie: string;
let oldKey: string;
let newPublicKey: string;

const sealAudit = async (): Promise<void> => {
  const before = new Date(system.now().getTime() + 1_000).toISOString();
  expect(await fixture.perform('sealAudit', { before })).toMatchObject({ state: 'SUCCEEDED' });
};

const readSessionStatus = async (): Promise<number> => {
  const { url } = system.server;
  const headers = { cookie, origin: new URL(url).origin, 'content-type': 'application/json' };
  return (await fetch(url, { method: 'POST', headers, body: '{"query":"{ eventCursor }"}' })).status;
};

/** Returns the texts that look like a ciphertext or a hash, by column. */
const readKeyedValues = async (): Promise<Map<string, string[]>> => {
  const values = new Map<string, string[]>();
  const pattern = /[A-Za-z0-9+/_-]{40,}/g;
  for (const { table, columns } of keyedColumns) {
    const rows = await queryDatabase(system.dir, `SELECT * FROM "${table}"`);
    for (const column of columns) {
      const texts = rows.map((row) => String(row[column]));
      // The other JSON columns also have ids and unkeyed hashes.
      const keyed = /planJson|statusJson|seenJson/.test(column)
        ? texts.flatMap(
            (text) => text.match(/"(sealed|inputHash|envDigest|driverOptionsDigest)":"[^"]+"/g) ?? [],
          )
        : texts;
      values.set(`${table}.${column}`, keyed.join(' ').match(pattern) ?? []);
    }
  }
  return values;
};

const expectValidAuditLog = async (): Promise<void> => {
  const { verifyAudit } = await system.graphql(
    '{ verifyAudit { ok fault { message } witnesses { contradiction { seq } } } }',
  );
  expect(verifyAudit).toEqual({ ok: true, fault: null, witnesses: [{ contradiction: null }] });
};

beforeAll(async () => {
  [fixture, receiver] = await Promise.all([startFollowFixture({ env }), startReceiver()]);
  ({ system } = fixture);
  const { cluster, perform, deploy } = fixture;
  await deploy(
    'shop',
    { web: service('1', { configs: ['site'] }) },
    {
      top: { configs: { site: { file: 'site.conf' } } },
      attachments: [{ path: 'site.conf', content: largeFile }],
    },
  );
  await deploy('shop', { web: service('2') });
  await sealAudit();
  repo = await fixture.addRepository(
    'infra',
    { 'blog.yml': toStackFile({ web: service('$RELEASE') }) },
    { variables: [{ name: 'RELEASE', value: 'first' }] },
  );
  await repo.follow({ blog: { confirmedVariables: ['RELEASE'] } });
  await perform('saveRegistryCredentials', {
    cluster,
    registry: 'r.example.org',
    username: 'ci',
    password: 'registry-password',
  });
  // Skep stores the unlock key of an admin, who may not read it.
  const { key: adminKey } = (await perform('createApiKey', { name: 'admin', role: 'ADMIN' })).payload;
  await perform('updateCluster', { cluster, autolock: true }, adminKey);
  const channelInput = { name: 'ops', type: 'JSON', url: receiver.url, token: 'secret-token' };
  channel = (await perform('createNotificationChannel', channelInput)).payload;
  webhook = await perform('createWebhook', { ...idempotentInput, url: receiver.url });
  await addSecondFactor(system.server, await createSignedInAccount(system.server, 'tina'), system.now());
  cookie = (await requestSession(system.server, { body: { key: system.server.adminKey } })).cookie ?? '';
  expect(await readSessionStatus()).toBe(200);
  await until(
    async () => (await queryDatabase(system.dir, 'SELECT "key" FROM "LastKnownObject"')).length > 0,
    'the last known state is stored',
  );
});
afterAll(() => Promise.all([fixture?.stop(), receiver?.close()]));

it('refuses while the server runs', async () => {
  oldKey = readKeyFile(system.dir);
  expect(await runOnData(system.dir, ['rotate-key'])).toMatchObject({
    code: 2,
    text: expect.stringMatching(/a server .*; stop (it|all its servers) first/),
  });
  expect(readKeyFile(system.dir)).toBe(oldKey);
});

it('leaves no value that the old key encrypted or hashed', async () => {
  const backup = await runOnData(system.dir, ['backup', '--to', join(system.dir, 'leaked.tar.gz')]);
  expect(backup.code, backup.text).toBe(0);
  await system.server.stop();
  const before = await readKeyedValues();
  const { text, publicKey } = await rotateKey(system.dir);
  expect(text).toMatch(/sessions +2 ended/);
  expect(text).not.toContain('unreadable');
  newPublicKey = publicKey;
  for (const [column, values] of await readKeyedValues()) {
    expect(values.length, column).toBeGreaterThan(0);
    expect(values, column).toHaveLength(before.get(column)?.length ?? 0);
    expect(
      values.filter((value) => before.get(column)?.includes(value)),
      column,
    ).toEqual([]);
  }
});

it('is refused by an agent until its host trusts the new key', async () => {
  const { agent, hostId } = at(system.members, 0);
  await fixture.changeWithDocker('shop_web', (spec) => {
    spec.TaskTemplate.ContainerSpec.Env = ['V=outside'];
  });
  await system.server.start();
  await until(() => readLog(agent.logPath).includes('not the one that this agent trusts'), 'it refuses');
  await trustKey(agent, newPublicKey);
  await waitForAgents(system.graphql);
  const { hosts } = await system.graphql('{ hosts { edges { node { id status } } } }');
  expect(hosts.edges).toEqual([{ node: { id: hostId, status: 'CONNECTED' } }]);
});

it('has ended the sessions, and recorded the rotation', async () => {
  expect(await readSessionStatus()).toBe(401);
  expect(await readAudit(system.graphql, { action: 'serverKeyRotated' })).toHaveLength(1);
});

it('reports exactly the environment that changed during the rotation', async () => {
  const changes = await until(async () => {
    const records = await readExternalChanges(system.graphql);
    return records.length > 0 && records;
  }, 'the change is recorded');
  expect(changes).toMatchObject([{ targets: [{ name: 'shop_web' }], changes: [{ path: 'env' }] }]);
});

it('recognizes a repeated request, and sends signed notifications', async () => {
  const repeated = await fixture.perform('createWebhook', { ...idempotentInput, url: receiver.url });
  expect(repeated.id).toBe(webhook.id);
  const test = await fixture.perform('testNotificationChannel', { id: channel.channel.id });
  expect(test).toMatchObject({ state: 'SUCCEEDED' });
  const message = await receiver.waitFor('webhook.test');
  expect(verifyWebhook(channel.secret, message).type).toBe('webhook.test');
  expect(message.headers.authorization).toBe('Bearer secret-token');
});

it('rolls back to a version with a large file, and has the registry', async () => {
  const override = { override: ['CHANGED_SINCE'], reason: 'also revert the outside change' };
  expect(await fixture.rollBack('shop', { to: 1, ...override })).toMatchObject({
    failure: null,
    state: 'SUCCEEDED',
  });
  expect(await fixture.listReleases('shop_web')).toEqual(['1']);
  const { versionContent } = await system.graphql(
    `{ versionContent(cluster: "${fixture.cluster}", kind: STACK, name: "shop", number: 1) { configs { text } } }`,
  );
  expect(versionContent.configs[0].text).toBe(largeFile);
  expect(await queryDatabase(system.dir, 'SELECT "digest" FROM "VersionFile"')).toHaveLength(1);
  const { registryCredentials } = await system.graphql('{ registryCredentials { username } }');
  expect(registryCredentials).toEqual([{ username: 'ci' }]);
});

it('deploys a followed stack for a commit that changes it, and not for the rotation', async () => {
  const unrelated = await repo.push({ 'README.md': 'text' });
  await fixture.waitForSource('blog', { state: 'SYNCED', headCommit: { id: unrelated } });
  const id = await repo.push({ 'blog.yml': toStackFile({ web: service('after-$RELEASE') }) });
  await fixture.waitForCommit('blog', id);
  expect(await fixture.listReleases('blog_web')).toEqual(['after-first']);
  expect(await fixture.listDeployments('blog')).toHaveLength(2);
});

it('verifies the audit log across seals and two rotations, also without a server', async () => {
  const { dir, server } = system;
  const { agent } = at(system.members, 0);
  await expectValidAuditLog();
  await sealAudit();
  await server.stop();
  const { text, publicKey } = await rotateKey(dir);
  expect(text).not.toContain('unreadable');
  await server.start();
  await trustKey(agent, publicKey);
  await waitForAgents(system.graphql);
  await expectValidAuditLog();

  const exported = join(dir, 'export.ndjson');
  const response = await fetch(new URL('/audit/export', server.url), {
    headers: { authorization: `Bearer ${server.adminKey}` },
  });
  writeFileSync(exported, await response.text());
  const sealed = readdirSync(join(dir, 'data/sealed')).map((name) => join(dir, 'data/sealed', name));
  expect(sealed).toHaveLength(2);
  const files = ['--heads', join(agent.stateDir, 'heads.jsonl'), ...sealed.sort(), exported];
  for (const key of [['--server-key', publicKey], []])
    expect((await verifyOffline([...key, ...files])).findings).toMatchObject({ ok: true, from: 1 });
  expect((await verifyOffline(['--server-key', newPublicKey, ...files])).code).toBe(1);
});

it('does not start with the old key', async () => {
  const [file, current] = [join(system.dir, 'data/server-key.pem'), readKeyFile(system.dir)];
  await system.server.stop();
  writeFileSync(file, oldKey);
  const started = await runOnData(system.dir, ['start'], { SKEP_PORT: '0' });
  expect(started).toMatchObject({
    code: 2,
    text: expect.stringMatching(/was replaced by|not the key of the active/),
  });
  expect((await runOnData(system.dir, ['rotate-key'])).text).toContain('is not the key of this database');
  writeFileSync(file, current);
});

it('has agents refuse a server from an older backup, and accept one from a newer backup', async () => {
  const { dir, server } = system;
  const { agent } = at(system.members, 0);
  const restoreAndStart = async (name: string): Promise<void> => {
    const restored = await runOnData(dir, [
      'restore',
      '--from',
      join(dir, `${name}.tar.gz`),
      '--to',
      join(dir, name),
    ]);
    expect(restored.code, restored.text).toBe(0);
    Object.assign(env, { SKEP_DATA_DIR: join(dir, name), SKEP_DATABASE: undefined });
    await server.start();
  };
  const backup = await runOnData(dir, ['backup', '--to', join(dir, 'new.tar.gz')]);
  expect(backup).toMatchObject({
    code: 0,
    text: expect.not.stringMatching(/audit log|warning|before-rotation/i),
  });

  const logLength = readLog(agent.logPath).length;
  await restoreAndStart('leaked');
  await until(
    () => readLog(agent.logPath).slice(logLength).includes('not the one that this agent trusts'),
    'the agent refuses the old key',
  );
  expect(readLog(agent.logPath).slice(logLength)).not.toContain('attached to the server');
  await server.stop();

  await restoreAndStart('new');
  await waitForAgents(system.graphql);
  await expectValidAuditLog();
  expect(await fixture.rollBack('shop', { to: 2 })).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  expect(await fixture.listReleases('shop_web')).toEqual(['2']);
  expect(await fixture.listDeployments('blog')).toHaveLength(2);
});
