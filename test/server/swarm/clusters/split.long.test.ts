// Two running swarms with the same id are detected, no change is sent to either, and the hosts of one can
// leave by force.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { groupIntoSides } from '../../../../server/swarm/clusters/health/split-brain.ts';
import { listJournaledCommands } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { expectRefusal } from '../../refusals/expect-refusal.ts';
import { readCluster, waitForClusterState } from '../membership/recovery-steps.ts';

describe('comparing the managers’ views of their raft group', () => {
  const view = (hostId: string, nodeId: string, leader: string, managers: string[]) => ({
    hostId,
    nodeId,
    leader,
    managers,
  });

  it('finds one side when all agree', () => {
    expect(groupIntoSides([view('1', 'a', 'a', ['a', 'b']), view('2', 'b', 'a', ['a', 'b'])])).toHaveLength(
      1,
    );
  });

  it('finds two when they follow different leaders or count different managers', () => {
    const apart = groupIntoSides([view('1', 'a', 'a', ['a']), view('2', 'b', 'b', ['a', 'b', 'c'])]);
    expect(apart.map(({ hosts }) => hosts)).toEqual([['1'], ['2']]);
    const restored = groupIntoSides([view('1', 'a', 'a', ['a']), view('2', 'b', 'a', ['a', 'b', 'c'])]);
    expect(restored).toHaveLength(2);
  });

  it('finds two when two hosts claim to be the same node', () => {
    const twins = groupIntoSides([view('1', 'a', 'a', ['a']), view('2', 'a', 'a', ['a'])]);
    expect(twins.map(({ hosts }) => hosts)).toEqual([['1'], ['2']]);
  });
});

describe(`a split cluster (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;

  const host = (member: number): string => at(system.members, member).hostId;
  const name = (member: number): string => at(system.members, member).host.hostname;
  const api = (member: number) => createEngineApi(at(system.members, member).host);

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 3 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    await waitForClusterState(system.graphql, cluster, 'HEALTHY');
  });
  afterAll(() => system?.stop());

  it('is not reported while a manager is merely disconnected', async () => {
    await at(system.members, 0).host.cut();
    // The others have elected a leader, and the one that is cut off knows that it leads nobody.
    await until(
      async () => (await api(1).nodes())[name(0)].ManagerStatus?.Reachability === 'unreachable',
      'the others go on',
      60_000,
    );
    await until(
      async () => /does not have a leader/.test((await api(0).get('/info')).Swarm.Error),
      'it has no leader',
      60_000,
    );
    expect((await readCluster(system.graphql, cluster)).state).not.toBe('SPLIT');
  });

  it('is reported when the disconnected manager is manually forced into a new cluster', async () => {
    const forced = await api(0).post('/swarm/init', { ListenAddr: '0.0.0.0:2377', ForceNewCluster: true });
    expect(forced.status).toBe(200);
    const split = await waitForClusterState(system.graphql, cluster, 'SPLIT');
    for (const member of [0, 1, 2]) expect(split.quorum.advice).toContain(name(member));
    expect(split.quorum.advice).toMatch(/Keep the two apart until all its hosts have left/);
  });

  it('receives no change from any mutation', async () => {
    const before = listJournaledCommands(system.members).length;
    const split = (mutation: string, input: Record<string, unknown>) =>
      expectRefusal(system, perform, [api(0), api(1)], { mutation, code: 'CLUSTER_SPLIT', input });
    const nodes = [(await api(1).nodes())[name(1)].ID];
    await split('updateNodeLabels', { cluster, nodes, set: [{ key: 'a', value: 'b' }] });
    await split('setNodeAvailability', { cluster, nodes, availability: 'PAUSE' });
    await split('promoteNodes', { cluster, nodes });
    await split('demoteNodes', { cluster, nodes });
    await split('removeNodes', { cluster, nodes });
    await split('rotateJoinToken', { cluster, role: 'WORKER' });
    await split('leaveSwarm', { hosts: [host(1)] });
    await split('recoverCluster', { cluster, host: host(1), confirm: 'test' });
    await split('dissolveCluster', { cluster, confirm: 'test' });
    expect(listJournaledCommands(system.members)).toHaveLength(before);
  });

  it('is still reported after a server restart', async () => {
    await system.server.kill9();
    await system.server.start();
    expect((await readCluster(system.graphql, cluster)).state).toBe('SPLIT');
    await until(async () => {
      const { hosts } = await system.graphql('{ hosts { edges { node { status } } } }');
      return hosts.edges.every(({ node }: any) => node.status === 'CONNECTED');
    }, 'the agents are back');
  });

  it('is resolved when the hosts of one side have left by force', async () => {
    const both = { mutation: 'leaveSwarm', code: 'LAST_MANAGER' };
    await expectRefusal(system, perform, [], { ...both, input: { hosts: [host(0), host(1)], force: true } });
    // Before they meet: a manager begun anew puts the others out of their raft group.
    expect(await perform('leaveSwarm', { hosts: [host(0)], force: true })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await at(system.members, 0).host.heal();
    const one = await waitForClusterState(system.graphql, cluster, 'AT_RISK');
    expect(one.quorum).toMatchObject({ managers: 3, reachable: 2 });
    const nodes = [(await api(1).nodes())[name(0)].ID];
    await until(
      async () => (await api(1).get(`/nodes/${nodes[0]}`)).Status.State === 'down',
      'its old node is Down',
      60_000,
    );
    const demoted = await perform('demoteNodes', { cluster, nodes, reason: 'it left', waitSeconds: 60 });
    expect(demoted).toMatchObject({ state: 'SUCCEEDED' });
  });
});
