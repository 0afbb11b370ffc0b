// A node that keeps dropping out is one lasting warning and one message.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem } from '../../../../support/wait-for-problem.ts';
import { type Receiver, startReceiver } from '../webhooks/receiver.ts';

let system: System;
let channel: Receiver;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 2,
    // The delay counts from the start of an outage, 20 seconds before its problem. The first two must stay below it.
    env: { SKEP_NOTIFY_DELAY_SECONDS: '60' },
  });
  await system.formSwarm();
  channel = await startReceiver();
  const perform = createPerform(system.server.url, system.server.adminKey);
  await perform('createNotificationChannel', { name: 'all', type: 'JSON', url: channel.url });
  await createService(at(system.members, 0).host, {
    name: 'db',
    template: { Placement: { Constraints: ['node.role==worker'] } },
  });
});
afterAll(async () => {
  await system?.stop();
  await channel?.close();
});

const listMessages = (): string[] =>
  channel.received.map(({ body }) => `${body.type} ${body.data.problem.kind}`);
const waitForKinds = (kinds: string): Promise<unknown> =>
  until(async () => {
    const listed = (await listProblems(system)).filter(({ severity }) => severity !== 'NOTE');
    expect(listed.map(({ kind }) => kind).join()).toBe(kinds);
    return true;
  }, `the problems are [${kinds}]`);
const waitForDatabase = (): Promise<unknown> =>
  until(async () => {
    const tasks = await createEngineApi(at(system.members, 0).host).get('/tasks');
    return tasks.some(
      ({ DesiredState, Status }: any) => DesiredState === 'running' && Status.State === 'running',
    );
  }, 'db runs');

it('warns from the third outage on, and escalates only when the node stays down', async () => {
  const { host } = at(system.members, 1);
  const recover = (kinds: string): Promise<unknown> =>
    system.withFrozenClock(async () => {
      await host.start();
      await until(
        async () =>
          (await system.graphql('{ clusters { counts { ready } } }')).clusters[0].counts.ready === 2,
        'the node is back',
      );
      await waitForDatabase();
      await waitForKinds(kinds);
    });
  await waitForDatabase();
  for (const _ of [1, 2]) {
    await host.kill9();
    await waitForProblem(system, 'NODE_DOWN');
    await recover('');
  }
  for (const count of [3, 4]) {
    await host.kill9();
    await waitForProblem(system, 'NODE_FLAPPING', ({ cause }) => cause.includes(`${count} times`));
    await recover('NODE_FLAPPING');
  }
  await until(() => listMessages().length > 0, 'a message is sent');
  // While the node is down, the warning says how to bring it back. That ends with the next detection.
  const isBack = ({ nextStep }: any): boolean => nextStep.command !== 'systemctl restart docker';
  expect(await waitForProblem(system, 'NODE_FLAPPING', isBack)).toMatchObject({
    severity: 'WARNING',
    nextStep: { command: 'skep swarm update --cluster test --dispatcher-heartbeat 20s' },
  });

  await host.kill9();
  await until(() => listMessages().length > 1, 'a second message is sent');
  expect(listMessages()).toEqual(['problem.started NODE_FLAPPING', 'problem.escalated NODE_DOWN']);
});
