// One cause sends one notification, also when it is a maintenance or the loss of all managers. Webhooks still get
// each of their alarms.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService, removeServices } from '../../../../support/services.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type Receiver, startReceiver } from '../webhooks/receiver.ts';

const timeoutMs = 120_000;

let system: System;
let perform: Perform;
let cluster: string;
let channel: Receiver;
let webhook: Receiver;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 2,
    env: { SKEP_NOTIFY_RESOLVE_SECONDS: '20' },
  });
  perform = createPerform(system.server.url, system.server.adminKey);
  cluster = await system.formSwarm();
  [channel, webhook] = [await startReceiver(), await startReceiver()];
  await perform('createNotificationChannel', { name: 'all', type: 'JSON', url: channel.url });
  const alarms = ['AGENT_SILENT', 'OPERATION_FAILED'];
  await perform('createWebhook', { name: 'alarms', url: webhook.url, alarms });
});
afterAll(async () => {
  await system?.stop();
  await channel?.close();
  await webhook?.close();
});

const listProblems = async (): Promise<any[]> =>
  (
    await system.graphql('{ problems { id kind severity causedById isPlanned nextStep { command } } }')
  ).problems.filter(({ severity }: any) => severity !== 'NOTE');
const waitForProblems = (count: number): Promise<any[]> =>
  until(
    async () => {
      const problems = await listProblems();
      return problems.length === count ? problems : null;
    },
    `${count} problems are listed`,
    timeoutMs,
  );
/** That nothing is sent shows only once a message would have been due. */
const outlastDelay = (): Promise<unknown> => {
  const dueAt = system.now().getTime() + 45_000;
  return until(() => system.now().getTime() > dueAt, 'a notification would be due', timeoutMs);
};
/** A delivery that a restart interrupts is repeated with the same id. */
const listBodies = ({ received }: Receiver) => [
  ...new Map(received.map(({ id, body }) => [id, body])).values(),
];
const listMessages = (): string[] =>
  listBodies(channel).map((body) => `${body.type} ${body.data.problem.kind}`);
const powerOff = ({ host, agent }: Member) => Promise.all([host.powerOff(), agent.end()]);

it('sends nothing for the drift that a maintenance causes, or for a new service that waits for its node', async () => {
  const [manager, worker] = [at(system.members, 0).host, at(system.members, 1).host];
  const nodes = [
    { match: { name: manager.hostname }, role: 'manager' },
    { match: { name: worker.hostname }, role: 'worker' },
  ];
  const document = JSON.stringify({ skepFleet: 1, cluster, nodes });
  expect(await perform('applyFleet', { document })).toMatchObject({ state: 'SUCCEEDED' });
  const input = { nodes: [worker.hostname] };
  const { id } = await perform('rollMaintenance', { cluster, ...input, waitSeconds: 0 });
  expect(await waitForProblems(1)).toMatchObject([{ kind: 'FLEET_DRIFT', isPlanned: true }]);
  await createService(manager, {
    name: 'db',
    template: { Placement: { Constraints: ['node.role==worker'] } },
  });
  await until(
    async () => (await listProblems()).some(({ nextStep }) => nextStep.command?.includes('proceed')),
    'the maintenance waits for its go-ahead',
    timeoutMs,
  );
  expect(await waitForProblems(2)).toMatchObject([
    {
      kind: 'TASKS_MISSING',
      severity: 'WARNING',
      isPlanned: true,
      nextStep: { command: `skep maintenance proceed ${worker.hostname}` },
    },
    { kind: 'FLEET_DRIFT', isPlanned: true },
  ]);
  await outlastDelay();
  await perform('proceedMaintenance', { operation: id, ...input });
  await waitForProblems(0);
  expect(listMessages()).toEqual([]);
  await removeServices(manager);
});

it('raises no alarm for a failed test of a channel', async () => {
  const created = await perform('createNotificationChannel', {
    name: 'broken',
    type: 'JSON',
    url: channel.url,
  });
  const { id } = created.payload.channel;
  channel.respondWith(500, 1);
  expect(await perform('testNotificationChannel', { id })).toMatchObject({ state: 'FAILED' });
  await perform('deleteNotificationChannel', { id });
  await outlastDelay();
  expect(webhook.received).toEqual([]);
  channel.received.length = 0;
});

it('sends one message when the only manager is lost and then the whole site, and one when they are back', async () => {
  await powerOff(at(system.members, 0));
  const [lost, silent] = await waitForProblems(2);
  expect(lost).toMatchObject({ kind: 'CLUSTER_UNREACHABLE', causedById: null });
  expect(silent).toMatchObject({ kind: 'AGENT_SILENT', causedById: lost.id });
  await powerOff(at(system.members, 1));
  await waitForProblems(3);
  await system.server.stop();
  await system.server.start();
  await outlastDelay();
  await outlastDelay();
  for (const { host, agent } of system.members) {
    await agent.start();
    await host.start();
  }
  await until(() => listMessages().length > 1, 'the end is sent', timeoutMs);
  await waitForProblems(0);
  expect(listMessages()).toEqual([
    'problem.started CLUSTER_UNREACHABLE',
    'problem.resolved CLUSTER_UNREACHABLE',
  ]);
  await until(() => listBodies(webhook).length >= 4, 'the webhook has the start and end of both agents');
  expect(listBodies(webhook).map((body) => `${body.data.alarm.kind} ${body.data.to}`)).toEqual([
    'AGENT_SILENT DISCONNECTED',
    'AGENT_SILENT DISCONNECTED',
    'AGENT_SILENT CONNECTED',
    'AGENT_SILENT CONNECTED',
  ]);
});
