// A rollback of a stack deploys an earlier version, whatever has happened to Docker's previous specs.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import {
  crashingService,
  job,
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const succeeded = { failure: null, state: 'SUCCEEDED' };
const refused = (code: string, message: RegExp) => ({
  state: 'REFUSED',
  failure: { code, message: expect.stringMatching(message) },
});
const login = Buffer.from(JSON.stringify({ username: 'ci', password: 'right' })).toString('base64');
const withSecret = (value: string) => ({
  top: { secrets: { pw: { file: 'pw.txt' } } },
  attachments: [{ path: 'pw.txt', content: value }],
});

describe.concurrent(`the rollback of a stack, on ${enginesLabel}`, () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem();
  });
  afterAll(() => lab?.system.stop());

  const readSecretName = async (name: string): Promise<string> =>
    (await lab.inspect(name)).Spec.TaskTemplate.ContainerSpec.Secrets[0].SecretName;

  it.each(['rollback', 'undo'])(
    'restores by %s what a repeated deployment with credentials replaced',
    async (way) => {
      const input = { credentials: [{ registry: 'docker.io', auth: login }] };
      await lab.deploy(way, { web: service('1') }, input);
      const { id } = await lab.deploy(way, { web: service('2') }, input);
      expect((await lab.plan(way, { web: service('2') }, input)).step[`${way}_web`]).toMatchObject({
        action: 'KEEP',
        writes: true,
        reason: 'RENEW_CREDENTIALS',
      });
      await lab.deploy(way, { web: service('2') }, input);
      expect(await (way === 'undo' ? lab.perform('undoOperation', { id }) : lab.rollBack(way))).toMatchObject(
        succeeded,
      );
      expect(await lab.listReleases(`${way}_web`)).toEqual(['1']);
      expect(await lab.listVersions(way)).toEqual([
        '1 DEPLOY SUCCEEDED',
        '2 DEPLOY SUCCEEDED',
        '3 ROLLBACK SUCCEEDED',
      ]);

      expect(await lab.rollBack(way)).toMatchObject(refused('NO_PREVIOUS_SPEC', /was a rollback/));
      expect(await lab.rollBack(way, { to: 9 })).toMatchObject(
        refused('NO_PREVIOUS_SPEC', /no stored version 9/),
      );
      expect(await lab.rollBack(way, { to: 1 })).toMatchObject({
        ...succeeded,
        warnings: [{ code: 'NOTHING_CHANGED' }],
      });
      expect(await lab.rollBack(way, { to: 2 })).toMatchObject(succeeded);
      expect(await lab.listReleases(`${way}_web`)).toEqual(['2']);
    },
  );

  it('restores the good version after a failed deployment was run again', async () => {
    const good = { web: service('good', { deploy: { replicas: 3 } }) };
    const bad = { web: crashingService('bad', { replicas: 3 }) };
    await lab.deploy('retry', good);
    const { failure } = await lab.tryDeploy('retry', bad);
    expect(failure.hint).toContain('skep stack rollback retry');
    const left = (await lab.listReleases('retry_web')).filter((release) => release === 'good').length;
    expect((await lab.plan('retry', bad)).step.retry_web).toMatchObject({
      action: 'UPDATE',
      reason: 'RESUME_UPDATE',
      restarts: left,
    });
    expect(await lab.tryDeploy('retry', bad, { deadlineSeconds: 30 })).toMatchObject({ state: 'FAILED' });
    expect(await lab.rollBack('retry')).toMatchObject(succeeded);
    expect(await lab.listReleases('retry_web')).toEqual(['good', 'good', 'good']);

    await lab.tryDeploy('retry', bad);
    const { targets } = await lab.tryDeploy('retry', bad, { rollbackOnFailure: true, deadlineSeconds: 30 });
    expect(targets.at(-1).failure.message).toContain('non-zero exit (1)');
    expect(await lab.listReleases('retry_web')).toEqual(['good', 'good', 'good']);
    expect(listWarningCodes(await lab.rollBack('retry', { to: 2, dryRun: true }))).toContain(
      'VERSION_NOT_GOOD',
    );
  });

  it('predicts no stop of the tasks that a failed deployment has left running', async () => {
    await lab.deploy('partly', { web: service('good', { deploy: { replicas: 2 } }) });
    await lab.tryDeploy('partly', { web: crashingService('bad', { replicas: 2 }) });
    const query = `mutation { rollbackStack(input: { cluster: "${lab.cluster}", stack: "partly", dryRun: true }) {
      stackReport { steps { restarts } } impact { services { fate } } } }`;
    // The crashing task can be running at the moment of a dry run.
    const { impact } = await until(async () => {
      const { rollbackStack } = await lab.system.graphql(query);
      return rollbackStack.stackReport.steps.every(({ restarts }: any) => restarts === 0) && rollbackStack;
    }, 'the plan restarts no task');
    expect(impact.services.filter(({ fate }: any) => fate !== 'UNAFFECTED')).toEqual([]);
  });

  it('reports a failed deployment until the next one or a requested rollback', async () => {
    const [good, bad] = [{ web: service('good') }, { web: crashingService('bad') }];
    const readFailed = async (): Promise<unknown> => {
      const { stacks } = await lab.system.graphql(
        'query($cluster: ID!) { stacks(cluster: $cluster) { name failedDeployment { number } } }',
        { cluster: lab.cluster },
      );
      return stacks.find(({ name }: { name: string }) => name === 'visible').failedDeployment;
    };
    await lab.deploy('visible', good);
    await lab.tryDeploy('visible', bad, { rollbackOnFailure: true });
    expect(await readFailed()).toEqual({ number: 2 });
    const skep = createAdminCli(lab.system);
    expect((await skep('stack ls')).err).toContain(
      'visible: Version 2 failed; Skep restored version 1. See:',
    );
    expect((await skep('stack ls --format json')).out).not.toMatch(/failedDeployment|latestVersion/);
    await lab.deploy('visible', good);
    expect(await readFailed()).toBeNull();

    await lab.tryDeploy('visible', bad);
    expect(await readFailed()).toEqual({ number: 5 });
    const { mutation } = await until(async () => {
      const { problems } = await lab.system.graphql(
        '{ problems { stack alternativeStep { mutation { name input } } } }',
      );
      return problems.find(({ stack }: { stack: string }) => stack === 'visible')?.alternativeStep;
    }, 'the problem offers a rollback');
    expect(mutation.name).toBe('rollbackStack');
    expect(await lab.perform(mutation.name, mutation.input)).toMatchObject(succeeded);
    expect(await readFailed()).toBeNull();
  });

  it('returns to a failed version only on request, and leaves it again', async () => {
    await lab.deploy('bad', { web: service('good') });
    await lab.tryDeploy('bad', { web: crashingService('bad') });
    const { id } = await lab.rollBack('bad');
    expect(await lab.perform('undoOperation', { id })).toMatchObject(refused('NOT_UNDOABLE', /--to 2$/));
    expect(await lab.rollBack('bad', { to: 2 })).toMatchObject({ state: 'FAILED' });
    expect(await lab.rollBack('bad')).toMatchObject(succeeded);
    expect(await lab.listReleases('bad_web')).toEqual(['good']);
  });

  it('does not undo a rollback from a failed version that docker has changed', async () => {
    await lab.deploy('edited', { web: service('good') });
    await lab.tryDeploy('edited', { web: crashingService('bad') });
    await lab.changeWithDocker('edited_web', (spec) => {
      spec.Labels.team = 'shop';
    });
    const { id, state } = await lab.rollBack('edited', {
      to: 1,
      override: ['CHANGED_SINCE'],
      reason: 'outage',
    });
    expect(state).toBe('SUCCEEDED');
    expect(await lab.perform('undoOperation', { id })).toMatchObject(refused('NOT_UNDOABLE', /did not run/));
    expect(await lab.listReleases('edited_web')).toEqual(['good']);
  });

  it('skips a crashing state that docker deployed, automatically and after a rollback to it', async () => {
    await lab.deploy('foreign', { web: service('good') });
    await lab.changeWithDocker('foreign_web', ({ TaskTemplate: { ContainerSpec } }) => {
      Object.assign(ContainerSpec, { Command: ['false'], Args: [], Env: ['V=docker'] });
    });
    await until(
      async () => (await lab.inspect('foreign_web')).UpdateStatus?.State === 'paused',
      'the update pauses',
    );
    const failed = await lab.tryDeploy(
      'foreign',
      { web: crashingService('bad') },
      { rollbackOnFailure: true },
    );
    expect(failed.state).toBe('FAILED');
    expect(await lab.listReleases('foreign_web')).toEqual(['good']);

    expect(await lab.rollBack('foreign', { to: 2 })).toMatchObject({ state: 'FAILED' });
    expect(await lab.rollBack('foreign')).toMatchObject(succeeded);
    expect(await lab.listReleases('foreign_web')).toEqual(['good']);
  });

  it('restores a renamed service with its port', async () => {
    const ports = ['18080:80'];
    await lab.deploy('rename', { front: service('1', { ports }), api: service('1') });
    const broken = {
      edge: { ...crashingService('2', { restart_policy: { condition: 'none' } }), ports },
      api: service('2'),
    };
    const failed = await lab.tryDeploy('rename', broken, { prune: true, rollbackOnFailure: true });
    expect(failed).toMatchObject({ state: 'FAILED', warnings: [] });
    const expectRestored = async (): Promise<void> => {
      expect(await lab.listServices('rename')).toEqual(['rename_api', 'rename_front']);
      expect([await lab.listReleases('rename_front'), await lab.listReleases('rename_api')]).toEqual([
        ['1'],
        ['1'],
      ]);
      expect((await lab.inspect('rename_front')).Endpoint.Ports).toMatchObject([{ PublishedPort: 18_080 }]);
    };
    await expectRestored();
    await lab.deploy('rename', { edge: service('2', { ports }), api: service('2') }, { prune: true });
    expect(await lab.rollBack('rename')).toMatchObject(succeeded);
    await expectRestored();
  });

  it('removes a service that the deployment only added', async () => {
    await lab.deploy('added', { web: service('1') });
    expect(await lab.rollBack('added')).toMatchObject(refused('NO_PREVIOUS_SPEC', /no earlier version/));
    await lab.deploy(
      'added',
      { web: service('1'), more: service('1', { networks: ['more'] }) },
      { top: { networks: { more: {} } } },
    );
    expect(await lab.rollBack('added')).toMatchObject({ ...succeeded, warnings: [] });
    expect(await lab.listServices('added')).toEqual(['added_web']);
  });

  it('leaves jobs alone and lists them', async () => {
    await lab.deploy('jobs', { web: service('1'), migrate: job('echo 1; exit 0') });
    await lab.deploy('jobs', { web: service('2'), migrate: job('echo 2; exit 0') });
    const before = await lab.inspect('jobs_migrate');
    expect(await lab.rollBack('jobs')).toMatchObject({
      ...succeeded,
      warnings: [{ code: 'JOB_NOT_ROLLED_BACK' }],
    });
    expect(await lab.listReleases('jobs_web')).toEqual(['1']);
    expect((await lab.inspect('jobs_migrate')).Version).toEqual(before.Version);
  });

  it('saves what docker changed before it overwrites that', async () => {
    await lab.deploy('outside', { web: service('1') });
    await lab.changeWithDocker('outside_web', (spec) => Object.assign(spec.Labels, { by: 'docker' }));
    expect(listWarningCodes(await lab.deploy('outside', { web: service('2') }))).toEqual([
      'OVERWRITES_CHANGES',
    ]);
    expect(await lab.listVersions('outside')).toEqual([
      '1 DEPLOY SUCCEEDED',
      '2 OBSERVED SUCCEEDED',
      '3 DEPLOY SUCCEEDED',
    ]);
    await lab.changeWithDocker('outside_web', (spec) => Object.assign(spec.Labels, { later: 'docker' }));
    expect(await lab.rollBack('outside')).toMatchObject(
      refused('CHANGED_SINCE', /outside_web .*deploy\.labels\.later/),
    );
    expect(await lab.rollBack('outside', { override: ['CHANGED_SINCE'], reason: 'test' })).toMatchObject(
      succeeded,
    );
    // The new label was the current release.
    expect((await lab.inspect('outside_web')).Spec.Labels).not.toHaveProperty('later');
    expect(await lab.listReleases('outside_web')).toEqual(['2']);
    expect(await lab.rollBack('outside', { to: 2 })).toMatchObject(succeeded);
    expect((await lab.inspect('outside_web')).Spec.Labels).toMatchObject({ by: 'docker' });
    expect(await lab.listReleases('outside_web')).toEqual(['1']);
  });

  it('does not return to a detached deployment whose job failed later', async () => {
    await lab.deploy('detach', { web: service('1') });
    await lab.deploy('detach', { web: service('2'), migrate: job('exit 1') }, { detach: true });
    await until(
      async () => (await lab.listTasks('detach_migrate'))[0]?.Status.State === 'failed',
      'the job fails',
    );
    await until(
      async () => (await lab.inspect('detach_web')).UpdateStatus?.State === 'completed',
      'web runs',
    );
    await lab.deploy('detach', { web: service('3') });
    expect(await lab.rollBack('detach')).toMatchObject(succeeded);
    expect(await lab.listReleases('detach_web')).toEqual(['1']);
  });

  it('keeps the secret of its target, and is refused once a needed secret is gone', async () => {
    const deploy = (release: string, input = {}) =>
      lab.deploy(
        'secret',
        { web: service(release, { secrets: ['pw'] }) },
        { ...withSecret(release), ...input },
      );
    await deploy('1');
    await deploy('2');
    // Writing the credentials leaves the first secret in no spec of Docker.
    await deploy('2', { credentials: [{ registry: 'docker.io', auth: login }] });
    await deploy('2');
    expect(await lab.rollBack('secret')).toMatchObject({
      ...succeeded,
      warnings: [{ code: 'ROTATION_REVERTED' }],
    });
    expect(await readSecretName('secret_web')).toBe('secret_pw');
    await deploy('3');
    expect(await lab.rollBack('secret', { to: 2 })).toMatchObject(
      refused('NO_PREVIOUS_SPEC', /secret secret_pw-v2$/),
    );
    // The name is free again, and gets another value.
    await deploy('4');
    expect(await readSecretName('secret_web')).toBe('secret_pw-v2');
    expect(await lab.rollBack('secret', { to: 2 })).toMatchObject(
      refused('NO_PREVIOUS_SPEC', /secret secret_pw-v2$/),
    );
  });

  it('restores a removed stack with its network and config', async () => {
    const input = {
      top: { configs: { site: { file: 'site.conf' } } },
      attachments: [{ path: 'site.conf', content: 'a = 1' }],
    };
    await lab.deploy('removed', { web: service('1', { configs: ['site'] }) }, input);
    const { id } = await lab.perform('removeStack', { cluster: lab.cluster, stack: 'removed' });
    expect(await lab.listServices('removed')).toEqual([]);
    expect(await lab.perform('undoOperation', { id })).toMatchObject(succeeded);
    expect(await lab.listReleases('removed_web')).toEqual(['1']);
    expect(atob((await lab.engine.get('/configs/removed_site')).Spec.Data)).toBe('a = 1');
  });

  it('restores a removed stack that Skep did not deploy', async () => {
    const Labels = { 'com.docker.stack.namespace': 'docker' };
    const { text } = await lab.engine.post('/configs/create', {
      Name: 'docker_site',
      Labels,
      Data: btoa('a = 1'),
    });
    const File = { Name: '/site', UID: '0', GID: '0', Mode: 0o444 };
    const Configs = [{ ConfigID: JSON.parse(text).ID, ConfigName: 'docker_site', File }];
    const ContainerSpec = { Image: 'bb:1', Command: gracefulCommand, Env: ['V=1'], Configs };
    await lab.engine.post('/services/create', {
      Name: 'docker_web',
      Labels,
      TaskTemplate: { ContainerSpec },
      Mode: { Replicated: { Replicas: 1 } },
    });
    await lab.perform('removeStack', { cluster: lab.cluster, stack: 'docker' });
    expect(await lab.rollBack('docker')).toMatchObject(succeeded);
    expect(await lab.listReleases('docker_web')).toEqual(['1']);
    expect(atob((await lab.engine.get('/configs/docker_site')).Spec.Data)).toBe('a = 1');
  });

  it('does not bring back a first deployment that was rolled back', async () => {
    await lab.tryDeploy('first', { web: service('1'), migrate: job('exit 1') }, { rollbackOnFailure: true });
    expect(await lab.listServices('first')).toEqual(['first_migrate']);
    expect(await lab.rollBack('first')).toMatchObject(refused('NO_PREVIOUS_SPEC', /no good version/));
    await lab.deploy('first', { web: service('2'), migrate: job('exit 0') });
    expect(await lab.rollBack('first')).toMatchObject(refused('NO_PREVIOUS_SPEC', /no good version/));
  });

  it.runIf(engines.kind === 'simulated')(
    'pulls from the earlier registry with the earlier credentials',
    async () => {
      const credentials = [{ registry: 'private.test', auth: login }];
      await lab.deploy('private', { web: service('1', { image: 'private.test/known:1' }) }, { credentials });
      await lab.deploy('private', { web: service('2') });
      expect(await lab.rollBack('private')).toMatchObject(succeeded);
      expect(await lab.listReleases('private_web')).toEqual(['1']);
    },
  );
});
