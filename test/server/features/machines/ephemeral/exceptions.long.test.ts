// When Skep keeps an ephemeral host that has vanished, and when a removed one may not return.
import { afterEach, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker, readNode } from '../../../../support/docker.ts';
import {
  createEphemeralFixture,
  type EphemeralFixture,
  type EphemeralMachine,
  runLeave,
} from '../../../../support/ephemeral-fixture.ts';
import { createService } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { writeVolume } from '../../../../support/volumes.ts';
import { listProblems, waitForProblem } from '../../../../support/wait-for-problem.ts';

describe('the exceptions for ephemeral hosts', () => {
  let system: System;
  let fixture: EphemeralFixture;
  let cluster: string;

  const start = async (hosts: number, managers: number): Promise<void> => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts });
    cluster = await system.formSwarm({ managers });
    fixture = createEphemeralFixture(system, cluster);
  };
  afterEach(async () => {
    await fixture?.stop();
    await system?.stop();
  });

  const waitForKept = ({ host }: EphemeralMachine, reason: string) =>
    waitForProblem(
      system,
      'NODE_DOWN',
      ({ what, cause }) => what === `${host.hostname} is down` && cause.includes(reason),
    );
  const waitUntilDown = ({ nodeId }: EphemeralMachine) =>
    until(async () => {
      const { node } = await system.graphql('query($id: NodeRef!) { node(ref: $id) { status { state } } }', {
        id: nodeId,
      });
      return node.status.state === 'DOWN';
    }, 'Skep sees that the node is Down');
  /** Waits until the server's clock is well beyond the minute of the lines. */
  const passRemovalTime = async (): Promise<void> => {
    const dueMs = system.now().getTime() + 90_000;
    await until(() => system.now().getTime() > dueMs, 'the time has passed', 120_000);
  };
  const leave = async (machine: EphemeralMachine): Promise<void> => {
    expect(await runLeave(machine.agent)).toMatchObject({ code: 0 });
    await machine.agent.stop();
    machine.env.SKEP_AGENT_BOOT_ID = `after-${machine.env.SKEP_AGENT_BOOT_ID}`;
  };

  it('keeps a manager and a host with unknown volumes, and removes one that never joined', async () => {
    await start(2, 2);
    const { secret } = await fixture.createLine();
    const [manager, unknown, outsider] = await Promise.all([
      fixture.boot(secret),
      fixture.boot(secret, { env: { SKEP_AGENT_ALLOW: 'reads,membership,probes' } }),
      fixture.enrol(secret, { env: { SKEP_AGENT_ALLOW: 'reads' } }),
    ]);
    expect(await fixture.perform('promoteNodes', { cluster, nodes: [manager.nodeId] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect((await runLeave(manager.agent)).output).toContain('because it is a manager');
    await Promise.all([manager, unknown].map(fixture.cut));
    await waitForKept(manager, 'it is a manager');
    await waitForKept(unknown, 'its volumes are unknown');
    await outsider.agent.stop();
    await fixture.waitUntilRemoved(outsider);
    await passRemovalTime();
    for (const { hostId, nodeId } of [manager, unknown])
      expect(await fixture.readHost(hostId)).toMatchObject({ node: { id: nodeId } });
    expect((await listProblems(system)).map(({ kind }) => kind)).not.toContain('EPHEMERAL_REMOVAL_PAUSED');
  });

  it('keeps a host with data whose later node was removed, while the node of its line is still listed', async () => {
    await start(1, 1);
    const host = await system.machines.addHost();
    writeVolume(host, 'uploads', { 'a.txt': 'the only copy' });
    const machine = await fixture.boot((await fixture.createLine()).secret, {}, host);
    const succeed = async (mutation: string, input: object) =>
      expect(await fixture.perform(mutation, { ...input, waitSeconds: 120 })).toMatchObject({
        state: 'SUCCEEDED',
      });
    await succeed('leaveSwarm', { hosts: [machine.hostId] });
    await succeed('joinHosts', { cluster, hosts: [{ host: machine.hostId }] });
    await succeed('decommissionNodes', {
      cluster,
      nodes: [(await fixture.readHost(machine.hostId)).node.id],
    });
    expect(await runLeave(machine.agent)).toEqual({
      code: 1,
      output: expect.stringContaining('because it has data: volume uploads'),
    });
  });

  it('keeps a pinned host and a node in maintenance', async () => {
    await start(1, 1);
    const { secret } = await fixture.createLine();
    const [pinned, maintained] = await Promise.all([fixture.boot(secret), fixture.boot(secret)]);
    await createService(at(system.members, 0).host, { name: 'db' });
    expect(
      await fixture.perform('pinService', {
        cluster,
        service: 'db',
        hosts: [pinned.hostId],
        waitSeconds: 120,
      }),
    ).toMatchObject({ state: 'SUCCEEDED' });
    const maintenance = { cluster, nodes: [maintained.nodeId], proceed: 'GO_AHEAD', waitSeconds: 0 };
    await fixture.perform('rollMaintenance', maintenance);
    await until(
      async () => (await fixture.readHost(maintained.hostId)).node.availability === 'DRAIN',
      'drained',
    );
    expect((await runLeave(maintained.agent)).output).toContain('because it is part of a maintenance');
    await Promise.all([pinned, maintained].map(fixture.cut));
    await waitForKept(pinned, 'db is pinned to it');
    await passRemovalTime();
    for (const { hostId, nodeId } of [pinned, maintained])
      expect(await fixture.readHost(hostId)).toMatchObject({ node: { id: nodeId } });
  });

  it('counts no time while the server is down or the cluster cannot be read', async () => {
    await start(1, 1);
    const machine = await fixture.boot((await fixture.createLine()).secret);
    await system.server.stop();
    await fixture.cut(machine);
    await passRemovalTime();
    await system.server.start();
    await waitUntilDown(machine);
    await at(system.members, 0).host.stop();
    await passRemovalTime();
    const readableAt = system.now();
    await at(system.members, 0).host.start();
    await fixture.waitUntilRemoved(machine);
    const { removedHosts } = await system.graphql('{ removedHosts { removedAt } }');
    expect(Date.parse(removedHosts[0].removedAt) - readableAt.getTime()).toBeGreaterThan(20_000);
  });

  it('waits and reports if most hosts of a line vanish with one that is not ephemeral', async () => {
    await start(2, 1);
    const { secret } = await fixture.createLine();
    const [first, second] = await Promise.all([
      fixture.boot(secret),
      fixture.boot(secret),
      fixture.boot(secret),
    ]);
    const permanent = at(system.members, 1);
    await Promise.all([
      fixture.cut(first),
      fixture.cut(second),
      permanent.agent.stop(),
      permanent.host.cut(),
    ]);
    await waitForProblem(system, 'EPHEMERAL_REMOVAL_PAUSED', ({ what }) =>
      what.startsWith('2 ephemeral hosts'),
    );
    await passRemovalTime();
    expect(await fixture.readHost(first.hostId)).not.toBeNull();
    expect((await listProblems(system)).filter(({ kind }) => kind === 'NODE_DOWN')).toHaveLength(1);
    await permanent.host.heal();
    await permanent.agent.start();
    await Promise.all([first, second].map(fixture.waitUntilRemoved));
  });

  it('reports an agent that is silent while its node runs', async () => {
    await start(1, 1);
    const machine = await fixture.boot((await fixture.createLine()).secret);
    await machine.agent.stop();
    await waitForProblem(system, 'AGENT_SILENT');
    expect(await readNode(at(system.members, 0).host, machine.nodeId)).toMatchObject({
      Status: { State: 'ready' },
    });
  });

  it('keeps a drain, and a decommission, across removals', async () => {
    await start(1, 1);
    const { secret } = await fixture.createLine();
    const [drained, takenOut] = await Promise.all([fixture.boot(secret), fixture.boot(secret)]);
    await fixture.perform('setNodeAvailability', { cluster, nodes: [drained.nodeId], availability: 'DRAIN' });
    await fixture.perform('decommissionNodes', { cluster, nodes: [takenOut.nodeId], waitSeconds: 120 });
    await leave(takenOut);
    await takenOut.agent.start();
    for (const _ of ['first', 'second']) {
      await leave(drained);
      await drained.agent.start();
      await fixture.waitUntilJoined(drained.hostId, 'drain');
    }
    expect(await fixture.readHost(takenOut.hostId)).toMatchObject({ status: 'CONNECTED', node: null });
    expect(await callDocker(takenOut.host, 'GET', '/info')).toMatchObject({
      Swarm: { LocalNodeState: 'inactive' },
    });
  });

  it('admits a returning host only with a free use, and not after a revocation', async () => {
    await start(1, 1);
    const skep = createAdminCli(system);
    const { id, secret } = await fixture.createLine(1);
    const first = await fixture.boot(secret);
    await leave(first);
    const second = await fixture.boot(secret);
    await first.agent.start();
    await fixture.waitForRefusal(first, 'waits for a free use');
    await leave(second);
    await fixture.waitUntilJoined(first.hostId);

    expect((await skep('host ls --removed')).out).toContain(second.hostId);
    expect(await skep(`host revoke ${second.host.hostname}`)).toMatchObject({ code: 0 });
    await leave(first);
    await second.agent.start();
    await fixture.waitForRefusal(second, 'the host is unknown or revoked');
    await fixture.perform('revokeEnrolment', { id });
    await first.agent.start();
    await fixture.waitForRefusal(first, 'its install command is unknown or revoked');
    expect((await system.graphql('{ hosts { totalCount } }')).hosts.totalCount).toBe(1);
  });

  it('does not wait for a server that is absent', async () => {
    await start(1, 1);
    const machine = await fixture.boot((await fixture.createLine()).secret);
    expect(await runLeave(machine.agent, '--deadline', 'soon')).toMatchObject({ code: 2 });
    machine.proxy.freeze(true);
    expect(await runLeave(machine.agent, '--deadline', '60m')).toEqual({
      code: 1,
      output: expect.stringContaining('The server does not answer'),
    });
  });
});
