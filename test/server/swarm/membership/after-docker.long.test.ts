// A change of membership right after one by docker, which the agent has not reported yet.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type System, startSystem } from '../../../support/system.ts';

let system: System;
let perform: Perform;
beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 3,
    processes: 'all',
    agentEnv: ({ index }) => (index === 1 ? {} : { SKEP_AGENT_FAILPOINTS: 'report.beforeSend=sleep(100)' }),
  });
  perform = createPerform(system.server.url, system.server.adminKey);
});
afterAll(() => system?.stop());

const readSwarm = async (index: number) =>
  (await callDocker<any>(at(system.members, index).host, 'GET', '/info')).Swarm;

it('creates a cluster on a host that docker has just taken out of its own', async () => {
  const { host, hostId } = at(system.members, 2);
  expect((await perform('initCluster', { host: hostId })).failure).toBeNull();
  await callDocker(host, 'POST', '/swarm/leave?force=true');
  expect((await perform('initCluster', { host: hostId })).failure).toBeNull();
  expect(await readSwarm(2)).toMatchObject({ LocalNodeState: 'active' });
});

it('joins a host that docker has just taken out, and does not overlook a join by docker', async () => {
  const manager = at(system.members, 0);
  const { host, hostId } = at(system.members, 1);
  await perform('initCluster', { host: manager.hostId, name: 'main' });
  const join = () => perform('joinHosts', { cluster: 'main', hosts: [{ host: hostId }] });
  expect((await join()).failure).toBeNull();
  await callDocker(host, 'POST', '/swarm/leave');
  expect((await join()).failure).toBeNull();
  expect(await readSwarm(1)).toMatchObject({ LocalNodeState: 'active' });

  expect((await perform('leaveSwarm', { hosts: [hostId] })).failure).toBeNull();
  const { JoinTokens } = await callDocker<any>(manager.host, 'GET', '/swarm');
  await callDocker(host, 'POST', '/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [(await readSwarm(0)).RemoteManagers[0].Addr],
    JoinToken: JoinTokens.Worker,
  });
  expect((await perform('leaveSwarm', { hosts: [hostId] })).failure).toBeNull();
  expect(await readSwarm(1)).toMatchObject({ LocalNodeState: 'inactive' });
});
