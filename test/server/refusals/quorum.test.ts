// Tests the changes that endanger the quorum on four real managers: with one of them killed, then without a
// leader.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createEngineApi, type EngineApi, waitForStepDown } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { expectRefusal } from './expect-refusal.ts';

describe(`quorum (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let leader: EngineApi;
  let apis: EngineApi[];
  let first: Member;
  let second: Member;
  let third: Member;
  let dead: Member;

  const names = (...members: Member[]): string[] => members.map(({ host }) => host.hostname);
  const refused = (mutation: string, code: string, input: Record<string, unknown>) =>
    expectRefusal(system, perform, apis, { mutation, code, input });
  const demote = (code: string, ...members: Member[]) =>
    refused('demoteNodes', code, { nodes: names(...members) });
  const leave = (code: string, ...members: Member[]) =>
    refused('leaveSwarm', code, { hosts: members.map(({ hostId }) => hostId) });
  const trips = ({ guards }: Record<string, any>) => guards.map(({ guard }: { guard: string }) => guard);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 4 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 4 });
    const [a, b, c, d] = system.members;
    if (!a || !b || !c || !d) throw new Error('four hosts are needed');
    [first, second, third, dead] = [a, b, c, d];
    leader = createEngineApi(first.host);
    apis = [first, second, third].map(({ host }) => createEngineApi(host));
  });
  afterAll(() => system?.stop());

  it('refuses a demotion or leave that removes fault tolerance, unless overridden', async () => {
    const demotion = await demote('NO_FAULT_TOLERANCE', second, third);
    expect(trips(demotion)).toEqual(['NO_FAULT_TOLERANCE']);
    expect(demotion.impact).toMatchObject({ toleratesBefore: 1, toleratesAfter: 0 });
    expect(trips(await leave('NO_FAULT_TOLERANCE', second, third))).toEqual(['NO_FAULT_TOLERANCE']);
  });

  it('no manager may be demoted or leave when none would be left', async () => {
    await demote('LAST_MANAGER', first, second, third, dead);
    await leave('LAST_MANAGER', first, second, third, dead);
  });

  it('refuses to remove a reachable manager while another is dead', async () => {
    await dead.host.kill9();
    await until(async () => {
      const nodes = await leader.nodes();
      const { nodes: observedNodes } = await system.graphql(
        '{ nodes(filter: { reachability: [UNREACHABLE] }) { totalCount } }',
      );
      return (
        nodes[dead.host.hostname].ManagerStatus.Reachability === 'unreachable' &&
        observedNodes.totalCount === 1
      );
    }, 'the managers have noticed');
    const demotion = await demote('UNREACHABLE_MANAGER', second);
    expect(trips(demotion)).toEqual(['UNREACHABLE_MANAGER']);
    expect(demotion.failure.message).toContain(dead.host.hostname);
    await leave('UNREACHABLE_MANAGER', second);
  });

  it('a manager is not taken into maintenance while another is dead', async () => {
    const { guards } = await refused('rollMaintenance', 'NO_FAULT_TOLERANCE', {
      cluster,
      nodes: names(second),
    });
    expect(guards).toMatchObject([{ message: expect.stringContaining(dead.host.hostname) }]);
  });

  it('no override allows losing the quorum', async () => {
    const input = {
      nodes: names(second, third),
      override: ['UNREACHABLE_MANAGER', 'NO_FAULT_TOLERANCE'],
      reason: 'I mean it',
    };
    const done = await perform('demoteNodes', input);
    expect(done).toMatchObject({ state: 'REFUSED', failure: { code: 'WOULD_LOSE_QUORUM' } });
    await demote('WOULD_LOSE_QUORUM', second, third);
    await leave('WOULD_LOSE_QUORUM', second, third);
  });

  it('refuses to remove the dead manager before it is demoted, and demotes it without triggering a guard', async () => {
    await refused('removeNodes', 'NODE_IS_MANAGER', { nodes: names(dead), force: true });
    const done = await perform('demoteNodes', { nodes: names(dead), reason: 'it is dead' });
    expect(done).toMatchObject({ state: 'SUCCEEDED', guards: [] });
    expect(done.impact).toMatchObject({ managersAfter: 3, reachableAfter: 3, toleratesAfter: 1 });
    const nodes = await leader.nodes();
    expect(nodes[dead.host.hostname].ManagerStatus).toBeUndefined();
    expect(Object.values(nodes).filter(({ ManagerStatus }) => ManagerStatus)).toHaveLength(3);
  });

  it('without a leader, refuses every change with NO_LEADER and reports that on the cluster', async () => {
    // After 30 seconds the state would be QUORUM_LOST, and a late poll would miss NO_LEADER.
    const state = await system.withFrozenClock(async () => {
      await Promise.all([second, third].map(({ host }) => host.kill9()));
      return until(
        async () => {
          const response = await system.graphql(
            'query($id: ID!) { cluster(id: $id) { state watcher { stale } } }',
            {
              id: cluster,
            },
          );
          return response.cluster.state === 'NO_LEADER' && response.cluster;
        },
        'the cluster has no leader',
        90_000,
      );
    });
    expect(state.watcher.stale).toBe(true);
    await waitForStepDown(leader);
    for (const [mutation, input] of [
      ['updateNodeLabels', { nodes: names(first), set: [{ key: 'a' }] }],
      ['promoteNodes', { nodes: names(dead) }],
      ['rotateJoinToken', { cluster, role: 'WORKER' }],
    ] as const) {
      const done = await refused(mutation, 'NO_LEADER', input);
      expect(done.failure.retryable).toBe(true);
    }
  });
});
