// When a person leaves, Skep lists what they leave behind, and one command ends it. The first tests build on each other.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { requestSession } from '../../../../support/console-session.ts';
import { password, readInvitation, sendInvitation } from '../../../../support/credentials.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createAgentKey, enrolFakeAgent } from '../../../../support/fake-agent.ts';
import { runKilledAtFailpoint } from '../../../../support/kill-at-failpoint.ts';
import { signInAsUser, startOidcFixture } from '../../../../support/oidc-fixture.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { createKey, isAccepted, type Key, signInAsOwner } from './fixture.ts';

const env: NodeJS.ProcessEnv = {};
let system: System;
let server: System['server'];
let perform: Perform;
let skep: CliRunner;
let cluster: string;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5' },
    hosts: 2,
    processes: 'server',
    env,
  });
  ({ server } = system);
  perform = createPerform(server.url, server.adminKey);
  skep = createAdminCli(system);
  const { hostId, host } = at(system.members, 0);
  cluster = (await perform('initCluster', { host: hostId, name: 'main', advertiseAddr: host.address }))
    .clusterId.id;
});
afterAll(() => system?.stop());

const readRemaining = async (holder: string, key = server.adminKey) =>
  (
    await system.as(key)(
      'query($holder: String!) { remainingAccess(holder: $holder) { isComplete items { kind name nextStep { command } } } }',
      { holder },
    )
  ).remainingAccess;
const listRemaining = async (holder: string): Promise<string[]> =>
  (await readRemaining(holder)).items.map(({ kind, name }: any) => `${kind} ${name.replace(/ of .*/, '')}`);
const revealToken = async (role: string): Promise<string> =>
  (await perform('revealJoinToken', { cluster, role })).payload.token;
const listCodes = ({ warnings }: Record<string, any>): string[] => warnings.map(({ code }: any) => code);

