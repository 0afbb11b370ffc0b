// A change of several services is judged as a whole, and each service by its kind.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { enginesForConcurrentTests, enginesLabel } from '../../../../support/engines.ts';
import {
  crashingService,
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const scripted = (release: string, script: string, deploy: object = {}, fields: object = {}) =>
  service(release, { entrypoint: ['sh', '-c', script], deploy, ...fields });
const slow = (release: string, deploy: object = {}, fields: object = {}) =>
  service(release, { deploy: { update_config: { monitor: '35s' }, ...deploy }, ...fields });
const lateCrash = 'sleep 20; exit 1';
const lateFailure = 'sleep 45; exit 1';
const neverRestarted = { restart_policy: { condition: 'none' } };
const hourly = { restart_policy: { delay: '1h' }, update_config: { monitor: '5s' } };
const succeeded = { failure: null, state: 'SUCCEEDED' };
const crashed = (name: string) => ({
  state: 'FAILED',
  failure: { message: expect.stringMatching(new RegExp(`${name}.*exit \\(1\\)`)) },
});

describe.concurrent(`the verdict on a change, on ${enginesLabel}`, () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem({ engines: enginesForConcurrentTests });
  });
  afterAll(() => lab?.system.stop());

  const perform = (mutation: string, input: object) =>
    lab.perform(mutation, { cluster: lab.cluster, ...input });
  const listReleasesIn = async (state: string, name: string): Promise<string[]> =>
    (await lab.listTasks(name))
      .filter(({ Status }) => Status.State === state)
      .map(({ Spec }) => Spec.ContainerSpec.Env[0].slice(2))
      .sort();

  it('rolls back if a service crashes while another one is still awaited', async () => {
    await lab.deploy('late', { api: service('1'), slow: service('1') });
    const services = { api: scripted('2', lateCrash), slow: slow('2') };
    expect(await lab.tryDeploy('late', services, { rollbackOnFailure: true })).toMatchObject(
      crashed('late_api'),
    );
    expect(await lab.listReleases('late_api')).toEqual(['1']);
    expect(await lab.listVersions('late')).toContain('2 DEPLOY FAILED');
  });

  it('succeeds with a warning if the service recovers', async () => {
    const deployment = lab.deploy('recover', {
      api: service('1'),
      slow: slow('1', { update_config: { monitor: '70s' } }),
    });
    const query =
      '{ operations(filter: { open: true }, first: 50) { edges { node { targets { name state } } } } }';
    await until(
      async () =>
        JSON.stringify(await lab.system.graphql(query)).includes('"recover_api","state":"SUCCEEDED"'),
      'the service has converged',
    );
    const [task] = await lab.listTasks('recover_api');
    await lab.engine.post(`/containers/${task?.Status.ContainerStatus.ContainerID}/kill`, {});
    expect((await deployment).warnings).toMatchObject([
      { code: 'TASKS_RESTARTED', message: expect.stringContaining('(137)') },
    ]);
  });

  describe.skipIf(enginesForConcurrentTests.kind === 'real')(
    'if a node’s address in a network comes late',
    () => {
      const lateAddress = 'node is missing network attachments, ip addresses may be exhausted';
      const reject = (name: string, ...errors: string[]) =>
        lab.system.machines.world?.rejectNextTasks(name, errors);
      const resumed = { ...succeeded, warnings: [{ code: 'UPDATE_RESUMED' }] };

      it('resumes a deployment, a rollback and a restart when the next task runs', async () => {
        await lab.deploy('race', { web: service('1') });
        const changes = [
          ['2', () => lab.tryDeploy('race', { web: service('2') })],
          ['1', () => lab.rollBack('race')],
          ['1', () => perform('updateService', { service: 'race_web', forceUpdate: true })],
        ] as const;
        for (const [index, [release, apply]] of changes.entries()) {
          reject('race_web', lateAddress);
          expect(await apply(), `change ${index}`).toMatchObject(resumed);
          expect(await lab.listReleases('race_web')).toEqual([release]);
          expect((await lab.inspect('race_web')).UpdateStatus).toBeUndefined();
        }
      });

      it('does not resume if the next task fails', async () => {
        await lab.deploy('bad', { web: service('1') });
        reject('bad_web', lateAddress);
        expect(await lab.tryDeploy('bad', { web: crashingService('2') })).toMatchObject({
          ...crashed('bad_web'),
          warnings: [],
        });
        expect((await lab.inspect('bad_web')).UpdateStatus.State).toBe('paused');
      });

      it('fails at the second rejection, does not blame the subnet, and gives a step that works', async () => {
        await lab.deploy('twice', { web: service('1') });
        reject('twice_web', lateAddress, lateAddress);
        expect((await lab.tryDeploy('twice', { web: service('2') })).failure.message).toMatch(
          /the update of twice_web is paused: its node had not joined one of its networks yet$/,
        );
        const findProblem = async () =>
          (await lab.system.graphql('{ problems { what cause nextStep { command } } }')).problems.find(
            ({ what, cause }: any) =>
              what === 'the update of twice_web is paused' && /not joined/.test(cause),
          );
        expect((await until(findProblem, 'the pause is listed')).nextStep.command).toBe(
          'skep service update --force twice_web',
        );
        expect(await perform('updateService', { service: 'twice_web', forceUpdate: true })).toMatchObject(
          succeeded,
        );
      });
    },
  );

  it('fails the scaling of several services for a late crash', async () => {
    const stopped = { replicas: 0 };
    await lab.deploy('scale', { api: scripted('1', lateCrash, stopped), slow: slow('1', stopped) });
    const services = ['scale_api', 'scale_slow'].map((name) => ({ service: name, replicas: 1 }));
    expect(await perform('scaleService', { services })).toMatchObject(crashed('scale_api'));
  });

  it('fails a rotation for a late crash, and keeps the old secret', async () => {
    const secrets = { secrets: ['pw'] };
    await lab.deploy(
      'rotate',
      { api: scripted('1', lateCrash, {}, secrets), slow: slow('1', {}, secrets) },
      {
        top: { secrets: { pw: { file: 'pw' } } },
        attachments: [{ path: 'pw', content: 'old' }],
        detach: true,
      },
    );
    const rotation = await perform('rotateSecret', { secret: 'rotate_pw', value: 'new', removeOld: true });
    expect(rotation).toMatchObject(crashed('rotate_api'));
    expect((await lab.engine.get('/secrets/rotate_pw')).Spec.Name).toBe('rotate_pw');
  });

  it('waits for the end of a migration that has the label', async () => {
    const services = {
      migrate: scripted('1', lateFailure, { ...neverRestarted, labels: { 'skep.kind': 'once' } }),
    };
    for (const isRetry of [false, true]) {
      const operation = await lab.tryDeploy('label', services);
      expect(operation).toMatchObject(crashed('label_migrate'));
      expect(
        /did not run it again.*update --force label_migrate/.test(operation.failure?.message ?? ''),
      ).toBe(isRetry);
    }
    expect(await perform('updateService', { service: 'label_migrate', forceUpdate: true })).toMatchObject(
      crashed('label_migrate'),
    );
    expect(await listReleasesIn('failed', 'label_migrate')).toEqual(['1', '1']);
  });

  it('waits for the end of a migration that has completed before', async () => {
    const deploy = (release: string, script: string) =>
      lab.tryDeploy('known', { migrate: scripted(release, script, neverRestarted) });
    await deploy('1', 'exit 0');
    await until(async () => (await listReleasesIn('complete', 'known_migrate')).length > 0, 'it has run');
    expect(await deploy('2', 'sleep 10; exit 0')).toMatchObject({ ...succeeded, warnings: [] });
    expect(await listReleasesIn('complete', 'known_migrate')).toEqual(['1', '2']);
    expect(await deploy('3', lateFailure)).toMatchObject(crashed('known_migrate'));
  });

  it('does not fail a former migration that now keeps running', async () => {
    await lab.deploy('former', { app: scripted('1', 'exit 0', neverRestarted) });
    await until(async () => (await listReleasesIn('complete', 'former_app')).length > 0, 'it has run');
    const services = { app: service('2', { deploy: neverRestarted }) };
    expect(listWarningCodes(await lab.deploy('former', services, { deadlineSeconds: 30 }))).toEqual([
      'RUN_NOT_FINISHED',
    ]);
  });

  it('warns once of services of an uncertain kind', async () => {
    const worker = service('1', { deploy: neverRestarted });
    const services = { a: worker, b: worker, web: service('1') };
    expect((await lab.deploy('unsure', services)).warnings).toMatchObject([
      { code: 'KIND_UNCERTAIN', message: expect.stringMatching(/unsure_a, unsure_b\b.*skep\.kind=once/) },
    ]);
    expect((await lab.deploy('unsure', services)).warnings).toEqual([]);
  });

  it.each([1, 4])(
    'deploys, restarts and rolls back a periodic service with %i replicas',
    async (replicas) => {
      const stack = `cron${replicas}`;
      const name = `${stack}_clean`;
      const input = { deadlineSeconds: 90 };
      const deploy = (release: string, fields: object = {}) =>
        lab.tryDeploy(
          stack,
          { clean: scripted(release, 'exit 0', { ...hourly, replicas, ...fields }) },
          input,
        );
      const change = (mutation: string, fields: object = {}) =>
        perform(mutation, { service: name, ...input, ...fields });
      const changes = [
        ['1', () => deploy('1')],
        ['2', () => deploy('2')],
        ['2', () => deploy('2')],
        ['2', () => change('updateService', { forceUpdate: true })],
        ['1', () => lab.rollBack(stack, input)],
        ['3', () => change('updateService', { setEnv: [{ name: 'V', value: '3' }] })],
        ['1', () => change('rollbackService')],
        ['1', () => deploy('1', { placement: { constraints: ['node.role==manager'] } })],
      ] as const;
      for (const [index, [release, apply]] of changes.entries()) {
        expect(await apply(), `change ${index}`).toMatchObject(succeeded);
        const waiting = (await lab.listTasks(name)).filter(({ DesiredState }) => DesiredState !== 'shutdown');
        expect(
          waiting.map(({ Spec }) => Spec.ContainerSpec.Env[0]),
          `change ${index}`,
        ).toEqual(Array(replicas).fill(`V=${release}`));
      }
    },
  );

  it('updates a periodic service with failure_action rollback, and rolls back a failed run', async () => {
    const name = 'guarded_clean';
    const update_config = { monitor: '5s', failure_action: 'rollback' };
    const deploy = (release: string, script = 'exit 0') =>
      lab.tryDeploy('guarded', {
        clean: scripted(release, script, { ...hourly, replicas: 2, update_config }),
      });
    const update = (fields: object) => perform('updateService', { service: name, ...fields });
    const clean = { ...succeeded, warnings: [] };
    const rolledBack = {
      state: 'FAILED',
      targets: expect.arrayContaining([
        expect.objectContaining({ name, failure: expect.objectContaining({ code: 'ROLLED_BACK' }) }),
      ]),
      failure: { message: expect.stringMatching(/guarded_clean was rolled back.*exit \(1\)/) },
    };
    const changes = [
      ['1', succeeded, () => deploy('1')],
      ['2', clean, () => deploy('2')],
      ['2', rolledBack, () => deploy('3', 'exit 1')],
      ['4', succeeded, () => update({ setEnv: [{ name: 'V', value: '4' }] })],
      ['2', succeeded, () => perform('rollbackService', { service: name })],
      ['2', rolledBack, () => update({ command: ['sh', '-c', 'exit 1'] })],
    ] as const;
    for (const [index, [release, outcome, apply]] of changes.entries()) {
      const change = `change ${index}`;
      expect(await apply(), change).toMatchObject(outcome);
      const { Labels, UpdateConfig } = (await lab.inspect(name)).Spec;
      expect(UpdateConfig.FailureAction, change).toBe('rollback');
      expect(Object.keys(Labels).join(), change).not.toContain('skep.');
      const waiting = (await lab.listTasks(name)).filter(({ DesiredState }) => DesiredState !== 'shutdown');
      expect(
        waiting.map(({ Spec: { ContainerSpec } }) => `${ContainerSpec.Env[0]} ${ContainerSpec.Command[2]}`),
        change,
      ).toEqual(Array(2).fill(`V=${release} exit 0`));
      if (index === 1) expect(await listReleasesIn('complete', name)).toEqual(['1', '1', '2', '2']);
    }
  }, 300_000);

  it('fails for a failed periodic run without waiting for the next one, also when repeated', async () => {
    for (const _ of [1, 2]) {
      const { failure } = await lab.tryDeploy(
        'broken',
        { clean: scripted('1', 'exit 1', hourly) },
        { deadlineSeconds: 90 },
      );
      expect(failure?.message).toMatch(/the last run of broken_clean failed.*exit \(1\)/);
    }
  });
});
