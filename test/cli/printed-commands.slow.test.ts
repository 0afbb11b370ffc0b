// With two clusters, each printed copy of a command works in a shell, and selects the node that it is about.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Receiver, startReceiver } from '../server/features/monitoring/webhooks/receiver.ts';
import { allowWithoutHolds } from '../support/allow-without-holds.ts';
import { at } from '../support/at.ts';
import { readOperation, startOperation, waitForOperation } from '../support/operations.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { gracefulCommand, writingCommand } from '../support/services.ts';
import { type CliRunner, createAdminCli, skepFile } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

type TestNode = { id: string; hostname: string; hostId: string };

const cluster = 'production';

let system: System;
let perform: Perform;
let skep: CliRunner;
let receiver: Receiver;
let worker: TestNode;
let neighbour: TestNode;

const succeed = async (mutation: string, input: Record<string, unknown>) => {
  const operation = await perform(mutation, input);
  expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  return operation;
};
const readNode = async (index: number): Promise<TestNode> => {
  const { hostId } = at(system.members, index);
  return {
    ...(await system.graphql(`{ host(id: "${hostId}") { node { id hostname } } }`)).host.node,
    hostId,
  };
};
const renameWorker = async (hostname: string): Promise<void> => {
  await at(system.members, 1).host.rename(hostname);
  await until(async () => {
    const { node } = await system.graphql(`{ node(ref: "${worker.id}") { hostname health { state } } }`);
    return node.hostname === hostname && node.health.state === 'HEALTHY';
  }, 'the node is renamed');
};
const paste = async (command: string): Promise<string> => {
  const script = `skep() { "$NODE" "$SKEP" "$@"; }\n${command}`;
  const env = { ...skep.env, NODE: process.execPath, SKEP: skepFile };
  return (await promisify(execFile)('bash', ['-c', script], { env })).stdout;
};
const listTargetIds = async (command: string): Promise<string[]> =>
  JSON.parse(await paste(`${command} --dry-run --format json`)).targets.map(({ id }: TestNode) => id);
const createService = (name: string, fields: object) =>
  succeed('createService', { cluster, name, image: 'bb:1', resolveImage: false, ...fields });

