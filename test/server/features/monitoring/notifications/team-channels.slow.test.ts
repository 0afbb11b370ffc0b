// A channel for a stack says what a key for that stack sees, and nothing else.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DataSwarm, startDataSwarm } from '../../../../support/data-swarm.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { type Receiver, startReceiver } from '../webhooks/receiver.ts';
import { type MailServer, startMailServer } from './receivers.ts';

const timeoutMs = 120_000;

let swarm: DataSwarm;
let perform: Perform;
let teamKey: string;
let operators: Receiver;
let team: Receiver;
let chats: Receiver;
let mail: MailServer;
let worker: Member;

const createStackService = (stack: string, name: string, container = {}): Promise<string> =>
  createService(at(swarm.system.members, 0).host, {
    name: `${stack}_${name}`,
    labels: { 'com.docker.stack.namespace': stack },
    container,
    template: { Placement: { Constraints: ['node.role==worker'] } },
  });

beforeAll(async () => {
  swarm = await startDataSwarm({
    hosts: 2,
    env: { SKEP_NOTIFY_DELAY_SECONDS: '10', SKEP_NOTIFY_RESOLVE_SECONDS: '10' },
  });
  const { server, members } = swarm.system;
  perform = createPerform(server.url, server.adminKey);
  worker = at(members, 1);
  writeVolume(worker.host, 'blog_data', { rows: 'posts' });
  await createStackService('blog', 'db', {
    Mounts: [{ Type: 'volume', Source: 'blog_data', Target: '/data' }],
  });
  await createStackService('shop', 'cache');
  for (const name of ['blog_db', 'shop_cache']) await swarm.waitForTasks(name, worker);
  await until(
    async () =>
      (await swarm.system.graphql('{ service(id: "blog_db") { data { source } } }')).service?.data[0],
    'Skep knows the data of blog_db',
  );

  [operators, team, chats] = [await startReceiver(), await startReceiver(), await startReceiver()];
  mail = await startMailServer('PLAIN');
  const stacks = ['shop'];
  const chatUrl = `http://127.0.0.1:${chats.port}/topic`;
  for (const input of [
    { name: 'operators', type: 'JSON', url: operators.url },
    { name: 'json', type: 'JSON', url: team.url, stacks },
    { name: 'mail', url: mail.url, from: 'skep@example.org', to: ['shop@example.com'], stacks },
    ...['SLACK', 'DISCORD', 'NTFY'].map((type) => ({ name: type.toLowerCase(), type, url: chatUrl, stacks })),
  ])
    expect(await perform('createNotificationChannel', input)).toMatchObject({ state: 'SUCCEEDED' });
  const grants = [{ role: 'OPERATOR', stacks }];
  teamKey = (await perform('createApiKey', { name: 'shop', grants })).payload.key;
});
afterAll(async () => {
  await swarm?.system.stop();
  await Promise.all([operators, team, chats].map((receiver) => receiver?.close()));
  mail?.close();
});

/** Returns the problems that the team's key sees, in the form of a JSON message. */
const listTeamProblems = async (): Promise<any[]> => {
  const step = '{ text command }';
  const { problems } = await swarm.system.as(teamKey)(
    `{ problems { id kind severity subject { kind id name } stack what cause nextStep ${step} alternativeStep ${step} } }`,
  );
  return problems.filter(({ severity }: any) => severity !== 'NOTE');
};

const listTeamMessages = (type: string): any[] =>
  team.received.flatMap(({ body }) => (body.type === type ? body.data.problem : []));

/** Waits until each of the team's five channels has this many messages, and returns them all. */
const readAllTexts = (count: number): Promise<string> =>
  until(
    () => {
      const texts = [team, chats, mail].flatMap(({ received }) => received.map(({ text }) => text));
      return texts.length >= 5 * count ? texts.join('\n') : null;
    },
    `each channel has ${count} messages`,
    timeoutMs,
  );

it('sends the team its own problem when a node with the data of another stack fails, and its end', async () => {
  await Promise.all([worker.agent.end(), worker.host.powerOff()]);
  const { problem } = (
    await operators.waitFor('problem.started', (data) => data.problem.kind === 'NODE_DOWN')
  ).body.data;
  expect(JSON.stringify(problem)).toContain('blog_db');
  expect(await readAllTexts(1)).not.toContain('blog');
  const visible = await listTeamProblems();
  expect(visible).toMatchObject([{ what: 'shop_cache has 0 of 1 tasks' }]);
  expect(listTeamMessages('problem.started')).toMatchObject(visible);

  await worker.host.start();
  await worker.agent.start();
  expect(await readAllTexts(2)).not.toContain('blog');
  expect(listTeamMessages('problem.resolved')).toMatchObject(visible);
  // The operators still get one message for the cause, and none for its symptoms.
  expect(operators.received.filter(({ body }) => body.data.problem.stack !== null)).toEqual([]);
});

it('sends an outage of the whole cluster as the team sees it', async () => {
  await at(swarm.system.members, 0).host.powerOff();
  expect(await readAllTexts(3)).not.toContain('blog');
  const visible = await listTeamProblems();
  expect(visible).toMatchObject([{ subject: { kind: 'CLUSTER' }, nextStep: { command: null } }]);
  expect(listTeamMessages('problem.started').slice(1)).toMatchObject(visible);
});
