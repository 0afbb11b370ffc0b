// Runs every mutation of the schema, and compares the sentences with the table in every-summary.txt.
import { readFileSync } from 'node:fs';
import { buildSchema, getNamedType, isInputObjectType } from 'graphql';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { signIn } from '../../support/console-session.ts';
import {
  createSignedInAccount,
  generateCode,
  generateSecret,
  password,
  performInSession,
} from '../../support/credentials.ts';
import { callDocker } from '../../support/docker.ts';
import {
  connectFakeAgent,
  createAgentKey,
  createFakeReport,
  enrolFakeAgent,
} from '../../support/fake-agent.ts';
import { completeCommand } from '../../support/fake-swarm.ts';
import { type GitServer, startGitServer } from '../../support/git/http-server.ts';
import { waitForOperation } from '../../support/operations.ts';
import { createPerform, type PerformResult } from '../../support/perform.ts';
import { createService, gracefulCommand } from '../../support/services.ts';
import { findUnreadableSummaries, readSummaries } from '../../support/summaries.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type Receiver, startReceiver } from '../features/monitoring/webhooks/receiver.ts';
import { waitForClusterState } from '../swarm/membership/recovery-steps.ts';

const schema = buildSchema(readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'));
const mutations = schema.getMutationType()?.getFields() ?? {};

let system: System;
let gitServer: GitServer;
let receiver: Receiver;
let cluster: string;
const operationIds: string[] = [];

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 30 },
    hosts: 5,
    prefix: 'n',
  });
  [gitServer, receiver] = await Promise.all([startGitServer(), startReceiver()]);
});
afterAll(async () => {
  await system?.stop();
  await gitServer?.close();
  await receiver?.close();
});

const toStackFile = (tag: number): string =>
  `services: {web: {image: "bb:${tag}", entrypoint: ${JSON.stringify(gracefulCommand)}}}`;

const hostId = (number: number): string => at(system.members, number - 1).hostId;

/** Adds the cluster to the input if the mutation takes one. */
const start = async (mutation: string, input: object = {}): Promise<PerformResult> => {
  const inputType = getNamedType(mutations[mutation]?.args[0]?.type);
  const takesCluster = isInputObjectType(inputType) && 'cluster' in inputType.getFields();
  const perform = createPerform(system.server.url, system.server.adminKey);
  const operation = await perform(mutation, { ...(takesCluster && { cluster }), ...input });
  operationIds.push(operation.id);
  return operation;
};

const run = async (mutation: string, input: object = {}, expected = 'SUCCEEDED'): Promise<PerformResult> => {
  const operation = await start(mutation, input);
  const { state, failure } = await waitForOperation(system.graphql, operation.id);
  expect.soft(state, `${mutation}: ${failure?.message}`).toBe(expected);
  return operation;
};

const waitForNode = (name: string, field: 'availability' | 'state', value: string) =>
  until(async () => {
    const { node } = await system.graphql(
      'query($name: NodeRef!) { node(ref: $name) { availability status { state } } }',
      { name },
    );
    return { ...node, ...node.status }[field] === value;
  }, `${name} is ${value}`);

it('forms a cluster and changes its nodes', async () => {
  cluster = (await run('initCluster', { host: hostId(1), name: 'first' })).clusterId.id;
  await run('renameCluster', { name: 'prod' });
  await run('adoptCluster');
  await run('preflight', { hosts: [{ host: hostId(2) }] });
  await run('joinHosts', { hosts: [2, 3].map((number) => ({ host: hostId(number) })), role: 'MANAGER' });
  await run('joinHosts', { hosts: [{ host: hostId(4), labels: [{ key: 'disk', value: 'ssd' }] }] });
  await run('joinHosts', { hosts: [{ host: hostId(5) }], availability: 'DRAIN' });
  await run('joinHosts', { hosts: [{ host: hostId(4) }] });
  await run('joinHosts', { hosts: [{ host: hostId(4), labels: [{ key: 'zone', value: 'a' }] }] });
  await run('promoteNodes', { nodes: ['n4', 'n5'] });
  await run('promoteNodes', { nodes: ['n4'] });
  await run('demoteNodes', { nodes: ['n4', 'n5'] });
  await run('setNodeAvailability', { nodes: ['n5'], availability: 'ACTIVE' });
  await run('updateNodeLabels', { nodes: ['n4', 'n5'], set: [{ key: 'rack', value: '7' }] });
  await run('undoOperation', { id: (await run('drainNodes', { nodes: ['n5'] })).id });
  await run('drainNodes', { nodes: ['nosuch'] }, 'REFUSED');
  const managers = [1, 2, 3].map((number) => `{host: n${number}, role: manager}`).join();
  await run('applyFleet', {
    document: `{skepFleet: 1, cluster: prod, nodes: [${managers}, {host: n4, role: worker}, {host: n5, role: worker, availability: pause, labels: {pool: web}}]}`,
  });
  await run('forgetFleet');
});

