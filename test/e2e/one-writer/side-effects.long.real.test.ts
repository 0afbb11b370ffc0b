// A hold leaves no service stopped or on another node that Swarm alone would bring back.
import { describe, expect, it } from 'vitest';
import { disposableLabel } from '../../../server/swarm/nodes/impact/local-data.ts';
import { hasPin, isPinHeld } from '../../../shared/service-pins.ts';
import { at } from '../../support/at.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { waitUntilIdle } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { createService } from '../../support/services.ts';
import { type Member, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { startContainerHistory } from './container-history.ts';
import { forceStartFirst, updateWithDocker } from './faults.ts';
import { pollIntervalMs, waitTimeoutMs } from './lab.ts';

type ServiceOptions = { stopSeconds?: number; restartPolicy?: object };
type Swarm = Awaited<ReturnType<typeof startSwarm>>;

const timeoutMs = 900_000;

const waitFor = <T>(what: string, check: () => Promise<T>) =>
  until(check, what, waitTimeoutMs, pollIntervalMs);

const startSwarm = async (workerCount: number) => {
  const system = await startSystem({ engines, hosts: 1 + workerCount, processes: 'all' });
  const [manager, workers] = [at(system.members, 0), system.members.slice(1)];
  const engine = createEngineApi(manager.host);
  const histories = workers.map(({ host }) => startContainerHistory(host));
  const perform = createPerform(system.server.url, system.server.adminKey);
  const readNode = async ({ host }: Member) => (await engine.nodes())[host.hostname];
  const listTasks = (name: string): Promise<any[]> => engine.get(`/tasks?filters={"service":["${name}"]}`);
  const listRunning = async (name: string): Promise<any[]> =>
    (await listTasks(name)).filter(
      (task) => task.DesiredState === 'running' && task.Status.State === 'running',
    );
  const waitUntilRunning = (name: string, count = 1): Promise<any[]> =>
    waitFor(`${name} runs`, async () => {
      const running = await listRunning(name);
      const states = (await listTasks(name)).map(({ DesiredState, Status }) => [DesiredState, Status]);
      expect(running, JSON.stringify(states)).toHaveLength(count);
      return running;
    });
  const create = async (name: string, home: Member, options: ServiceOptions, labels = {}): Promise<void> => {
    const { stopSeconds = 8, restartPolicy } = options;
    await createService(manager.host, {
      name,
      labels,
      command: ['sh', '-c', `date >> /data/rows; trap 'sleep ${stopSeconds}; exit' TERM; sleep 86400 & wait`],
      container: {
        Mounts: [{ Type: 'volume', Source: name, Target: '/data' }],
        StopGracePeriod: (stopSeconds + 10) * 1e9,
      },
      template: {
        RestartPolicy: restartPolicy,
        Placement: { Constraints: [`node.hostname==${home.host.hostname}`] },
      },
    });
    await waitUntilRunning(name);
  };
  return {
    system,
    manager,
    workers,
    perform,
    readNode,
    listTasks,
    waitUntilRunning,
    createPinned: async (name: string, home: Member, options: ServiceOptions = {}): Promise<void> => {
      await create(name, home, options);
      await waitFor(`${name} is pinned`, async () => hasPin((await engine.get(`/services/${name}`)).Spec));
      await waitUntilIdle(system);
    },
    createControl: (name: string, home: Member, options: ServiceOptions = {}): Promise<void> =>
      create(name, home, options, { [disposableLabel]: 'true' }),
    waitForDown: (member: Member) =>
      waitFor('the node is Down', async () => (await readNode(member)).Status.State === 'down'),
    waitForHold: (member: Member, name: string) =>
      waitFor(`${name} is held`, async () => isPinHeld((await readNode(member)).Spec.Labels, name)),
    listOverlappedServices: async (): Promise<string[]> => {
      const overlaps = (await Promise.all(histories.map((history) => history.listOverlaps()))).flat();
      return [...new Set(overlaps.map(({ service }) => service))].sort();
    },
    stop: async (): Promise<void> => {
      await Promise.all(histories.map((history) => history.stop()));
      await system.stop();
    },
  };
};

const withSwarm = async (workerCount: number, run: (swarm: Swarm) => Promise<void>): Promise<void> => {
  const swarm = await startSwarm(workerCount);
  try {
    const cluster = await swarm.system.formSwarm();
    for (const { host } of swarm.workers) await host.importImage?.();
    await swarm.perform('updateCluster', { cluster, protection: 'FULL' });
    await run(swarm);
  } finally {
    await swarm.stop();
  }
};

/** Freezes the manager's agent until the node is back and Swarm has assigned the replacements to it. */
const causeLateHold = async (swarm: Swarm, home: Member, names: readonly string[]): Promise<void> => {
  const agentPid = swarm.manager.agent.pid();
  process.kill(agentPid, 'SIGSTOP');
  try {
    await home.host.cut();
    await swarm.waitForDown(home);
    await home.host.heal();
    for (const name of names)
      await waitFor(`the replacement of ${name} is assigned`, async () =>
        (await swarm.listTasks(name)).some(({ NodeID, DesiredState }) => NodeID && DesiredState === 'ready'),
      );
  } finally {
    process.kill(agentPid, 'SIGCONT');
  }
  for (const name of names) await swarm.waitForHold(home, name);
};

describe
  .skipIf(engines.kind !== 'real')
  .concurrent(`the side effects of a hold (${enginesLabel})`, { timeout: timeoutMs }, () => {
    it('restarts a service whose attempts a late hold has used up', () =>
      withSwarm(1, async (swarm) => {
        const home = at(swarm.workers, 0);
        for (const MaxAttempts of [1, 3]) {
          // The delay outlasts the return of the node, and the stop outlasts the delay.
          const options = { stopSeconds: 25, restartPolicy: { Condition: 'any', Delay: 20e9, MaxAttempts } };
          await swarm.createPinned(`db-${MaxAttempts}`, home, options);
          await swarm.createControl(`control-${MaxAttempts}`, home, options);
        }
        // The second outage is one too many for control-1, and the third is the last for control-3.
        for (const attempts of [[1, 3], [3], [3]]) {
          const names = attempts.map((count) => `db-${count}`);
          await causeLateHold(swarm, home, names);
          for (const count of attempts) await swarm.waitUntilRunning(`control-${count}`);
          for (const name of names) await swarm.waitUntilRunning(name);
        }
        expect(await swarm.listOverlappedServices()).toEqual(['control-1', 'control-3']);
      }));

    it('brings every service back after a cut of all workers', () =>
      withSwarm(2, async (swarm) => {
        const { manager, workers } = swarm;
        for (const [index, home] of workers.entries()) await swarm.createPinned(`db-${index}`, home);
        await swarm.createControl('control', at(workers, 0));
        const template = { Placement: { Constraints: ['node.role==worker'] } };
        await createService(manager.host, { name: 'web', replicas: 2, template });
        await createService(manager.host, { name: 'monitor', mode: { Global: {} }, template });
        for (const name of ['web', 'monitor']) await swarm.waitUntilRunning(name, 2);

        await Promise.all(workers.map(({ host }) => host.cut()));
        for (const [index, home] of workers.entries()) await swarm.waitForHold(home, `db-${index}`);
        await Promise.all(workers.map(({ host }) => host.heal()));

        for (const name of ['web', 'monitor']) await swarm.waitUntilRunning(name, 2);
        await swarm.waitUntilRunning('control');
        for (const [index, home] of workers.entries())
          expect(await swarm.waitUntilRunning(`db-${index}`)).toMatchObject([
            { NodeID: (await swarm.readNode(home)).ID },
          ]);
        expect((await swarm.listOverlappedServices()).filter((name) => name.startsWith('db-'))).toEqual([]);
      }));

    it('completes the deployments that were made during a hold', () =>
      withSwarm(1, async (swarm) => {
        const home = at(swarm.workers, 0);
        const names = ['by-skep', 'by-docker', 'relabeled'];
        for (const name of names) await swarm.createPinned(name, home);
        await swarm.createControl('control', home);
        await home.host.cut();
        for (const name of names) await swarm.waitForHold(home, name);

        await swarm.perform('updateService', {
          service: 'by-skep',
          setEnv: [{ name: 'VERSION', value: '2' }],
          waitSeconds: 2,
        });
        await updateWithDocker(swarm.manager.host, 'by-docker', (spec) => {
          spec.TaskTemplate.ContainerSpec.Env = ['VERSION=2'];
        });
        // After a write that replaces no task, Swarm gives up a pending task that finds no node.
        await updateWithDocker(swarm.manager.host, 'relabeled', (spec) => {
          spec.Labels = { ...spec.Labels, version: '2' };
        });
        await home.host.heal();

        for (const name of ['control', 'relabeled']) await swarm.waitUntilRunning(name);
        for (const name of ['by-skep', 'by-docker'])
          expect(await swarm.waitUntilRunning(name)).toMatchObject([
            { Spec: { ContainerSpec: { Env: ['VERSION=2'] } } },
          ]);
        await waitUntilIdle(swarm.system);
        expect(await swarm.listOverlappedServices()).toEqual(['control']);
      }));

    it('ends a pending start-first update only with a rollback', () =>
      withSwarm(1, async (swarm) => {
        await swarm.createPinned('db', at(swarm.workers, 0));
        const [old] = await swarm.waitUntilRunning('db');
        await updateWithDocker(swarm.manager.host, 'db', forceStartFirst);
        await waitFor('the new task is pending', async () =>
          (await swarm.listTasks('db')).some(({ Status }) => Status.State === 'pending' && Status.Err),
        );
        const { state } = await swarm.perform('updateService', {
          service: 'db',
          updateConfig: { order: 'STOP_FIRST' },
        });
        expect(state).toBe('REFUSED');
        expect(await swarm.perform('rollbackService', { service: 'db' })).toMatchObject({
          state: 'SUCCEEDED',
        });
        expect(await swarm.waitUntilRunning('db')).toMatchObject([{ ID: old.ID }]);
        expect(await swarm.listOverlappedServices()).toEqual([]);
      }));

    it('starts the new task of an update after a stop that outlasts Swarm’s wait', () =>
      withSwarm(1, async (swarm) => {
        const home = at(swarm.workers, 0);
        await swarm.createPinned('db', home, { stopSeconds: 75 });
        await swarm.createControl('control', home, { stopSeconds: 75 });
        for (const name of ['db', 'control'])
          await updateWithDocker(swarm.manager.host, name, (spec) => {
            spec.TaskTemplate.ContainerSpec.Env = ['VERSION=2'];
          });
        await swarm.waitForHold(home, 'db');
        expect(await swarm.waitUntilRunning('db')).toMatchObject([
          { Spec: { ContainerSpec: { Env: ['VERSION=2'] } } },
        ]);
        expect(await swarm.listOverlappedServices()).toEqual(['control']);
      }));
  });
