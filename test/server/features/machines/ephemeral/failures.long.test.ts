// Ephemeral hosts after something has failed: a removal, a scan of volumes, or the whole cluster.
import { afterEach, beforeEach, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { callDocker, listNodes } from '../../../../support/docker.ts';
import {
  createEphemeralFixture,
  type EphemeralFixture,
  type EphemeralMachine,
  runLeave,
} from '../../../../support/ephemeral-fixture.ts';
import { readHistoryLines } from '../../../../support/node-history.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { createService } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { waitForProblem } from '../../../../support/wait-for-problem.ts';

let system: System;
let fixture: EphemeralFixture;
let secret: string;

const env = { SKEP_AGENT_ALLOW: 'default,services' };

beforeEach(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    agentEnv: () => ({ ...env }),
  });
  fixture = createEphemeralFixture(system, await system.formSwarm());
  ({ secret } = await fixture.createLine());
});
afterEach(async () => {
  await fixture?.stop();
  await system?.stop();
});

const getManager = () => at(system.members, 0);
const failing = (match: string) => ({ match, times: 100_000, kind: 'status', status: 400 }) as const;

const reboot = async (machine: EphemeralMachine): Promise<void> => {
  await machine.agent.stop();
  machine.env.SKEP_AGENT_BOOT_ID = 'next-boot';
  await machine.agent.start();
};

it('finishes a leave that failed after the engine had left, so that the host joins after its next boot', async () => {
  const machine = await fixture.boot(secret);
  const engine = getSimulatedEngine(getManager().host);
  engine.fault(failing('DELETE /nodes/*'));
  expect(await runLeave(machine.agent)).toMatchObject({ code: 1 });
  expect(await callDocker(machine.host, 'GET', '/info')).toMatchObject({
    Swarm: { LocalNodeState: 'inactive' },
  });
  await reboot(machine);
  await system.server.stop();
  engine.clearFaults();
  await system.server.start();

  const nodeId = await fixture.waitUntilJoined(machine.hostId);
  expect(nodeId).not.toBe(machine.nodeId);
  expect(await listNodes(getManager().host)).toHaveLength(2);
});

it('gives up a leave that failed before its drain', async () => {
  const machine = await fixture.boot(secret);
  getSimulatedEngine(getManager().host).fault({ ...failing('POST /nodes/*/update'), times: 1 });
  expect(await runLeave(machine.agent)).toMatchObject({ code: 1 });
  await until(async () => {
    const { operations } = await system.graphql(
      '{ operations(first: 1) { edges { node { action state } } } }',
    );
    return (
      expect(operations.edges).toEqual([{ node: { action: 'removeEphemeralHost', state: 'SUCCEEDED' } }]) ??
      true
    );
  }, 'the retry has ended');
  expect(await fixture.waitUntilJoined(machine.hostId)).toBe(machine.nodeId);
});

it('keeps a host whose scans fail, also after its node is gone', async () => {
  const machine = await fixture.boot(secret);
  getSimulatedEngine(machine.host).fault(failing('GET /volumes'));
  const refusal = { code: 1, output: expect.stringContaining('its volumes are unknown') };
  expect(await runLeave(machine.agent)).toEqual(refusal);
  const sql = `SELECT 1 FROM "Host" WHERE "id" = '${machine.hostId}' AND "volumesReadAt" IS NULL`;
  await until(async () => (await queryDatabase(system.dir, sql)).length > 0, 'that is stored', 90_000);

  await callDocker(getManager().host, 'DELETE', `/nodes/${machine.nodeId}?force=true`);
  await fixture.cut(machine);
  await waitForProblem(system, 'AGENT_SILENT', ({ cause }) => cause.includes('its volumes are unknown'));
});

it('removes the node of a machine that died in its join, and joins the machine when it returns', async () => {
  const host = await system.machines.addHost();
  const engine = getSimulatedEngine(host);
  // The engine joins, but the server learns neither the result nor the new node's id.
  engine.fault({ match: 'POST /swarm/join', times: 1, kind: 'hold' });
  const machine = await fixture.enrol(secret, {}, host);
  const sql = `SELECT 1 FROM "Command" WHERE "kind" = 'JoinSwarm'`;
  await until(
    async () => (await queryDatabase(system.dir, sql)).length > 0,
    'the JoinSwarm command is stored',
    60_000,
  );
  machine.proxy.refuse(true);
  machine.proxy.reset();
  engine.clearFaults();
  // The command may not have reached the agent.
  const manager = getManager().host;
  await callDocker(host, 'POST', '/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${manager.address}:2377`],
    JoinToken: (await callDocker<any>(manager, 'GET', '/swarm')).JoinTokens.Worker,
    Availability: 'drain',
  }).catch(() => undefined);
  await until(async () => JSON.stringify(await listNodes(manager)).includes(host.hostname), 'it is a node');
  await host.cut();

  await fixture.waitUntilRemoved(machine);
  expect(await listNodes(manager)).toHaveLength(1);
  expect((await readHistoryLines(system.graphql, { kinds: ['JOINED'] })).slice(1)).toEqual([
    expect.stringMatching(/^line:\w+ joined .* as a drained worker$/),
  ]);
  await fixture.heal(machine);
  await fixture.waitUntilJoined(machine.hostId);
  expect(await listNodes(manager)).toHaveLength(2);
}, 400_000);

