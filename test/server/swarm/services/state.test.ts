// The in-memory state of services and tasks follows events within a second, and reports when it cannot.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker } from '../../../support/docker.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { scrape } from '../../../support/metrics.ts';
import { createService } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

type SeenTask = { state: string; exitCode: number | null; outOfMemory: boolean; error: string | null };

describe(`the cached state of services and tasks, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    // Polling is off, so every observed change came from an event.
    system = await startSystem({ engines, hosts: 3, env: { SKEP_OBJECTS_INTERVAL_MS: '600000' } });
    cluster = await system.formSwarm({ managers: 2 });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  });
  afterAll(() => system?.stop());

  const read = async (name: string, more = ''): Promise<any> => {
    const { services } = await system.graphql(
      `query($cluster: ID!, $name: String) { services(cluster: $cluster, filter: { name: $name }${more}) { stale observedAt edges { node { id name replicas labels { key } runningTasks stale tasks { state exitCode outOfMemory error } } } } }`,
      { cluster, name },
    );
    return { ...services, one: services.edges[0]?.node };
  };
  const runs = (name: string) =>
    until(async () => {
      const { one } = await read(name);
      return one?.runningTasks === 1 && one.tasks.some(({ state }: SeenTask) => state === 'RUNNING')
        ? one
        : null;
    }, `${name} runs`);
  const onWorker = { Placement: { Constraints: ['node.role==worker'] } };

  it('shows the exit of a container within a second, with its exit code', async () => {
    const worker = at(system.members, 2).host;
    await createService(at(system.members, 0).host, { name: 'dies', template: onWorker });
    await runs('dies');
    const [container] = await callDocker<{ Id: string }[]>(worker, 'GET', '/containers/json');
    await callDocker(worker, 'POST', `/containers/${container?.Id}/kill`);
    const hasExitCode = async () =>
      (await read('dies')).one.tasks.some(({ exitCode }: SeenTask) => exitCode === 137);
    await until(hasExitCode, 'the exit code is known', 1_000);
    const { id } = await runs('dies');
    const { services } = await system.graphql(
      'query($cluster: ID!, $ids: [ID!]) { services(cluster: $cluster, filter: { ids: $ids }) { edges { node { name } } } }',
      { cluster, ids: [id, 'of-none'] },
    );
    expect(services.edges).toEqual([{ node: { name: 'dies' } }]);
  });

  it('has the tasks of a new service as soon as it reports them running', async () => {
    // It runs before anybody looks, and its tasks are looked at later than the service.
    for (const engine of system.machines.world?.engines() ?? [])
      for (const match of ['GET /services', 'GET /tasks'])
        engine.fault({ match, kind: 'delay', delayMs: 200 });
    await createService(at(system.members, 0).host, { name: 'new' });
    const one = await until(async () => {
      const { one: found } = await read('new');
      return found?.runningTasks === 1 ? found : null;
    }, 'it runs');
    expect(one.tasks).toMatchObject([{ state: 'RUNNING' }]);
    for (const engine of system.machines.world?.engines() ?? []) engine.clearFaults();
  });

  it.skipIf(engines.kind === 'real')('counts a list that cannot be served from memory once', async () => {
    const all = system.machines.world?.engines() ?? [];
    for (const engine of all) engine.fault({ match: 'GET /services', kind: 'status' });
    const list = () => read('dies');
    // Its event makes the server look.
    await createService(at(system.members, 0).host, { name: 'looked-for' });
    const isRefused = () =>
      list().then(
        () => false,
        () => true,
      );
    await until(isRefused, 'the services cannot be read');
    const count = async () =>
      (await scrape(system.server.url, system.server.adminKey)).value('skep_requests_total', {
        kind: 'query',
      });
    const before = await count();
    expect(await isRefused()).toBe(true);
    expect((await count()) - before).toBe(1);
    for (const engine of all) engine.clearFaults();
    await until(async () => !(await list()).stale, 'the list is current again');
  });

  it('shows why a container was killed', async () => {
    await createService(at(system.members, 0).host, {
      name: 'greedy',
      command: ['sh', '-c', 'exec head -c 60000000 /dev/zero > /dev/shm/full'],
      template: {
        ...onWorker,
        Resources: { Limits: { MemoryBytes: 20_000_000 } },
        RestartPolicy: { Condition: 'none' },
      },
    });
    // The cause is added to the error once the task's agent has confirmed it.
    const isExplained = ({ error }: SeenTask) => error?.endsWith('killed for lack of memory');
    const task = await until(
      async () => (await read('greedy')).one?.tasks.find(isExplained),
      'the lack of memory is known',
    );
    expect(task).toMatchObject({ exitCode: 137, outOfMemory: true });
  });

  it('counts no task on a node that is down, though Docker does', async () => {
    const worker = at(system.members, 2).host;
    await createService(at(system.members, 0).host, { name: 'lost', template: onWorker });
    await runs('lost');
    await worker.stop();
    await until(async () => (await read('lost')).one.runningTasks === 0, 'its task is lost', 60_000);
    await worker.start();
    await runs('lost');
  });

  it('switches to another manager, and reports when there is none', async () => {
    const [first, second] = [at(system.members, 0), at(system.members, 1)];
    await first.agent.stop();
    const label = async (Labels: object): Promise<void> => {
      const { ID, Version, Spec } = await callDocker<any>(second.host, 'GET', '/services/dies');
      const path = `/services/${ID}/update?version=${Version.Index}`;
      await callDocker(second.host, 'POST', path, { ...Spec, Labels });
    };
    await label({ seen: 'yes' });
    await until(async () => (await read('dies')).one?.labels.length === 1, 'the label is seen');
    await second.agent.stop();
    await until(
      () =>
        read('dies').then(
          () => false,
          (error: unknown) => /CLUSTER_UNREACHABLE|HOST_OFFLINE/.test(String(error)),
        ),
      'the list is refused',
    );
    const known = await read('dies', ', allowStale: true');
    expect(known).toMatchObject({
      stale: true,
      one: { name: 'dies', stale: true, labels: [{ key: 'seen' }] },
    });
    await label({ seen: 'yes', meanwhile: 'yes' });
    await createService(second.host, { name: 'unseen' });
    await Promise.all([first.agent.start(), second.agent.start()]);
    await runs('unseen');
    await until(async () => {
      const { stale, one } = await read('dies');
      return !stale && one.labels.length === 2;
    }, 'the list is current again, with what changed meanwhile');
  });
});
