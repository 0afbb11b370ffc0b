// An install command with `join` makes its hosts labelled workers, and acts on no other node.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import {
  connectFakeAgent,
  createAgentKey,
  createFakeReport,
  enrolFakeAgent,
} from '../../../../support/fake-agent.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { type LineFixture, poolLabels, startLineFixture } from './fixture.ts';

let fixture: LineFixture;

beforeAll(async () => {
  fixture = await startLineFixture({ hosts: 6 });
});
afterAll(() => fixture?.stop());

it('joins hosts in the name of the line, and leaves out one that a person took out', async () => {
  const { system, perform, boot, takeMachine, waitForStatus, expectJoinedOnce, listNodes } = fixture;
  const line = await fixture.createLine({}, 'web');
  const machines = [takeMachine(), takeMachine()];
  const agents = await Promise.all(machines.map((host) => boot(host, line)));
  for (const agent of agents) await waitForStatus(agent, /^joined$/);
  for (const host of machines) await expectJoinedOnce(host);
  const [host, agent] = [at(machines, 0), at(agents, 0)];
  const { ID: nodeId } = at(await listNodes(host), 0);
  await until(async () => {
    const history = await readHistoryLines(system.graphql, { machines: [nodeId] });
    expect(history[0]).toMatch(/^line:web .*joined/);
    return true;
  }, 'the history names the line');
  expect(
    await readHistoryLines(system.graphql, {
      machines: [nodeId],
      kinds: ['JOINED'],
      actors: ['install command web'],
    }),
  ).toEqual([expect.stringMatching(/^line:web .*joined/)]);

  expect(await perform('decommissionNodes', { nodes: [nodeId] })).toMatchObject({ state: 'SUCCEEDED' });
  await agent.stop();
  await agent.start();
  await waitForStatus(agent, /^none .*stays out/);
  expect(await listNodes(host)).toEqual([]);
});

it('tells the host what its join has found, and lists that until it is repaired', async () => {
  const { system, problems, perform } = fixture;
  const host = await system.machines.addHost();
  const engine = at(system.machines.world?.engines() ?? [], host.index - 1);
  engine.setDaemonSetting('rootless');
  await fixture.waitForStatus(await fixture.boot(host, await fixture.createLine()), /^joined .*is rootless/);
  await fixture.expectJoinedOnce(host);
  const { nextStep } = await problems.waitFor('JOIN_WARNING');
  expect(nextStep.text).toBe('Run Docker as root on that host');
  engine.setDaemonSetting(undefined);
  await until(async () => !(await problems.find('JOIN_WARNING')), 'the problem has ended');
  expect(await perform('decommissionNodes', { nodes: [host.hostname] })).toMatchObject({
    state: 'SUCCEEDED',
  });
});

it('requires the permission of each step, and refuses the labels of pins', async () => {
  const { system, cluster, perform } = fixture;
  const { payload } = await perform('createApiKey', {
    name: 'enroller',
    role: 'VIEWER',
    permissions: ['host:enrol', 'host:join'],
  });
  const limited = createPerform(system.server.url, payload.key);
  const findRefusal = async (join: object) =>
    (await limited('createEnrolment', { join: { cluster, ...join } })).failure?.message;
  expect(await findRefusal({})).toBeUndefined();
  expect(await findRefusal({ labels: poolLabels })).toContain('node:label');
  expect(await findRefusal({ availability: 'PAUSE' })).toContain('node:availability');
  expect(await findRefusal({ labels: poolLabels, ephemeralMinutes: 5 })).toContain('node:label, node:remove');
  expect(
    await perform.error('createEnrolment', { join: { labels: [{ key: 'skep.pin.db' }] } }),
  ).toMatchObject({
    code: 'BAD_USER_INPUT',
  });
  expect(await perform.error('createEnrolment', { minutes: 20_000 })).toMatchObject({
    code: 'BAD_USER_INPUT',
  });
});

