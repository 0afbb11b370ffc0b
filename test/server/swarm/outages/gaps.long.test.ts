// Tests planned departures, the causes of outages, and the gaps that a stopped server or manager leaves.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { queryDatabase } from '../../../support/database.ts';
import { callDocker, readNode } from '../../../support/docker.ts';
import { engines, enginesInRealTime } from '../../../support/engines.ts';
import { createFaultProxy, type FaultProxy } from '../../../support/fault-proxy.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../../support/operations.ts';
import { createRandom } from '../../../support/random.ts';
import { createAdminCli } from '../../../support/skep.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { startReceiver } from '../../features/monitoring/webhooks/receiver.ts';
import { type OutageLab, startOutageLab, toMs } from './outage-lab.ts';

describe('outages and gaps of a cluster with one manager', () => {
  let lab: OutageLab;

  const waitUntilDockerSays = (nodeId: string, state: string): Promise<boolean> =>
    until(
      async () => (await readNode(lab.member(0).host, nodeId)).Status.State === state,
      `Docker lists the node as ${state}`,
    );
  const join = ({ hostId }: Member) => lab.succeed('joinHosts', { hosts: [{ host: hostId }] });
  const restartServer = async (meanwhile: () => Promise<unknown>): Promise<void> => {
    await lab.system.server.kill9();
    await meanwhile();
    await lab.system.server.start();
    await waitForAgents(lab.system.graphql);
  };

  beforeAll(async () => {
    lab = await startOutageLab({
      engines,
      hosts: 3,
      managers: 1,
      processes: 'server',
    });
  });
  afterAll(() => lab?.system.stop());

  it('planned departures, a restart in a maintenance and a stopped agent are no outages', async () => {
    const worker = lab.member(1);
    const leftId = await lab.getNodeId(worker);
    await callDocker(worker.host, 'POST', '/swarm/leave');
    await lab.waitForState(leftId, 'DOWN');
    await join(worker);
    await lab.succeed('decommissionNodes', { nodes: [await lab.getNodeId(worker)] });
    await join(worker);

    const nodeId = await lab.getNodeId(worker);
    const { id } = await startOperation(lab.system.graphql, 'rollMaintenance', {
      nodes: [nodeId],
      proceed: 'RESTART',
    });
    await until(async () => {
      const { operation } = await lab.system.graphql(`{ operation(id: "${id}") { steps { name } } }`);
      return operation.steps.some(({ name }: { name: string }) => name === 'go-ahead');
    }, 'the node is drained');
    await worker.host.stop();
    await lab.waitForState(nodeId, 'DOWN');
    await worker.host.start();
    expect(await waitForOperation(lab.system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });

    // A real outage shows that the server has looked at the nodes since.
    await worker.agent.stop();
    const other = lab.member(2);
    const beforeMs = lab.nowMs();
    await other.host.cut();
    await lab.waitForOutage(other, true, beforeMs);
    await other.host.heal();
    await worker.agent.start();
    await lab.waitForOutage(other, false, beforeMs);
    expect(await lab.listOutages()).toMatchObject([
      { hostId: other.hostId, cause: 'NO_HEARTBEAT', isStartExact: false, isEndExact: true },
    ]);
    expect(await lab.listGaps()).toEqual([]);
  });

  it('a restart that the managers never notice is one, and a machine keeps it after it joins again', async () => {
    const worker = lab.member(2);
    const nodeId = await lab.getNodeId(worker);
    const beforeMs = lab.nowMs();
    await lab.system.whileHolding('nodeDown', async () => {
      await worker.host.stop();
      await until(
        async () =>
          (await lab.system.graphql(`{ host(id: "${worker.hostId}") { engine { id } } }`)).host.engine ===
          null,
        'the agent has noticed',
      );
      await worker.host.start();
      await lab.waitForOutage(worker, false, beforeMs);
    });
    await lab.succeed('decommissionNodes', { nodes: [nodeId] });
    await join(worker);
    for (const machine of [worker.host.hostname, await lab.getNodeId(worker)])
      expect(await lab.listOutages({ machines: [machine] })).toMatchObject([
        {
          nodeId,
          cause: 'ENGINE_DOWN',
          summary: expect.stringMatching(/ was down for [\w ]+: its engine did not respond\.$/),
        },
        { nodeId, cause: 'NO_HEARTBEAT' },
      ]);
  });

  it('a killed server leaves a gap, and an outage that began or ended in one is not exact', async () => {
    const worker = lab.member(2);
    const nodeId = await lab.getNodeId(worker);
    const beforeMs = lab.nowMs();
    let restartedMs = 0;
    await restartServer(async () => {
      await worker.host.stop();
      await waitUntilDockerSays(nodeId, 'down');
      restartedMs = lab.nowMs();
    });
    const gap = await lab.waitForGap('SERVER_DOWN', false, restartedMs);
    expect(gap.summary).toMatch(/^Skep could not see test for [\w ]+: the server was down\./);
    expect(toMs(gap.startedAt)).toBeLessThan(restartedMs - 10_000);
    const outage = await lab.waitForOutage(worker, true, beforeMs);
    expect(outage).toMatchObject({ cause: 'ENGINE_DOWN', isStartExact: false });
    expect(toMs(outage.startedAt)).toBeGreaterThanOrEqual(beforeMs);
    expect(toMs(outage.startedAt)).toBeLessThanOrEqual(restartedMs);

    await restartServer(async () => {
      await worker.host.start();
      await waitUntilDockerSays(nodeId, 'ready');
    });
    expect(await lab.waitForOutage(worker, false, beforeMs)).toMatchObject({
      id: outage.id,
      isEndExact: false,
      summary: expect.stringMatching(/ for about .* It may have begun earlier\. The end is not exact, /),
    });
  });

  it('a manager without its agent is a gap, and an outage only if it has restarted', async () => {
    const manager = lab.member(0);
    const withoutAgent = async (meanwhile: () => Promise<unknown>): Promise<void> => {
      const beforeMs = lab.nowMs();
      await manager.agent.stop();
      await lab.waitForGap('NO_MANAGER', true, beforeMs);
      await meanwhile();
      const returnedMs = lab.nowMs();
      await manager.agent.start();
      await lab.waitForGap('NO_MANAGER', false, returnedMs);
    };
    await withoutAgent(async () => undefined);
    const beforeMs = lab.nowMs();
    await withoutAgent(() => manager.host.powerOff().then(() => manager.host.start()));
    const outage = await lab.waitForOutage(manager, false, beforeMs);
    expect(outage.cause).toBe('HOST_UNREACHABLE');
    expect(toMs(outage.startedAt)).toBeGreaterThanOrEqual(beforeMs);
    expect(await lab.listOutages({ machines: [manager.hostId] })).toEqual([outage]);
  });

  it('they outlive the events, and are deleted 13 months after their end', async () => {
    const [outages, gaps] = [await lab.listOutages(), await lab.listGaps()];
    const setAge = (table: string, id: string | undefined, days: number) =>
      queryDatabase(
        lab.system.dir,
        `UPDATE "${table}" SET "endedAt" = ? WHERE "id" = ? RETURNING "id"`,
        new Date(lab.nowMs() - days * 86_400_000).toISOString(),
        id ?? '',
      );
    await restartServer(async () => {
      await queryDatabase(lab.system.dir, `DELETE FROM "Event" WHERE "topic" = 'NODE' RETURNING "seq"`);
      await setAge('Outage', outages[0]?.id, 398);
      await setAge('Outage', outages[1]?.id, 395);
      await setAge('ObservationGap', gaps[0]?.id, 398);
    });
    await until(
      async () => !(await lab.listGaps()).some(({ id }) => id === gaps[0]?.id),
      'the gap is deleted',
    );
    expect((await lab.listOutages()).map(({ id }) => id)).toEqual(outages.slice(1).map(({ id }) => id));
  });
});

