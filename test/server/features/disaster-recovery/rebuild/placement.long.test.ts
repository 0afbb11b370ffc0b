// Where a rebuild starts services whose data is on several nodes, after the user has dissolved the old cluster.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { changeNode, listNodes } from '../../../../support/docker.ts';
import { createPerform } from '../../../../support/perform.ts';
import { createService, listTasks } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { readSwarmDefinition } from '../../../../support/swarm-definition.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem } from '../../../../support/wait-for-problem.ts';

describe('the placements of a rebuild, on simulated engines', () => {
  let system: System;
  const getHost = (index: number) => at(system.members, index).host;
  const perform = (mutation: string, input: Record<string, unknown>) =>
    createPerform(system.server.url, system.server.adminKey)(mutation, { waitSeconds: 110, ...input });
  const rebuild = (input: Record<string, unknown>) =>
    perform('rebuildCluster', {
      cluster: 'test',
      into: 'next',
      confirm: 'test',
      poweredOff: [getHost(0).hostname],
      startEmpty: ['nightly'],
      ...input,
    });

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 4,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    });
    await system.formSwarm();
    const manager = getHost(0);
    const nodes = await listNodes(manager);
    const getNodeId = (index: number): string =>
      nodes.find(({ Description }) => Description.Hostname === getHost(index).hostname)?.ID ?? '';
    const create = (name: string, Source: string, replicas: number, constraint = 'node.role==worker') =>
      createService(manager, {
        name,
        replicas,
        container: { Mounts: [{ Type: 'volume', Source, Target: '/data' }] },
        template: { Placement: { Constraints: [constraint] } },
      });
    await changeNode(manager, getNodeId(3), () => ({ Availability: 'pause' }));
    await create('pair', 'pair', 2);
    await create('shards', 'shard{{.Task.Slot}}', 2);
    await create('by-id', 'by-id', 1, `node.id==${getNodeId(1)}`);
    await createService(manager, {
      name: 'failed',
      command: ['sh', '-c', 'exit 1'],
      template: { RestartPolicy: { Condition: 'none' } },
    });
    // A scheduler leaves the count at 1 after a run.
    await createService(manager, {
      name: 'nightly',
      command: ['sh', '-c', 'exit 0'],
      container: { Mounts: [{ Type: 'volume', Source: 'dumps', Target: '/data' }] },
      template: { RestartPolicy: { Condition: 'none' }, Placement: { Constraints: ['node.role==manager'] } },
      labels: { 'swarm.cronjob.enable': 'true' },
    });
    await until(async () => {
      const { services } = await system.graphql('{ services { edges { node { tasks { state } } } } }');
      const states = services.edges.flatMap(({ node }: any) => node.tasks.map(({ state }: any) => state));
      return expect(states.sort()).toEqual(['COMPLETE', 'FAILED', ...Array(5).fill('RUNNING')]) ?? true;
    }, 'the tasks run');
    expect((await perform('pinService', { service: 'by-id' })).failure).toBeNull();
    await perform('setNodeAvailability', { nodes: [getNodeId(3)], availability: 'ACTIVE' });
    await perform('setNodeAvailability', { nodes: [getNodeId(2)], availability: 'PAUSE' });
    // Simulated tasks create no volumes.
    for (const { disk } of system.machines.world?.engines().slice(1, 3) ?? [])
      for (const name of ['pair', 'shard1', 'shard2', 'by-id']) disk.volumes.set(name, { bytes: 1 });
    const { cluster } = await system.graphql('{ cluster(id: "test") { id } }');
    await perform('updateCluster', { cluster: cluster.id, autolock: true });
    await system.server.stop();
    await at(system.members, 0).agent.stop();
    await manager.powerOff();
    await system.server.start();
    await waitForProblem(system, 'CLUSTER_UNREACHABLE');
    const { hostId, host } = await system.enrol(await system.machines.addHost());
    await perform('initCluster', { host: hostId, name: 'next', advertiseAddr: host.address });
    const dissolved = await perform('dissolveCluster', {
      cluster: 'test',
      confirm: 'test',
      override: ['MEMBERS_LEFT_BEHIND'],
      reason: 'lost',
    });
    expect(dissolved).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  });
  afterAll(() => system?.stop());

  const listRemaining = async () =>
    (await listProblems(system)).filter(({ kind }) => kind === 'REBUILD_UNFINISHED');
  const waitForRemaining = (expected: string[]) =>
    until(async () => {
      const remaining = await listRemaining();
      expect(remaining.map(({ what }) => what).sort()).toEqual(expected.toSorted());
      return remaining;
    }, 'the remaining steps are listed');
  const runStep = async (what: string, edit = (command: string) => command) => {
    const command =
      (await listRemaining()).find((problem) => problem.what.includes(what))?.nextStep.command ?? '';
    const result = await createAdminCli(system)(edit(command).replace(/^skep /, ''));
    expect(result, result.err).toMatchObject({ code: 0 });
    return result.out;
  };

  it('refuses replicas that could swap their volumes', async () => {
    expect((await rebuild({})).failure).toMatchObject({
      code: 'LOCAL_DATA',
      message: expect.stringMatching(/^shards has a volume for each replica[^;]*$/),
    });
  });

  it('keeps replicas on their nodes, even a paused one, and runs neither a failed migration nor a scheduled service', async () => {
    const operation = await rebuild({ skip: ['shards'] });
    expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    const manager = getHost(4);
    const { services } = await readSwarmDefinition(manager);
    expect(Object.keys(services).sort()).toEqual(['by-id', 'nightly', 'pair']);
    expect(services['by-id'].TaskTemplate.Placement.Constraints).toContain(
      'node.labels.skep.pin.by-id==true',
    );
    expect(services.nightly.Mode).toEqual({ Replicated: { Replicas: 0 } });
    expect(services.pair.TaskTemplate.Placement.Constraints).toEqual([
      'node.role==worker',
      'node.labels.skep.pin.pair==true',
    ]);
    const hostnames = new Map(
      (await listNodes(manager)).map(({ ID, Description }) => [ID, Description.Hostname]),
    );
    expect((await listTasks(manager)).map(({ NodeID }) => hostnames.get(NodeID ?? '')).sort()).toEqual(
      [1, 1, 2].map((index) => getHost(index).hostname),
    );
  });

  it('creates a skipped service later, on the node that the user names', async () => {
    const { hostname } = getHost(1);
    await waitForRemaining([
      'the service failed is missing in test',
      'the service shards is missing in test',
      'test no longer has autolock',
      `the lost host ${getHost(0).hostname} is still listed`,
      'the lost cluster test-lost is still listed',
    ]);
    await runStep('shards', (command) => command.replace('=NODE', `=${hostname.toUpperCase()}`));
    const { services } = await readSwarmDefinition(getHost(4));
    expect(services.shards.TaskTemplate.Placement.Constraints).toEqual([
      'node.role==worker',
      'node.labels.skep.pin.shards==true',
    ]);
    expect((await readSwarmDefinition(getHost(4))).nodes[hostname].Labels).toHaveProperty(
      ['skep.pin.shards'],
      'true',
    );
  });

  it('ends each remaining step when it is run', async () => {
    await waitForRemaining([
      'the service failed is missing in test',
      'test no longer has autolock',
      `the lost host ${getHost(0).hostname} is still listed`,
      'the lost cluster test-lost is still listed',
    ]);
    expect(await runStep('failed')).toContain('exit 1');
    await runStep('autolock');
    await waitForRemaining([
      'the service failed is missing in test',
      `the lost host ${getHost(0).hostname} is still listed`,
      'the lost cluster test-lost is still listed',
    ]);
    await runStep('lost host');
    await runStep('lost cluster');
    await waitForRemaining([]);
  });
});
