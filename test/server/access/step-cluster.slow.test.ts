// With two clusters, the commands of next steps name their cluster, so that they work as printed.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { gracefulCommand } from '../../support/services.ts';
import { createCliRunner } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type Receiver, startReceiver } from '../features/monitoring/webhooks/receiver.ts';

let system: System;
let perform: Perform;
let receiver: Receiver;
let cluster: string;

beforeAll(async () => {
  receiver = await startReceiver();
  system = await startSystem({
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    hosts: 2,
    env: { SKEP_NOTIFY_DELAY_SECONDS: '1' },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  for (const [index, name] of ['staging', 'production'].entries()) {
    const { hostId, host } = at(system.members, index);
    await perform('initCluster', { host: hostId, name, advertiseAddr: host.address });
  }
  cluster = (await system.graphql('{ cluster(id: "production") { id } }')).cluster.id;
});

afterAll(async () => {
  await system?.stop();
  await receiver?.close();
});

const findCommand = async (key: string): Promise<string | undefined> => {
  const { problems } = await system.as(key)('{ problems { kind nextStep { command } } }');
  return problems.find(({ kind }: { kind: string }) => kind === 'TASKS_MISSING')?.nextStep.command;
};

it('prints a step that `skep` can run, and leaves the flag out for a reader of one cluster', async () => {
  const { url, adminKey } = system.server;
  const skep = createCliRunner(system.dir, { SKEP_SERVER: url, SKEP_KEY: adminKey });
  await perform('createNotificationChannel', { name: 'all', type: 'JSON', url: receiver.url });
  const service = { cluster, name: 'web', image: 'bb:1', command: gracefulCommand, resolveImage: false };
  await perform('createService', { ...service, constraints: ['node.labels.disk==ssd'], detach: true });

  const plain = `skep node update --label-add disk=ssd ${at(system.members, 1).host.hostname}`;
  const command = await until(() => findCommand(adminKey), 'the problem');
  expect(command).toBe(`${plain} --cluster production`);
  const limited = await perform('createApiKey', { name: 'one', role: 'OPERATOR', clusters: [cluster] });
  expect(await findCommand(limited.payload.key)).toBe(plain);
  const { body } = await receiver.waitFor(
    'problem.started',
    ({ problem }) => problem.kind === 'TASKS_MISSING',
  );
  expect(body.data.problem.nextStep).toEqual({ text: expect.any(String), command });

  expect(await skep(command.slice('skep '.length))).toMatchObject({ code: 0 });
  await until(async () => (await findCommand(adminKey)) === undefined, 'the end of the problem');

  const { failure } = await system
    .graphql(
      'mutation { removeSecret(input: { cluster: "production", secret: "none" }) { failure { nextSteps { command } } } }',
    )
    .then(({ removeSecret }) => removeSecret);
  expect(failure.nextSteps).toEqual([{ command: 'skep secret ls --cluster production' }]);
  expect((await skep('secret ls')).code).not.toBe(0);
  expect((await skep('secret ls --cluster production')).code).toBe(0);
});

it('names the cluster in the steps of an error', async () => {
  const response = await fetch(system.server.url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${system.server.adminKey}` },
    body: JSON.stringify({
      query: '{ configContent(cluster: "production", config: "none") { __typename } }',
    }),
  });
  const { errors }: any = await response.json();
  expect(errors[0].extensions.nextSteps).toEqual([
    {
      text: 'List configs',
      command: 'skep config ls --cluster production',
      mutation: null,
      view: null,
      ask: null,
    },
  ]);
});