describe('a cluster that has lost two of three machines', () => {
  let lab: OutageLab;

  beforeAll(async () => {
    lab = await startOutageLab({ engines, hosts: 4, managers: 3 });
  });
  afterAll(() => lab?.system.stop());

  it('has their outages until it is dissolved, and none for a forced leave', async () => {
    const lost = [lab.member(1), lab.member(2)];
    const beforeMs = lab.nowMs();
    await Promise.all(lost.map(({ agent }) => agent.end()));
    await Promise.all(lost.map(({ host }) => host.powerOff()));
    for (const member of lost) await lab.waitForOutage(member, true, beforeMs);
    // Outages begin before the loss of quorum is certain, and a forced leave is refused until then.
    await until(
      async () =>
        (await lab.system.graphql(`{ cluster(id: "${lab.cluster}") { state } }`)).cluster.state ===
        'QUORUM_LOST',
      'the cluster has lost quorum',
      120_000,
    );
    await lab.succeed('leaveSwarm', { hosts: [lab.member(3).hostId], force: true });
    await lab.succeed('dissolveCluster', {
      cluster: lab.cluster,
      confirm: 'test',
      override: ['MEMBERS_LEFT_BEHIND'],
      reason: 'they are gone',
    });
    for (const member of lost) await lab.waitForOutage(member, false, beforeMs);
    const ended = { cause: 'HOST_UNREACHABLE', endReason: 'CLUSTER_GONE' };
    expect(await lab.listOutages()).toMatchObject([ended, ended]);
    await lab.waitForGap('NO_QUORUM', false, beforeMs);
  });
});