describe('an owner who leaves', () => {
  let keys: Record<'laptop' | 'child' | 'grandchild' | 'pipeline', Key>;
  let secrets: Record<'invitation' | 'enrolment' | 'managerToken' | 'workerToken', string>;

  beforeAll(async () => {
    const alice = await signInAsOwner(server, 'alice');
    const laptop = await createKey(server, alice, 'laptop');
    const child = await createKey(server, laptop.perform, 'child');
    const grandchild = await createKey(server, child.perform, 'grandchild');
    keys = { laptop, child, grandchild, pipeline: await createKey(server, alice, 'pipeline') };
    await perform('updateCluster', { cluster, autolock: true });
    await perform('createAccount', { name: 'carol', password, role: 'VIEWER' });
    const url = 'https://127.0.0.1:1/hook';
    for (const [mutation, input] of Object.entries({
      createAccount: { name: 'backdoor', password, role: 'VIEWER' },
      setPassword: { account: 'carol', password: `${password} 2` },
      revealUnlockKey: { cluster },
      createWebhook: { name: 'pager', url, alarms: ['NODE_DOWN'] },
      createNotificationChannel: { name: 'chat', type: 'SLACK', url },
      approveStack: { cluster, stack: 'shop', resources: [{ kind: 'HOST_PATH', name: '/srv/shop' }] },
      createSilence: { cluster, seconds: 86_400, reason: 'migration' },
    }))
      expect((await alice(mutation, input))?.failure, mutation).toBeNull();
    secrets = {
      invitation: readInvitation((await alice('inviteAccount', { name: 'bob', role: 'ADMIN' })).payload.link),
      enrolment: (await child.perform('createEnrolment', { name: 'pool', hosts: 5, minutes: 600 })).payload
        .secret,
      managerToken: (await grandchild.perform('revealJoinToken', { cluster, role: 'MANAGER' })).payload.token,
      workerToken: await revealToken('WORKER'),
    };
    await perform('revokeApiKey', { id: child.id });
  });

  it('is the creator in lists', async () => {
    const lists = await system.graphql(
      '{ accounts { name createdBy { name } } webhooks { createdBy { name } } notificationChannels { createdBy { name } } }',
    );
    const createdBy = { name: 'alice' };
    expect(lists.accounts).toContainEqual({ name: 'backdoor', createdBy });
    expect([...lists.webhooks, ...lists.notificationChannels]).toEqual([{ createdBy }, { createdBy }]);
    expect((await skep('key ls')).out).toMatch(/ laptop .* alice\n.* child .* laptop\n/);
  });

  it('leaves behind what their keys created too, even through a revoked key', async () => {
    expect(await listRemaining(' Alice')).toEqual([
      'API_KEY laptop',
      'API_KEY grandchild',
      'API_KEY pipeline',
      'INVITATION bob',
      'ENROLMENT pool',
      'JOIN_TOKEN manager token',
      'UNLOCK_KEY unlock key',
      'ACCOUNT backdoor',
      'ACCOUNT carol',
      'NOTIFICATION_CHANNEL chat',
      'WEBHOOK pager',
      'APPROVAL /srv/shop',
      expect.stringMatching(/^SILENCE /),
    ]);
  });

  it('is warned about by every loss of access, and by no other change', async () => {
    const warn = async (mutation: string, input: object): Promise<string[]> =>
      listCodes(await perform(mutation, { ...input, dryRun: true }));
    const both = ['OPEN_ENROLMENTS', 'ACCESS_REMAINS'];
    expect(await warn('updateAccount', { account: 'alice', role: 'ADMIN' })).toEqual(both);
    expect(await warn('deleteAccount', { account: 'alice' })).toEqual(both);
    expect(await warn('revokeApiKey', { id: keys.laptop.id })).toEqual(both);
    expect(await warn('updateApiKey', { id: keys.laptop.id, grants: [{ role: 'VIEWER' }] })).toEqual(both);
    expect(await warn('updateAccount', { account: 'alice', role: 'OWNER', disabled: false })).toEqual([]);
    expect(await warn('revokeApiKey', { id: keys.pipeline.id })).toEqual([]);
  });

  it('keeps their keys when they are only disabled', async () => {
    const { code, err } = await skep('account update alice --disable');
    expect(code).toBe(0);
    expect(err).toContain(`laptop is an API key that alice created (last used `);
    expect(err).toContain('skep account update alice --disable --revoke-access');
    expect(await isAccepted(server, keys.laptop)).toBe(true);
    expect((await skep('account ls')).out).toMatch(/^bob .* Needs a new link/m);
    await perform('updateAccount', { account: 'alice', disabled: false });
  });

  it('loses nothing through a dry run, or a mistyped name to keep', async () => {
    const command = 'account update alice --disable --revoke-access';
    const { code, err } = await skep(`${command} --keep Pipeline --dry-run`);
    expect(code, err).toBe(0);
    expect(err).toMatch(/^revoke +API key +laptop +\w+ +\d+ \w+ ago$/m);
    expect(err).toMatch(/^keep +API key +pipeline +\w+ +never$/m);
    expect((await skep(`${command} --keep pipline`)).err).toContain('pipline cannot be kept');
    expect(await listRemaining('alice')).toHaveLength(13);
    expect((await sendInvitation(server, secrets.invitation)).status).toBe(200);
  });

  it('loses keys, invitations, install commands and join tokens through one command', async () => {
    const { code, out, err } = await skep('account update alice --disable --revoke-access --keep pipeline');
    expect([code, out], err).toEqual([0, 'alice\n']);
    expect((await requestSession(server, { body: { name: 'alice', password } })).code).toBe('FORBIDDEN');
    const { laptop, grandchild, pipeline } = keys;
    const accepted = await Promise.all([laptop, grandchild, pipeline].map((key) => isAccepted(server, key)));
    expect(accepted).toEqual([false, false, true]);
    await expect(
      enrolFakeAgent(server.agentUrl, createAgentKey(), secrets.enrolment, { engineId: null }),
    ).rejects.toThrow('NOT_FOUND');
    expect((await skep('enrolment ls --all')).out).toMatch(/ pool +Revoked /);
    const [manager, outsider] = [at(system.members, 0).host, at(system.members, 1).host];
    const join = {
      ListenAddr: '0.0.0.0:2377',
      AdvertiseAddr: outsider.address,
      RemoteAddrs: [`${manager.address}:2377`],
      JoinToken: secrets.managerToken,
    };
    expect((await createEngineApi(outsider).post('/swarm/join', join)).text).toContain(
      'A valid join token is necessary',
    );
    expect(await revealToken('WORKER')).toBe(secrets.workerToken);
    await perform('updateAccount', { account: 'alice', disabled: false });
    expect((await sendInvitation(server, secrets.invitation)).status).not.toBe(200);

    const { operations } = await system.graphql(
      '{ operations(filter: { action: "revokeAccess", state: [SUCCEEDED] }, first: 1) { edges { node { children { action actor { name } } } } } }',
    );
    const actions = [
      'updateAccount',
      'revokeApiKey',
      'revokeApiKey',
      'updateAccount',
      'revokeEnrolment',
      'rotateJoinToken',
    ];
    expect(at<any>(operations.edges, 0).node.children).toEqual(
      actions.map((action) => ({ action, actor: { name: 'first admin' } })),
    );
    for (const { nextStep } of (await readRemaining('alice')).items) expect(err).toContain(nextStep.command);
  });

  it('leaves nothing once the step of each other item has run, also after the deletion', async () => {
    await perform('deleteAccount', { account: 'alice' });
    // A new password turns the account that she created into an item with another step.
    for (const expected of [8, 1]) {
      const { items } = await readRemaining('alice');
      expect(items).toHaveLength(expected);
      for (const { nextStep } of items) {
        const { code, err } = await skep(nextStep.command.replace('skep ', ''), { input: `${password} 3` });
        expect(code, `${nextStep.command}: ${err}`).toBe(0);
      }
    }
    expect(await listRemaining('alice')).toEqual([]);
  });
});