it('runs a maintenance', async () => {
  const input = { nodes: ['n4'], proceed: 'GO_AHEAD', waitSeconds: 0 };
  const cancelled = await start('rollMaintenance', input);
  await waitForNode('n4', 'availability', 'DRAIN');
  await run('pauseMaintenance', { operation: cancelled.id });
  await run('resumeMaintenance', { operation: cancelled.id });
  await run('cancelOperation', { id: cancelled.id });
  await waitForOperation(system.graphql, cancelled.id);
  const { id } = await start('rollMaintenance', input);
  await until(async () => {
    const { operation } = await system.graphql('query($id: ID!) { operation(id: $id) { steps { name } } }', {
      id,
    });
    return operation.steps.some(({ name }: { name: string }) => name === 'go-ahead');
  }, 'it waits to continue');
  await run('proceedMaintenance', { operation: id });
  await waitForOperation(system.graphql, id);
});

it('changes the settings and secrets of the swarm, also with docker', async () => {
  await run('revealJoinToken', { role: 'WORKER' });
  await run('rotateJoinToken', { role: 'MANAGER' });
  await run('updateCluster', { taskHistoryLimit: 7, autolock: true });
  await run('revealUnlockKey');
  await run('rotateUnlockKey');
  await run('unlockHosts', { hosts: [hostId(2)] });
  await run('updateCluster', { autolock: false });
  await run('rotateCA');
  const { host } = at(system.members, 0);
  const { Version, Spec } = await callDocker<{ Version: { Index: number }; Spec: object }>(
    host,
    'GET',
    '/swarm',
  );
  await callDocker(host, 'POST', `/swarm/update?version=${Version.Index}&rotateWorkerToken=true`, Spec);
  await until(
    async () =>
      (await readSummaries(system.graphql, { action: 'swarmChanged' })).some(
        ({ summary }) => summary === 'rotated the worker join token of prod',
      ),
    'the rotation is recorded',
  );
});

it('changes services and stacks', async () => {
  await run('createNetwork', { name: 'back' });
  await run('createSecret', { name: 'key', value: 'a' });
  await run('createConfig', { name: 'site', value: 'a' });
  await run('createService', {
    name: 'web',
    image: 'bb:1',
    command: gracefulCommand,
    secrets: [{ ref: 'key' }],
    configs: [{ ref: 'site' }],
  });
  await run('scaleService', { services: [{ service: 'web', replicas: 2 }] });
  await run('updateService', { service: 'web', image: 'bb:2' });
  await run('rollbackService', { service: 'web' });
  await run('rotateSecret', { secret: 'key', name: 'key2', value: 'b', removeOld: false });
  await run('rotateConfig', { config: 'site', name: 'site2', value: 'b', removeOld: false });
  await run('rebalanceCluster', { services: ['web'] });
  await run('removeService', { service: 'web' });
  await run('removeSecret', { secret: 'key' });
  await run('removeConfig', { config: 'site' });
  await run('removeNetwork', { network: 'back' });
  await run('saveRegistryCredentials', { registry: 'hub.test', username: 'ci', password: 'x' });
  await run('removeRegistryCredentials', { registry: 'hub.test' });
  for (const [stack, tag] of [
    ['shop', 1],
    ['shop', 2],
    ['old', 1],
  ] as const)
    await run('deployStack', {
      stack,
      resolveImage: 'NEVER',
      files: [{ name: 'a.yml', content: toStackFile(tag) }],
    });
  await run('rollbackStack', { stack: 'shop' });
  await run('removeStack', { stack: 'old' });
  await run('approveStack', { stack: 'shop', resources: [{ kind: 'HOST_PATH', name: '/srv/shop' }] });
  const { stackApprovals } = await system.graphql('{ stackApprovals { id } }');
  await run('revokeStackApprovals', { stack: 'shop', ids: [stackApprovals[0].id] });
  await run('pruneHosts', { hosts: [hostId(5)] });
});

