// What a move refuses before anything stops, and the failures that put everything back.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { postGraphQL } from '../../../../../lab/client.ts';
import {
  readOperation,
  runIntoDeadline,
  startOperation,
  waitForAgents,
  waitForOperation,
} from '../../../../support/operations.ts';
import { createPerform } from '../../../../support/perform.ts';
import { until } from '../../../../support/until.ts';
import {
  archiveCalls,
  getAnonymousVolume,
  getSimulatedEngine,
  readVolume,
  writeVolume,
} from '../../../../support/volumes.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { allActive, type MoveSwarm, mountVolume, startMoveSwarm } from './fixture.ts';

describe('moves that do not happen, on SIMULATED engines', () => {
  const targetEnv = { SKEP_AGENT_ALLOW: 'default,services,volumes' };
  let swarm: MoveSwarm;
  beforeAll(async () => {
    swarm = await startMoveSwarm({
      engines: { kind: 'simulated', version: '20.10', speed: 10 },
      agentEnv: ({ index }) => (index === 3 ? targetEnv : { ...targetEnv }),
    });
  });
  afterAll(() => swarm?.system.stop());

  const startWithVolume = (name: string, fields: Parameters<MoveSwarm['startService']>[1] = {}) => {
    writeVolume(swarm.source.host, name, { rows: '1' });
    return swarm.startService(name, { container: { Mounts: [mountVolume(name)] }, ...fields });
  };
  const expectRefusal = async (name: string, code: string, text: string | RegExp, input = {}) => {
    const { Version } = await swarm.readService(name);
    const { state, failure } = await swarm.move(name, input);
    expect({ state, code: failure?.code }, failure?.message).toEqual({ state: 'REFUSED', code });
    expect(failure.message).toMatch(text);
    expect((await swarm.readService(name)).Version).toEqual(Version);
    return failure;
  };

  it('is only for an owner, or a key with volume:move', async () => {
    const { system, cluster } = swarm;
    await startWithVolume('guarded');
    const performAs = async (input: object) => {
      const admin = createPerform(system.server.url, system.server.adminKey);
      return createPerform(system.server.url, (await admin('createApiKey', { ...input })).payload.key);
    };
    const input = { cluster, service: 'guarded', dryRun: true };
    const admin = await performAs({ name: 'admin', role: 'ADMIN' });
    expect((await admin.error('moveService', input)).code).toBe('FORBIDDEN');
    const mover = await performAs({ name: 'mover', role: 'VIEWER', permissions: ['volume:move'] });
    expect((await mover('moveService', input)).state).toBe('SUCCEEDED');
  });

  it('names volume:move to a team, whose grant cannot have it', async () => {
    const { url, adminKey } = swarm.system.server;
    const team = { name: 'team', grants: [{ role: 'OPERATOR', stacks: ['shop'] }] };
    const { key } = (await createPerform(url, adminKey)('createApiKey', team)).payload;
    const query = `mutation { moveService(input: { cluster: "${swarm.cluster}", service: "shop_db" }) { move { totalBytes } } }`;
    expect((await postGraphQL(url, key, query)).body.errors?.[0]?.extensions).toMatchObject({
      code: 'FORBIDDEN',
      title: expect.stringContaining('the permission volume:move for a whole cluster'),
    });
  });

  it('refuses a service without data, a host folder, driver options and a foreign container', async () => {
    const { source } = swarm;
    await swarm.startService('web', {});
    await expectRefusal('web', 'NOT_MOVABLE', 'has no named volume');
    await swarm.startService('files', {
      container: { Mounts: [{ Type: 'bind', Source: '/tmp', Target: '/data' }] },
    });
    const { hint } = await expectRefusal('files', 'NOT_MOVABLE', 'bind mount /tmp on n2');
    expect(hint).toContain('skep service accept-move files --to n3');
    await startWithVolume('bound');
    writeVolume(source.host, 'bound', {}, { options: { type: 'none', o: 'bind', device: '/tmp' } });
    await expectRefusal('bound', 'NOT_MOVABLE', 'the volume bound, which has driver options');
    await startWithVolume('dumped');
    getSimulatedEngine(source.host).runContainer('dump', { volume: 'dumped', target: '/data' });
    await expectRefusal('dumped', 'NOT_MOVABLE', 'also used by the container dump');
  });

  it('refuses by name what would run again, or has data on several nodes', async () => {
    const { manager, target } = swarm;
    await startWithVolume('db');
    const container = { Mounts: [mountVolume('db')] };
    await swarm.startService('report', { container, labels: { 'skep.kind': 'periodic' } });
    await expectRefusal('db', 'NOT_MOVABLE', 'report would have to move with it, but is periodic');
    const Mounts = [mountVolume('spread')];
    for (const { host } of swarm.system.members) writeVolume(host, 'spread', { rows: '1' });
    await swarm.startService('spread', { container: { Mounts } }, target.host);
    await swarm.perform('scaleService', { services: [{ service: 'spread', replicas: 3 }] });
    await expectRefusal('spread', 'NOT_MOVABLE', 'on several nodes', { to: manager.host.hostname });
  });

  it('refuses a target that a constraint, its volumes, its engine or its agent rule out', async () => {
    const { system, target } = swarm;
    await startWithVolume('tied', { template: { Placement: { Constraints: ['node.hostname!=n3'] } } });
    await expectRefusal('tied', 'NO_TARGET', 'n3 does not meet the constraint node.hostname!=n3 of tied');
    const proposal = await swarm.move('tied', { to: null, dryRun: true });
    expect(proposal.targets.map(({ name }: { name: string }) => name)).toEqual(['tied', 'n2', 'n1']);

    await startWithVolume('twin');
    writeVolume(target.host, 'twin', { other: 'data' });
    await expectRefusal('twin', 'NO_TARGET', 'n3 already has a volume twin');

    await startWithVolume('plain');
    const engine = getSimulatedEngine(target.host);
    engine.setDaemonSetting('userns-remap');
    await expectRefusal('plain', 'NO_TARGET', 'userns-remap').finally(() =>
      engine.setDaemonSetting(undefined),
    );

    const restartAgent = async (allow: string): Promise<void> => {
      await target.agent.stop();
      targetEnv.SKEP_AGENT_ALLOW = allow;
      await target.agent.start();
      await waitForAgents(system.graphql);
    };
    await restartAgent('default,services');
    await until(
      async () => (await swarm.move('plain', { dryRun: true })).failure?.code === 'NOT_ALLOWED',
      'it has reported',
    );
    expect((await expectRefusal('plain', 'NOT_ALLOWED', 'n3')).hint).toContain('--allow volumes');
    await restartAgent('default,services,volumes');

    await swarm.source.agent.stop();
    await until(
      async () => (await swarm.move('plain', { dryRun: true })).failure?.code === 'HOST_OFFLINE',
      'n2 is offline',
    );
    await swarm.source.agent.start();
    await waitForAgents(system.graphql);
  });

  it('warns of an unpinned neighbour with data, and copies no shared storage', async () => {
    const options = { type: 'nfs', o: 'addr=10.0.0.9', device: ':/export' };
    writeVolume(swarm.source.host, 'uploads', {}, { options });
    const VolumeOptions = { DriverConfig: { Name: 'local', Options: options } };
    await startWithVolume('mixed', {
      container: { Mounts: [mountVolume('mixed'), mountVolume('uploads', { VolumeOptions })] },
    });
    await startWithVolume('neighbour');
    await until(async () => {
      const { warnings } = await swarm.move('mixed', { dryRun: true });
      expect(warnings.map(({ code }: { code: string }) => code)).toEqual([
        'MOVE_DOWNTIME',
        'COPY_LOSES_METADATA',
        'LOCAL_DATA',
      ]);
      return expect(warnings[2].message).toContain('skep service pin neighbour') ?? true;
    }, 'the neighbour is named');
    expect((await swarm.move('mixed')).failure).toBeNull();
    expect(readVolume(swarm.target.host, 'mixed')).toEqual({ rows: '1' });
    expect(readVolume(swarm.target.host, 'uploads')).toBeNull();
  });

  const expectPutBack = async (name: string): Promise<void> => {
    expect(await swarm.listRunningHostnames(name)).toEqual(['n2']);
    expect(readVolume(swarm.target.host, name)).toBeNull();
    expect(await swarm.readAvailabilities()).toEqual(allActive);
    expect((await swarm.readService(name)).Spec.TaskTemplate.Placement.Constraints ?? []).toEqual([]);
  };

  it('offers no pin to a service whose only data is in an anonymous volume', async () => {
    await swarm.startService('anon', { container: { Mounts: [mountVolume('', { Target: '/data' })] } });
    writeVolume(swarm.source.host, getAnonymousVolume(swarm.source.host, 'anon'), { rows: '1' });
    const { hint } = await expectRefusal('anon', 'NOT_MOVABLE', 'has data in an anonymous volume at /data');
    expect(hint).not.toContain('skep service pin');
  });

  it('measures an anonymous volume again, however long that takes', async () => {
    const Mounts = [mountVolume('cache'), mountVolume('', { Target: '/dump' })];
    await startWithVolume('cache', { container: { Mounts } });
    const engine = getSimulatedEngine(swarm.source.host);
    const volume = getAnonymousVolume(swarm.source.host, 'cache');
    expect((await swarm.move('cache', { dryRun: true })).failure).toBeNull();

    writeVolume(swarm.source.host, volume, { rows: '1' });
    // The inventory waits three seconds for a measurement, and then uses the previous one.
    engine.fault({ match: 'GET /system/df', kind: 'delay', delayMs: 3_500 });
    onTestFinished(engine.clearFaults);
    await expectRefusal('cache', 'NOT_MOVABLE', 'has data in an anonymous volume at /dump on n2');
    engine.clearFaults();
    const labels = [{ key: 'skep.disposable-volumes', value: '/dump' }];
    await swarm.perform('updateService', { service: 'cache', labels });
    expect((await swarm.move('cache', { dryRun: true })).failure).toBeNull();
  });

  it('puts everything back at the deadline', async () => {
    await startWithVolume('slow');
    const engine = getSimulatedEngine(swarm.target.host);
    engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
    onTestFinished(engine.clearFaults);
    const input = { cluster: swarm.cluster, service: 'slow', to: 'n3', deadlineSeconds: 1 };
    const { failure } = await runIntoDeadline(
      swarm.system,
      'moveService',
      input,
      ({ name }) => name === 'stop',
    );
    expect(failure.code).toBe('MOVE_DEADLINE');
    await expectPutBack('slow');
  });

  it('starts nothing and keeps the copy if a volume is removed from the source', async () => {
    const { system, cluster, source, target } = swarm;
    const volumes = ['pruned_a', 'pruned_b'];
    for (const volume of volumes) writeVolume(source.host, volume, { rows: '1' });
    await swarm.startService('pruned', { container: { Mounts: volumes.map((name) => mountVolume(name)) } });
    const engine = getSimulatedEngine(target.host);
    engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
    onTestFinished(engine.clearFaults);
    const { id } = await startOperation(system.graphql, 'moveService', {
      cluster,
      service: 'pruned',
      to: 'n3',
    });
    await until(() => engine.faultsLeft() === 0, 'the first copy has begun');
    const [copied = '', lost = ''] = readVolume(target.host, 'pruned_a') ? volumes : volumes.toReversed();
    getSimulatedEngine(source.host).disk.volumes.delete(lost);
    engine.clearFaults();

    const { failure } = await waitForOperation(system.graphql, id);
    expect(failure.message).toBe(`pruned stays stopped, because ${lost} was removed from n2 during the move`);
    expect((await swarm.readService('pruned')).Spec.Mode.Replicated.Replicas).toBe(0);
    expect(readVolume(target.host, copied)).toEqual({ rows: '1' });
    expect(await swarm.readAvailabilities()).toEqual(['active', 'active', 'pause']);
    expect(await waitForProblem(system, 'MOVE_UNFINISHED')).toMatchObject({
      severity: 'ERROR',
      nextStep: { command: 'skep service pin pruned --host n2 && skep service scale pruned=1' },
    });

    writeVolume(source.host, lost, { rows: '1' });
    engine.disk.volumes.delete(copied);
    expect((await swarm.perform('pinService', { service: 'pruned', hosts: ['n2'] })).failure).toBeNull();
    await swarm.perform('scaleService', { services: [{ service: 'pruned', replicas: 1 }] });
    await waitForProblemToEnd(system, 'MOVE_UNFINISHED');
    expect(await swarm.listRunningHostnames('pruned')).toEqual(['n2']);
    expect(await swarm.readAvailabilities()).toEqual(allActive);
  });

  it('starts nothing if the copy is removed after the switch', async () => {
    const { system, cluster, manager, source, target } = swarm;
    await startWithVolume('vanished');
    const [engine, managerEngine] = [getSimulatedEngine(target.host), getSimulatedEngine(manager.host)];
    engine.fault({ match: archiveCalls.import, kind: 'hold', when: 'during', times: 1 });
    onTestFinished(engine.clearFaults);
    onTestFinished(managerEngine.clearFaults);
    const { id } = await startOperation(system.graphql, 'moveService', {
      cluster,
      service: 'vanished',
      to: 'n3',
    });
    await until(() => engine.faultsLeft() === 0, 'the copy has begun');
    managerEngine.fault({ match: 'POST /nodes/*/update', kind: 'hold', times: 1 });
    engine.clearFaults();
    await until(() => managerEngine.faultsLeft() === 0, 'the label of the pin is being written');
    engine.disk.volumes.delete('vanished');
    managerEngine.clearFaults();

    const { failure } = await waitForOperation(system.graphql, id);
    expect(failure.message).toBe(
      'vanished stays stopped, because vanished was removed from n3 during the move',
    );
    expect((await swarm.readService('vanished')).Spec.Mode.Replicated.Replicas).toBe(0);
    expect(readVolume(source.host, 'vanished')).toEqual({ rows: '1' });
    expect(await swarm.readAvailabilities()).toEqual(allActive);
    expect((await waitForProblem(system, 'MOVE_UNFINISHED')).cause).toContain('The stale copy on n2');
  });

  it('stays on the target if the service does not start there', async () => {
    const { system, target } = swarm;
    await startWithVolume('broken');
    system.machines.world?.rejectNextTasks('broken', Array(1_000).fill('no such device'));
    const input = { cluster: swarm.cluster, service: 'broken', to: 'n3' };
    const { id } = await startOperation(system.graphql, 'moveService', input);
    const repair = await swarm.perform('updateService', {
      service: 'broken',
      labels: [{ key: 'repaired', value: 'yes' }],
      detach: true,
    });
    expect(repair.state).toBe('SUCCEEDED');
    expect((await readOperation(system.graphql, id)).state).toBe('RUNNING');
    const { failure } = await waitForOperation(system.graphql, id);
    expect(failure.code).toBe('NOT_CONVERGED');
    expect(failure.message).toMatch(/^the data of broken is on n3 now, but /);
    expect(readVolume(target.host, 'broken')).toEqual({ rows: '1' });
    expect(await swarm.readAvailabilities()).toEqual(allActive);
  });
});
