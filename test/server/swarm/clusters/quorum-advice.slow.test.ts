// Tests the advice about a missing manager while the others keep working: which one it is, why, and the
// command to run.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const newAddress = '10.99.0.77';

let system: System;
let cluster: string;
const env: Record<string, NodeJS.ProcessEnv> = {};
const member = (index: number): Member => at(system.members, index);

/** Once it has all of these words. */
const adviceWith = async (...words: string[]): Promise<string> => {
  let last = '';
  return until(
    async () => {
      const response = await system.graphql('query($id: ID!) { cluster(id: $id) { quorum { advice } } }', {
        id: cluster,
      });
      last = response.cluster.quorum.advice ?? '';
      return words.every((word) => last.includes(word)) ? last : null;
    },
    `the advice has ${words.join(', ')}`,
    30_000,
  ).catch((error: unknown) => {
    throw new Error(`the advice is: ${last}`, { cause: error });
  });
};
const nodeId = async ({ host }: Member): Promise<string> =>
  (await createEngineApi(host).get('/info')).Swarm.NodeID;
const isWell = () =>
  until(
    async () =>
      (await system.graphql('query($id: ID!) { cluster(id: $id) { quorum { advice } } }', { id: cluster }))
        .cluster.quorum.advice === null,
    'all is well',
    60_000,
  );

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 8 },
    hosts: 3,
    agentEnv: ({ hostname }) => {
      const own: NodeJS.ProcessEnv = {};
      env[hostname] = own;
      return own;
    },
  });
  cluster = await system.formSwarm({ managers: 3 });
  await isWell();
});
afterAll(() => system?.stop());

it('an address that the host no longer has: the old one, the new one, and how to join again', async () => {
  const { host, agent } = member(1);
  const id = await nodeId(member(1));
  await agent.stop();
  Object.assign(env[host.hostname] ?? {}, { SKEP_AGENT_ADDRESSES: newAddress });
  await agent.start();
  await host.cut();
  const advice = await adviceWith(host.hostname, host.address, newAddress);
  expect(advice).toContain(
    `skep swarm leave --temporary --host ${host.hostname} && skep swarm join --host ${host.hostname} --role manager && skep node rm ${id}`,
  );
  await agent.stop();
  Object.assign(env[host.hostname] ?? {}, { SKEP_AGENT_ADDRESSES: host.address });
  await agent.start();
  await adviceWith(`${host.hostname} (its engine runs, but`, `skep preflight ${host.hostname}`);
  await host.heal();
  await isWell();
});

it('a hung engine is to be restarted', async () => {
  await member(2).host.pause();
  await adviceWith(`${member(2).host.hostname} (its engine does not respond)`, 'restart');
  await member(2).host.resume();
  await isWell();
});

it('one that left by force is to be removed, and can join again', async () => {
  const { host } = member(2);
  const id = await nodeId(member(2));
  await createEngineApi(host).post('/swarm/leave?force=1');
  await adviceWith(
    `${host.hostname} (its engine left the swarm)`,
    `skep decommission ${id}`,
    `skep swarm join --host ${host.hostname} --role manager`,
  );
});

it('without an agent, advises checking the machine first', async () => {
  const { host, agent } = member(2);
  await agent.stop();
  await adviceWith(`Start ${host.hostname},`, 'skep decommission');
});

it('after a permanent loss of the majority, immediately advises how to recover, and not to remove managers', async () => {
  for (const index of [1, 2]) await createEngineApi(member(index).host).post('/swarm/leave?force=true');
  const advice = await adviceWith(
    'left the swarm',
    `skep cluster recover test --host ${member(0).host.hostname}`,
  );
  expect(advice).not.toContain('decommission');
});