it('follows git', async () => {
  const origin = await gitServer.createRepository('stacks');
  await origin.commit({ 'blog.yml': toStackFile(1) });
  await run('addRepository', { name: 'stacks', url: origin.url, intervalSeconds: 86_400 });
  const repository = 'stacks';
  await run('updateRepository', { repository, intervalSeconds: 43_200 });
  await run('followStack', {
    repository,
    stacks: [{ stack: 'blog', paths: ['blog.yml'], resolveImage: 'NEVER' }],
  });
  await run('syncRepository', { repository });
  for (const mutation of ['pauseStack', 'resumeStack', 'unfollowStack'])
    await run(mutation, { stack: 'blog' });
  await run('removeRepository', { repository });
});

it('changes access and notifications', async () => {
  const { apiKey, key } = (await run('createApiKey', { name: 'ci', role: 'VIEWER' })).payload;
  await run('updateApiKey', { id: apiKey.id, grants: [{ role: 'OPERATOR', clusters: [cluster] }] });
  await signIn(system.server, { key });
  await run('revokeSession', { id: (await system.graphql('{ sessions { id } }')).sessions[0].id });
  await run('revokeApiKey', { id: apiKey.id });
  await run('createSignInLink');
  await run('createAccount', { name: 'ann', password: 'a very long password', role: 'VIEWER' });
  await run('setPassword', { account: 'ann', password: 'another long password' });
  const cookie = await createSignedInAccount(system.server, 'tina');
  const secret = generateSecret();
  const added = await system.withFrozenClock(() =>
    performInSession(system.server, cookie, 'addSecondFactor', {
      secret,
      code: generateCode(secret, system.now()),
      currentPassword: password,
    }),
  );
  operationIds.push(added.id);
  await run('removeSecondFactor', { account: 'tina' });
  await run('inviteAccount', { name: 'ann' });
  await run('updateAccount', { account: 'ann', disabled: true });
  await run('revokeAccess', { holder: 'ann' });
  await run('deleteAccount', { account: 'ann' });
  const { url } = receiver;
  const { id } = (await run('createWebhook', { name: 'pager', url, alarms: ['NODE_DOWN'] })).payload.webhook;
  const { delivery } = (await run('testWebhook', { id })).payload;
  await run('redeliver', { delivery: delivery.id });
  await run('rotateWebhookSecret', { id });
  await run('updateWebhook', { id, enabled: false });
  await run('deleteWebhook', { id });
  const { channel } = (await run('createNotificationChannel', { name: 'chat', type: 'SLACK', url })).payload;
  await run('testNotificationChannel', { id: channel.id });
  await run('updateNotificationChannel', { id: channel.id, minSeverity: 'ERROR' });
  await run('deleteNotificationChannel', { id: channel.id });
  const { silence } = (await run('createSilence', { stack: 'shop', seconds: 3_600, reason: 'known' }))
    .payload;
  await run('deleteSilence', { id: silence.id });
  await run('dismissProblem', { problem: 'nosuch' }, 'REFUSED');
  const { enrolment } = (await run('createEnrolment')).payload;
  await run('confirmEnrolments', { ids: [enrolment.id] });
  await run('revokeEnrolment', { id: enrolment.id });
});