it('never locks the caller out', async () => {
  const parent = await createKey(server, perform, 'parent');
  const own = await createKey(server, parent.perform, 'own');
  expect((await own.perform('revokeAccess', { holder: own.id })).failure.code).toBe('INVALID_ARGUMENT');
  expect(await own.perform('revokeAccess', { holder: parent.id })).toMatchObject({
    state: 'SUCCEEDED',
    warnings: [{ message: expect.stringContaining('and you are using it') }],
  });
  expect([await isAccepted(server, parent), await isAccepted(server, own)]).toEqual([false, true]);
});

it('does not warn about the key in use when it revokes the key that created it', async () => {
  const old = await createKey(server, perform, 'old');
  const successor = await createKey(server, old.perform, 'successor');
  expect(await successor.perform('revokeApiKey', { id: old.id, dryRun: true })).toMatchObject({
    warnings: [],
  });
  await createKey(server, old.perform, 'forgotten');
  const { warnings } = await successor.perform('revokeApiKey', { id: old.id });
  expect(JSON.stringify(warnings)).toContain('forgotten');
  expect(JSON.stringify(warnings)).not.toContain('successor');
});

it('fails in part if the caller may not see or revoke something, and names nothing hidden', async () => {
  const dana = await signInAsOwner(server, 'dana');
  const secretOwner = await createKey(server, dana, 'secret-owner');
  const local = await createKey(server, dana, 'local', { role: 'VIEWER', clusters: [cluster] });
  const admin = await createKey(server, perform, 'admin', { role: 'ADMIN' });
  expect((await admin.perform('revokeAccess', { holder: 'dana' })).failure.code).toBe('FORBIDDEN');
  const localAdmin = await createKey(server, perform, 'local admin', { role: 'ADMIN', clusters: [cluster] });
  expect(await readRemaining('dana', localAdmin.secret)).toBeNull();

  await perform('updateAccount', { account: 'dana', role: 'VIEWER', clusters: [cluster] });
  expect(await readRemaining('dana', localAdmin.secret)).toMatchObject({
    isComplete: false,
    items: [{ name: 'local' }],
  });
  const dryRun = await localAdmin.perform('revokeAccess', { holder: 'dana', dryRun: true });
  expect(listCodes(dryRun)).toEqual(['ACCESS_NOT_REVOCABLE']);
  const partial = await localAdmin.perform('revokeAccess', { holder: 'dana' });
  expect(partial).toMatchObject({ state: 'FAILED', failure: { code: 'PARTIAL' } });
  expect(JSON.stringify([dryRun, partial])).not.toContain('secret-owner');
  expect(await isAccepted(server, local)).toBe(false);

  const { code, err } = await skep('account rm dana --revoke-access', { env: { SKEP_KEY: admin.secret } });
  expect(code).toBe(1);
  expect(err).toContain('secret-owner still works: only an owner can revoke it');
  expect(await skep('account rm dana --revoke-access')).toMatchObject({ code: 0, out: 'dana\n' });
  expect(await isAccepted(server, secretOwner)).toBe(false);
  expect((await skep('account ls -q')).out).not.toContain('dana');
});

