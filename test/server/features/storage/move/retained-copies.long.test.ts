// A move removes a copy only while its source is intact, and keeps Docker from removing either.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { callDocker } from '../../../../support/docker.ts';
import { restartKilledServer } from '../../../../support/kill-at-failpoint.ts';
import { startOperation, waitForOperation } from '../../../../support/operations.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine, readVolume, writeVolume } from '../../../../support/volumes.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';
import { allActive, mountVolume } from './fixture.ts';
import { type PausableSwarm, startPausableSwarm } from './pausable-swarm.ts';

describe('the copies of a move, on SIMULATED engines', () => {
  let swarm: PausableSwarm;
  beforeAll(async () => {
    swarm = await startPausableSwarm({ engines: { kind: 'simulated', version: '20.10', speed: 10 } });
  });
  afterAll(() => swarm?.system.stop());

  const startMove = async (name: string, step: string) => {
    const db = await swarm.startDatabase(name);
    const { id, resume } = await swarm.runUntil(name, step);
    onTestFinished(resume);
    const finish = () => {
      resume();
      return waitForOperation(swarm.system.graphql, id);
    };
    const cancel = async () => {
      await startOperation(swarm.system.graphql, 'cancelOperation', { id, waitSeconds: 60 });
      return finish();
    };
    return { ...db, resume, finish, cancel };
  };
  /** Like `docker container prune`, for the containers of no task. */
  const pruneContainers = async (host: LabHost): Promise<void> => {
    for (const { Id, State } of await callDocker<any[]>(host, 'GET', '/containers/json?all=1'))
      if (State === 'created') await callDocker(host, 'DELETE', `/containers/${Id}`);
  };
  /** A simulated task would start on a dead node that is still Ready. */
  const killSource = async (): Promise<void> => {
    await swarm.source.host.kill9();
    await waitForProblem(swarm.system, 'NODE_DOWN');
  };
  const removeCopies = (volumes: readonly string[]): void => {
    for (const volume of volumes) getSimulatedEngine(swarm.target.host).disk.volumes.delete(volume);
  };
  const expectSettled = async (): Promise<void> => {
    await waitForProblemToEnd(swarm.system, 'MOVE_UNFINISHED');
    await until(
      async () => expect(await swarm.readAvailabilities()).toEqual(allActive) ?? true,
      'all are active',
      60_000,
    );
    await swarm.waitForNoHolders();
  };
  const expectPaused = async (): Promise<void> =>
    expect(await swarm.readAvailabilities()).toEqual(['active', 'active', 'pause']);

  it.each(['move.unused', 'move.pinned'])('keeps a prune from removing a volume at %s', async (step) => {
    const { source, target } = swarm;
    const db = await startMove(step.replace('move.', ''), step);
    for (const { host } of step === 'move.unused' ? [source] : [source, target])
      for (const volume of db.volumes)
        await expect(callDocker(host, 'DELETE', `/volumes/${volume}`)).rejects.toThrow(/volume is in use/);
    expect((await db.finish()).failure).toBeNull();
    await db.expectIntact(target.host);
    await expectSettled();
  });

  it('keeps the copy while the source is dead, and starts the service on it when it is accepted', async () => {
    const { system, source, target } = swarm;
    const db = await startMove('orphan', 'move.copied');
    await killSource();
    onTestFinished(async () => {
      await source.host.start();
      await swarm.waitForHealthySwarm();
      await expectSettled();
    });
    expect((await db.finish()).state).toBe('FAILED');
    expect(await db.readRows(target.host)).not.toBeNull();
    await expectPaused();
    const { cause } = await waitForProblem(system, 'MOVE_UNFINISHED');
    expect(cause).toContain('is complete up to the stop of orphan');

    const accepted = await createAdminCli(system)('service accept-move orphan --to n3');
    expect(accepted.code, accepted.err).toBe(0);
    await db.waitForRow(target.host);
    await db.expectIntact(target.host);
    expect((await swarm.readService('orphan')).Spec.TaskTemplate.Placement.Constraints).toEqual([
      'node.labels.skep.pin.orphan==true',
    ]);
  });

  it('removes the copy when the source is back, and does not accept an outdated one unasked', async () => {
    const { system, source, target } = swarm;
    const db = await startMove('silent', 'move.copied');
    await source.agent.end();
    await db.finish();
    await db.waitForRow(source.host);
    await waitForProblem(system, 'MOVE_UNFINISHED');
    const { failure } = await swarm.perform('acceptDataMove', { service: 'silent', to: 'n3' });
    expect(failure?.code).toBe('IN_USE');
    expect(await db.readRows(target.host)).not.toBeNull();
    await source.agent.start();
    await expectSettled();
    expect(await db.readRows(target.host)).toBeNull();
    await db.expectIntact(source.host);
  });

  const startWithSilentSource = async (name: string) => {
    const db = await startMove(name, 'move.copied');
    await swarm.source.agent.end();
    await db.finish();
    await db.waitForRow(swarm.source.host);
    await swarm.perform('scaleService', { services: [{ service: name, replicas: 0 }] });
    return db;
  };

  it('guards an outdated copy also after Swarm has forgotten the tasks on the source', async () => {
    await startWithSilentSource('forgotten');
    onTestFinished(() => swarm.source.agent.start().then(expectSettled));
    for (const { ID } of await swarm.listServiceTasks('forgotten'))
      swarm.system.machines.world?.forgetTask(ID);
    const input = { service: 'forgotten', to: 'n3', dryRun: true };
    expect((await swarm.perform('acceptDataMove', input)).failure).toMatchObject({
      code: 'LOCAL_DATA',
      message: expect.stringContaining('may lack what forgotten has written on n2 since'),
    });
  });

  it('expects the label of the move only on the volumes that were not replaced by hand', async () => {
    const { source, target } = swarm;
    const [replaced, copied] = (await startWithSilentSource('redone')).volumes;
    removeCopies([replaced]);
    writeVolume(target.host, replaced, readVolume(source.host, replaced) ?? {});
    const input = { service: 'redone', to: 'n3', override: ['LOCAL_DATA'], reason: 'copied again' };
    expect((await swarm.perform('acceptDataMove', input)).failure).toBeNull();
    await source.agent.start();
    await expectSettled();
    writeVolume(target.host, copied, {}, { labels: {} });
    expect((await swarm.perform('removeStaleVolume', { volume: copied })).failure?.message).toContain(
      'is not the volume that the move created',
    );
    expect((await swarm.perform('removeStaleVolume', { volume: replaced })).failure).toBeNull();
  });

  it('names the target whose agent is gone, and does not advise activating it', async () => {
    const { system, target } = swarm;
    writeVolume(target.host, 'resident', { rows: '1' });
    await swarm.startService('resident', { container: { Mounts: [mountVolume('resident')] } }, target.host);
    await until(
      async () => (await system.graphql('{ service(id: "resident") { data { source } } }')).service.data[0],
      'Skep knows the data of resident',
    );
    const db = await startMove('blind', 'move.copied');
    await target.agent.end();
    onTestFinished(() => target.agent.start().then(expectSettled));
    await db.finish();
    expect((await waitForProblem(system, 'MOVE_UNFINISHED')).cause).toContain('the agent of host n3');
    const { problems } = await system.graphql('{ problems { kind alternativeStep { text } } }');
    expect(problems).toContainEqual({
      kind: 'MOVE_UNFINISHED',
      alternativeStep: { text: expect.stringContaining('data stays on n3: ') },
    });

    await swarm.perform('updateService', { service: 'resident', constraints: ['node.hostname==n1'] });
    const { nextStep } = await waitForProblem(system, 'DATA_LEFT_BEHIND', ({ what }) =>
      what.startsWith('resident'),
    );
    expect(nextStep.text).toContain('Bring back the agent and Docker on n3');
  });

  it('removes the copy after a prune of containers, if the source still equals it', async () => {
    const db = await startMove('swept', 'move.copied');
    await pruneContainers(swarm.source.host);
    const { state, targets } = await db.cancel();
    expect(state).toBe('CANCELLED');
    expect(targets.flatMap(({ failure }: any) => failure?.message ?? [])).toEqual([
      'cancelled; the data stays on n2',
    ]);
    expect(await db.readRows(swarm.target.host)).toBeNull();
    await db.waitForRow(swarm.source.host);
    await expectSettled();
  });

  it('offers the complete copy if the source was pruned', async () => {
    const { system, source, target } = swarm;
    const db = await startMove('wiped', 'move.copied');
    await pruneContainers(source.host);
    for (const volume of db.volumes) getSimulatedEngine(source.host).disk.volumes.delete(volume);
    const rows = (await db.readRows(target.host)) ?? [];
    expect((await db.cancel()).failure.message).toMatch(/^wiped stays stopped/);
    const { nextStep } = await waitForProblem(system, 'MOVE_UNFINISHED');
    expect(nextStep?.command).toBe('skep service accept-move wiped --to n3');
    const accepted = await createAdminCli(system)('service accept-move wiped --to n3');
    expect(accepted.code, accepted.err).toBe(0);
    await db.waitForRow(target.host);
    expect((await db.readRows(target.host))?.slice(0, rows.length)).toEqual(rows);
    await expectSettled();
  });

  it.each([
    ['before', 'move.unused'],
    ['after', 'move.copied'],
  ])(
    'starts nothing on a volume that was replaced with an empty one %s it was copied',
    async (name, step) => {
      const { system, source, target } = swarm;
      const db = await startMove(name, step);
      await pruneContainers(source.host);
      const [data] = db.volumes;
      const files = readVolume(source.host, data) ?? {};
      getSimulatedEngine(source.host).disk.volumes.delete(data);
      writeVolume(source.host, data, {});
      // The restarted server would copy the empty volume over the complete copy.
      await system.server.kill9();
      db.resume();
      await restartKilledServer(system);
      expect((await db.finish()).failure.message).toMatch(`${name} stays stopped`);
      expect((await swarm.readService(name)).Spec.Mode.Replicated.Replicas).toBe(0);
      if (name === 'after') expect(readVolume(target.host, data)).toEqual(files);
      await expectPaused();

      writeVolume(source.host, data, files);
      removeCopies(db.volumes);
      await swarm.perform('scaleService', { services: [{ service: name, replicas: 1 }] });
      await expectSettled();
    },
  );

  it('starts nothing after a cancellation if the source was replaced with an empty volume', async () => {
    const { source } = swarm;
    const db = await startMove('emptied', 'move.unused');
    await pruneContainers(source.host);
    const [data] = db.volumes;
    const files = readVolume(source.host, data) ?? {};
    getSimulatedEngine(source.host).disk.volumes.delete(data);
    writeVolume(source.host, data, {});
    expect((await db.cancel()).failure.message).toMatch(/^emptied stays stopped/);
    expect((await swarm.readService('emptied')).Spec.Mode.Replicated.Replicas).toBe(0);

    writeVolume(source.host, data, files);
    removeCopies(db.volumes);
    await swarm.perform('scaleService', { services: [{ service: 'emptied', replicas: 1 }] });
    await expectSettled();
  });

  it('does not switch if a container has used the source since it was copied', async () => {
    const { system, source, target } = swarm;
    const db = await startMove('touched', 'move.copied');
    getSimulatedEngine(source.host).runContainer('restore', { volume: db.volumes[0], target: '/data' });
    expect((await db.finish()).failure).toMatchObject({
      code: 'IN_USE',
      message: expect.stringContaining('restore used the data'),
    });
    await db.waitForRow(source.host);
    await waitForProblem(system, 'MOVE_UNFINISHED', ({ cause }) => cause.includes('may have been changed'));
    expect(await db.readRows(target.host)).not.toBeNull();
    removeCopies(db.volumes);
    await expectSettled();
  });

  it('keeps an unfinished copy that a container has used', async () => {
    const { system, source, target } = swarm;
    const db = await startMove('used', 'move.copied');
    getSimulatedEngine(target.host).runContainer('inspector', { volume: db.volumes[0], target: '/data' });
    expect((await db.finish()).failure.code).toBe('COPY_DAMAGED');
    await db.waitForRow(source.host);
    await waitForProblem(system, 'MOVE_UNFINISHED', ({ cause }) => cause.includes('Skep keeps it'));
    expect(await db.readRows(target.host)).not.toBeNull();
    await expectPaused();
    removeCopies(db.volumes);
    await expectSettled();
  });

  it('guards the acceptance of a copy that was not verified', async () => {
    const { source } = swarm;
    const db = await startMove('half', 'move.volumeCopied');
    await killSource();
    await db.finish();
    const [absent = ''] = db.volumes.filter((volume) => readVolume(swarm.target.host, volume) === null);
    writeVolume(swarm.target.host, absent, { a: 'first' });
    const { failure } = await swarm.perform('acceptDataMove', { service: 'half', to: 'n3' });
    expect(failure).toMatchObject({
      code: 'LOCAL_DATA',
      message: expect.stringContaining('may be incomplete'),
    });
    removeCopies([absent]);
    await source.host.start();
    await swarm.waitForHealthySwarm();
    await expectSettled();
    await db.waitForRow(source.host);
    await db.expectIntact(source.host);
  });

  it('starts no task on a third node if the stack file has the pin', async () => {
    const { system, source } = swarm;
    const db = await swarm.startDatabase('filed');
    expect((await swarm.perform('pinService', { service: 'filed' })).failure).toBeNull();
    const { id, resume } = await swarm.runUntil('filed', 'move.volumeCopied');
    onTestFinished(resume);
    await db.deployPinned();
    const isWaiting = async (): Promise<boolean> =>
      (await swarm.listServiceTasks('filed')).some(({ Status }) => Status.State === 'pending');
    await until(isWaiting, 'Swarm finds no node');
    resume();
    expect((await waitForOperation(system.graphql, id)).failure.code).toBe('CHANGED_BY_OTHERS');
    await db.waitForRow(source.host);
    expect((await db.listAcknowledged()).filter(({ hostname }) => hostname !== 'n2')).toEqual([]);
    await expectSettled();
  });

  it('keeps and reports what a task wrote on a third node', async () => {
    const { system, manager, source } = swarm;
    const db = await startMove('stray', 'move.volumeCopied');
    await db.deploy();
    await db.waitForRow(manager.host);
    const { warnings } = await db.finish();
    expect(warnings.map(({ code }: { code: string }) => code)).toContain('STRAY_TASK');
    await db.waitForRow(source.host);
    await db.expectIntact(source.host);
    const strayRows = (await db.listAcknowledged()).filter(({ hostname }) => hostname === 'n1');
    expect(await db.readRows(manager.host)).toEqual(strayRows.map(({ row }) => row));
    expect((await waitForProblem(system, 'STRAY_DATA')).what).toBe('stray ran on n1 without its data');
  });
});
