// What counts as a release of a stack, and to which one a rollback returns.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesForConcurrentTests, enginesLabel } from '../../../../support/engines.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import {
  crashingService,
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
  toFiles,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const succeeded = { failure: null, state: 'SUCCEEDED' };
const override = { override: ['CHANGED_SINCE'], reason: 'outage' };
const rollbackOnFailure = true;

const script = (release: string, text: string, deploy: object = {}) =>
  service(release, { entrypoint: ['sh', '-c', text], deploy });
const oneShot = (release: string, text = 'sleep 2; exit 0', replicas = 1) =>
  script(release, text, { replicas, restart_policy: { condition: 'none' } });
const scheduled = (release: string, text?: string) => oneShot(release, text, 0);

let lab: StackSystem;
beforeAll(async () => {
  lab = await startStackSystem({ engines: enginesForConcurrentTests, env: { SKEP_MAX_VERSIONS: '5' } });
});
afterAll(() => lab?.system.stop());

/** On a real engine, a crash loop shows only after about 45 seconds. */
const waitForVersion = (stack: string, version: string) =>
  until(
    async () => (await lab.listVersions(stack)).includes(version),
    `${stack} has version ${version}`,
    90_000,
  );
const waitForTask = (name: string, state: string) =>
  until(
    async () => (await lab.listTasks(name)).some(({ Status }) => Status.State === state),
    `a task of ${name} is ${state}`,
  );
const waitForUpdate = (name: string, state: string) =>
  until(
    async () => (await lab.inspect(name)).UpdateStatus?.State === state,
    `the update of ${name} is ${state}`,
  );
const releaseWithDocker = async (name: string, release: string): Promise<void> => {
  await lab.changeWithDocker(name, ({ TaskTemplate }) => {
    TaskTemplate.ContainerSpec.Env = [`V=${release}`];
  });
  await waitForUpdate(name, 'completed');
};
const breakWithDocker = async (name: string): Promise<void> => {
  await lab.changeWithDocker(name, (spec) => {
    Object.assign(spec.TaskTemplate.ContainerSpec, { Command: ['false'], Env: ['V=broken'] });
    spec.UpdateConfig = { FailureAction: 'pause', Monitor: 30e9 };
  });
  await waitForUpdate(name, 'paused');
};
const scaleWithDocker = (name: string, Replicas: number) =>
  lab.changeWithDocker(name, (spec) => Object.assign(spec.Mode.Replicated, { Replicas }));
/** Starts a service as swarm-cronjob does. */
const tick = async (name: string, state = 'complete'): Promise<void> => {
  await lab.changeWithDocker(name, ({ Mode, TaskTemplate }) => {
    Mode.Replicated.Replicas = 1;
    TaskTemplate.ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1;
  });
  await waitForTask(name, state);
};
const listTaskIds = async (name: string): Promise<string[]> =>
  (await lab.listTasks(name)).map(({ ID }) => ID).sort();
const readFiles = async (name: string, number: number) => {
  const { versionContent } = await lab.system.graphql(
    'query($cluster: ID!, $name: String!, $number: Int!) { versionContent(cluster: $cluster, kind: STACK, name: $name, number: $number) { files { name content } } }',
    { cluster: lab.cluster, name, number },
  );
  return versionContent?.files;
};