it('does not change a node that a host only says it has become', async () => {
  const { system, perform, listNodes, engine } = fixture;
  const victim = await system.enrol(fixture.takeMachine());
  await perform('joinHosts', { hosts: [{ host: victim.hostId }], availability: 'DRAIN' });
  const { ID: nodeId, Spec } = at(await listNodes(victim.host), 0);

  const { secret } = await fixture.createLine();
  const key = await enrolFakeAgent(system.server.agentUrl, createAgentKey(), secret);
  const agent = await connectFakeAgent(system.server.agentUrl, key);
  await agent.attach();
  const commands = agent.listen();
  await agent.request('report', { ...createFakeReport({ id: 'engine-1' }), allow: ['JoinSwarm'] });
  const command = await until(
    () => commands.find(({ body }) => body.kind === 'JoinSwarm'),
    'the agent receives JoinSwarm',
  );
  await agent.request('complete', { command: command.id, outcome: 'DONE', result: { nodeId } });

  expect((await fixture.problems.waitFor('JOIN_FAILED')).cause).toContain(
    'did not come from its install command',
  );
  expect((await engine.get(`/nodes/${nodeId}`)).Spec).toEqual(Spec);
  await perform('revokeHost', { id: key.host });
});

it('keeps a node drained while a waiting service would start there empty, until that is pinned', async () => {
  const { system, cluster, manager, perform, problems, listNodes, waitForStatus } = fixture;
  getSimulatedEngine(manager.host).disk.volumes.set('db', { bytes: 1_000 });
  await perform('updateNodeLabels', { nodes: ['m1'], set: [{ key: 'tier', value: 'db' }] });
  await createService(manager.host, {
    name: 'db',
    container: { Mounts: [{ Type: 'volume', Source: 'db', Target: '/data' }] },
    template: { Placement: { Constraints: ['node.labels.tier==db'] } },
  });
  const readDatabase = async () =>
    (await system.graphql(`{ service(cluster: "${cluster}", id: "db") { tasks { state } data { source } } }`))
      .service;
  await until(async () => (await readDatabase()).data.length > 0, 'Skep knows its data');
  const join = { cluster, labels: [{ key: 'tier', value: 'db' }] };
  const { warnings, payload } = await perform('createEnrolment', { join });
  expect(warnings).toMatchObject([
    { code: 'LOCAL_DATA', message: expect.stringContaining('skep service pin db') },
  ]);
  await perform('setNodeAvailability', { nodes: ['m1'], availability: 'DRAIN' });
  await until(
    async () => (await readDatabase()).tasks.some(({ state }: any) => state === 'PENDING'),
    'it waits for a node',
  );

  const host = fixture.takeMachine();
  const agent = await fixture.boot(host, { id: payload.enrolment.id, secret: payload.secret });
  await waitForStatus(agent, /^failed .*stays drained.*without its data/);
  expect(await listNodes(host)).toMatchObject([{ Spec: { Availability: 'drain', Labels: { tier: 'db' } } }]);
  const { nextStep } = await problems.waitFor('JOIN_HELD');
  expect(await problems.runStep(nextStep)).toMatchObject({ code: 0 });

  await waitForStatus(agent, /^joined$/);
  const { ID: nodeId, Spec } = at(await listNodes(host), 0);
  expect(Spec.Availability).toBe('active');
  expect((await fixture.engine.get('/tasks')).filter(({ NodeID }: any) => NodeID === nodeId)).toEqual([]);
  await until(
    async () =>
      (await readHistoryLines(system.graphql, { machines: [nodeId] })).some((line) => /activated/.test(line)),
    'the history has the activation',
  );
});

it('waits for a manager’s agent, and joins no host once the line is revoked', async () => {
  const { manager, perform, waitForStatus, listNodes } = fixture;
  const line = await fixture.createLine();
  const host = fixture.takeMachine();
  await manager.agent.stop();
  const agent = await fixture.boot(host, line);
  await waitForStatus(agent, /^waiting ./);
  await perform('revokeEnrolment', { id: line.id });
  await manager.agent.start();
  await waitForStatus(agent, /^failed the install command was revoked/);
  expect(await listNodes(host)).toEqual([]);
});
