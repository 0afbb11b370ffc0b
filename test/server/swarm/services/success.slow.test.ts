// A change succeeds only if its tasks stay up for the monitor time, or its job completes.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform, type PerformResult } from '../../../support/perform.ts';
import { gracefulCommand, ignoreSigtermCommand } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe.concurrent(`success means that it runs, on ${enginesLabel}`, () => {
  let system: System;
  let perform: Perform;
  let engine: EngineApi;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({
      engines,
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services' }),
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    const { host } = at(system.members, 0);
    await host.importImage?.();
    engine = createEngineApi(host);
  });
  afterAll(() => system?.stop());

  const script = (text: string): string[] => ['sh', '-c', text];
  const create = (name: string, options: object): Promise<PerformResult> =>
    perform('createService', {
      cluster,
      name,
      image: 'bb:1',
      command: gracefulCommand,
      updateConfig: { monitorSeconds: 0.5 },
      waitSeconds: 100,
      ...options,
    });
  const update = (service: string, options: object): Promise<PerformResult> =>
    perform('updateService', { cluster, service, waitSeconds: 100, ...options });
  const createJob = (name: string, mode: object, command: string[], options: object = {}) =>
    perform('createService', {
      cluster,
      name,
      image: 'bb:1',
      spec: {
        Mode: mode,
        TaskTemplate: {
          ContainerSpec: { Command: command },
          RestartPolicy: { Condition: 'none' },
        },
      },
      waitSeconds: 100,
      ...options,
    });
  const deploy = (name: string, service: object, options: object = {}): Promise<PerformResult> =>
    perform('deployStack', {
      cluster,
      stack: name,
      files: [
        { name: 's.yml', content: JSON.stringify({ services: { app: { image: 'bb:1', ...service } } }) },
      ],
      resolveImage: 'NEVER',
      waitSeconds: 100,
      ...options,
    });
  const listTasks = (service: string): Promise<any[]> =>
    engine.get(`/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [service] }))}`);
  const listStates = async (service: string): Promise<string[]> =>
    (await listTasks(service)).map(({ Status }) => Status.State);
  const readFailedTask = async ({ id }: PerformResult): Promise<Record<string, any>> => {
    const query = 'query($id: ID!) { operation(id: $id) { failure { task { id serviceName exitCode } } } }';
    return (await system.graphql(query, { id })).operation.failure.task;
  };

  it.each(['ReplicatedJob', 'GlobalJob'])('a failed %s fails with its exit code, each time', async (mode) => {
    const name = `failing-${mode.toLowerCase()}`;
    const created = await createJob(name, { [mode]: {} }, script('sleep 1; exit 3'));
    expect(created.failure).toMatchObject({
      code: 'JOB_FAILED',
      message: `the job ${name} failed: task: non-zero exit (3)`,
    });
    const task = await readFailedTask(created);
    expect(task).toMatchObject({ serviceName: name, exitCode: 3 });
    expect((await engine.get(`/tasks/${task.id}`)).Status.State).toBe('failed');
    const forced = await update(name, { forceUpdate: true });
    expect(forced.failure?.code).toBe('JOB_FAILED');
    expect((await readFailedTask(forced)).id).not.toBe(task.id);
  });

  it('each run of a job is awaited, also after a change of a label and after a rollback', async () => {
    const mode = { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 2 } };
    const changes = [
      () => createJob('migrate', mode, script('sleep 1; exit 0')),
      () => update('migrate', { labels: [{ key: 'run', value: '2' }] }),
      () => perform('rollbackService', { cluster, service: 'migrate', waitSeconds: 100 }),
    ];
    for (const [run, change] of changes.entries()) {
      expect(await change()).toMatchObject({ state: 'SUCCEEDED' });
      const tasks = (await listTasks('migrate')).filter(
        ({ JobIteration }) => (JobIteration.Index ?? 0) === run,
      );
      expect(tasks.map(({ Status }) => Status.State)).toEqual(['complete', 'complete']);
    }
  });

  it('skep shows the last lines of the failed task to those who may read logs, and nothing stores them', async () => {
    // The quotes keep the printed text out of the service's arguments, which are stored.
    const line = `service create --name NAME --mode replicated-job --restart-condition none --no-resolve-image bb:1 sh -c 'echo no "such" table; exit 3'`;
    const skep = createAdminCli(system);
    const { code, err } = await skep(line.replace('NAME', 'talking'));
    expect(code).toBe(1);
    expect(err).toMatch(/Last log lines of talking \(task \w+, exit code 3\):\n {2}no such table\n/);
    const id = /Operation: (\S+)/.exec(err)?.[1];
    expect((await skep(`op wait ${id} --format json`)).out).toMatch(/^(?!.*no such table).*JOB_FAILED/s);
    const { key } = (await perform('createApiKey', { name: 'viewer', role: 'VIEWER' })).payload;
    const viewed = await skep(`op wait ${id}`, { env: { SKEP_KEY: key } });
    expect(viewed.err).toContain('non-zero exit (3)');
    expect(viewed.err).not.toMatch(/no such table|FORBIDDEN/);
  });

  it('a detached job is not awaited', async () => {
    const created = await createJob('endless', { ReplicatedJob: {} }, gracefulCommand, { detach: true });
    expect(created.state).toBe('SUCCEEDED');
  });

  it('a stack whose job fails is a failed deployment', async () => {
    const job = { deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } } };
    const deployed = await deploy('jobs', { ...job, command: script('exit 1') });
    expect(deployed.state).toBe('FAILED');
    expect(await readFailedTask(deployed)).toMatchObject({ serviceName: 'jobs_app', exitCode: 1 });
    const missing = await deploy('missing', { ...job, image: '127.0.0.1:1/nosuch:1' });
    expect(missing.state).toBe('FAILED');
  });

  it('deploying a crash loop again fails, although a task is up at that moment', async () => {
    const crashing = {
      command: script('sleep 5; exit 1'),
      deploy: { restart_policy: { delay: '1s' }, update_config: { monitor: '30s' } },
    };
    await deploy('loop', crashing, { detach: true });
    await until(async () => {
      const states = await listStates('loop_app');
      return states.includes('failed') && states.includes('running');
    }, 'a task is up again');
    const again = await deploy('loop', crashing, { deadlineSeconds: 4 });
    expect(again).toMatchObject({
      state: 'FAILED',
      failure: { message: expect.stringContaining('exit (1)') },
    });
  });

  it('deploying a crash loop again fails, although its tasks outlast the monitor time', async () => {
    const crashing = {
      command: script('sleep 12; exit 1'),
      deploy: { restart_policy: { delay: '1s' }, update_config: { monitor: '5s' } },
    };
    await deploy('slowloop', crashing, { detach: true });
    await until(
      async () => (await listStates('slowloop_app')).filter((state) => state === 'failed').length >= 2,
      'two tasks have failed',
      60_000,
    );
    expect(await deploy('slowloop', crashing, { deadlineSeconds: 25 })).toMatchObject({
      state: 'FAILED',
      failure: { message: expect.stringContaining('exit (1)') },
    });
  });

  it('an update to a crash loop fails, although Docker continues and calls it completed', async () => {
    const restartPolicy = { delaySeconds: 0.1, maxAttempts: 4 };
    expect(await create('careless', { restartPolicy })).toMatchObject({ state: 'SUCCEEDED' });
    const updated = await update('careless', {
      command: script('sleep 3; exit 7'),
      updateConfig: { monitorSeconds: 8, failureAction: 'CONTINUE' },
    });
    expect(updated.failure).toMatchObject({
      code: 'NOT_CONVERGED',
      message: expect.stringContaining('exit (7)'),
    });
    expect((await engine.get('/services/careless')).UpdateStatus.State).toBe('completed');
  });

  it('a global service whose tasks have all failed is no success', async () => {
    const options = { mode: 'GLOBAL', command: script('exit 1'), restartPolicy: { condition: 'NONE' } };
    expect((await create('nowhere', options)).failure?.message).toContain('non-zero exit (1)');
    const relabeled = await update('nowhere', { labels: [{ key: 'team', value: 'shop' }] });
    expect(relabeled.failure?.message).toContain('non-zero exit (1)');
  });

  it('a program that exits with 0 and is restarted is named as the cause', async () => {
    const options = { command: script('exit 0'), restartPolicy: { delaySeconds: 0.1, maxAttempts: 1 } };
    const created = await create('short', { ...options, updateConfig: { monitorSeconds: 30 } });
    expect(created.failure?.message).toContain('its program ended with exit code 0');
  });

  it.each([
    ['exits with 0 when it is stopped', 'polite', gracefulCommand],
    ['is killed', 'deaf', ignoreSigtermCommand],
  ])('a failing health check is named as the cause, if the program %s', async (_, name, command) => {
    const deployed = await deploy(name, {
      command,
      stop_grace_period: '1s',
      healthcheck: { test: 'exit 1', interval: '1s', retries: 1 },
      deploy: { restart_policy: { condition: 'none' } },
    });
    expect(deployed.failure?.message).toContain('its health check failed');
  });

  it('a one-time service that exits with 0 is updated, although Docker pauses the update', async () => {
    const options = { restartPolicy: { condition: 'ON_FAILURE' }, updateConfig: { monitorSeconds: 30 } };
    expect(await create('once', { ...options, command: ['echo', '1'] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    for (const [index, text] of ['2', '1'].entries()) {
      expect(await update('once', { command: ['echo', text] })).toMatchObject({ state: 'SUCCEEDED' });
      expect(await listStates('once')).toEqual(Array(index + 2).fill('complete'));
    }
    const updateConfig = { monitorSeconds: 30, failureAction: 'ROLLBACK' };
    const rolledBack = await update('once', { command: ['echo', '3'], updateConfig });
    expect(rolledBack.failure?.message).toContain('exit code 0, which Swarm counts as a failure');
  });

  it('tasks that have been up for the monitor time need no further wait', { concurrent: false }, async () => {
    const updateConfig = { monitorSeconds: 6 };
    expect(await create('steady', { updateConfig })).toMatchObject({ state: 'SUCCEEDED' });
    const labels = [{ key: 'team', value: 'shop' }];
    const updated = await system.withFrozenClock(() => update('steady', { labels, waitSeconds: 60 }));
    expect(updated.state).toBe('SUCCEEDED');
  });
});