describe.concurrent(`the target of a rollback, on ${enginesLabel}`, () => {
  it('is the previous release, however often deployments have reset replica counts', async () => {
    await lab.deploy('counts', { web: service('1') });
    await lab.deploy('counts', { web: service('2') });
    for (const replicas of [2, 0, 2]) {
      await scaleWithDocker('counts_web', replicas);
      await lab.deploy('counts', { web: service('2') });
    }
    expect(await lab.rollBack('counts')).toMatchObject(succeeded);
    expect(await lab.listReleases('counts_web')).toEqual(['1']);
  });

  it('is the earlier replica count if there is no earlier release, or if the new count failed', async () => {
    const withSpare = (replicas: number) => ({
      web: service('2'),
      spare: service('2', { deploy: { replicas, placement: { constraints: ['node.labels.zone==none'] } } }),
    });
    await lab.deploy('scaled', { web: service('1') });
    await lab.deploy('scaled', { web: service('1', { deploy: { replicas: 2 } }) });
    expect(await lab.rollBack('scaled')).toMatchObject(succeeded);
    expect(await lab.listReleases('scaled_web')).toEqual(['1']);
    await lab.deploy('scaled', withSpare(0));
    expect((await lab.tryDeploy('scaled', withSpare(1), { deadlineSeconds: 10 })).state).toBe('FAILED');
    expect(await lab.rollBack('scaled')).toMatchObject(succeeded);
    expect(await lab.listReleases('scaled_web')).toEqual(['2']);
  });

  // A simulated engine replaces all outdated tasks at once.
  it.runIf(engines.kind === 'real')(
    'is planned with the restart of a task that a failed version started',
    async () => {
      await lab.deploy('between', { worker: service('1'), web: service('1') });
      await lab.tryDeploy('between', { worker: service('2'), web: crashingService('2') });
      await waitForUpdate('between_worker', 'completed');
      await lab.changeWithDocker('between_worker', ({ TaskTemplate, UpdateConfig }) => {
        TaskTemplate.ContainerSpec.Env = ['V=3'];
        TaskTemplate.Placement = { Constraints: ['node.labels.zone==none'] };
        UpdateConfig.Order = 'start-first';
      });
      await waitForTask('between_worker', 'pending');
      expect(await lab.listReleases('between_worker')).toEqual(['2']);
      const countRestarts = async (release: string) =>
        (await lab.plan('between', { worker: service(release) })).step.between_worker.restarts;
      expect([await countRestarts('1'), await countRestarts('2')]).toEqual([1, 0]);
    },
  );

  it('is an outside release that ran, which still counts as a change outside the file', async () => {
    await lab.deploy('shepherd', { web: service('1') });
    await releaseWithDocker('shepherd_web', '2');
    await waitForVersion('shepherd', '2 OBSERVED SUCCEEDED');
    const dryRun = await lab.deploy('shepherd', { web: service('1') }, { dryRun: true, baseVersion: 1 });
    expect(listWarningCodes(dryRun)).toEqual(['OVERWRITES_CHANGES']);
    await breakWithDocker('shepherd_web');
    expect(await lab.rollBack('shepherd', override)).toMatchObject(succeeded);
    expect(await lab.listReleases('shepherd_web')).toEqual(['2']);
  });

  it('is the release before an outside one, and the last files outlive many of those', async () => {
    await lab.deploy('many', { web: service('1') });
    for (const number of [2, 3, 4, 5, 6]) {
      await releaseWithDocker('many_web', String(number));
      await waitForVersion('many', `${number} OBSERVED SUCCEEDED`);
    }
    expect((await lab.rollBack('many')).failure.code).toBe('CHANGED_SINCE');
    expect(await lab.rollBack('many', override)).toMatchObject(succeeded);
    expect(await lab.listReleases('many_web')).toEqual(['5']);
    expect(await readFiles('many', 1)).toEqual(toFiles({ web: service('1') }));
  });

  it('is the last release that ran, also of a stack that only docker has deployed', async () => {
    for (const Name of ['adopted_web', 'adopted_api'])
      await lab.engine.post('/services/create', {
        Name,
        Labels: { 'com.docker.stack.namespace': 'adopted' },
        TaskTemplate: { ContainerSpec: { Image: 'bb:1', Command: gracefulCommand, Env: ['V=1'] } },
        Mode: { Replicated: { Replicas: 1 } },
      });
    await waitForVersion('adopted', '1 OBSERVED SUCCEEDED');
    await releaseWithDocker('adopted_api', '2');
    await waitForVersion('adopted', '2 OBSERVED SUCCEEDED');
    await breakWithDocker('adopted_web');
    expect(await lab.rollBack('adopted')).toMatchObject(succeeded);
    expect([await lab.listReleases('adopted_web'), await lab.listReleases('adopted_api')]).toEqual([
      ['1'],
      ['2'],
    ]);
  });

  it('names a previous spec that is in no version before it overwrites that', async () => {
    await lab.deploy('unseen', { web: service('1') });
    await breakWithDocker('unseen_web');
    await lab.changeWithDocker('unseen_web', (spec) => spec.TaskTemplate.ContainerSpec.Env.push('A=1'));
    const { warnings } = await lab.rollBack('unseen', { ...override, dryRun: true });
    expect(warnings).toContainEqual(
      expect.objectContaining({
        code: 'RELEASE_SKIPPED',
        message: expect.stringContaining('skep service rollback unseen_web'),
      }),
    );
  });

  it('is not the release that the rollback of one service has rejected', async () => {
    await lab.deploy('half', { web: service('1'), api: service('1') });
    await lab.deploy('half', { web: service('2'), api: service('2') });
    await lab.perform('rollbackService', { cluster: lab.cluster, service: 'half_web' });
    expect(await lab.rollBack('half')).toMatchObject(succeeded);
    expect([await lab.listReleases('half_web'), await lab.listReleases('half_api')]).toEqual([['1'], ['1']]);
  });

  it('is shown with an update by docker that Swarm has rolled back, until the next deployment', async () => {
    const skep = createAdminCli(lab.system);
    await lab.deploy('undone', { web: service('1') });
    await lab.changeWithDocker('undone_web', (spec) => {
      spec.TaskTemplate.ContainerSpec.Command = ['sh', '-c', 'sleep 20; exit 3'];
      spec.UpdateConfig = { FailureAction: 'rollback', Monitor: 60e9 };
    });
    await waitForUpdate('undone_web', 'rollback_completed');
    const warning = /undone: The update of undone_web failed; Swarm rolled it back. Cause: .*exit code 3/;
    await until(async () => warning.test((await skep('stack ls')).err), 'the rollback is shown');
    expect((await skep('stack history undone')).err).toMatch(warning);
    const record = /Swarm +rolled back the failed update of undone_web/;
    await until(
      async () => record.test((await skep('audit --summary --stack undone')).out),
      'it is recorded',
    );
    await lab.deploy('undone', { web: service('1') });
    expect((await skep('stack ls')).err).not.toContain('undone');
  });

  it('is not a release that crashes from its start', async () => {
    await lab.deploy('loop', { web: service('1') });
    await lab.deploy('loop', { web: script('2', 'sleep 18; exit 1') });
    await waitForVersion('loop', '2 DEPLOY FAILED');
    await lab.tryDeploy('loop', { web: crashingService('3') }, { rollbackOnFailure });
    expect(await lab.listReleases('loop_web')).toEqual(['1']);
  });

  it.each(['skep', 'docker', 'file'])('is not a failed release that was scaled to 0 by %s', async (way) => {
    const stack = `zero${way}`;
    const name = `${stack}_web`;
    await lab.deploy(stack, { web: service('1') });
    expect((await lab.tryDeploy(stack, { web: crashingService('2') })).state).toBe('FAILED');
    const services = [{ service: name, replicas: 0 }];
    if (way === 'skep') await lab.perform('scaleService', { cluster: lab.cluster, services });
    else if (way === 'docker') await scaleWithDocker(name, 0);
    else await lab.deploy(stack, { web: crashingService('2', { replicas: 0 }) });
    await lab.deploy(stack, { web: service('3') });
    expect(await lab.rollBack(stack)).toMatchObject(succeeded);
    expect(await lab.listReleases(name)).toEqual(['1']);
  });

  it('is not an outside release of a service that was stopped', async () => {
    await lab.deploy('parked', { web: service('1') });
    await scaleWithDocker('parked_web', 0);
    await until(async () => (await lab.listReleases('parked_web')).length === 0, 'it has stopped');
    await lab.changeWithDocker('parked_web', ({ TaskTemplate }) => {
      TaskTemplate.ContainerSpec.Env = ['V=untried'];
    });
    await lab.deploy('parked', { web: service('2') });
    expect(await lab.rollBack('parked')).toMatchObject(succeeded);
    expect(await lab.listReleases('parked_web')).toEqual(['1']);
  });

  it('is a release whose file keeps a service at 0 replicas', async () => {
    const deploy = (release: string) =>
      lab.deploy('spare', { web: service(release), spare: service(release, { deploy: { replicas: 0 } }) });
    await deploy('1');
    await deploy('2');
    await releaseWithDocker('spare_web', 'outside');
    await deploy('3');
    expect(await lab.rollBack('spare')).toMatchObject(succeeded);
    expect(await lab.listReleases('spare_web')).toEqual(['outside']);
  });

  it('is still a release that ran for minutes before it began to crash', async () => {
    const web = service('2', { deploy: { restart_policy: { delay: '1s' } } });
    await lab.deploy('outage', { web: service('1') });
    await lab.deploy('outage', { web });
    const provenAtMs = Number(lab.system.now()) + 125_000;
    await until(() => Number(lab.system.now()) > provenAtMs, 'the release has run for two minutes', 150_000);
    // Docker forgets the task that ran long after five more.
    const killed = new Set<string>();
    while (killed.size < 7) {
      const { ID, Status } = await until(
        async () =>
          (await lab.listTasks('outage_web')).find(
            (task) => task.Status.State === 'running' && !killed.has(task.ID),
          ),
        'another task runs',
      );
      killed.add(ID);
      await lab.engine.post(`/containers/${Status.ContainerStatus.ContainerID}/kill`, undefined);
    }
    await lab.deploy('outage', { web: service('3') });
    expect(await lab.rollBack('outage')).toMatchObject(succeeded);
    expect(await lab.listReleases('outage_web')).toEqual(['2']);
  }, 300_000);

  it('comes with a warning if the only earlier release crashes', async () => {
    await lab.deploy('only', { web: script('1', 'sleep 18; exit 1') });
    await waitForVersion('only', '1 DEPLOY FAILED');
    const input = { rollbackOnFailure, deadlineSeconds: 20 };
    const failed = await lab.tryDeploy('only', { web: crashingService('2') }, input);
    expect(listWarningCodes(failed)).toContain('VERSION_NOT_GOOD');
  });

  it('comes without a warning if it is a good release that was scaled', async () => {
    await lab.deploy('resized', { web: service('1') });
    await lab.deploy('resized', { web: service('2') });
    await scaleWithDocker('resized_web', 2);
    const { id } = await lab.rollBack('resized', override);
    expect(await lab.perform('undoOperation', { id })).toMatchObject({ ...succeeded, warnings: [] });
    expect(await lab.listReleases('resized_web')).toEqual(['2', '2']);
  });

  it('keeps its files after an automatic rollback', async () => {
    await lab.deploy('files', { web: service('1') });
    await lab.tryDeploy('files', { web: crashingService('2') }, { rollbackOnFailure });
    expect(await readFiles('files', 3)).toEqual(toFiles({ web: service('1') }));
  });

  it('is restored without a claim that the update is still paused', async () => {
    await lab.deploy('paused', { web: service('1') });
    const { targets } = await lab.tryDeploy('paused', { web: crashingService('2') }, { rollbackOnFailure });
    expect(targets.at(-1).failure).toMatchObject({
      code: 'UPDATE_PAUSED',
      message: expect.stringMatching(/the update of paused_web failed and was rolled back: .*non-zero exit/),
    });
  });
});

