// What the orchestrator and the scheduler do with a drained node's tasks, and with memory reservations.
import { expect, test } from 'vitest';
import { gracefulCommand } from '../../support/services.ts';
import { describeContract } from './describe-contract.ts';
import { taskSchema } from './engine-schemas.ts';
import { getNodeId, initSwarm, joinSwarm, until, updateNodeSpec } from './swarm-steps.ts';

const oneReplica = { Replicated: { Replicas: 1 } };

const toSpec = (Name: string, template: object, Mode: object = oneReplica) => ({
  Name,
  TaskTemplate: { ContainerSpec: { Image: 'bb:1', Command: gracefulCommand }, ...template },
  Mode,
});

describeContract('scheduler', (lab) => {
  const call = async (method: string, path: string, body?: object) => {
    const { status, text } = await lab.member(1).api.call(method, path, body);
    expect(status, text).toBeLessThan(300);
    return text === '' ? null : JSON.parse(text);
  };
  const listTasks = async (name: string) =>
    taskSchema
      .array()
      .parse(await call('GET', `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [name] }))}`));
  const waitForStatus = (name: string, Status: object) =>
    until(async () => {
      const tasks = (await listTasks(name)).filter(({ DesiredState }) => DesiredState === 'running');
      expect(tasks).toMatchObject([{ Status }]);
    });
  const running = { State: 'running' };
  const lacksMemory = { State: 'pending', Err: expect.stringContaining('insufficient resources on 1 node') };

  /** Returns the template of a task that reserves a share of the worker's memory. */
  const reserve = async (share: number) => {
    const { ID, Description } = await call('GET', `/nodes/${await getNodeId(lab.member(2))}`);
    return {
      Placement: { Constraints: [`node.id==${ID}`] },
      Resources: { Reservations: { MemoryBytes: Math.round(share * Description.Resources.MemoryBytes) } },
    };
  };

  test('creates the replacement with the shutdown of a drained task, and starts it afterwards', async () => {
    const manager = lab.member(1);
    const managerId = await initSwarm(manager);
    const workerId = await joinSwarm(lab.member(2), manager, 'Worker');
    await Promise.all([manager, lab.member(2)].map(({ host }) => host.importImage?.()));
    await updateNodeSpec(manager, managerId, { Availability: 'pause' });
    // This command ignores SIGTERM, so a real engine needs the grace period to stop it.
    const ContainerSpec = { Image: 'bb:1', Command: ['sleep', '1000'], StopGracePeriod: 10e9 };
    await call('POST', '/services/create', toSpec('web', { ContainerSpec }));
    await waitForStatus('web', running);
    await updateNodeSpec(manager, managerId, { Availability: 'active' });

    await lab.whileHolding('taskShutdown', async () => {
      await updateNodeSpec(manager, workerId, { Availability: 'drain' });
      const tasks = await until(async () => {
        const listed = await listTasks('web');
        expect(listed.map(({ DesiredState }) => DesiredState)).toContain('shutdown');
        return listed;
      });
      expect(tasks.map(({ DesiredState }) => DesiredState).sort()).toEqual(['ready', 'shutdown']);
      await until(async () => {
        const states = (await listTasks('web')).map(({ NodeID, Status }) => [NodeID, Status.State]);
        expect(Object.fromEntries(states)).toEqual({ [workerId]: 'running', [managerId]: 'ready' });
      });
    });
    await waitForStatus('web', running);
    expect((await listTasks('web')).map(({ Status }) => Status.State).sort()).toEqual([
      'running',
      'shutdown',
    ]);
    await call('DELETE', '/services/web');
    await updateNodeSpec(manager, workerId, { Availability: 'active' });
  });

  test.each([
    ['replicated', oneReplica],
    ['global', { Global: {} }],
  ])('keeps a %s task pending until another one releases its memory reservation', async (name, mode) => {
    await call('POST', '/services/create', toSpec('hog', await reserve(0.6)));
    await waitForStatus('hog', running);
    await call('POST', '/services/create', toSpec(name, await reserve(0.6), mode));
    await waitForStatus(name, lacksMemory);
    await call('DELETE', '/services/hog');
    await waitForStatus(name, running);
    await call('DELETE', `/services/${name}`);
  });

  test('replaces a task whose reservation changes, even if the new one fits nowhere', async () => {
    const update = async (share: number): Promise<void> => {
      const spec = toSpec('growing', await reserve(share));
      // The updater also writes the service, so the version can be stale.
      await until(async () => {
        const { Version } = await call('GET', '/services/growing');
        await call('POST', `/services/growing/update?version=${Version.Index}`, spec);
      });
    };
    await call('POST', '/services/create', toSpec('growing', await reserve(0.1)));
    await waitForStatus('growing', running);
    await update(2);
    await waitForStatus('growing', {
      State: 'pending',
      Err: 'no suitable node (insufficient resources on 2 nodes)',
    });
    await update(0.2);
    await waitForStatus('growing', running);
  });
});