// The timeout of an agent's connection does not follow a fast clock.
describe.skipIf(engines.kind === 'real')('a cluster whose two followers lose their network', () => {
  /** By hostname. */
  const proxies = new Map<string, FaultProxy>();
  let dir: string;
  let lab: OutageLab;

  beforeAll(async () => {
    dir = mkdtempSync(`${tmpdir()}/skep-`);
    lab = await startOutageLab({
      engines: enginesInRealTime,
      managers: 3,
      resolveAgentUrl: async (agentUrl, { hostname }) => {
        const path = `${dir}/${hostname}.sock`;
        const proxy = await createFaultProxy({ path, server: agentUrl, random: createRandom(1) });
        proxies.set(hostname, proxy);
        return proxy.url;
      },
    });
  });
  afterAll(async () => {
    await Promise.all([...proxies.values()].map((proxy) => proxy.close()));
    await lab?.system.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  it('has a gap and their outages before its state is QUORUM_LOST', { timeout: 180_000 }, async () => {
    const receiver = await startReceiver();
    onTestFinished(receiver.close);
    await lab.succeed('createWebhook', { name: 'pager', url: receiver.url, alarms: ['QUORUM_LOST'] });
    const readState = async (): Promise<string> =>
      (await lab.system.graphql('{ clusters { state } }')).clusters[0].state;
    await until(async () => (await readState()) === 'HEALTHY', 'the cluster is healthy');
    const lost = [lab.member(1), lab.member(2)];
    const beforeMs = lab.nowMs();
    for (const { host } of lost) {
      proxies.get(host.hostname)?.refuse(true);
      proxies.get(host.hostname)?.freeze(true);
    }
    await Promise.all(lost.map(({ host }) => host.cut()));
    const cutMs = lab.nowMs();

    await until(async () => (await readState()) === 'NO_LEADER', 'there is no leader', 60_000);
    const { err } = await createAdminCli(lab.system)('node history --outages');
    expect(err).toContain('Warning: The list may be incomplete');
    const gap = await lab.waitForGap('NO_QUORUM', true, beforeMs);
    // A timer that fires late dates the last ping too late.
    expect(toMs(gap.startedAt)).toBeLessThan(cutMs + 3_000);
    for (const member of lost)
      expect(await lab.waitForOutage(member, true, beforeMs)).toMatchObject({
        cause: 'HOST_UNREACHABLE',
        isStartExact: false,
        summary: expect.stringContaining('It may have begun earlier.'),
      });
    expect(await readState()).toBe('NO_LEADER');
    await until(() => receiver.received.length > 0, 'the alarm is sent', 60_000);
    expect(at(receiver.received, 0).body).toMatchObject({ type: 'quorum.lost', data: { to: 'QUORUM_LOST' } });
  });
});