describe.concurrent(`services that end by themselves, on ${enginesLabel}`, () => {
  it.each(['rollback', 'undo', 'failure'])(
    'restores a scheduled service without starting it: %s',
    async (way) => {
      await lab.deploy(way, { web: service('1'), backup: scheduled('1') });
      await tick(`${way}_backup`);
      const web = way === 'failure' ? crashingService('2') : service('2');
      const { id } = await lab.tryDeploy(way, { web, backup: scheduled('2') }, { rollbackOnFailure });
      if (way === 'rollback') expect(await lab.rollBack(way)).toMatchObject(succeeded);
      if (way === 'undo') expect(await lab.perform('undoOperation', { id })).toMatchObject(succeeded);
      expect(await lab.listReleases(`${way}_web`)).toEqual(['1']);
      expect((await lab.inspect(`${way}_backup`)).Spec).toMatchObject({
        Mode: { Replicated: { Replicas: 0 } },
        TaskTemplate: { ContainerSpec: { Env: ['V=1'] } },
      });
    },
  );

  it.each([
    ['complete', '1', 'exit 0'],
    ['complete', '2', 'exit 0'],
    ['running', '2', 'sleep 9999; exit 0'],
  ])('is not blocked by a tick whose task is %s, with release %s', async (state, release, text) => {
    const stack = `${state}${release}`;
    await lab.deploy(stack, { web: service('1'), backup: scheduled('1', text) });
    await lab.deploy(stack, { web: service('2'), backup: scheduled(release, text) });
    await tick(`${stack}_backup`, state);
    const before = await listTaskIds(`${stack}_backup`);
    expect(await lab.rollBack(stack)).toMatchObject(succeeded);
    expect(await lab.listReleases(`${stack}_web`)).toEqual(['1']);
    expect(before).toEqual(expect.arrayContaining(await listTaskIds(`${stack}_backup`)));
    expect(await lab.listReleases(`${stack}_backup`)).toEqual(state === 'running' ? ['2'] : []);
  });

  it.each([
    ['labeled', { 'swarm.cronjob.enable': 'true' }],
    ['unlabeled', {}],
  ])('restores an adopted service that a scheduler had started: %s', async (stack, labels) => {
    const Name = `${stack}_backup`;
    await lab.engine.post('/services/create', {
      Name,
      Labels: { 'com.docker.stack.namespace': stack, ...labels },
      TaskTemplate: {
        ContainerSpec: { Image: 'bb:1', Command: ['sh', '-c', 'exit 0'], Env: ['V=1'] },
        RestartPolicy: { Condition: 'none' },
      },
      Mode: { Replicated: { Replicas: 1 } },
    });
    await waitForVersion(stack, '1 OBSERVED SUCCEEDED');
    if (stack === 'labeled')
      await lab.changeWithDocker(Name, ({ Mode, TaskTemplate }) => {
        Mode.Replicated.Replicas = 0;
        TaskTemplate.ContainerSpec.Env = ['V=2'];
      });
    else await lab.deploy(stack, { backup: scheduled('2') });
    await until(async () => (await listTaskIds(Name)).length === 0, 'the first run is removed');
    await tick(Name);
    await until(
      async () =>
        JSON.stringify(
          await lab.system.graphql(`{ service(id: "${Name}") { runStatus { state } } }`),
        ).includes('COMPLETED'),
      'the server has seen the run end',
    );
    expect(await lab.rollBack(stack, { ...override, to: 1 })).toMatchObject(succeeded);
    expect((await lab.inspect(Name)).Spec).toMatchObject({
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: { ContainerSpec: { Env: ['V=1'] } },
    });
  });

  it.each(['stop-first', 'start-first'])(
    'rolls back a worker whose new release exits with code 0: %s',
    async (order) => {
      const deploy = { restart_policy: { condition: 'on-failure' }, update_config: { order, monitor: '5s' } };
      await lab.deploy(order, { web: service('1', { deploy }) });
      const provenAtMs = Number(lab.system.now()) + 40_000;
      await until(() => Number(lab.system.now()) > provenAtMs, 'the worker has run for a while', 60_000);
      const failed = await lab.tryDeploy(
        order,
        { web: script('2', 'exit 0', deploy) },
        { rollbackOnFailure },
      );
      expect(failed).toMatchObject({
        state: 'FAILED',
        failure: { message: expect.stringMatching(/exit code 0.*skep\.kind=once/) },
      });
      expect(await lab.listReleases(`${order}_web`)).toEqual(['1']);
      await lab.deploy(order, { web: service('3', { deploy }) });
      expect(await lab.rollBack(order)).toMatchObject(succeeded);
      expect(await lab.listReleases(`${order}_web`)).toEqual(['1']);
    },
  );

  it('warns if a service that was running ends after its update', async () => {
    const server = (release: string, monitor: string) => ({
      web: service(release, {
        deploy: { restart_policy: { condition: 'none' }, update_config: { monitor } },
      }),
    });
    const startedAtMs = Number(lab.system.now());
    await lab.deploy('ended', server('1', '1s'));
    const update = lab.deploy('ended', server('2', '1h'));
    await until(async () => (await lab.listReleases('ended_web')).join() === '2', 'the new task runs');
    // The deployment fails instead if the old task ran twice as long as the new one, so the new one must keep up.
    const replacedAtMs = Number(lab.system.now());
    const exitAtMs = replacedAtMs + Math.max(5_000, (replacedAtMs - startedAtMs) * 0.75);
    await until(() => Number(lab.system.now()) > exitAtMs, 'the new task has run long enough');
    const task = (await lab.listTasks('ended_web')).find(({ Status }) => Status.State === 'running');
    await lab.engine.post(`/containers/${task?.Status.ContainerStatus.ContainerID}/kill?signal=TERM`);
    expect(listWarningCodes(await update)).toEqual(['TASKS_ENDED']);
    const rollback = await lab.rollBack('ended');
    expect(rollback).toMatchObject({ ...succeeded, warnings: [{ code: 'KIND_UNCERTAIN' }] });
  });

  it('does not run the old migration after a new one has failed', async () => {
    await lab.deploy('late', { web: service('1'), migrate: oneShot('1') });
    await waitForTask('late_migrate', 'complete');
    await lab.tryDeploy('late', { web: service('2'), migrate: oneShot('2', 'sleep 20; exit 1') });
    await waitForTask('late_migrate', 'failed');
    const before = await listTaskIds('late_migrate');
    expect(await lab.rollBack('late')).toMatchObject({
      ...succeeded,
      warnings: [{ code: 'JOB_NOT_ROLLED_BACK' }],
    });
    expect([await lab.listReleases('late_web'), await listTaskIds('late_migrate')]).toEqual([['1'], before]);
  });

  it.each(['removed', 'pruned'])('does not create a migration that was %s', async (stack) => {
    await lab.deploy(stack, { web: service('1'), migrate: oneShot('1') });
    await waitForTask(`${stack}_migrate`, 'complete');
    const { id } = await (stack === 'removed'
      ? lab.perform('removeStack', { cluster: lab.cluster, stack })
      : lab.deploy(stack, { web: service('2') }, { prune: true }));
    const { rollbackStack } = await lab.system.graphql(
      `mutation($cluster: ID!) { rollbackStack(input: { cluster: $cluster, stack: "${stack}", dryRun: true }) { stackReport { steps { note } } } }`,
      { cluster: lab.cluster },
    );
    expect(rollbackStack.stackReport.steps).toContainEqual({
      note: expect.stringContaining('stays removed'),
    });
    expect(await lab.perform('undoOperation', { id })).toMatchObject(succeeded);
    expect(await lab.listServices(stack)).toEqual([`${stack}_web`]);
  });

  it('restores a server without restarts whose new release exits with code 0', async () => {
    await lab.deploy('server', { web: service('1', { deploy: { restart_policy: { condition: 'none' } } }) });
    await lab.tryDeploy('server', { web: oneShot('2') });
    await waitForTask('server_web', 'complete');
    expect(await lab.rollBack('server')).toMatchObject(succeeded);
    expect(await lab.listReleases('server_web')).toEqual(['1']);
  });

  it('does not undo the update or removal of a migration, and warns before its own rollback', async () => {
    await lab.deploy('single', { migrate: oneShot('1') });
    await waitForTask('single_migrate', 'complete');
    const input = { cluster: lab.cluster, service: 'single_migrate' };
    const refusal = { code: 'NOT_UNDOABLE', message: expect.stringContaining('would run it again') };
    const update = await lab.perform('updateService', { ...input, hostname: 'other' });
    expect((await lab.perform('undoOperation', { id: update.id })).failure).toMatchObject(refusal);
    expect(listWarningCodes(await lab.perform('rollbackService', { ...input, dryRun: true }))).toContain(
      'RUNS_AGAIN',
    );
    const removal = await lab.perform('removeService', input);
    expect((await lab.perform('undoOperation', { id: removal.id })).failure).toMatchObject(refusal);
  });

  it('says in the plan that a periodic service runs', async () => {
    const cleanup = (release: string) =>
      script(release, 'sleep 3; exit 0', { restart_policy: { delay: '24h' } });
    await lab.deploy('nightly', { cleanup: cleanup('1') }, { detach: true });
    await waitForTask('nightly_cleanup', 'complete');
    await lab.deploy('nightly', { cleanup: cleanup('2') }, { detach: true });
    const { rollbackStack } = await lab.system.graphql(
      'mutation($cluster: ID!) { rollbackStack(input: { cluster: $cluster, stack: "nightly", dryRun: true }) { stackReport { steps { name reason } } } }',
      { cluster: lab.cluster },
    );
    expect(rollbackStack.stackReport.steps).toContainEqual({
      name: 'nightly_cleanup',
      reason: 'PERIODIC_RUNS',
    });
  });
});

it('exports a service that a scheduler has started with 0 replicas', async () => {
  await lab.deploy('exported', { backup: scheduled('1') });
  await tick('exported_backup');
  const { exportStack } = await lab.system.graphql(
    '{ exportStack(stack: "exported") { content limitations { message } } }',
  );
  expect(exportStack).toEqual({
    content: expect.stringContaining('replicas: 0'),
    limitations: [{ message: 'a scheduler starts exported_backup, so the file has it with 0 replicas' }],
  });
});