it('removes the node that an engine has left, and the host is ephemeral again after a user joins it', async () => {
  const machine = await fixture.boot(secret);
  const { hostId, host, nodeId } = machine;
  const { warnings } = await fixture.perform('promoteNodes', { nodes: [nodeId], dryRun: true });
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'EPHEMERAL_MANAGER' }));
  await callDocker(host, 'POST', '/swarm/leave');
  await until(
    async () =>
      (await system.graphql(`{ host(id: "${hostId}") { retiredAt engine { id } } }`)).host?.retiredAt,
    'the host is retired',
    120_000,
  );
  expect(await listNodes(getManager().host)).toHaveLength(1);
  expect((await readProblemHistory(system.dir)).filter(({ kind }) => kind === 'NODE_DOWN')).toEqual([]);

  await until(async () => {
    const { state } = await fixture.perform('joinHosts', {
      hosts: [{ host: hostId }],
      restore: true,
      waitSeconds: 120,
    });
    return state === 'SUCCEEDED';
  }, 'a user has joined it');
  await fixture.waitUntilJoined(hostId);
  expect(await runLeave(machine.agent)).toMatchObject({ code: 0 });
});

it('reports the lost host of a pin while another host joins', async () => {
  const pinned = await fixture.boot(secret, { env });
  await createService(getManager().host, { name: 'db' });
  await fixture.perform('pinService', { service: 'db', hosts: [pinned.hostId], waitSeconds: 120 });
  await callDocker(getManager().host, 'DELETE', `/nodes/${pinned.nodeId}?force=true`);
  await waitForProblem(system, 'PIN_HOST_GONE');
  await fixture.boot(secret);
  const events = (await readProblemHistory(system.dir)).filter(({ kind }) => kind === 'PIN_HOST_GONE');
  expect(events.filter(({ change }) => change === 'REMOVED')).toEqual([]);
});

it('still removes the hosts that a rebuild has moved, and keeps a lost manager', async () => {
  const boot = () => fixture.boot(secret, { env });
  const [moved, lostWorker, lostManager] = await Promise.all([boot(), boot(), boot()]);
  const sql = 'SELECT 1 FROM "Host" WHERE "isEphemeral" AND "volumesReadAt" IS NULL';
  await until(async () => (await queryDatabase(system.dir, sql)).length === 0, 'their volumes are known');
  await fixture.perform('promoteNodes', { nodes: [lostManager.nodeId] });
  const lost = [getManager(), lostManager, lostWorker];
  await system.server.stop();
  await Promise.all(lost.map(({ agent, host }) => agent.stop().then(() => host.powerOff())));
  await system.server.start();
  await waitForProblem(system, 'CLUSTER_UNREACHABLE');
  await until(
    async () => (await fixture.readHost(moved.hostId)).status === 'CONNECTED',
    'the worker is back',
  );
  const next = await system.enrol(await system.machines.addHost());
  await fixture.perform('initCluster', { host: next.hostId, name: 'next', advertiseAddr: next.host.address });
  const poweredOff = lost.map(({ host }) => host.hostname);
  const input = { cluster: 'test', into: 'next', confirm: 'test', poweredOff, waitSeconds: 110 };
  expect(await fixture.perform('rebuildCluster', input)).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  expect(await listNodes(next.host)).toHaveLength(2);

  await fixture.cut(moved);
  for (const { hostId } of [lostWorker, moved])
    await until(async () => (await fixture.readHost(hostId)) === null, 'the host is removed', 120_000);
  expect(await listNodes(next.host)).toHaveLength(1);
  expect(await fixture.readHost(lostManager.hostId)).not.toBeNull();

  await fixture.heal(moved);
  await until(async () => (await fixture.readHost(moved.hostId))?.node, 'it joins the new cluster', 120_000);
});