beforeAll(async () => {
  receiver = await startReceiver();
  system = await startSystem({
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    hosts: 4,
    env: { SKEP_NOTIFY_DELAY_SECONDS: '1' },
    // A held pin needs no precaution.
    agentEnv: () => allowWithoutHolds('services'),
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  skep = createAdminCli(system);
  const hosts = system.members.map(({ hostId, host }) => ({ host: hostId, advertiseAddr: host.address }));
  await succeed('initCluster', { ...at(hosts, 0), name: cluster });
  await succeed('joinHosts', { cluster, hosts: hosts.slice(1, 3), role: 'WORKER' });
  [worker, neighbour] = [await readNode(1), await readNode(2)];
  const constraints = [`node.id==${worker.id}`, 'node.labels.only==f'];
  await createService('web', { command: gracefulCommand, constraints, detach: true });
});
afterAll(async () => {
  await system?.stop();
  await receiver?.close();
});

it('names a second cluster in the instructions of its init', async () => {
  const { host } = at(system.members, 3);
  const { out } = await skep(
    `swarm init --name staging --host ${host.hostname} --advertise-addr ${host.address}`,
  );
  expect(out.match(/skep swarm join.* --cluster staging/g), out).toHaveLength(3);
});

it('names the cluster in the hints and messages of the server', async () => {
  expect((await perform('pinService', { cluster, service: 'none' })).failure?.hint).toBe(
    'see: skep service ls --cluster production',
  );
  const input = { cluster, service: 'none', requireSuccess: true };
  const query = 'mutation ($input: PinServiceInput!) { pinService(input: $input) { id } }';
  const { err } = await skep(`api '${query}' -F 'input=${JSON.stringify(input)}'`);
  expect(err).toContain('skep service ls --cluster production');
});

it.each([
  ['stack ps none', 'skep stack ls'],
  ['network inspect none', 'skep network ls'],
  ['cluster what-if', 'skep cluster what-if --lose NODE'],
])('names the cluster in the hint that skep %s words itself', async (command, hint) => {
  expect((await skep(`${command} --cluster ${cluster}`)).err).toContain(`${hint} --cluster production\n`);
});

it.each<[string, () => string, 'id' | 'hostname']>([
  ['is a reserved word', () => 'self', 'id'],
  ['has a leading space', () => ` ${neighbour.hostname}`, 'id'],
  ['has a trailing space', () => `${neighbour.hostname} `, 'id'],
  ['differs from another only in case', () => neighbour.hostname.toUpperCase(), 'id'],
  ['is the id of another node', () => neighbour.id, 'id'],
  ['has a comma', () => 'a,b', 'id'],
  ['starts the id of another node', () => neighbour.id.slice(0, 6), 'hostname'],
  ['is a role', () => 'leader', 'hostname'],
  ['starts with a dash', () => '--help', 'hostname'],
])('selects a node whose hostname %s', async (_, getHostname, form) => {
  await renameWorker(getHostname());
  const command: string = await until(async () => {
    const { service } = await system.graphql(
      `{ service(cluster: "${cluster}", id: "web") { tasks { cause { excludedNodes { hostname } nextStep { command } } } } }`,
    );
    const cause = service.tasks[0]?.cause;
    const isCurrent = cause?.excludedNodes.some(({ hostname }: TestNode) => hostname === getHostname());
    return isCurrent && cause.nextStep.command?.includes('--label-add') && cause.nextStep.command;
  }, 'the advice to add the label');
  expect(await listTargetIds(command)).toEqual([worker.id]);
  expect(command).toContain(form === 'id' ? worker.id : getHostname());
});

it('names the node and the cluster in the step of a maintenance', async () => {
  await renameWorker('self');
  const { id } = await startOperation(system.graphql, 'rollMaintenance', { cluster, nodes: [worker.id] });
  const command = await until(
    async () =>
      /skep maintenance proceed [^"]*/.exec(JSON.stringify(await readOperation(system.graphql, id)))?.[0],
    'the maintenance waits',
  );
  await succeed('proceedMaintenance', { operation: id });
  await waitForOperation(system.graphql, id);
  expect(command).toBe(`skep maintenance proceed ${worker.id} --cluster production`);
});

it('does not pin to the host whose name is the hostname of the node with the data', async () => {
  await renameWorker('twin');
  await succeed('renameHost', { id: neighbour.hostId, name: 'twin' });
  const mounts = [{ type: 'VOLUME', source: 'data', target: '/data' }];
  await createService('db', { command: writingCommand, mounts, constraints: [`node.id==${worker.id}`] });
  await succeed('updateService', { cluster, service: 'db', constraints: ['node.role==worker'] });
  const query = `mutation { pinService(input: { cluster: "${cluster}", service: "db", hosts: ["${neighbour.id}"], dryRun: true }) {
    guards { nextSteps { command } }
  } }`;
  const { guards } = (await system.graphql(query)).pinService;
  expect(guards[0].nextSteps).toContainEqual({
    command: `skep service pin db --host ${worker.id} --cluster production`,
  });
});

it('prints the same precaution in the cause of a problem and in its notification', async () => {
  await renameWorker('self');
  await succeed('pinService', { cluster, service: 'db' });
  await succeed('createNotificationChannel', { name: 'all', type: 'JSON', url: receiver.url });
  const { agent, host } = at(system.members, 1);
  await agent.end();
  await host.powerOff();
  const { cause, precautionStep } = await until(async () => {
    const { problems } = await system.graphql('{ problems { cause precautionStep { command } } }');
    return problems.find((problem: { precautionStep: unknown }) => problem.precautionStep);
  }, 'the precaution');
  const command = `skep node update --availability pause ${worker.id} --cluster production`;
  expect.soft(precautionStep.command).toBe(command);
  expect.soft(cause).toContain(command);
  expect.soft((await skep('problems')).out).toContain(command);
  const { body } = await receiver.waitFor('problem.started', ({ problem }) => problem.kind === 'NODE_DOWN');
  expect(body.data.problem.cause).toContain(command);
  expect(await listTargetIds(command)).toEqual([worker.id]);
});
