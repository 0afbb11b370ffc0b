// A read from before a recovery can fail after it. That says nothing about the recovered cluster.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { connect, subscribe } from '../../../support/ws-subscriber.ts';
import { readCluster, waitForClusterState } from './recovery-steps.ts';

it('keeps a recovered cluster readable when an earlier read fails late', async () => {
  const system = await startSystem({ engines: { kind: 'simulated', version: '20.10', speed: 10 }, hosts: 2 });
  onTestFinished(() => system.stop());
  const cluster = await system.formSwarm({ managers: 2 });
  const engine = at(system.machines.world?.engines() ?? [], 0);
  await at(system.members, 1).agent.stop();
  await at(system.members, 1).host.kill9();
  await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST');
  const client = connect(system.server.socketUrl, system.server.adminKey);
  onTestFinished(() => client.dispose());
  const subscriber = subscribe(client, 'subscription { clusterChanged { state } }');

  engine.fault({ match: 'POST /swarm/init', kind: 'hold', times: 1 });
  const { id } = await startOperation(system.graphql, 'recoverCluster', {
    cluster,
    host: at(system.members, 0).hostId,
    confirm: 'test',
  });
  await until(() => engine.faultsLeft() === 0, 'the recovery has reached the engine');
  engine.fault({ match: 'GET /swarm', kind: 'hang', times: 1 });
  engine.fault({ match: 'GET /nodes', kind: 'hang', times: 1 });
  await until(() => engine.faultsLeft() === 0, 'the watcher’s read hangs');
  engine.clearFaults();
  expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });

  const readObservedAt = async () =>
    (
      await system.graphql('query($cluster: ID!) { cluster(id: $cluster) { watcher { observedAt } } }', {
        cluster,
      })
    ).cluster.watcher.observedAt;
  const recoveredAt = await readObservedAt();
  await until(async () => (await readObservedAt()) !== recoveredAt, 'the watcher has read again');
  expect(await readCluster(system.graphql, cluster)).toMatchObject({ state: 'AT_RISK' });
  const states = subscriber.received.map(({ state }: any) => state);
  expect(new Set(states.slice(states.indexOf('AT_RISK')))).toEqual(new Set(['AT_RISK']));
});
