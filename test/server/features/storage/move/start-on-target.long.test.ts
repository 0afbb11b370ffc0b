// A move succeeds only if its service runs on the target in the end.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { callDocker } from '../../../../support/docker.ts';
import { readOperation, startOperation, waitForOperation } from '../../../../support/operations.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine, readVolume, writeVolume } from '../../../../support/volumes.ts';
import { type MoveSwarm, mountVolume, startMoveSwarm } from './fixture.ts';

let swarm: MoveSwarm;
beforeAll(async () => {
  swarm = await startMoveSwarm({ engines: { kind: 'simulated', version: '20.10', speed: 10 } });
});
afterAll(() => swarm?.system.stop());

const startService = (name: string, Condition = 'any') => {
  writeVolume(swarm.source.host, name, { rows: '1' });
  return swarm.startService(name, {
    container: { Mounts: [mountVolume(name)] },
    template: { RestartPolicy: { Condition, Delay: 1e8 } },
  });
};
const rejectTasks = (name: string, count: number): void =>
  swarm.system.machines.world?.rejectNextTasks(name, Array(count).fill('no such device'));

/** Runs `interfere` at a step of the move, while no deadline or monitor time can pass. */
const moveWith = async (service: string, step: string, interfere: () => Promise<unknown>) => {
  const { graphql, withFrozenClock } = swarm.system;
  const id = await withFrozenClock(async () => {
    const { id } = await startOperation(graphql, 'moveService', {
      cluster: swarm.cluster,
      service,
      to: 'n3',
    });
    await until(
      async () =>
        (await readOperation(graphql, id)).steps.some(({ name, detail }: any) => name === step && detail),
      `the move is at the step ${step}`,
    );
    await interfere();
    return id;
  });
  return waitForOperation(graphql, id);
};

it('does not take the old task, which is slow to stop, for the new one', async () => {
  await startService('slow', 'none');
  rejectTasks('slow', 1);
  const release = swarm.system.machines.world?.hold('taskShutdown') ?? expect.fail();
  onTestFinished(release);
  const { failure } = await moveWith('slow', 'await stop', async () => {
    expect(await swarm.listServiceTasks('slow')).toMatchObject([{ Status: { State: 'running' } }]);
    expect(readVolume(swarm.target.host, 'slow')).toBeNull();
    release();
  });
  expect(failure).toMatchObject({
    code: 'NOT_CONVERGED',
    message: expect.stringContaining('no such device'),
  });
});

it.each([
  ['crashes', 'KILL', 'none'],
  ['exits', 'TERM', 'on-failure'],
])('fails if the task %s after a moment, and is not restarted', async (name, signal, condition) => {
  await startService(name, condition);
  const { host } = swarm.target;
  const { failure } = await moveWith(name, 'converge', async () => {
    const container = getSimulatedEngine(host)
      .listContainers()
      .find(({ Names }) => String(Names).startsWith(`/${name}.`));
    await callDocker(host, 'POST', `/containers/${container?.Id}/kill?signal=${signal}`);
    await until(
      async () => (await swarm.listServiceTasks(name)).every(({ Status }) => Status.State !== 'running'),
      'the managers know that the task has ended',
    );
  });
  expect(failure).toMatchObject({
    code: 'NOT_CONVERGED',
    message: expect.stringContaining(`the data of ${name} is on n3 now, but`),
  });
});

it('fails if the service is scaled to 0 while its tasks are rejected', async () => {
  await startService('stopped');
  rejectTasks('stopped', 10_000);
  const { failure } = await moveWith('stopped', 'converge', async () => {
    const { ID, Version, Spec } = await swarm.readService('stopped');
    const spec = { ...Spec, Mode: { Replicated: { Replicas: 0 } } };
    await callDocker(swarm.manager.host, 'POST', `/services/${ID}/update?version=${Version.Index}`, spec);
  });
  expect(failure).toMatchObject({
    code: 'CHANGED_BY_OTHERS',
    message: expect.stringContaining('the data of stopped is on n3 now, but stopped was scaled to 0 before'),
  });
});

it('fails if a deployment with docker drops the pin, and the task starts on the stale copy', async () => {
  const { deploy } = await startService('strayed');
  rejectTasks('strayed', 10_000);
  const setAvailability = async (name: string, Availability: string): Promise<void> => {
    const { ID, Version, Spec } = await callDocker<any>(swarm.manager.host, 'GET', `/nodes/${name}`);
    const path = `/nodes/${ID}/update?version=${Version.Index}`;
    await callDocker(swarm.manager.host, 'POST', path, { ...Spec, Availability });
  };
  const { failure } = await moveWith('strayed', 'converge', async () => {
    for (const name of ['n1', 'n3']) {
      await setAvailability(name, 'pause');
      onTestFinished(() => setAvailability(name, 'active'));
    }
    await until(
      async () => (await swarm.listServiceTasks('strayed')).some(({ Status }) => Status.State === 'pending'),
      'Swarm finds no node',
    );
    rejectTasks('strayed', 0);
    await deploy();
  });
  expect(await swarm.listRunningHostnames('strayed')).toEqual(['n2']);
  expect(failure).toMatchObject({
    code: 'CHANGED_BY_OTHERS',
    message: expect.stringContaining('the data of strayed is on n3 now, but strayed runs on n2'),
  });
});
