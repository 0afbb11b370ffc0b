// Ephemeral machines that die in their join, or before Skep has scanned the volumes of their tasks.
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { callDocker, listNodes, readNode } from '../../../../support/docker.ts';
import {
  createEphemeralFixture,
  type EphemeralFixture,
  type EphemeralMachine,
} from '../../../../support/ephemeral-fixture.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { createService, listTasks, removeServices } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';

let system: System;
let fixture: EphemeralFixture;
let manager: LabHost;
let line: { id: string; secret: string };

beforeEach(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
  fixture = createEphemeralFixture(system, await system.formSwarm());
  manager = at(system.members, 0).host;
  line = await fixture.createLine();
});
afterEach(async () => {
  await fixture?.stop();
  await system?.stop();
});

const waitForNodeId = (hostId: string): Promise<string> =>
  until(async () => (await fixture.readHost(hostId)).node?.id, 'the host has a node', 60_000);

const joinWithDocker = async (host: LabHost): Promise<string> => {
  await callDocker(host, 'POST', '/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: (await callDocker<any>(manager, 'GET', '/swarm')).JoinTokens.Worker,
    Availability: 'drain',
  });
  const id: string = (await callDocker<any>(host, 'GET', '/info')).Swarm.NodeID;
  const query = 'query($id: NodeRef!) { node(ref: $id) { hostname } }';
  await until(async () => (await system.graphql(query, { id })).node?.hostname, 'Skep lists the node');
  return id;
};

/** The server has sent the join, and hears nothing from the agent afterwards. The test joins the engine in its place. */
const silenceInJoin = async (host: LabHost) => {
  getSimulatedEngine(host).fault({ match: 'POST /swarm/join', times: 1, kind: 'hang' });
  const machine = await fixture.enrol(line.secret, {}, host);
  await until(() => getSimulatedEngine(host).faultsLeft() === 0, 'the engine has the request', 60_000);
  machine.proxy.refuse(true);
  machine.proxy.reset();
  return machine;
};

const waitForJoinEntry = (nodeId: string): Promise<any> =>
  until(
    async () => {
      const { nodeHistory } = await system.graphql(
        '{ nodeHistory(first: 100, filter: { kinds: [JOINED] }) { edges { node { nodeId at summary actor { kind name } } } } }',
      );
      return nodeHistory.edges.find(({ node }: any) => node.nodeId === nodeId)?.node;
    },
    'the history has the join',
    60_000,
  );

it('removes a machine that dies as soon as it is active, or while its volumes are read', async () => {
  const Mounts = [{ Type: 'bind', Source: '/proc', Target: '/host/proc', ReadOnly: true }];
  await createService(manager, { name: 'monitor', mode: { Global: {} }, container: { Mounts } });
  const [slowHost, silentHost] = [await system.machines.addHost(), await system.machines.addHost()];
  getSimulatedEngine(slowHost).fault({ match: 'GET /volumes', kind: 'delay', delayMs: 2_000 });
  getSimulatedEngine(silentHost).fault({ match: 'GET /volumes', kind: 'hang', times: 2 });

  const silent = await fixture.enrol(line.secret, {}, silentHost);
  const silentNodeId = await waitForNodeId(silent.hostId);
  await until(() => getSimulatedEngine(silentHost).faultsLeft() < 2, 'its volumes are being read');
  await fixture.cut(silent);
  const slow = await fixture.enrol(line.secret, {}, slowHost);
  const nodeId = await waitForNodeId(slow.hostId);
  await until(async () => (await readNode(manager, nodeId)).Spec.Availability === 'active', 'it is active');
  await fixture.cut(slow);

  await fixture.waitUntilRemoved({ ...slow, nodeId });
  await fixture.waitUntilRemoved({ ...silent, nodeId: silentNodeId });
  expect(await waitForJoinEntry(silentNodeId)).toMatchObject({
    summary: `joined ${silentHost.hostname} to the swarm as a drained worker`,
  });
  expect((await readProblemHistory(system.dir)).filter(({ kind }) => kind === 'NODE_DOWN')).toEqual([]);
});

