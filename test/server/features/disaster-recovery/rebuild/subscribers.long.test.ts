// Programs that name a cluster or a node keep working after the cluster was rebuilt.
import { createClient } from 'graphql-sse';
import { expect, it, onTestFinished } from 'vitest';
import { createSkepClient } from '../../../../../client/client.ts';
import { at } from '../../../../support/at.ts';
import { createPerform } from '../../../../support/perform.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const query = `subscription($after: String) {
  nodeChanged(after: $after, filter: { clusters: ["test"] }) { cursor node { labels { key } } }
}`;

it('keys for all clusters and for the lost one follow its name, and label a node by name', async () => {
  const engines = { kind: 'simulated', version: '29.0', speed: 10 } as const;
  const system = await startSystem({ engines, hosts: 2 });
  onTestFinished(() => system.stop());
  const [manager, spare] = [at(system.members, 0), at(system.members, 1)];
  const perform = createPerform(system.server.url, system.server.adminKey);
  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const operation = await perform(mutation, { ...input, waitSeconds: 120 });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation;
  };
  await succeed('initCluster', { host: manager.hostId, name: 'test', advertiseAddr: manager.host.address });
  const limited = await succeed('createApiKey', { name: 'limited', role: 'VIEWER', clusters: ['test'] });
  let connectedCount = 0;
  const subscriptions: AsyncIterable<unknown>[] = [system.server.adminKey, limited.payload.key].map((key) => {
    const client = createSkepClient({ url: system.server.url, key });
    onTestFinished(() => client.close());
    return client.subscribe(query, {}, { onLine: () => void connectedCount++ });
  });
  const sse = createClient({
    url: system.server.url,
    headers: { authorization: `Bearer ${system.server.adminKey}` },
    retry: async () => undefined,
    on: { connected: () => void connectedCount++ },
  });
  onTestFinished(() => sse.dispose());
  const { eventCursor: after } = await system.graphql('{ eventCursor }');
  subscriptions.push(sse.iterate({ query, variables: { after } }));
  await until(() => connectedCount === 3, 'all clients are connected');
  await succeed('createNetwork', { name: 'back' });
  await succeed('initCluster', { host: spare.hostId, name: 'test-2', advertiseAddr: spare.host.address });

  await manager.agent.end();
  await manager.host.powerOff();
  const input = { cluster: 'test', confirm: 'test', into: 'test-2', poweredOff: [manager.host.hostname] };
  await until(async () => {
    const { failure } = await perform('rebuildCluster', { ...input, dryRun: true });
    if (failure) throw new Error(failure.message);
    return true;
  }, 'the cluster counts as lost');
  await succeed('rebuildCluster', input);

  await succeed('updateNodeLabels', { nodes: [spare.host.hostname], set: [{ key: 'rebuilt' }] });
  for (const events of subscriptions) {
    let last = '';
    for await (const event of events) {
      last = JSON.stringify(event);
      if (last.includes('rebuilt')) break;
    }
    expect(last).toContain('rebuilt');
  }
});