it('leaves a narrowed account enabled, and revokes the keys of a key', async () => {
  const key = await createKey(server, await signInAsOwner(server, 'erik'), 'from-erik');
  expect(await skep('account update erik --role viewer --revoke-access')).toMatchObject({ code: 0 });
  expect((await skep('account ls')).out).toMatch(/^erik +viewer .* Active/m);
  expect(await isAccepted(server, key)).toBe(false);

  const child = await createKey(server, (await createKey(server, perform, 'leaked')).perform, 'planted');
  expect(await skep('key revoke leaked --revoke-access')).toMatchObject({ code: 0, out: 'leaked\n' });
  expect(await isAccepted(server, child)).toBe(false);
});

it('lists a token that was revealed right after a rotation by docker', async () => {
  const engine = createEngineApi(at(system.members, 0).host);
  const key = await createKey(server, perform, 'quick');
  const { Version, Spec }: any = await callDocker(at(system.members, 0).host, 'GET', '/swarm');
  await engine.post(`/swarm/update?version=${Version.Index}&rotateWorkerToken=true`, Spec);
  await key.perform('revealJoinToken', { cluster, role: 'WORKER' });
  // This read would notice the rotation.
  await perform('rotateJoinToken', { cluster, role: 'MANAGER', dryRun: true });
  expect(await listRemaining(key.id)).toEqual(['JOIN_TOKEN worker token']);
});

it('names a webhook that they changed, and the keys of an account that they could use', async () => {
  const url = 'https://127.0.0.1:1/hook';
  const { payload } = await perform('createWebhook', { name: 'shared', url, alarms: ['NODE_DOWN'] });
  const key = await createKey(server, perform, 'editor');
  await key.perform('updateWebhook', { id: payload.webhook.id, url: `${url}/other` });
  await createKey(server, await signInAsOwner({ ...server, adminKey: key.secret }, 'puppet'), 'string');
  expect(await listRemaining(key.id)).toEqual(['ACCOUNT puppet', 'API_KEY string', 'WEBHOOK shared']);
});

it('names an account that they invited again, a key that they changed, and a host that they added', async () => {
  const key = await createKey(server, perform, 'inviter');
  await perform('createAccount', { name: 'fred', password, role: 'VIEWER' });
  const { link } = (await key.perform('inviteAccount', { name: 'fred' })).payload;
  expect((await sendInvitation(server, readInvitation(link), `${password} 4`)).status).toBe(200);
  const widened = await createKey(server, perform, 'widened', { role: 'VIEWER' });
  await key.perform('updateApiKey', { id: widened.id, grants: [{ role: 'ADMIN' }] });
  const { secret } = (await key.perform('createEnrolment', { name: 'planted-host' })).payload;
  await enrolFakeAgent(server.agentUrl, createAgentKey(), secret, { engineId: null });
  expect(await listRemaining(key.id)).toEqual(['ACCOUNT fred', 'API_KEY widened', 'HOST planted-host']);

  for (const { nextStep } of (await readRemaining(key.id)).items) {
    const { code, err } = await skep(nextStep.command.replace('skep ', ''), { input: `${password} 5` });
    expect(code, `${nextStep.command}: ${err}`).toBe(0);
  }
  expect(await listRemaining(key.id)).toEqual([]);
  expect((await skep('host forget planted-host')).code).toBe(0);
});