it('keeps a machine that may have started a task with data, also after Docker has forgotten that task', async () => {
  const boot = () => fixture.boot(line.secret);
  const [named, anonymous, disposable] = await Promise.all([boot(), boot(), boot()]);
  const assign = async ({ nodeId, host }: EphemeralMachine, mount: object, labels = {}): Promise<void> => {
    await createService(manager, {
      name: `on-${host.hostname}`,
      mode: { Global: {} },
      labels,
      container: { Mounts: [{ Type: 'volume', Target: '/data', ...mount }] },
      template: { Placement: { Constraints: [`node.id==${nodeId}`] } },
    });
    const isAssigned = async () => (await listTasks(manager)).some(({ NodeID }) => NodeID === nodeId);
    await until(isAssigned, 'the node has a task');
  };
  await system.whileHolding('nodeDown', async () => {
    for (const { agent, host } of [named, anonymous, disposable])
      await agent.stop().then(() => host.powerOff());
    await assign(named, { Source: 'uploads' });
    await assign(anonymous, {});
    await assign(disposable, { Source: 'cache' }, { 'skep.disposable-volumes': 'true' });
  });
  const sql = 'SELECT 1 FROM "Host" WHERE "isEphemeral" AND "volumesReadAt" IS NULL';
  await until(async () => (await queryDatabase(system.dir, sql)).length === 2, 'two are kept', 60_000);
  await removeServices(manager);
  await fixture.waitUntilRemoved(disposable);
  const dueMs = system.now().getTime() + 90_000;
  await until(() => system.now().getTime() > dueMs, "the line's time has passed again", 120_000);

  for (const { hostId, nodeId, host } of [named, anonymous]) {
    await waitForProblem(
      system,
      'NODE_DOWN',
      ({ what, cause }) => what === `${host.hostname} is down` && cause.includes('its volumes are unknown'),
    );
    const skep = createAdminCli(system);
    expect((await skep('problems')).out).toContain(`skep decommission --forget ${nodeId}`);
    expect(await skep(`decommission --forget ${nodeId}`)).toMatchObject({ code: 0 });
    expect(await fixture.readHost(hostId)).toBeNull();
  }
});

it('lists the join of a machine that died in it as made by the line, at the time when the node appeared', async () => {
  const host = await system.machines.addHost();
  await silenceInJoin(host);
  const nodeId = await joinWithDocker(host);
  const listedAt = system.now().getTime();
  const { CreatedAt } = await callDocker<{ CreatedAt: string }>(manager, 'GET', `/nodes/${nodeId}`);
  await host.cut();

  const entry = await waitForJoinEntry(nodeId);
  expect(entry).toMatchObject({
    actor: { name: `line:${line.id}` },
    summary: `joined ${host.hostname} to the swarm as a drained worker`,
  });
  expect(Date.parse(entry.at)).toBeGreaterThanOrEqual(Date.parse(CreatedAt));
  expect(Date.parse(entry.at)).toBeLessThanOrEqual(listedAt);
  await callDocker(manager, 'DELETE', `/nodes/${nodeId}?force=true`);
  await until(async () => (await readHistoryLines(system.graphql, { kinds: ['REMOVED'] })).length, 'removed');
  expect(await readHistoryLines(system.graphql, { kinds: ['JOINED'] })).toHaveLength(2);
});

it('credits the line with no node of another hostname, and with neither of two that fit', async () => {
  const addHost = () => system.machines.addHost();
  const [host, twin, stranger] = [await addHost(), await addHost(), await addHost()];
  await silenceInJoin(host);
  await twin.rename(host.hostname);
  const nodeIds = [await joinWithDocker(stranger), await joinWithDocker(twin), await joinWithDocker(host)];
  // A removal forces the decision, which would otherwise wait for the end of the join.
  await system.server.stop();
  for (const id of nodeIds) await callDocker(manager, 'DELETE', `/nodes/${id}?force=true`);
  await system.server.start();
  expect(await listNodes(manager)).toHaveLength(1);
  for (const id of nodeIds) expect(await waitForJoinEntry(id)).toMatchObject({ actor: { kind: 'EXTERNAL' } });
});
