// Requests that arrive after a restart, before the agents are back.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { engines } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const env: NodeJS.ProcessEnv = {};
let system: System;
let perform: Perform;
let cluster: string;
let manager: Member;
let newcomer: Member;

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 2, env, syncClocks: false });
  perform = createPerform(system.server.url, system.server.adminKey);
  [manager, newcomer] = system.members as [Member, Member];
  const { state, cluster: created } = (
    await system.graphql(
      'mutation($input: InitClusterInput!) { initCluster(input: $input) { state cluster { id } } }',
      {
        input: { host: manager.hostId, name: 'test', advertiseAddr: manager.host.address },
      },
    )
  ).initCluster;
  expect(state).toBe('SUCCEEDED');
  cluster = created.id;
});
afterAll(() => system?.stop());

it('wait for the agents that they need, and others do not wait', async () => {
  for (const { agent } of system.members) await agent.stop();
  await system.server.stop();
  // A slow clock makes the grace period long enough for a busy machine.
  env.SKEP_CLOCK_SPEED = '0.2';
  await system.server.start();

  const labelled = perform('updateNodeLabels', {
    nodes: [manager.host.hostname],
    set: [{ key: 'a', value: 'b' }],
  });
  const listed = system.graphql('query($cluster: ID!) { services(cluster: $cluster) { totalCount } }', {
    cluster,
  });
  const joined = perform('joinHosts', {
    cluster,
    hosts: [{ host: newcomer.hostId }],
    role: 'WORKER',
    dryRun: true,
  });
  expect(await perform('createApiKey', { name: 'needs no agent', role: 'VIEWER' })).toMatchObject({
    state: 'SUCCEEDED',
  });

  await manager.agent.start();
  expect(await labelled).toMatchObject({ state: 'SUCCEEDED' });
  expect(await listed).toEqual({ services: { totalCount: 0 } });
  await newcomer.agent.start();
  expect(await joined).toMatchObject({ state: 'SUCCEEDED' });
});

it('wait for the original before its copy leaves', async () => {
  const readHost = async ({ hostId }: Member) =>
    (await system.graphql('query($id: ID!) { host(id: $id) { status swarm { nodeId } } }', { id: hostId }))
      .host;
  await perform('joinHosts', { cluster, hosts: [{ host: newcomer.hostId }], role: 'WORKER' });
  const { nodeId } = (await readHost(newcomer)).swarm;
  const copy = await system.enrol(await system.machines.addHost());
  await copy.host.cloneFrom(newcomer.host);
  await until(async () => (await readHost(copy)).swarm?.nodeId === nodeId, 'the copy reports the node');
  for (const { agent } of [manager, newcomer, copy]) await agent.stop();
  await system.server.stop();
  env.SKEP_CLOCK_SPEED = '0.2';
  await system.server.start();
  await Promise.all([manager.agent.start(), copy.agent.start()]);
  await until(async () => (await readHost(copy)).status === 'CONNECTED', 'the copy is back');
  // This returns once a manager's agent is back too.
  await system.graphql('query($cluster: ID!) { services(cluster: $cluster) { totalCount } }', { cluster });

  const left = perform('leaveSwarm', { hosts: [copy.hostId], dryRun: true });
  await perform('createApiKey', { name: 'a later request', role: 'VIEWER' });
  await newcomer.agent.start();
  expect(await left).toMatchObject({ state: 'SUCCEEDED', warnings: [{ code: 'NODE_COPIED' }] });
});