it('prints one JSON document, also if it changes the account', async () => {
  await perform('createAccount', { name: 'gina', password, role: 'ADMIN' });
  for (const command of ['update gina --role viewer', 'rm gina']) {
    const { out } = await skep(`account ${command} --revoke-access --format json`);
    expect(JSON.parse(out)).toMatchObject({ action: 'revokeAccess', state: 'SUCCEEDED' });
  }
  expect((await skep('account ls -q')).out).not.toContain('gina');
});

it('finishes after the server was killed between two steps', async () => {
  const parent = await createKey(server, perform, 'interrupted');
  const keys = [
    parent,
    await createKey(server, parent.perform, 'first'),
    await createKey(server, parent.perform, 'second'),
  ];
  const operation = await runKilledAtFailpoint(system, env, 'operation.observed@2', 'revokeAccess', {
    holder: parent.id,
  });
  expect(operation).toMatchObject({ state: 'SUCCEEDED' });
  expect(await Promise.all(keys.map((key) => isAccepted(server, key)))).toEqual([false, false, false]);
  await waitForAgents(system.graphql);
});

it('suspects a reveal whose record is sealed, and fails while the token cannot be rotated', async () => {
  const key = await createKey(server, perform, 'old');
  await key.perform('revealJoinToken', { cluster, role: 'WORKER' });
  const viewer = await createKey(server, perform, 'old viewer', { role: 'VIEWER' });
  expect((await perform('sealAudit', { before: system.now().toISOString() })).failure).toBeNull();
  expect(await listRemaining(key.id)).toContain('JOIN_TOKEN worker token');
  expect(await listRemaining(viewer.id)).toEqual([]);

  await at(system.members, 0).agent.stop();
  expect(await perform('revokeAccess', { holder: key.id })).toMatchObject({
    state: 'FAILED',
    failure: { code: 'PARTIAL', message: expect.stringMatching(/worker token of \S+ still works/) },
  });
  expect(await isAccepted(server, key)).toBe(false);
});

it('ends the sessions and keys of a user from OpenID, and tells namesakes apart', async () => {
  const oidc = await startOidcFixture({
    rules: '- { group: admins, role: ADMIN, clusters: ["*"] }',
    accounts: { anna: { preferred_username: 'Anna', groups: ['admins'] } },
  });
  onTestFinished(() => oidc.stop());
  const admin = createPerform(oidc.server.url, oidc.server.adminKey);
  const anna = await signInAsUser(oidc.server, 'anna');
  const key = await createKey(oidc.server, anna.perform, 'from-anna', { role: 'VIEWER' });
  const { sessions } = await oidc.graphql('{ sessions { id } }');
  expect(listCodes(await admin('revokeSession', { id: sessions[0].id, dryRun: true }))).toEqual([
    'ACCESS_REMAINS',
  ]);

  await admin('createAccount', { name: 'anna', password, role: 'VIEWER' });
  expect((await admin('revokeAccess', { holder: 'anna' })).failure.code).toBe('AMBIGUOUS_REFERENCE');
  await admin('deleteAccount', { account: 'anna' });

  const { code, err } = await createAdminCli(oidc)('account rm anna --revoke-access');
  expect(code, err).toBe(0);
  expect(err).toContain('CAN_SIGN_IN_AGAIN');
  await expect(anna.graphql('{ viewer { name } }')).rejects.toThrow();
  expect(await isAccepted(oidc.server, key)).toBe(false);
});
