// The server loses its link to a healthy swarm, whose agents then time out one after another. Pings are timed in real
// time, so the simulated clock runs at its normal speed.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines } from '../../../support/engines.ts';
import { createFaultProxy, type FaultProxy } from '../../../support/fault-proxy.ts';
import { createPerform } from '../../../support/perform.ts';
import { createRandom } from '../../../support/random.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { connect, subscribe } from '../../../support/ws-subscriber.ts';

const falseClaim = /quorum is lost|QUORUM_|NO_LEADER|NO_QUORUM|cluster recover|rebuild/i;
const networkStep = 'Check the server’s own network';

let system: System;
const proxies: FaultProxy[] = [];

beforeAll(async () => {
  let count = 0;
  system = await startSystem({
    engines: engines.kind === 'real' ? engines : { ...engines, speed: 1 },
    hosts: 4,
    prefix: 'web-',
    resolveAgentUrl: async (server) => {
      count += 1;
      const path = join(tmpdir(), `skep-link-${process.pid}-${count}.sock`);
      const proxy = await createFaultProxy({ path, server, random: createRandom() });
      proxies.push(proxy);
      return proxy.url;
    },
  });
  await system.formSwarm({ managers: 3 });
  await system.enrol(await system.machines.addHost());
}, 180_000);
afterAll(async () => {
  await system?.stop();
  for (const proxy of proxies) await proxy.close();
});

it('never claims a lost quorum, and leads to the server’s network', { timeout: 240_000 }, async () => {
  const client = connect(system.server.socketUrl, system.server.adminKey);
  onTestFinished(async () => void (await client.dispose()));
  const { eventCursor: after } = await system.graphql('{ eventCursor }');
  const subscribers = [
    'problemChanged(after: $after) { problem { kind what cause } }',
    'clusterChanged(after: $after) { changes { path new } }',
    'nodeChanged(after: $after) { node { health { cause } } }',
  ].map((field) => subscribe(client, `subscription($after: String) { ${field} }`, { after }));
  const samples = new Set<string>();
  const sample = async () => {
    const data = await system.graphql(`{
      cluster(id: "test") { state quorum { tolerates advice } recoveryPlan { rebuildSteps { text } } }
      problems { kind severity causedById nextStep { text } }
    }`);
    samples.add(JSON.stringify(data));
    expect.soft(data.cluster.quorum.tolerates).toBe(1);
    const problems = data.problems.filter(
      ({ kind, severity }: any) => severity !== 'NOTE' && !/^(DISK|MEMORY)_FULL$/.test(kind),
    );
    return { state: data.cluster.state, problems };
  };

  for (const proxy of proxies) proxy.freeze(true);
  const perform = createPerform(system.server.url, system.server.adminKey);
  const node = at(system.members, 3).host.hostname;
  // A drain reads the cluster first, so it waits until the agent of the last manager has timed out.
  const mutation = perform('setNodeAvailability', { nodes: [node], availability: 'DRAIN' });
  // A label relies on the watcher's last read, so its command is sent into the dead connection.
  const labelling = perform('updateNodeLabels', { nodes: ['web-2'], set: [{ key: 'zone', value: 'a' }] });
  const problems = await until(
    async () => {
      const { problems } = await sample();
      return problems.filter(({ kind }: any) => kind === 'AGENT_SILENT').length === 5 && problems;
    },
    'all agents are missed',
    120_000,
    100,
  );
  expect(problems.filter(({ causedById }: any) => causedById === null)).toMatchObject([
    { kind: 'CLUSTER_UNREACHABLE', nextStep: { text: expect.stringContaining(networkStep) } },
  ]);
  const { failure } = await mutation;
  expect(failure).toMatchObject({
    code: 'CLUSTER_UNREACHABLE',
    hint: expect.stringMatching(`^${networkStep}`),
  });
  const { id } = await labelling;
  const readOperation = async () =>
    (
      await system.graphql(
        `{ operation(id: "${id}") { state failure { code message hint } steps { detail } } }`,
      )
    ).operation;
  expect((await readOperation()).steps).toEqual([
    { detail: expect.stringContaining('network of the server') },
  ]);
  const skep = createAdminCli(system);
  const [advice, status] = [(await skep('cluster advice')).out, (await skep('status')).out];
  expect(advice).toMatch(
    new RegExp(`^All agents .* have lost their connection .*\\s+To repair it:\\s+1. ${networkStep}`),
  );
  expect(status).toMatch(/test +Unreachable +\?\/4 +\?\/3 +unknown /);

  for (const proxy of proxies) proxy.heal();
  await until(
    async () => {
      const { state, problems } = await sample();
      return state === 'HEALTHY' && problems.length === 0;
    },
    'the problems have ended',
    90_000,
    100,
  );
  expect(subscribers.flatMap(({ errors }) => errors)).toEqual([]);
  const events = subscribers.flatMap(({ received }) => received.map((event) => JSON.stringify(event)));
  expect(events.join()).toContain('CLUSTER_UNREACHABLE');
  const labelled = await until(async () => {
    const operation = await readOperation();
    return operation.state !== 'RUNNING' && operation;
  }, 'the change of the label has ended');
  expect(labelled.state).toBe('SUCCEEDED');
  expect(labelled.steps[0].detail).toBe('the connection to the agent was interrupted');
  expect(
    [...samples, JSON.stringify(labelled), ...events, advice, status].filter((text) => falseClaim.test(text)),
  ).toEqual([]);
});
