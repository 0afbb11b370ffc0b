// The service behaviour that a drain relies on: tasks run, move, and report where they are.
import { expect, test } from 'vitest';
import { compareVersions } from '../../../server/swarm/clusters/managers/suitable-managers.ts';
import { gracefulCommand } from '../../support/services.ts';
import { describeContract, type Member } from './describe-contract.ts';
import { containerSchema, serviceSchema, taskSchema } from './engine-schemas.ts';
import { getNodeId, initSwarm, joinSwarm, until, updateNodeSpec } from './swarm-steps.ts';

const FINAL = ['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned'];

const tasksOf = async ({ api }: Member, filters: Record<string, readonly string[]>) => {
  const response = await api.call('GET', `/tasks?filters=${encodeURIComponent(JSON.stringify(filters))}`);
  expect(response.status).toBe(200);
  return taskSchema.array().parse(JSON.parse(response.text));
};

const service = (name: string, command: string[], overrides: Record<string, unknown> = {}) => ({
  Name: name,
  TaskTemplate: {
    ContainerSpec: { Image: 'bb:1', Command: command },
    RestartPolicy: { Condition: 'any', Delay: 1e9 },
    ...overrides,
  },
  Mode: { Replicated: { Replicas: 2 } },
});

describeContract('services', (lab) => {
  const running = async (filters: Record<string, readonly string[]>) =>
    (await tasksOf(lab.member(1), filters)).filter((task) => task.Status.State === 'running');

  test('spreads the tasks of a service', async () => {
    const manager = lab.member(1);
    await initSwarm(manager);
    await joinSwarm(lab.member(2), manager, 'Worker');
    await joinSwarm(lab.member(3), manager, 'Worker');
    await Promise.all(
      [1, 2, 3].map((index) => lab.member(index === 1 ? 1 : index === 2 ? 2 : 3).host.importImage?.()),
    );
    await updateNodeSpec(manager, await getNodeId(manager), { Availability: 'drain' });
    const web = service('web', gracefulCommand);
    expect((await manager.api.call('POST', '/services/create', web)).status).toBe(201);
    await until(async () => expect(await running({ service: ['web'] })).toHaveLength(2));
    for (const index of [2, 3] as const) {
      expect(await running({ node: [await getNodeId(lab.member(index))] })).toHaveLength(1);
    }
    expect(await manager.api.call('POST', '/services/create', web)).toMatchObject({
      status: 409,
      message: expect.stringContaining('name conflicts with an existing object: service web already exists'),
    });
  });

  test('lists the services that have all labels of a filter', async () => {
    const { api } = lab.member(1);
    const spec = {
      ...service('tagged', gracefulCommand),
      Labels: { team: 'a', tier: '' },
      Mode: { Replicated: { Replicas: 0 } },
    };
    expect((await api.call('POST', '/services/create', spec)).status).toBe(201);
    const count = async (...label: string[]): Promise<number> =>
      JSON.parse(
        (await api.call('GET', `/services?filters=${encodeURIComponent(JSON.stringify({ label }))}`)).text,
      ).length;
    expect([
      await count('team'),
      await count('team=a', 'tier'),
      await count('team=b'),
      await count('team', 'other'),
    ]).toEqual([1, 1, 0, 0]);
    expect((await api.call('DELETE', '/services/tagged')).status).toBe(200);
  });

  test('spreads replicas also over a node that has more tasks of other services', async () => {
    const { api } = lab.member(1);
    const Placement = { Constraints: [`node.id==${await getNodeId(lab.member(2))}`] };
    for (const spec of [
      service('pinned', gracefulCommand, { Placement }),
      service('pair', gracefulCommand),
    ]) {
      expect((await api.call('POST', '/services/create', spec)).status).toBe(201);
      await until(async () => expect(await running({ service: [spec.Name] })).toHaveLength(2));
    }
    expect(new Set((await running({ service: ['pair'] })).map(({ NodeID }) => NodeID)).size).toBe(2);
    for (const name of ['pinned', 'pair'])
      expect((await api.call('DELETE', `/services/${name}`)).status).toBe(200);
    await until(async () => expect(await tasksOf(lab.member(1), {})).toHaveLength(2));
  });

  test('starts a pending start-first replacement once a node can take it', async () => {
    const manager = lab.member(1);
    const { api } = manager;
    const [from, to] = [await getNodeId(lab.member(2)), await getNodeId(lab.member(3))];
    const specOn = (nodeId: string) => ({
      ...service('moving', gracefulCommand, { Placement: { Constraints: [`node.id==${nodeId}`] } }),
      Mode: { Replicated: { Replicas: 1 } },
      UpdateConfig: { Parallelism: 1, Order: 'start-first', Monitor: 1e9 },
    });
    const filters = { service: ['moving'] };
    expect((await api.call('POST', '/services/create', specOn(from))).status).toBe(201);
    await until(async () => expect(await running(filters)).toMatchObject([{ NodeID: from }]));
    // The old task keeps running only if its node is paused too.
    for (const id of [from, to]) await updateNodeSpec(manager, id, { Availability: 'pause' });
    const { Version } = JSON.parse((await api.call('GET', '/services/moving')).text);
    const updated = await api.call('POST', `/services/moving/update?version=${Version.Index}`, specOn(to));
    expect(updated.status).toBe(200);
    await until(async () =>
      expect(JSON.stringify(await tasksOf(manager, filters))).toContain('no suitable node'),
    );
    await updateNodeSpec(manager, to, { Availability: 'active' });
    await until(async () => expect(await running(filters)).toMatchObject([{ NodeID: to }]));
    await updateNodeSpec(manager, from, { Availability: 'active' });
    expect((await api.call('DELETE', '/services/moving')).status).toBe(200);
    await until(async () => expect(await tasksOf(manager, {})).toHaveLength(2));
  });

  test('gives up a pending task whose service was written, unless the write replaces the task', async () => {
    const manager = lab.member(1);
    const { api } = manager;
    const nodeId = await getNodeId(lab.member(2));
    const Constraints = [`node.id==${nodeId}`];
    const changes = {
      labelled: {},
      forced: { ForceUpdate: 1 },
      constrained: { Placement: { Constraints: [...Constraints, 'node.role==worker'] } },
    };
    const toSpec = (name: string, overrides = {}) => ({
      ...service(name, gracefulCommand, { Placement: { Constraints }, ...overrides }),
      Mode: { Replicated: { Replicas: 1 } },
    });
    const listWaiting = (name: string) => tasksOf(manager, { service: [name], 'desired-state': ['running'] });
    const createWaiting = async (name: string): Promise<void> => {
      expect((await api.call('POST', '/services/create', toSpec(name))).status).toBe(201);
      await until(async () => expect(JSON.stringify(await listWaiting(name))).toContain('no suitable node'));
    };
    await updateNodeSpec(manager, nodeId, { Availability: 'pause' });
    for (const [name, overrides] of Object.entries(changes)) {
      await createWaiting(name);
      const { Version } = JSON.parse((await api.call('GET', `/services/${name}`)).text);
      const spec = { ...toSpec(name, overrides), Labels: { owner: 'ops' } };
      const updated = await api.call('POST', `/services/${name}/update?version=${Version.Index}`, spec);
      expect(updated.status).toBe(200);
    }
    await updateNodeSpec(manager, nodeId, { Labels: { pass: '1' } });
    // The error of this task shows that the scheduler has run since the writes.
    await createWaiting('untouched');
    await updateNodeSpec(manager, nodeId, { Availability: 'active', Labels: {} });
    const started = ['untouched', 'forced', 'constrained'];
    await until(async () => expect(await running({ service: started })).toHaveLength(3));
    expect(await listWaiting('labelled')).toMatchObject([{ Status: { State: 'pending' } }]);
    for (const name of ['labelled', ...started])
      expect((await api.call('DELETE', `/services/${name}`)).status).toBe(200);
    await until(async () => expect(await tasksOf(manager, {})).toHaveLength(2));
  });

  test('refuses a published port that another service has, and a name that differs only in case', async () => {
    const { api } = lab.member(1);
    const published = (name: string, ...ports: number[]) => ({
      ...service(name, gracefulCommand),
      Mode: { Replicated: { Replicas: 0 } },
      EndpointSpec: { Ports: ports.map((PublishedPort) => ({ TargetPort: 80, PublishedPort })) },
    });
    expect((await api.call('POST', '/services/create', published('door', 8080))).status).toBe(201);
    expect(await api.call('POST', '/services/create', published('other', 8080))).toMatchObject({
      status: 400,
      message: expect.stringMatching(
        /port '8080' is already in use by service 'door' \(\w+\) as an ingress port/,
      ),
    });
    expect(await api.call('POST', '/services/create', published('other', 81, 81))).toMatchObject({
      status: 400,
      message: expect.stringContaining('duplicate published ports'),
    });
    expect(await api.call('POST', '/services/create', published('DOOR'))).toMatchObject({ status: 409 });
    const left = { ...published('left'), EndpointSpec: { Ports: [{ TargetPort: 80 }] } };
    expect((await api.call('POST', '/services/create', left)).status).toBe(201);
    await until(async () => {
      const { Endpoint } = JSON.parse((await api.call('GET', '/services/left')).text);
      expect(Endpoint.Ports).toMatchObject([{ TargetPort: 80, PublishedPort: 30_000 }]);
    });
    expect((await api.call('DELETE', '/services/left')).status).toBe(200);
    expect((await api.call('DELETE', '/services/door')).status).toBe(200);
  });

  test('returns networks by their ids, and keeps their aliases', async () => {
    const { api } = lab.member(1);
    const created = await api.call('POST', '/networks/create', { Name: 'app', Driver: 'overlay' });
    const { Id } = JSON.parse(created.text);
    const attached = service('attached', gracefulCommand, { Networks: [{ Target: 'app', Aliases: ['db'] }] });
    const idle = { ...attached, Mode: { Replicated: { Replicas: 0 } } };
    expect((await api.call('POST', '/services/create', idle)).status).toBe(201);
    const { Spec } = JSON.parse((await api.call('GET', '/services/attached')).text);
    expect(Spec.TaskTemplate.Networks).toEqual([{ Target: Id, Aliases: ['db'] }]);
    expect((await api.call('DELETE', '/services/attached')).status).toBe(200);
    expect((await api.call('DELETE', '/networks/app')).status).toBe(204);
  });

  test('does not restart a task that exited successfully, if the policy specifies that', async () => {
    const { api } = lab.member(1);
    const once = service('once', ['sh', '-c', 'exit 0'], { RestartPolicy: { Condition: 'none' } });
    expect((await api.call('POST', '/services/create', once)).status).toBe(201);
    await until(async () => {
      const states = (await tasksOf(lab.member(1), { service: ['once'] })).map(({ Status }) => Status.State);
      expect(states).toEqual(['complete', 'complete']);
    });
    expect((await api.call('DELETE', '/services/once')).status).toBe(200);
  });

  test('refuses a network that does not exist', async () => {
    const networks = { Networks: [{ Target: 'nosuch' }] };
    const lost = service('lost', ['sleep', '1'], networks);
    expect(await lab.member(1).api.call('POST', '/services/create', lost)).toMatchObject({
      status: 500,
      message: 'network nosuch not found',
    });
  });

  test('lists the running containers of one engine alone, and labels those of tasks', async () => {
    for (const index of [1, 2] as const) {
      const member = lab.member(index);
      const response = await member.api.call('GET', '/containers/json');
      expect(response.status).toBe(200);
      const containers = containerSchema.array().parse(JSON.parse(response.text));
      const tasks = (await tasksOf(lab.member(1), { node: [await getNodeId(member)] })).filter(
        (task) => task.Status.State === 'running',
      );
      expect(tasks).toHaveLength(index - 1);
      expect(containers.map(({ Labels }) => Labels['com.docker.swarm.task.id'])).toEqual(
        tasks.map(({ ID }) => ID),
      );
    }
  });

  test('lists services, and the tasks that are meant to run', async () => {
    const manager = lab.member(1);
    const response = await manager.api.call('GET', '/services');
    expect(response.status).toBe(200);
    expect(serviceSchema.array().parse(JSON.parse(response.text))).toMatchObject([{ Spec: { Name: 'web' } }]);
    const meant = await tasksOf(manager, { 'desired-state': ['running'] });
    expect(meant.map(({ Status, NodeID }) => [Status.State, typeof NodeID])).toEqual([
      ['running', 'string'],
      ['running', 'string'],
    ]);
  });

  const specOf = async () => {
    const response = await lab.member(1).api.call('GET', '/services/web');
    return JSON.parse(response.text);
  };
  const update = async (query: string, change: (template: any) => void) => {
    const { Version, Spec } = await specOf();
    change(Spec.TaskTemplate);
    const path = `/services/web/update?version=${Version.Index}${query}`;
    return lab.member(1).api.call('POST', path, {
      ...Spec,
      UpdateConfig: { Monitor: 5e8, Parallelism: 0, FailureAction: 'rollback' },
    });
  };
  const settled = (state: string) =>
    until(async () => expect((await specOf()).UpdateStatus).toMatchObject({ State: state }));

  test('reports running and desired task counts, and replaces the tasks when the service changes', async () => {
    const listed = await lab.member(1).api.call('GET', '/services?status=true');
    expect(JSON.parse(listed.text)).toMatchObject([{ ServiceStatus: { RunningTasks: 2, DesiredTasks: 2 } }]);
    expect((await specOf()).UpdateStatus).toBeUndefined();
    expect((await update('', (template) => (template.ContainerSpec.Dir = '/tmp'))).status).toBe(200);
    await settled('completed');
    expect(await specOf()).toMatchObject({
      Spec: { TaskTemplate: { ContainerSpec: { Dir: '/tmp' } } },
      PreviousSpec: { Name: 'web' },
    });
    const fresh = await tasksOf(lab.member(1), { service: ['web'], '_up-to-date': ['true'] });
    expect(fresh.map(({ Status }) => Status.State)).toEqual(['running', 'running']);
    expect((await tasksOf(lab.member(1), { service: ['web'] })).length).toBeGreaterThan(2);
  });

  test('rolls back on request, and back again', async () => {
    expect((await update('&rollback=previous', () => undefined)).status).toBe(200);
    await settled('rollback_completed');
    expect((await specOf()).Spec.TaskTemplate.ContainerSpec.Dir).toBeUndefined();
    expect((await specOf()).PreviousSpec.TaskTemplate.ContainerSpec.Dir).toBe('/tmp');
  });

  test('rolls back automatically when new tasks fail, and then has no previous spec', async () => {
    expect((await update('', (template) => (template.ContainerSpec.Image = 'nosuch:9'))).status).toBe(200);
    await settled('rollback_completed');
    const { Spec, PreviousSpec } = await specOf();
    expect([Spec.TaskTemplate.ContainerSpec.Image, PreviousSpec]).toEqual(['bb:1', undefined]);
    const errors = (await tasksOf(lab.member(1), { service: ['web'] })).map(({ Status }) => Status.Err);
    // From 29.7, the task has the error of the pull, which depends on how the registry fails.
    const reportsPullError = compareVersions(lab.member(2).host.version, '29.7') >= 0;
    expect(errors).toContainEqual(
      expect.stringMatching(reportsPullError ? /nosuch|registry-1\.docker\.io/ : /No such image: nosuch:9/),
    );
    expect(await update('&rollback=previous', () => undefined)).toMatchObject({
      status: 400,
      message: expect.stringContaining('does not have a previous spec'),
    });
    await until(async () => expect(await running({ service: ['web'] })).toHaveLength(2));
  });

  test('moves the tasks of a node that is drained, the new one after the old one', async () => {
    const manager = lab.member(1);
    const [drained, other] = [await getNodeId(lab.member(2)), await getNodeId(lab.member(3))];
    await updateNodeSpec(manager, drained, { Availability: 'drain' });
    await until(async () => {
      const states = (await tasksOf(manager, { node: [drained] })).map((task) => task.Status.State);
      expect(states.filter((state) => !FINAL.includes(state))).toEqual([]);
      expect(await running({ node: [other] })).toHaveLength(2);
    });
    await updateNodeSpec(manager, drained, { Availability: 'active' });
    expect(await running({ node: [drained] })).toEqual([]);
  });

  test('finds the container of a finished task by its label, and reports how it exited', async () => {
    const once = service('once', ['sh', '-c', 'exit 1'], { RestartPolicy: { Condition: 'none' } });
    expect((await lab.member(1).api.call('POST', '/services/create', once)).status).toBe(201);
    const task = await until(async () => {
      const [ended] = (await tasksOf(lab.member(1), { service: ['once'] })).filter(
        ({ Status }) => Status.State === 'failed',
      );
      expect(ended).toBeDefined();
      return ended;
    });
    const index = task?.NodeID === (await getNodeId(lab.member(2))) ? 2 : 3;
    const { api } = lab.member(index);
    const filters = encodeURIComponent(JSON.stringify({ label: [`com.docker.swarm.task.id=${task?.ID}`] }));
    const listed = await api.call('GET', `/containers/json?all=true&filters=${filters}`);
    const [{ Id }, ...others] = JSON.parse(listed.text);
    expect(others).toEqual([]);
    expect(JSON.parse((await api.call('GET', `/containers/json?filters=${filters}`)).text)).toEqual([]);
    const { State } = JSON.parse((await api.call('GET', `/containers/${Id}/json`)).text);
    expect(State).toMatchObject({ Status: 'exited', OOMKilled: false, ExitCode: 1 });
    expect((await lab.member(1).api.call('DELETE', '/services/once')).status).toBe(200);
  });

  test('leaves a task pending that no node may take', async () => {
    const manager = lab.member(1);
    const picky = service('picky', ['sleep', '1000'], {
      Placement: { Constraints: ['node.labels.disk==ssd'] },
    });
    expect((await manager.api.call('POST', '/services/create', picky)).status).toBe(201);
    await until(async () => {
      for (const task of await tasksOf(manager, { service: ['picky'] })) {
        expect(task.Status).toMatchObject({
          State: 'pending',
          Err: expect.stringContaining('no suitable node'),
        });
      }
    });
    const id = await getNodeId(lab.member(2));
    await updateNodeSpec(manager, id, { Labels: { disk: 'ssd' } });
    await until(async () => expect(await running({ service: ['picky'], node: [id] })).toHaveLength(2));
    for (const name of ['picky', 'web']) {
      expect((await manager.api.call('DELETE', `/services/${name}`)).status).toBe(200);
    }
    expect(await manager.api.call('GET', '/services/web')).toMatchObject({
      status: 404,
      message: 'service web not found',
    });
    const filters = encodeURIComponent(JSON.stringify({ service: ['web'] }));
    expect(await manager.api.call('GET', `/tasks?filters=${filters}`)).toMatchObject({
      status: 404,
      message: 'service web not found',
    });
    await until(async () => expect(await tasksOf(manager, {})).toEqual([]));
  });

  test('need a registry, and the engine reports when it cannot reach one', async () => {
    const { api } = lab.member(1);
    const unreachable = { status: 500, message: expect.stringContaining('dial tcp 127.0.0.1:9') };
    expect(await api.call('GET', '/distribution/127.0.0.1:9/team/app:1/json')).toMatchObject(unreachable);
    const login = { username: 'ci', password: 'x', serveraddress: '127.0.0.1:9' };
    expect(await api.call('POST', '/auth', login)).toMatchObject(unreachable);
  });

  test('runs a job again at every write, and leaves it in rollback_started', async () => {
    const { api } = lab.member(1);
    await updateNodeSpec(lab.member(1), await getNodeId(lab.member(1)), { Availability: 'active' });
    const job = { ...service('job', ['sh', '-c', 'sleep 0.1; exit 0']), Mode: { ReplicatedJob: {} } };
    const inspect = async () => JSON.parse((await api.call('GET', '/services/job')).text);
    const waitForRuns = (count: number) =>
      until(async () => {
        const tasks = await tasksOf(lab.member(1), { service: ['job'] });
        const states = tasks.map(({ DesiredState, Status }) => [DesiredState, Status.State]);
        expect(states).toEqual(Array(count).fill(['complete', 'complete']));
      });
    expect((await api.call('POST', '/services/create', job)).status).toBe(201);
    await waitForRuns(1);
    for (const [index, query] of ['', '&rollback=previous'].entries()) {
      const { Version, Spec, JobStatus } = await inspect();
      await api.call('POST', `/services/job/update?version=${Version.Index}${query}`, Spec);
      await waitForRuns(index + 2);
      expect(Date.parse((await inspect()).JobStatus.LastExecution)).toBeGreaterThan(
        Date.parse(JobStatus.LastExecution),
      );
    }
    expect((await inspect()).UpdateStatus.State).toBe('rollback_started');
  });

  test('creates the anonymous volume of a task before anything writes to it', async () => {
    const Mounts = [{ Type: 'volume', Target: '/data' }];
    const spec = service('anonymous', gracefulCommand, {
      ContainerSpec: { Image: 'bb:1', Command: gracefulCommand, Mounts },
      Placement: { Constraints: [`node.id==${await getNodeId(lab.member(2))}`] },
    });
    expect((await lab.member(1).api.call('POST', '/services/create', spec)).status).toBe(201);
    await until(async () => expect(await running({ service: ['anonymous'] })).toHaveLength(2));
    const { Volumes } = JSON.parse((await lab.member(2).api.call('GET', '/system/df')).text);
    const empty = { Name: expect.stringMatching(/^[0-9a-f]{64}$/), UsageData: { Size: 0, RefCount: 1 } };
    expect(Volumes).toMatchObject([empty, empty]);
  });

  test('reports no error for an unhealthy task that exits with 0 when it is stopped', async () => {
    const Healthcheck = { Test: ['CMD-SHELL', 'exit 1'], Interval: 1e9, Retries: 1 };
    const sick = service('sick', gracefulCommand, {
      ContainerSpec: { Image: 'bb:1', Command: gracefulCommand, Healthcheck },
      RestartPolicy: { Condition: 'none' },
    });
    expect((await lab.member(1).api.call('POST', '/services/create', sick)).status).toBe(201);
    await until(async () => {
      const tasks = await tasksOf(lab.member(1), { service: ['sick'] });
      expect(tasks.map(({ Status }) => Status.State)).toEqual(['complete', 'complete']);
    });
  });
});
