// Tests which state and advice a cluster without a leader gets, and when, based on the reports of agents and
// managers.
import type { Client } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { connect, type Subscriber, subscribe } from '../../../support/ws-subscriber.ts';
import { readCluster, waitForClusterState } from './recovery-steps.ts';

describe(`diagnosis of a cluster without a leader (${enginesLabel})`, () => {
  let system: System;
  let cluster: string;
  let client: Client;
  let subscriber: Subscriber;

  const name = (member: number): string => at(system.members, member).host.hostname;
  const states = (): string[] =>
    subscriber.received
      .filter(({ changes }) => changes.some(({ path }: { path: string }) => path === 'state'))
      .map(({ state }) => state);
  const isIn = (state: string, withinMs?: number) =>
    waitForClusterState(system.graphql, cluster, state, withinMs);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    cluster = await system.formSwarm({ managers: 3 });
    await isIn('HEALTHY');
    client = connect(system.server.socketUrl, system.server.adminKey);
    subscriber = subscribe(
      client,
      'subscription { clusterChanged { state changes { path old new } cluster { id } } }',
    );
  });
  afterAll(async () => {
    await client?.dispose();
    await system?.stop();
  });

  it('reports an election as NO_LEADER and never as QUORUM_LOST', async () => {
    await at(system.members, 0).host.kill9();
    // A manager waits for a leader, and may have elected one before it ever says that there is none.
    const after = await isIn('AT_RISK');
    expect(after.quorum).toMatchObject({ managers: 3, reachable: 2, tolerates: 0 });
    expect(states()).not.toContain('QUORUM_LOST');
    console.log(`in an election, on ${enginesLabel}: ${states().join(', ')}`);
    await at(system.members, 0).host.start();
    await isIn('HEALTHY');
  });

  it('reports a lost quorum, and which engines must return', async () => {
    const before = subscriber.received.length;
    await Promise.all([1, 2].map((member) => at(system.members, member).host.kill9()));
    const lost = await isIn('QUORUM_LOST', 120_000);
    expect(lost.watcher.stale).toBe(true);
    expect(lost.quorum).toMatchObject({ managers: 3, reachable: 1, needed: 2, tolerates: -1 });
    expect(lost.quorum.advice).toContain(`1 of 3 managers is up (${name(0)}), and 2 are needed`);
    for (const member of [1, 2]) expect(lost.quorum.advice).toContain(`Restart Docker on ${name(member)}`);
    expect(lost.quorum.advice).not.toContain('skep cluster recover');
    // The response to the query may arrive just before the event.
    const order = await until(() => {
      const states = subscriber.received.slice(before).map(({ state }) => state);
      return states.includes('QUORUM_LOST') ? states : null;
    }, 'a lost quorum is reported');
    expect(order.lastIndexOf('NO_LEADER')).toBeGreaterThanOrEqual(0);
    expect(order.indexOf('QUORUM_LOST')).toBeGreaterThan(order.lastIndexOf('NO_LEADER'));
  });

  it('advises recoverCluster only when too few can be brought back', async () => {
    await Promise.all([1, 2].map((member) => at(system.members, member).agent.stop()));
    await until(async () => {
      const { quorum } = await readCluster(system.graphql, cluster);
      return (
        [1, 2].every((member) => quorum.advice.includes(`Start ${name(member)},`)) &&
        quorum.advice.includes(`skep cluster recover test --host ${name(0)}`)
      );
    }, 'the advice is to recover');
    await Promise.all([1, 2].map((member) => at(system.members, member).agent.start()));
  });

  it('recovers automatically when one engine returns', async () => {
    await at(system.members, 1).host.start();
    const back = await isIn('AT_RISK');
    expect(back.quorum).toMatchObject({ managers: 3, needed: 2 });
    expect(back.watcher.stale).toBe(false);
  });

  it('is UNREACHABLE when no manager has a connected agent', async () => {
    await Promise.all(system.members.map(({ agent }) => agent.stop()));
    await isIn('UNREACHABLE');
    // The last of their connections may end a moment later.
    const advice = await until(async () => {
      const { quorum } = await readCluster(system.graphql, cluster);
      return quorum.advice.includes('have lost their connection') ? (quorum.advice as string) : null;
    }, 'no agent is connected');
    expect(advice).toMatch(
      /working\. Check the server’s own network .+\. Start .+ If the machines are lost, /,
    );
  });
});
