// One filter finds every rotation of a join token, and each join names its token.
import { hash } from 'node:crypto';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { checkConsoleExamples } from '../../../support/console-examples.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines } from '../../../support/engines.ts';
import { createManualShell } from '../../../support/manual-shell.ts';
import { readOperation, startOperation, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { subscribeSse } from '../../../support/sse.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

let system: System;
let perform: Perform;
let cluster: string;
let api: EngineApi;

const succeed = async (mutation: string, input: Record<string, unknown>): Promise<void> =>
  expect(await perform(mutation, input)).toMatchObject({ state: 'SUCCEEDED' });
const getHost = (index: number) => at(system.members, index).host;
const readToken = async (): Promise<string> => (await api.get('/swarm')).JoinTokens.Worker;
const toFingerprint = (token: string): string => hash('sha256', token).slice(0, 12);

const listJoins = async (filter: object = { kinds: ['JOINED'] }): Promise<string[]> => {
  const { nodeHistory } = await system.graphql(
    'query($filter: NodeHistoryFilter) { nodeHistory(filter: $filter) { edges { node { machineName tokenFingerprint isTokenUnknown } } } }',
    { filter },
  );
  return nodeHistory.edges
    .map(({ node }: any) => `${node.machineName} ${node.isTokenUnknown ? 'unknown' : node.tokenFingerprint}`)
    .reverse();
};

const listRotations = async (role: string): Promise<string[]> => {
  const { auditLog } = await system.graphql(
    `{ auditLog(filter: { rotatedTokens: [${role}] }) { edges { node { action actor { kind } } } } }`,
  );
  return auditLog.edges.map(({ node }: any) => `${node.action} ${node.actor.kind}`).reverse();
};

const joinWithDocker = async (index: number): Promise<void> => {
  const { address, hostname } = getHost(index);
  const { status } = await createEngineApi(getHost(index)).post('/swarm/join', {
    JoinToken: await readToken(),
    RemoteAddrs: [`${getHost(0).address}:2377`],
    AdvertiseAddr: address,
    ListenAddr: '0.0.0.0:2377',
  });
  expect(status).toBe(200);
  await until(async () => (await listJoins()).at(-1)?.startsWith(hostname), 'the join is recorded');
};

/** Waits for a read that is too late to be confused with what has happened so far. */
const waitForLaterRead = async (): Promise<void> => {
  const afterMs = system.now().getTime() + 2_000;
  await until(async () => {
    const { observedAt } = (await system.graphql('{ clusters { watcher { observedAt } } }')).clusters[0]
      .watcher;
    return Date.parse(observedAt) > afterMs;
  }, 'the cluster is read again');
};

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 5, prefix: 'web-' });
  perform = createPerform(system.server.url, system.server.adminKey);
  api = createEngineApi(getHost(0));
  await succeed('initCluster', { host: 'web-1', name: 'production', advertiseAddr: getHost(0).address });
  cluster = (await api.get('/swarm')).ID;
});
afterAll(() => system?.stop());

it('docs/troubleshooting/leaks.md: lists the joins with a leaked token, and those that may have used it', async () => {
  const leaked = await readToken();
  await joinWithDocker(1);
  await waitForLaterRead();
  await system.withFrozenClock(async () => {
    await succeed('joinHosts', { hosts: [{ host: 'web-3' }] });
    await joinWithDocker(3);
    expect((await listJoins()).at(-1)).toBe(`web-4 ${toFingerprint(leaked)}`);
    await succeed('rotateJoinToken', { cluster, role: 'WORKER' });
  });
  await succeed('joinHosts', { hosts: [{ host: 'web-5' }] });

  const [old, current] = [toFingerprint(leaked), toFingerprint(await readToken())];
  const withOld = [`web-2 ${old}`, `web-3 ${old}`];
  expect(await listJoins()).toEqual(['web-1 null', ...withOld, 'web-4 unknown', `web-5 ${current}`]);
  expect(await listJoins({ tokenFingerprints: [` ${hash('sha256', leaked).toUpperCase()}`] })).toEqual(
    withOld,
  );
  const error = await listJoins({ tokenFingerprints: [leaked] }).catch(String);
  expect(error).toContain('not the fingerprint');
  expect(error).not.toContain(leaked);
  expect((await createAdminCli(system)(`node history --token ${old}`)).err).toContain('add --token unknown');

  const shell = createManualShell(system);
  shell.save('leaked-token', `${leaked}\n`);
  await checkConsoleExamples('docs/troubleshooting/leaks.md', shell, {
    section: '## List the nodes that joined with a token',
    varying: [/[\da-f]{12}$/],
  });
});

it('keeps labels and tokens apart', async () => {
  const { ID, Spec, Version } = (await api.nodes())['web-2'];
  await api.post(`/nodes/${ID}/update?version=${Version.Index}`, {
    ...Spec,
    Labels: { 'token:unknown': 'x' },
  });
  await until(async () => (await listJoins({ kinds: ['LABEL'] })).length === 1, 'the label is recorded');
  expect(await listJoins({ labelKeys: ['token:unknown'] })).toEqual(['web-2 null']);
  expect(await listJoins({ tokenFingerprints: ['unknown'] })).toEqual(['web-4 unknown']);
});

it('rotates a token while a CA rotation waits, and finds each rotation with its actor', async () => {
  const events = subscribeSse(
    system.server.url,
    system.server.adminKey,
    'subscription { auditRecorded(filter: { rotatedTokens: [MANAGER] }) { record { action } } }',
  );
  onTestFinished(events.stop);
  await until(events.isOpen, 'the subscription is open');
  await getHost(1).kill9();
  await until(async () => (await api.nodes())['web-2'].Status.State === 'down', 'web-2 is Down', 60_000);
  const { id } = await startOperation(system.graphql, 'rotateCA', { cluster, deadlineSeconds: 3_600 });
  await until(async () => (await api.get('/swarm')).RootRotationInProgress, 'the CA rotation has begun');

  const { Spec, Version } = await api.get('/swarm');
  await api.post(`/swarm/update?version=${Version.Index}&rotateManagerToken=true`, Spec);
  await until(async () => (await listRotations('MANAGER')).length > 0, 'the rotation by docker is recorded');
  await succeed('rotateJoinToken', { cluster, role: 'MANAGER' });
  const { payload } = await perform('revealJoinToken', { cluster, role: 'MANAGER' });
  expect(payload.token).toBe((await api.get('/swarm')).JoinTokens.Manager);
  expect((await readOperation(system.graphql, id)).state).toBe('RUNNING');

  await getHost(1).start();
  expect((await waitForOperation(system.graphql, id)).state).toBe('SUCCEEDED');
  const bySkep = ['rotateJoinToken API_KEY', 'rotateCA API_KEY'];
  expect(await listRotations('MANAGER')).toEqual(['swarmChanged EXTERNAL', ...bySkep]);
  expect(await listRotations('WORKER')).toEqual(bySkep);
  await events.next(({ record }) => record.action === 'rotateCA', 'the last rotation has arrived');
  expect(events.received.map(({ record }) => record.action)).toEqual([
    'swarmChanged',
    'rotateJoinToken',
    'rotateCA',
  ]);
});