it('updates an agent, and releases its host from quarantine', async () => {
  const { agentUrl } = system.server;
  const { secret } = (await system.graphql('mutation { createEnrolment(input: {}) { secret } }'))
    .createEnrolment;
  const key = await enrolFakeAgent(agentUrl, createAgentKey(), secret);
  const agent = await connectFakeAgent(agentUrl, key);
  await agent.attach();
  await agent.request('report', { ...createFakeReport({ id: 'engine-1' }), allow: ['UpdateAgent'] });
  const commands = agent.listen();
  for (const responses of [[false, true], [true]]) {
    const updated = run('updateAgents', { hosts: [key.host] });
    for (const isCurrent of responses) {
      const { id } = await until(() => commands.shift(), 'the agent is asked to update');
      await completeCommand(agent, id, { isCurrent });
    }
    await updated;
  }
  const copy = await connectFakeAgent(agentUrl, key);
  await expect(copy.attach({ engineId: 'engine-2' })).rejects.toThrow('HOST_QUARANTINED');
  copy.socket.terminate();
  await run('releaseHost', { id: key.host });
});

it('takes machines out, and rebuilds the cluster', async () => {
  await run('leaveSwarm', { hosts: [hostId(5)] });
  await waitForNode('n5', 'state', 'DOWN');
  await run('removeNodes', { nodes: ['n5'], force: true });
  await run('renameHost', { id: hostId(5), name: 'spare' });
  const [old, spare] = [at(system.members, 3), hostId(5)];
  // Simulated tasks create no volumes.
  at(system.machines.world?.engines() ?? [], 3).disk.volumes.set('data', { bytes: 1_000 });
  await createService(at(system.members, 0).host, {
    name: 'db',
    container: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
    template: { Placement: { Constraints: ['node.hostname==n4'] } },
  });
  await until(async () => {
    const { service } = await system.graphql('{ service(id: "db") { data { source } } }');
    return service?.data.length > 0;
  }, 'Skep knows the data of db');
  at(system.machines.world?.engines() ?? [], 0).disk.volumes.set('data', { bytes: 500 });
  await run('removeStaleVolume', { volume: 'data', node: 'n1' });
  await run('moveService', { service: 'db', to: 'n4' });
  await run('pinService', { service: 'db' });
  await run('unpinService', { service: 'db' });
  const replacement = await system.enrol(await system.replaceMachine(old));
  await waitForNode('n4', 'state', 'DOWN');
  await run('replaceHost', { hostId: old.hostId, replacementId: replacement.hostId });
  await run('acceptDataMove', { service: 'db' });
  await run('removeService', { service: 'db' });
  await run('decommissionNodes', { nodes: ['n4'], forget: true });
  await run('dissolveCluster', { confirm: 'prod' });
  const into = (await run('initCluster', { host: spare, name: 'next' })).clusterId.id;
  await run('rebuildCluster', { into, confirm: 'prod' });
  await run('forgetCluster');
  await run('revokeHost', { id: hostId(3) });
  await run('forgetHost', { id: hostId(3) });
  cluster = into;
});

it('recovers the cluster', async () => {
  // The rebuild has made them managers again.
  for (const { agent, host } of system.members.slice(0, 3)) {
    await agent.stop();
    await host.kill9();
  }
  await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST');
  await run('recoverCluster', { host: 'spare', confirm: 'prod' });
});

it('has a readable sentence for every record and every mutation', async () => {
  for (const id of operationIds) await waitForOperation(system.graphql, id);
  const records = await readSummaries(system.graphql);
  const seal = await run('sealAudit', { before: system.now().toISOString() });
  records.push(...(await readSummaries(system.graphql, { operation: seal.id })));
  expect.soft(findUnreadableSummaries(records)).toEqual([]);
  const outcomes = records.filter(
    ({ phase, operationId }) => phase === 'OUTCOME' && operationIds.includes(operationId ?? ''),
  );
  expect.soft(new Set(outcomes.map(({ action }) => action))).toEqual(new Set(Object.keys(mutations)));
  const lines = operationIds.flatMap((id) => outcomes.filter(({ operationId }) => operationId === id));
  await expect(
    lines
      .map(({ action, summary }) => `${action.padEnd(26)}${summary}\n`)
      .join('')
      .replace(/(?<=records up to )\d+/, 'N')
      .replace(/(?<=install command )[\da-f]{12}/g, 'ID'),
  ).toMatchFileSnapshot('every-summary.txt');
});
