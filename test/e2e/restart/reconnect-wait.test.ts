// Requests that arrive after a restart, before the agents are back.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { engines } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';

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
