// Replacements that begin elsewhere: after a join, after a decommission, with unknown data, and among namesakes.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { createService, listTasks, removeServices } from '../../../../support/services.ts';
import type { Member } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine } from '../../../../support/volumes.ts';
import { type ReplacementFixture, startReplacementFixture } from './fixture.ts';

describe('replaceHost in other situations, on simulated engines', () => {
  let fixture: ReplacementFixture;

  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const operation = await fixture.perform(mutation, input);
    expect(operation.state, JSON.stringify(operation.failure ?? operation.steps)).toBe('SUCCEEDED');
    return operation;
  };
  const findWarning = ({ warnings }: Record<string, any>, code: string): string | undefined =>
    warnings.find((warning: any) => warning.code === code)?.message;
  const label = (node: string, key: string) =>
    succeed('updateNodeLabels', { cluster: fixture.cluster, nodes: [node], set: [{ key, value: 'yes' }] });
  const joinWithDocker = async (
    { host, hostId }: Member,
    afterJoin?: () => Promise<void>,
  ): Promise<string> => {
    const { JoinTokens } = await fixture.engine.get('/swarm');
    const request = {
      ListenAddr: '0.0.0.0:2377',
      RemoteAddrs: [`${fixture.leader.address}:2377`],
      JoinToken: JoinTokens.Worker,
    };
    expect(await createEngineApi(host).post('/swarm/join', request)).toMatchObject({ status: 200 });
    await afterJoin?.();
    return until(async () => {
      const { node } = (
        await fixture.system.graphql(`{ host(id: "${hostId}") { node { id status { state } } } }`)
      ).host;
      return node?.status.state === 'READY' && node.id;
    }, 'the new node is Ready');
  };
  const readSpec = async (hostname: string) => {
    const nodes = await fixture.listNodes(hostname);
    expect(nodes).toHaveLength(1);
    return at(nodes, 0).Spec;
  };

  beforeAll(async () => {
    fixture = await startReplacementFixture(1, { hosts: 8 });
  });
  afterEach(async () => {
    await removeServices(fixture.leader);
    await until(async () => (await listTasks(fixture.leader)).length === 0, 'no task is left');
  });
  afterAll(() => fixture?.system.stop());

  it('reports an empty start after a join with docker, also once the old node is gone', async () => {
    const { problems, createDatabase, swapMachine } = fixture;
    await createDatabase('ledger', 'm2', 'node.hostname==m2');
    const { fresh, input, oldNodeId } = await swapMachine('m2');
    // Skep reads tasks and nodes separately, so it can know a task before its node.
    const manager = getSimulatedEngine(fixture.leader);
    for (const match of ['GET /nodes', 'GET /nodes/*']) manager.fault({ match, kind: 'hold' });
    await joinWithDocker(fresh, async () => {
      await until(async () => {
        const { service } = await fixture.system.graphql(
          '{ service(id: "ledger") { tasks { state nodeId } } }',
        );
        return service.tasks.some(({ state, nodeId }: any) => state === 'RUNNING' && nodeId !== oldNodeId);
      }, 'Skep knows the new task');
      manager.clearFaults();
    });
    expect(await problems.waitFor('DATA_LEFT_BEHIND')).toMatchObject({
      severity: 'ERROR',
      cause: expect.stringContaining('another machine named m2, which lacks the volume ledger'),
    });
    await succeed('replaceHost', input);
    expect(await readSpec('m2')).toMatchObject({ Availability: 'active' });
    await until(
      async () =>
        (await problems.find('DATA_LEFT_BEHIND'))?.nextStep.command === 'skep service scale ledger=0',
      'the step is to restore the data',
    );
    await succeed('acceptDataMove', { cluster: fixture.cluster, service: 'ledger' });
    await problems.waitForNone();
  });

  it('drains a machine that has joined before it gets the label that a database waits for', async () => {
    await label('m3', 'db');
    const serviceId = await fixture.createDatabase('orders', 'm3', 'node.labels.db==yes');
    const { fresh, input } = await fixture.swapMachine('m3');
    const nodeId = await joinWithDocker(fresh);
    expect(findWarning(await succeed('replaceHost', input), 'LOCAL_DATA')).toContain(
      'm3 stays drained: orders would',
    );
    expect(await readSpec('m3')).toMatchObject({ Availability: 'drain', Labels: { db: 'yes' } });
    expect(await fixture.countTasks(serviceId, nodeId)).toBe(0);
    // An activation that accepts nothing is an empty start.
    const activation = { nodes: ['m3'], availability: 'ACTIVE' };
    expect((await fixture.perform('setNodeAvailability', activation)).failure.code).toBe('LOCAL_DATA');
    await succeed('setNodeAvailability', { ...activation, override: ['LOCAL_DATA'], reason: 'test' });
    expect(await fixture.problems.waitFor('DATA_LEFT_BEHIND')).toMatchObject({ severity: 'ERROR' });
  });

  it('pauses such a machine instead if it already runs replicas', async () => {
    await label('m4', 'queue');
    const serviceId = await fixture.createDatabase('queue', 'm4', 'node.labels.queue==yes');
    const { fresh, input } = await fixture.swapMachine('m4');
    const nodeId = await joinWithDocker(fresh);
    await fixture.createDatabase('newer', 'm4', `node.id==${nodeId}`);
    expect(findWarning(await succeed('replaceHost', input), 'LOCAL_DATA')).toContain(
      'm4 stays paused: queue would',
    );
    expect(await readSpec('m4')).toMatchObject({ Availability: 'pause' });
    expect(await fixture.countTasks(serviceId, nodeId)).toBe(0);
  });

  it('finds the labels and the data of a node that was decommissioned', async () => {
    await label('m5', 'files');
    await fixture.createDatabase('files', 'm5', 'node.labels.files==yes');
    const { oldNodeId, input } = await fixture.swapMachine('m5');
    await succeed('decommissionNodes', { nodes: [oldNodeId] });
    expect(findWarning(await succeed('replaceHost', input), 'LOCAL_DATA')).toContain(
      'volume files from the old m5',
    );
    expect(await readSpec('m5')).toMatchObject({ Availability: 'drain', Labels: { files: 'yes' } });
    await succeed('decommissionNodes', { nodes: ['m5'] });
    const join = { hosts: [{ host: 'm5', labels: [{ key: 'files', value: 'yes' }] }] };
    expect((await fixture.perform('joinHosts', join)).failure.code).toBe('LOCAL_DATA');
    await succeed('joinHosts', { ...join, availability: 'DRAIN' });
  });

  it('counts a mount as data if the inventory knows nothing about it', async () => {
    const { input } = await fixture.swapMachine('m6');
    const template = { Placement: { Constraints: ['node.hostname==m6'] } };
    const mount = (Source: string) => ({ Mounts: [{ Type: 'volume', Source, Target: '/data' }] });
    await createService(fixture.leader, { name: 'unseen', template, container: mount('unseen') });
    await createService(fixture.leader, {
      name: 'global',
      template,
      container: mount('global'),
      mode: { Global: {} },
    });
    await createService(fixture.leader, {
      name: 'cache',
      template,
      container: mount('cache'),
      labels: { 'skep.disposable-volumes': 'true' },
    });
    await until(async () => {
      const warning = findWarning(await succeed('replaceHost', { ...input, dryRun: true }), 'LOCAL_DATA');
      return /global may start .* unseen may start/.test(warning ?? '');
    }, 'both services are named');
    expect(findWarning(await succeed('replaceHost', input), 'LOCAL_DATA')).not.toContain('cache');
    expect(await readSpec('m6')).toMatchObject({ Availability: 'drain' });
    const { alternativeStep } = await until(
      () => fixture.problems.find('REPLACEMENT_WITHOUT_DATA', 'm6'),
      'it is a problem',
    );
    expect(alternativeStep?.command).toMatch(
      /^skep node update --availability active m6 --override local-data/,
    );
    expect(await fixture.problems.runStep(alternativeStep ?? expect.fail('no step'))).toMatchObject({
      code: 0,
    });
  });

  it('passes on a pause, names stranded services and lost data, and promotes in a repeat', async () => {
    const nodeId = at(await fixture.listNodes('m7'), 0).ID;
    await fixture.createDatabase('tied', 'm7', `node.id==${nodeId}`);
    await succeed('setNodeAvailability', { nodes: [nodeId], availability: 'PAUSE' });
    const { input } = await fixture.swapMachine('m7');
    const operation = await succeed('replaceHost', input);
    expect(findWarning(operation, 'UNPLACEABLE')).toContain('tied');
    expect(findWarning(operation, 'DATA_STAYS')).toContain('volume tied (tied)');
    expect(await readSpec('m7')).toMatchObject({ Availability: 'pause', Role: 'worker' });
    await succeed('replaceHost', { ...input, role: 'MANAGER' });
    expect(await readSpec('m7')).toMatchObject({ Availability: 'pause', Role: 'manager' });
  });

  it('keeps a drained node a worker for the service that waits for it, and says how to undo its promotion', async () => {
    const { problems, leader, perform, listNodes } = fixture;
    await succeed('setNodeAvailability', { nodes: ['m2'], availability: 'DRAIN' });
    const Constraints = ['node.hostname==m2', 'node.role==worker'];
    await createService(leader, { name: 'waiting', template: { Placement: { Constraints } } });
    await until(
      async () => findWarning(await perform('promoteNodes', { nodes: ['m2'], dryRun: true }), 'UNPLACEABLE'),
      'the promotion warns',
    );
    await succeed('promoteNodes', { nodes: ['m2'] });
    const command = `skep node demote ${at(await listNodes('m2'), 0).ID}`;
    await until(
      async () => (await problems.find('TASKS_MISSING', 'waiting'))?.nextStep.command === command,
      'the step is the demotion',
    );
  });

  it('suggests restoring the data of a service that has moved away from a replaced machine', async () => {
    const { problems, createDatabase, swapMachine, system } = fixture;
    const host = await system.machines.addHost();
    await succeed('joinHosts', { hosts: [{ host: (await system.enrol(host)).hostId }] });
    await label(host.hostname, 'app');
    await createDatabase('app', host.hostname, 'node.labels.app==yes');
    await label('m1', 'app');
    const { input } = await swapMachine(host.hostname);
    await until(() => problems.find('DATA_LEFT_BEHIND', 'app'), 'it has moved');
    await succeed('replaceHost', input);
    expect((await problems.find('DATA_LEFT_BEHIND', 'app'))?.nextStep.text).toContain(
      'restore its data on m1 from a backup',
    );
  });

  it('suggests nothing among machines that had one hostname at the same time', async () => {
    const { system, problems, cluster } = fixture;
    const namesakes: Member[] = [];
    for (let count = 0; count < 2; count += 1) {
      const host = await system.machines.addHost();
      await host.rename('ubuntu');
      namesakes.push(await system.enrol(host));
    }
    await succeed('joinHosts', { cluster, hosts: namesakes.map(({ hostId }) => ({ host: hostId })) });
    await at(namesakes, 0).agent.stop();
    await at(namesakes, 0).host.powerOff();
    await until(() => problems.find('NODE_DOWN', 'ubuntu'), 'it is only down');
    const history = await problems.history();
    expect(
      history.filter(({ kind, subject }) => kind === 'HOST_REPLACED' && subject.name === 'ubuntu'),
    ).toEqual([]);
    for (const command of [
      'host forget ubuntu',
      'host revoke ubuntu',
      'swarm leave --host ubuntu',
      'host replace ubuntu m1',
    ]) {
      const { code, err } = await fixture.skep(command);
      expect(code, command).toBe(2);
      for (const { hostId } of namesakes) expect(err).toContain(hostId);
    }
    expect((await fixture.skep('host forget ubuntu-2')).err).toContain('host ubuntu-2 is still connected');
  });

  it('replaces a machine with one of another hostname', async () => {
    const { system, findMember, listNodes, waitUntilDown } = fixture;
    const old = findMember('m8');
    await label('m8', 'web');
    const nodeId = at(await listNodes('m8'), 0).ID;
    await old.agent.stop();
    await old.host.powerOff();
    const fresh = await system.enrol(await system.machines.addHost());
    await waitUntilDown(nodeId);
    // The host's name could be the hostname of another node.
    await succeed('setNodeAvailability', { nodes: [nodeId], availability: 'PAUSE' });
    const dryRun = await succeed('replaceHost', { hostId: 'm8', replacementId: fresh.hostId, dryRun: true });
    expect(findWarning(dryRun, 'AVAILABILITY_INHERITED')).toContain(
      `--availability active ${fresh.host.hostname}`,
    );
    await succeed('setNodeAvailability', { nodes: [nodeId], availability: 'ACTIVE' });
    await succeed('replaceHost', { hostId: 'm8', replacementId: fresh.hostId });
    expect(await listNodes('m8')).toEqual([]);
    expect(await readSpec(fresh.host.hostname)).toMatchObject({
      Availability: 'active',
      Labels: { web: 'yes' },
    });
    expect((await system.graphql('{ host(id: "m8") { id } }')).host.id).toBe(fresh.hostId);
  });
});
