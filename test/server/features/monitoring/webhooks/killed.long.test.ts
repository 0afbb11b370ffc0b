// Wherever the server is killed between an event and its delivery, the alarm arrives with one id and is
// recorded.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { changeNode, listNodes } from '../../../../support/docker.ts';
import { restartKilledServer } from '../../../../support/kill-at-failpoint.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { repetitions } from '../../../../support/repetitions.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type Receiver, startReceiver, verifyWebhook } from './receiver.ts';

describe('servers killed with an alarm under way, on SIMULATED engines', () => {
  let system: System;
  let receiver: Receiver;
  let secret: string;
  let cluster: string;
  const env: NodeJS.ProcessEnv = {
    // Long enough for agents to be back after a restart, at four times the speed: their silence would be an alarm of its own.
    SKEP_WEBHOOK_GRACE_SECONDS: '12',
  };

  beforeAll(async () => {
    system = await startSystem({
      processes: 'server',
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      hosts: 2,
      env,
    });
    cluster = await system.formSwarm();
    receiver = await startReceiver();
    const perform = createPerform(system.server.url, system.server.adminKey);
    const created = await perform('createWebhook', {
      name: 'pager',
      url: receiver.url,
      alarms: ['NODE_DOWN', 'OPERATION_FAILED'],
    });
    secret = created.payload.secret;
  });
  afterAll(async () => {
    await receiver?.close();
    await system?.stop();
  });

  /** Runs `trigger`, which makes the server kill itself at the failpoint, and restarts the server. */
  const killAndRestart = async <T>(failpoint: string, trigger: () => Promise<T>): Promise<T> => {
    await system.server.stop();
    env.SKEP_FAILPOINTS = `${failpoint}=kill@1`;
    await system.server.start();
    await waitForAgents(system.graphql);
    const killed = system.server.whenEnded();
    const result = await trigger();
    expect(await killed).toMatchObject({ signal: 'SIGKILL' });
    delete env.SKEP_FAILPOINTS;
    await restartKilledServer(system);
    return result;
  };

  const killedAt = async (place: string): Promise<void> => {
    const { host } = at(system.members, 1);
    const before = receiver.received.length;
    await killAndRestart(place, () => host.kill9());
    const news = () => receiver.received.slice(before);
    const down = await until(
      () => news().find(({ body }) => body.type === 'node.down'),
      'the alarm comes',
      30_000,
    );
    await host.start();
    const up = await until(() => news().find(({ body }) => body.type === 'node.up'), 'and its end', 30_000);
    expect(up.body.data.alarm).toEqual(down.body.data.alarm);
    for (const each of news()) verifyWebhook(secret, each);
    expect([...new Set(news().map(({ id }) => id))]).toEqual([down.id, up.id]);
    const { webhooks } = await system.graphql(
      '{ webhooks { deliveries(first: 2) { edges { node { id state } } } } }',
    );
    await until(
      async () =>
        (await system.graphql('{ webhooks { deliveries(first: 2) { edges { node { state } } } } }'))
          .webhooks[0].deliveries.edges[0].node.state === 'SUCCEEDED',
      'both are on record',
    );
    expect(webhooks[0].deliveries.edges.map(({ node }: any) => node.id)).toEqual([up.id, down.id]);
  };

  it.each(
    repetitions(
      // At the first two, the alarm is not stored yet. At the third, the receiver has it but the server has not recorded that.
      ['webhook.eventsRead', 'webhook.beforeAlarm', 'webhook.answered'],
      ['webhook.alarmWritten', 'webhook.beforeSend'],
    ),
  )('a server that is killed at %s delivers it with the same id', killedAt);

  it.each(['webhook.changesRead', 'webhook.answered'])(
    'a server that is killed at %s delivers a change with one id',
    async (place) => {
      const log = await startReceiver();
      onTestFinished(log.close);
      const perform = createPerform(system.server.url, system.server.adminKey);
      const { webhook } = (await perform('createWebhook', { name: place, url: log.url, changes: ['LABEL'] }))
        .payload;
      const { host } = at(system.members, 0);
      const { ID } = at(await listNodes(host), 0);
      const setLabel = (value: string) => changeNode(host, ID, () => ({ Labels: { killed: value } }));
      await killAndRestart(place, () => setLabel(place));
      await setLabel('over');
      await log.waitFor('node.label_changed', ({ change }) => change.new === 'over');
      const messages = new Map(log.received.map(({ id, body }) => [id, body.data.change.new]));
      expect([...messages.values()]).toEqual([place, 'over']);
      await perform('deleteWebhook', { id: webhook.id });
    },
  );

  // A node that is down is found again in the cluster's state, but a failed operation only in the events.
  it('an alarm is still delivered if only its event was stored', async () => {
    const { id } = await killAndRestart('webhook.beforeAlarm', () =>
      createPerform(system.server.url, system.server.adminKey)('createService', {
        cluster,
        name: 'nowhere',
        image: 'bb:1',
        constraints: ['node.labels.zone==none'],
        deadlineSeconds: 10,
        waitSeconds: 0,
      }),
    );
    const alarm = await until(
      () => receiver.received.find(({ body }) => body.type === 'operation.failed'),
      'the alarm of the failed operation',
      30_000,
    );
    expect(alarm.body.data.operation).toMatchObject({ id, state: 'FAILED' });
  });
});
