// The plan of a deployment lists every write, restart and job run, and the deployment does only that.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { addTemporaryChange, toConstraint } from '../../../../../shared/temporary-changes.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { ignoreSigtermCommand } from '../../../../support/services.ts';
import {
  crashingService,
  job,
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';

const credentials = [{ registry: 'docker.io', auth: 'e30=' }];
const withSecret = (value: string) => ({
  top: { secrets: { pw: { file: 'pw.txt' } } },
  attachments: [{ path: 'pw.txt', content: value }],
});

describe.concurrent(`the plan of a deployment, on ${enginesLabel}`, () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem();
  });
  afterAll(() => lab?.system.stop());

  const readContainer = async (name: string) => (await lab.inspect(name)).Spec.TaskTemplate.ContainerSpec;

  it('runs a job that is new, changed or failed, and a completed one only on request', async () => {
    const expectRun = async (script: string, input: object, reason: string, runs: number): Promise<void> => {
      const services = { migrate: job(script) };
      expect((await lab.plan('job', services, input)).step.job_migrate).toMatchObject({
        reason,
        writes: reason !== 'JOB_COMPLETED',
      });
      const { state } = await lab.tryDeploy('job', services, input);
      expect([state, (await lab.listTasks('job_migrate')).length]).toEqual([
        script === 'exit 1' ? 'FAILED' : 'SUCCEEDED',
        runs,
      ]);
    };
    await expectRun('exit 0', {}, 'JOB_NEW', 1);
    await expectRun('exit 0', { credentials }, 'JOB_COMPLETED', 1);
    await expectRun('exit 0', { rerunJobs: true }, 'JOB_RERUN', 2);
    await expectRun('exit 1', {}, 'JOB_CHANGED', 3);
    await expectRun('exit 1', {}, 'JOB_FAILED', 4);
  });

  it('fails again for a crash loop that it does not change', async () => {
    const deploy = { update_config: { monitor: '8s' }, restart_policy: { delay: '1s' } };
    const services = { web: service('1', { entrypoint: ['sh', '-c', 'sleep 3; exit 1'], deploy }) };
    for (const _ of [1, 2])
      expect(await lab.tryDeploy('loop', services, { deadlineSeconds: 10 })).toMatchObject({
        state: 'FAILED',
      });
    expect(await lab.listVersions('loop')).toEqual(['1 DEPLOY FAILED', '2 DEPLOY FAILED']);
    await lab.perform('removeStack', { cluster: lab.cluster, stack: 'loop' });
  });

  it('counts the tasks that a scale-down ends, and shows what it overwrites', async () => {
    const services = { web: service('1', { deploy: { replicas: 1 } }) };
    await lab.deploy('scale', services);
    await lab.perform('scaleService', {
      cluster: lab.cluster,
      services: [{ service: 'scale_web', replicas: 3 }],
    });
    expect(await lab.plan('scale', services)).toMatchObject({
      clusterWarnings: [{ code: 'OVERWRITES_CHANGES' }],
      step: { scale_web: { restarts: 2, stops: 2, overwrites: [{ path: 'Replicas', old: 1, new: 3 }] } },
    });
  });

  it('warns of a change outside the file after an automatic rollback, until the file has it', async () => {
    const constraints = ['node.platform.os==linux'];
    const services = { db: service('1'), web: service('1') };
    await lab.deploy('kept', services);
    await lab.changeWithDocker('kept_db', ({ TaskTemplate }) =>
      Object.assign(TaskTemplate.Placement, { Constraints: constraints }),
    );
    const broken = { ...services, web: crashingService('2') };
    for (const _ of [1, 2]) {
      expect((await lab.tryDeploy('kept', broken, { rollbackOnFailure: true })).state).toBe('FAILED');
      expect((await lab.inspect('kept_db')).Spec.TaskTemplate.Placement.Constraints).toEqual(constraints);
      expect((await lab.plan('kept', services)).clusterWarnings).toMatchObject([
        { code: 'OVERWRITES_CHANGES', message: expect.stringContaining('kept_db was changed outside') },
      ]);
    }
    await lab.deploy('kept', { ...services, db: service('1', { deploy: { placement: { constraints } } }) });
    expect((await lab.plan('kept', services)).clusterWarnings).toEqual([]);
  });

  it('deploys the image of the file over one that a service update set', async () => {
    await lab.deploy('image', { web: service('1') });
    await lab.changeWithDocker('image_web', (spec) =>
      Object.assign(spec.TaskTemplate.ContainerSpec, { Image: 'bb:2' }),
    );
    await lab.deploy('image', { web: service('1') });
    expect((await readContainer('image_web')).Image).toBe('bb:1');
  });

  it.runIf(engines.kind === 'simulated')(
    'refuses a tag that neither the registry nor a node has',
    async () => {
      await lab.deploy('tag', { web: service('1', { image: 'known:1' }) }, { resolveImage: 'ALWAYS' });
      const deployMissing = () =>
        lab.tryDeploy('tag', { web: service('2', { image: 'known:missing' }) }, { resolveImage: 'ALWAYS' });
      expect(await deployMissing()).toMatchObject({
        state: 'REFUSED',
        failure: {
          message: expect.stringContaining('the registry has no image known:missing'),
          hint: expect.stringContaining('resolveImage: NEVER'),
        },
      });
      expect(await lab.listReleases('tag_web')).toEqual(['1']);
      for (const { disk } of lab.system.machines.world?.engines() ?? [])
        disk.images.set('sha256:local', { tags: ['known:missing'], digests: [], bytes: 1 });
      expect(await deployMissing()).toMatchObject({ state: 'SUCCEEDED' });
    },
  );

  it('warns that a secret stays if the caller may not write it', async () => {
    const services = { web: service('1', { secrets: ['pw'] }) };
    await lab.deploy('weak', services, withSecret('old'));
    const { payload } = await lab.perform('createApiKey', { name: 'operator', role: 'OPERATOR' });
    expect((await lab.deploy('weak', services, withSecret('new'), payload.key)).warnings).toMatchObject([
      { message: expect.stringMatching(/weak_pw keeps its current value.*secret:write/) },
    ]);
  });

  it('warns at the rotation of a secret and at the deployment that reverts it', async () => {
    const services = { web: service('1', { secrets: ['pw'] }) };
    await lab.deploy('rotate', services, withSecret('old'));
    const rotation = await lab.perform('rotateSecret', {
      cluster: lab.cluster,
      secret: 'rotate_pw',
      value: 'new',
    });
    expect(listWarningCodes(rotation)).toEqual(['STACK_FILE_OUTDATED']);
    expect((await lab.plan('rotate', services, withSecret('new'))).clusterWarnings).toEqual([]);
    expect(listWarningCodes(await lab.deploy('rotate', services, withSecret('old')))).toContain(
      'ROTATION_REVERTED',
    );
  });

  it('names the rotated secret for a stack file in which it is external', async () => {
    const { cluster } = lab;
    await lab.perform('createSecret', { cluster, name: 'token', value: 'old' });
    const services = { web: service('1', { secrets: ['token'] }) };
    const options = { top: { secrets: { token: { external: true } } } };
    await lab.deploy('outside', services, options);
    await lab.perform('rotateSecret', { cluster, secret: 'token', value: 'new' });
    expect(JSON.stringify((await lab.plan('outside', services, options)).clusterWarnings)).toContain(
      'name: token-v2',
    );
  });

  it('needs no upload of unchanged files, and refuses an outdated base version', async () => {
    const top = { secrets: { pw: { file: 'pw.txt' } }, configs: { site: { file: 'site.conf' } } };
    const attachments = ['pw.txt', 'site.conf', 'web.env'].map((path, index) => ({
      path,
      content: `FILE=${index}`,
    }));
    const services = (release: string) => ({
      web: service(release, { secrets: ['pw'], configs: ['site'], env_file: 'web.env' }),
    });
    const reuse = { top, reuseAttachments: true };
    await lab.deploy('edit', services('1'), { top, attachments, baseVersion: 0 });
    const { Secrets, Configs } = await readContainer('edit_web');
    await lab.deploy('edit', services('2'), { ...reuse, baseVersion: 1 });
    await lab.deploy('edit', services('3'), { ...reuse, baseVersion: 2 });
    expect(await lab.tryDeploy('edit', services('4'), { ...reuse, baseVersion: 2 })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'OUTDATED_VERSION' },
    });
    expect(await readContainer('edit_web')).toMatchObject({ Secrets, Configs, Env: ['FILE=2', 'V=3'] });

    await lab.perform('removeStack', { cluster: lab.cluster, stack: 'edit' });
    const { step } = await lab.plan('edit', services('4'), reuse);
    expect([step.edit_site.problems, step.edit_pw.problems]).toEqual([
      [],
      [expect.stringMatching(/pw.txt was not sent/)],
    ]);
  });

  it('preserves the temporary constraint of a drain, which is neither a change nor part of a version', async () => {
    const exclusion = { kind: 'EXCLUSION' as const, nodeId: 'a'.repeat(25), operationId: 'drain' };
    await lab.deploy('drain', { web: service('1') });
    await lab.changeWithDocker('drain_web', (spec) =>
      Object.assign(spec, addTemporaryChange(spec, exclusion)),
    );
    expect((await lab.plan('drain', { web: service('1') })).step.drain_web.writes).toBe(false);
    expect((await lab.deploy('drain', { web: service('2') })).warnings).toEqual([]);
    expect(await lab.rollBack('drain')).toMatchObject({ state: 'SUCCEEDED' });
    expect((await lab.inspect('drain_web')).Spec.TaskTemplate.Placement.Constraints).toEqual([
      toConstraint(exclusion),
    ]);
    expect(await lab.listVersions('drain')).toHaveLength(3);
  });

  it('removes a stack only when its containers have ended', async () => {
    const slow = service('1', {
      entrypoint: ignoreSigtermCommand,
      stop_grace_period: '8s',
      networks: ['shared'],
    });
    await lab.perform('createNetwork', { cluster: lab.cluster, name: 'shared' });
    await lab.deploy('slow', { web: slow }, { top: { networks: { shared: { external: true } } } });
    const { ID } = await lab.inspect('slow_web');
    expect(await lab.perform('removeStack', { cluster: lab.cluster, stack: 'slow' })).toMatchObject({
      state: 'SUCCEEDED',
    });
    const tasks: any[] = await lab.engine.get('/tasks');
    expect(tasks.filter(({ ServiceID, Status }) => ServiceID === ID && Status.State === 'running')).toEqual(
      [],
    );
  });
});
