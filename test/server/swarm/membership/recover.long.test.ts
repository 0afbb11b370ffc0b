// Recovery from a permanent loss of quorum. It is refused while the quorum could return, and otherwise
// rebuilds the cluster from one manager.
import type { Client } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { listJournaledCommands } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../../support/audit-log.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { readHistoryLines } from '../../../support/node-history.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { connect, type Subscriber, subscribe } from '../../../support/ws-subscriber.ts';
import { expectRefusal } from '../../refusals/expect-refusal.ts';
import { readCluster, waitForClusterState } from './recovery-steps.ts';

describe(`recoverCluster (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let client: Client;
  let subscriber: Subscriber;
  let tokens: unknown;
  let root: unknown;
  /** Of a cluster of their own, with autolock on. */
  let locked: Member[];
  let lockedCluster: string;

  const host = (member: number): string => at(system.members, member).hostId;
  const name = (member: number): string => at(system.members, member).host.hostname;
  const api = (member: number) => createEngineApi(at(system.members, member).host);
  const input = (member = 0) => ({ cluster, host: host(member), confirm: 'test', waitSeconds: 120 });
  const refused = (code: string, over: Record<string, unknown> = {}) =>
    expectRefusal(system, perform, [], {
      mutation: 'recoverCluster',
      code,
      input: { cluster, host: host(0), confirm: 'test', ...over },
    });

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 4 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3, listenAddr: '0.0.0.0:2378' });
    expect(await perform('rotateCA', { cluster, waitSeconds: 120 })).toMatchObject({ state: 'SUCCEEDED' });
    locked = [
      await system.enrol(await system.machines.addHost()),
      await system.enrol(await system.machines.addHost()),
    ];
    const [first, second] = locked.map(({ hostId }) => hostId);
    const initialized = await perform('initCluster', { host: first, name: 'locked', autolock: true });
    lockedCluster = initialized.clusterId.id;
    await perform('joinHosts', {
      cluster: lockedCluster,
      hosts: [{ host: second }],
      role: 'MANAGER',
      waitSeconds: 120,
    });
    await perform('updateNodeLabels', { cluster, nodes: [name(0)], set: [{ key: 'zone', value: 'a' }] });
    const swarm = await api(0).get('/swarm');
    tokens = swarm.JoinTokens;
    root = swarm.TLSInfo.TrustRoot;
    client = connect(system.server.socketUrl, system.server.adminKey);
    subscriber = subscribe(
      client,
      'subscription { clusterChanged { state operation { action } cluster { id } } }',
    );
  });
  afterAll(async () => {
    await client?.dispose();
    await system?.stop();
  });

  it('is refused on a cluster that works, whatever is overridden', async () => {
    await refused('HAS_QUORUM');
    const forced = await perform('recoverCluster', {
      ...input(),
      override: ['MAJORITY_RECOVERABLE'],
      reason: 'I mean it',
    });
    expect(forced).toMatchObject({ state: 'REFUSED', failure: { code: 'HAS_QUORUM' } });
    expect((await api(0).get('/nodes')).filter((node: any) => node.ManagerStatus)).toHaveLength(3);
  });

  it('needs cluster:force, which no role holds', async () => {
    const { payload } = await perform('createApiKey', { name: 'admin', role: 'ADMIN' });
    const admin = createPerform(system.server.url, payload.key);
    expect(await admin.error('recoverCluster', input())).toMatchObject({ code: 'FORBIDDEN' });
  });

  it('is refused while an election may be running', async () => {
    // The server allows 30 seconds for an election, and they must not run out before the request arrives.
    await system.withFrozenClock(async () => {
      await Promise.all([1, 2].map((member) => at(system.members, member).host.kill9()));
      // Before the engine that is left says so itself, which takes up to 26 seconds.
      await until(async () => {
        const { failure } = await perform('updateNodeLabels', {
          cluster,
          nodes: [name(0)],
          set: [{ key: 'zone', value: 'b' }],
          dryRun: true,
        });
        return (
          failure?.code === 'NO_LEADER' &&
          failure.message.includes(`${name(1)}, ${name(2)} cannot be reached`)
        );
      }, 'a change is refused with the names of who is away');
      await waitForClusterState(system.graphql, cluster, 'NO_LEADER');
      await refused('NO_LEADER');
    });
  });

  it('is refused on a worker, with a wrong name, and while a majority can be restored', async () => {
    await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST', 120_000);
    await refused('NOT_MANAGER', { host: host(3) });
    await refused('NOT_CONFIRMED', { confirm: 'TEST' });
    const guarded = await refused('MAJORITY_RECOVERABLE');
    expect(guarded.guards).toMatchObject([
      { guard: 'MAJORITY_RECOVERABLE', message: expect.stringContaining(`${name(1)}, ${name(2)}`) },
    ]);
    expect(listJournaledCommands(system.members).filter(({ kind }) => kind === 'RecoverSwarm')).toEqual([]);
  });

  it('is refused while autolock is on: the host would lose the swarm', async () => {
    await at(locked, 1).agent.stop();
    await at(locked, 1).host.kill9();
    const { quorum } = await waitForClusterState(system.graphql, lockedCluster, 'QUORUM_LOST', 120_000);
    const { failure } = await refused('AUTOLOCK_ON', {
      cluster: lockedCluster,
      host: at(locked, 0).hostId,
      confirm: 'locked',
    });
    expect(failure.hint).toContain(`Start ${at(locked, 1).host.hostname},`);
    expect((await createEngineApi(at(locked, 0).host).get('/info')).Swarm.LocalNodeState).toBe('active');
    expect(quorum.advice).toContain('Autolock is on');
    expect(quorum.advice).not.toContain('skep cluster recover');
  });

  it('rebuilds the cluster from the chosen manager, keeping the id, the tokens, the CA and the labels', async () => {
    // The lost nodes are Unknown only until their heartbeats time out.
    const { done, seen } = await system.whileHolding('nodeDown', async () => ({
      done: await perform('recoverCluster', {
        ...input(),
        override: ['MAJORITY_RECOVERABLE'],
        reason: 'their disks are gone',
      }),
      seen: await readCluster(system.graphql, cluster),
    }));
    expect(done).toMatchObject({
      state: 'SUCCEEDED',
      impact: { managersBefore: 3, managersAfter: 1, reachableAfter: 1, toleratesAfter: 0 },
    });
    expect(done.warnings).toContainEqual(expect.objectContaining({ code: 'RECOVERY_RESTARTS_TASKS' }));
    expect(Date.parse(done.observedAt)).toBeGreaterThan(
      Date.parse(done.steps.find((step: any) => step.name === 'begin anew').endedAt),
    );
    const nodes = await api(0).nodes();
    expect(nodes[name(0)]).toMatchObject({
      Spec: { Labels: { zone: 'a' } },
      ManagerStatus: { Leader: true, Reachability: 'reachable' },
    });
    for (const member of [1, 2]) {
      expect(nodes[name(member)].Spec.Role).toBe('manager');
      expect(nodes[name(member)].ManagerStatus).toBeUndefined();
    }
    expect(await api(0).get('/swarm')).toMatchObject({
      JoinTokens: tokens,
      TLSInfo: { TrustRoot: root },
      RootRotationInProgress: false,
    });
    expect(listJournaledCommands(system.members).filter(({ kind }) => kind === 'RecoverSwarm')).toHaveLength(
      1,
    );

    expect(seen).toMatchObject({ id: cluster, state: 'AT_RISK', watcher: { stale: false } });
    expect(seen.quorum).toMatchObject({ managers: 1, reachable: 1, tolerates: 0 });
    for (const member of [1, 2]) expect(seen.quorum.advice).toContain(name(member));
    const listed = seen.nodes.edges.map(({ node }: any) => node);
    for (const member of [1, 2])
      expect(listed.find(({ hostname }: any) => hostname === name(member))).toMatchObject({
        role: 'MANAGER',
        observedRole: 'WORKER',
        managerStatus: null,
        status: { state: 'UNKNOWN' },
      });
    expect(subscriber.received.at(-1)).toMatchObject({ state: 'AT_RISK' });
    expect(await readExternalChanges(system.graphql)).toEqual([]);
  });

  it('readmits the old hosts, on the previous port, with the steps in its advice', {
    timeout: 300_000,
  }, async () => {
    const managers = async () => {
      const { nodes } = await readCluster(system.graphql, cluster);
      return nodes.edges.map(({ node }: any) => node).filter(({ role }: any) => role === 'MANAGER');
    };
    for (const member of [1, 2]) {
      const [old] = (await managers()).filter(({ hostname }: any) => hostname === name(member));
      await at(system.members, member).host.start();
      await until(async () => {
        const { quorum } = await readCluster(system.graphql, cluster);
        return quorum.advice.includes(
          `Otherwise let it leave: skep swarm leave --force --host ${name(member)}`,
        );
      }, 'the advice names the next step of the one that is back');
      expect(
        await perform('leaveSwarm', { hosts: [host(member)], force: true, waitSeconds: 120 }),
      ).toMatchObject({
        state: 'SUCCEEDED',
        failure: null,
      });
      expect((await api(member).get('/info')).Swarm.LocalNodeState).toBe('inactive');
      expect((await readCluster(system.graphql, cluster)).quorum.advice).toContain(
        `Join ${name(member)} again as a new node: skep node rm ${old.id}`,
      );
      expect(await perform('removeNodes', { cluster, nodes: [old.id], waitSeconds: 120 })).toMatchObject({
        state: 'SUCCEEDED',
      });
      const joined = await perform('joinHosts', {
        cluster,
        hosts: [{ host: host(member) }],
        role: 'MANAGER',
        waitSeconds: 120,
      });
      expect(joined).toMatchObject({ state: 'SUCCEEDED', impact: { managersAfter: member + 1 } });
    }
    const healthy = await waitForClusterState(system.graphql, cluster, 'HEALTHY');
    expect(healthy.quorum).toMatchObject({ managers: 3, reachable: 3, tolerates: 1, advice: null });
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(listJournaledCommands(system.members).filter(({ kind }) => kind === 'RecoverSwarm')).toHaveLength(
      1,
    );
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });

  it('has the recovery and the return of the old hosts in their history', async () => {
    expect(await readHistoryLines(system.graphql, { machines: [host(0)] })).toEqual([
      `first admin created the swarm with ${name(0)} as its first manager`,
      `first admin added the label zone=a to ${name(0)}`,
      `first admin recovered the swarm with ${name(0)} as its only manager: their disks are gone`,
    ]);
    expect(await readHistoryLines(system.graphql, { machines: [host(1)] })).toEqual([
      `first admin joined ${name(1)} to the swarm as a manager`,
      `first admin made ${name(1)} leave the swarm by force`,
      `first admin removed ${name(1)} from the node list`,
      `first admin joined ${name(1)} to the swarm as a manager`,
    ]);
  });
});
