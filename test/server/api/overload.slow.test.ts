// A server whose request budget is used up: over every transport, large requests wait or are refused, and skep
// retries them.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { openSocket, send } from './raw.ts';

let system: System;
let perform: Perform;
let cluster: string;
beforeAll(async () => {
  const engines = { kind: 'simulated', version: '28.5', speed: 10 } as const;
  system = await startSystem({ engines, hosts: 1, env: { SKEP_REQUEST_BUDGET_MIB: '1' } });
  perform = createPerform(system.server.url, system.server.adminKey);
  cluster = await system.formSwarm();
});
afterAll(() => system?.stop());

/** The budget has room for one such file at a time. */
const createFile = (deploy: string): string =>
  `services: {web: {image: bb:1, deploy: {${deploy}}}}\n#${'x'.repeat(700_000)}`;
const unschedulable = 'placement: {constraints: [node.labels.missing==yes]}';
const createInput = (stack: string, deploy = 'replicas: 0') => ({
  cluster,
  stack,
  files: [{ name: 'stack.yml', content: createFile(deploy) }],
  resolveImage: 'NEVER',
});
const planQuery = 'query($input: PlanStackInput!) { planStack(input: $input) { steps { name } } }';
const createPlanBody = () => JSON.stringify({ query: planQuery, variables: { input: createInput('plan') } });
const plan = (key = system.server.adminKey) => send(system.server, { body: createPlanBody(), key });

/** Starts a request without a length. */
const startUpload = (accept = 'application/json') => {
  const { url, adminKey } = system.server;
  const headers = { authorization: `Bearer ${adminKey}`, 'content-type': 'application/json', accept };
  return request(url, { method: 'POST', headers }).on('error', () => undefined);
};
const connect = async () => {
  const socket = openSocket(system.server);
  socket.init(system.server.adminKey);
  await until(() => socket.messages.shift(), 'the socket is acknowledged');
  return socket;
};

it('counts an operation until it ends, while skep retries and small requests are answered', async () => {
  const socket = await connect();
  socket.subscribe('1', 'mutation($input: DeployStackInput!) { deployStack(input: $input) { id } }', {
    input: { ...createInput('stuck', unschedulable), waitSeconds: 0, deadlineSeconds: 86_400 },
  });
  const { id } = (await until(() => socket.messages[0], 'the deployment is accepted')).payload.data
    .deployStack;
  socket.close();

  const file = join(system.dir, 'large.yml');
  writeFileSync(file, createFile(unschedulable));
  const skep = createAdminCli(system).start(
    `stack deploy -c ${file} --resolve-image never --deadline 24h next`,
  );
  let output = '';
  skep.stderr?.on('data', (text) => {
    output += text;
  });
  try {
    const refused = await plan();
    expect(refused).toMatchObject({ status: 429, codes: ['OVERLOADED'] });
    expect(JSON.parse(refused.text).errors[0].extensions).toMatchObject({ retryable: true, retryAfter: 5 });
    await until(() => output.includes('The server is busy'), 'skep is refused');
    expect(await perform('cancelOperation', { id })).toMatchObject({ state: 'SUCCEEDED' });
    await until(() => output.includes('RUNNING'), 'skep shows the progress of its deployment');
  } finally {
    skep.kill('SIGINT');
  }
  await once(skep, 'close');
  const operation = at(/Operation (\S+) continues/.exec(output) ?? [], 1);
  await perform('cancelOperation', { id: operation });
  expect(await plan()).toMatchObject({ status: 200, codes: [] });
});

it('lets a rollback of large versions wait for another one, but no small rollback or deployment', async () => {
  const deploy = async (input: object) =>
    expect(await perform('deployStack', { ...input, detach: true })).toMatchObject({ state: 'SUCCEEDED' });
  const createSmallInput = (user: string) => ({
    ...createInput('small'),
    files: [
      { name: 'stack.yml', content: `services: {web: {image: bb:1, user: ${user}, deploy: {replicas: 0}}}` },
    ],
  });
  const rollBack = (stack: string, input: object = { waitSeconds: 0 }) =>
    perform('rollbackStack', { cluster, stack, to: 1, deadlineSeconds: 86_400, ...input });
  const readState = async (id: string): Promise<string> =>
    (await system.graphql('query($id: ID!) { operation(id: $id) { state } }', { id })).operation.state;
  await deploy(createInput('first', unschedulable));
  await deploy(createInput('first'));
  await deploy(createInput('second'));
  await deploy(createInput('second', 'replicas: 0, labels: {a: b}'));

  const first = await rollBack('first');
  await until(async () => (await readState(first.id)) === 'RUNNING', 'the first rollback runs');
  const second = await rollBack('second');
  await deploy(createInput('third'));
  await deploy(createSmallInput('a'));
  await deploy(createSmallInput('b'));
  expect(await rollBack('small', {})).toMatchObject({ state: 'SUCCEEDED' });
  expect(await rollBack('second', { dryRun: true })).toMatchObject({ state: 'SUCCEEDED' });
  expect(await readState(second.id)).toBe('QUEUED');

  await perform('cancelOperation', { id: first.id });
  await until(async () => (await readState(second.id)) === 'SUCCEEDED', 'the second rollback has ended');
});

it('counts a stalled body without a length against its sender only, until it disconnects', async () => {
  const input = { name: 'other', role: 'ADMIN', permissions: ['config:write'] };
  const { key } = (await perform('createApiKey', input)).payload;
  const stalled = startUpload();
  await new Promise((resolve) => stalled.write(createPlanBody(), resolve));
  expect(await plan(key)).toMatchObject({ status: 200, codes: [] });
  expect(await plan()).toMatchObject({ status: 429, codes: ['OVERLOADED'] });

  const socket = await connect();
  socket.subscribe('1', planQuery, { input: createInput('plan') });
  expect(await socket.closed).toMatchObject({ code: 1013, reason: 'OVERLOADED' });

  stalled.destroy();
  await until(async () => (await plan()).status === 200, 'the bytes are released');
});

it('releases the bytes of subscriptions and of invalid requests', async () => {
  const query = 'subscription { operationChanged { cursor } }';
  const variables = { padding: 'x'.repeat(100_000) };
  const expectRoom = async (): Promise<void> => {
    const body = JSON.stringify({ query: '{ __typename }', variables });
    expect(await send(system.server, { body })).toMatchObject({ status: 200 });
  };
  const stream = startUpload('text/event-stream').end(JSON.stringify({ query, variables }));
  await once(stream, 'response');
  stream.destroy();
  await expectRoom();

  const socket = await connect();
  socket.subscribe('1', query, variables);
  socket.subscribe('2', '{ __typename }');
  await until(() => socket.messages.length > 0, 'both messages have arrived');
  socket.close();
  await expectRoom();

  expect(await send(system.server, { body: variables.padding })).toMatchObject({ status: 400 });
  await expectRoom();
});
