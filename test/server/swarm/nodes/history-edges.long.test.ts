// The history of a join that was not finished, of a copied machine, and of an older agent that takes a shutdown for a
// leave.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import {
  connectFakeAgent,
  createAgentKey,
  createFakeReport,
  enrolFakeAgent,
} from '../../../support/fake-agent.ts';
import { readHistoryLines } from '../../../support/node-history.ts';
import { createPerform } from '../../../support/perform.ts';
import { until } from '../../../support/until.ts';
import { type OutageLab, startOutageLab } from '../outages/outage-lab.ts';

let lab: OutageLab;

beforeAll(async () => {
  lab = await startOutageLab({
    engines: { kind: 'simulated', version: '20.10', speed: 10 },
    hosts: 1,
    managers: 1,
  });
});
afterAll(() => lab?.system.stop());

it('lists a join that could not set its labels with the settings that the node got', async () => {
  const { system } = lab;
  const { hostId, host } = await system.enrol(await system.machines.addHost());
  const manager = at(system.machines.world?.engines() ?? [], 0);
  manager.fault({ match: 'POST /nodes/*/update', kind: 'status', status: 400 });
  const hosts = [{ host: hostId, labels: [{ key: 'disk', value: 'ssd' }] }];
  const join = await createPerform(system.server.url, system.server.adminKey)('joinHosts', { hosts });
  manager.clearFaults();
  expect(join.state).toBe('FAILED');
  expect(await readHistoryLines(system.graphql, { machines: [hostId], newValues: ['drain'] })).toEqual([
    `first admin joined ${host.hostname} to the swarm as a drained worker`,
  ]);
});

it('does not date the leave of a copy before the join of its original', async () => {
  const { system } = lab;
  const manager = lab.member(0).host;
  const listEntries = async (nodeId: string, kind: string): Promise<{ node: { at: string } }[]> =>
    (
      await system.graphql(
        `{ nodeHistory(filter: { machines: ["${nodeId}"], kinds: [${kind}] }) { edges { node { at } } } }`,
      )
    ).nodeHistory.edges;
  const waitForMembership = (hostId: string, nodeId: string) =>
    until(async () => {
      const { host } = await system.graphql(`{ host(id: "${hostId}") { memberships { nodeId } } }`);
      return host.memberships[0]?.nodeId === nodeId;
    }, 'the host is the node');
  const joinAndEnrol = async () => {
    const host = await system.machines.addHost();
    await createEngineApi(host).post('/swarm/join', {
      ListenAddr: '0.0.0.0:2377',
      JoinToken: (await createEngineApi(manager).get('/swarm')).JoinTokens.Worker,
      RemoteAddrs: [`${manager.address}:2377`],
    });
    const nodeId: string = (await createEngineApi(host).get('/info')).Swarm.NodeID;
    const join = await until(async () => (await listEntries(nodeId, 'JOINED'))[0], 'the join is listed');
    const { hostId } = await system.enrol(host);
    await waitForMembership(hostId, nodeId);
    return { host, hostId, nodeId, joinedAt: join.node.at };
  };
  const [copy, original] = [await joinAndEnrol(), await joinAndEnrol()];

  await copy.host.cloneFrom(original.host);
  await waitForMembership(copy.hostId, original.nodeId);

  const leave = await until(async () => (await listEntries(copy.nodeId, 'LEFT'))[0], 'the leave is listed');
  expect(Date.parse(leave.node.at)).toBeGreaterThan(Date.parse(original.joinedAt));
  await createEngineApi(copy.host).post('/swarm/leave');
});

it('lists an outage for the shutdown that an older agent reports as a leave, and a real leave later', async () => {
  const { system } = lab;
  const host = await system.machines.addHost();
  const [engine, manager] = [createEngineApi(host), lab.member(0).host];
  await engine.post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    JoinToken: (await createEngineApi(manager).get('/swarm')).JoinTokens.Worker,
    RemoteAddrs: [`${manager.address}:2377`],
  });
  const nodeId: string = (await engine.get('/info')).Swarm.NodeID;
  const { secret } = (await system.graphql('mutation { createEnrolment(input: {}) { secret } }'))
    .createEnrolment;
  const key = await enrolFakeAgent(system.server.agentUrl, createAgentKey(), secret);
  const agent = await connectFakeAgent(system.server.agentUrl, key);
  onTestFinished(() => agent.socket.terminate());
  await agent.attach();
  const inactive = createFakeReport({ id: 'engine-1', version: '20.10.24' });
  const active = createFakeReport({ id: 'engine-1', version: '20.10.24' }, { localState: 'ACTIVE', nodeId });
  const reportMembership = async (): Promise<void> => {
    await agent.request('report', active);
    await until(async () => {
      const { memberships } = (await system.graphql(`{ host(id: "${key.host}") { memberships { leftAt } } }`))
        .host;
      return memberships[0]?.leftAt === null;
    }, 'the host is the node');
  };
  const readLeaves = () => readHistoryLines(system.graphql, { machines: [nodeId], kinds: ['LEFT'] });
  const waitForOutage = (ongoing: boolean) =>
    until(async () => (await lab.listOutages({ machines: [nodeId], ongoing }))[0], 'the outage is listed');
  await reportMembership();

  await system.withFrozenClock(async () => {
    await agent.request('report', inactive);
    await agent.request('report', { ...inactive, engine: null, swarm: null });
  });
  await host.stop();
  expect(await readLeaves()).toEqual([]);
  expect(await waitForOutage(true)).toMatchObject({ cause: 'ENGINE_DOWN' });
  await host.start();
  await reportMembership();
  expect(await waitForOutage(false)).toMatchObject({ endReason: 'RECOVERED' });
  expect(await readLeaves()).toEqual([]);

  await agent.request('report', inactive);
  await engine.post('/swarm/leave');
  await until(async () => (await readLeaves()).length > 0, 'the leave is confirmed', 60_000);
  expect(await readLeaves()).toEqual(['outside Skep made by-hand leave the swarm']);
  expect(await lab.listOutages({ machines: [nodeId] })).toHaveLength(1);
});
