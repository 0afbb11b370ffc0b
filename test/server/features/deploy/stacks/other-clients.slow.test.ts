// Another client writes to a service while Skep waits for a change.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { enginesForConcurrentTests, enginesLabel } from '../../../../support/engines.ts';
import {
  crashingService,
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const slow = (release: string) => service(release, { deploy: { update_config: { monitor: '60s' } } });
const neverRestarted = { restart_policy: { condition: 'none' } };
const scheduled = { ...neverRestarted, replicas: 0, labels: { 'swarm.cronjob.enable': 'true' } };
const withRollback = { rollbackOnFailure: true };

describe.concurrent(`a change beside another client, on ${enginesLabel}`, () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem({ engines: enginesForConcurrentTests });
  });
  afterAll(() => lab?.system.stop());

  const waitForTarget = (name: string, state: string) => {
    const query =
      '{ operations(filter: { open: true }, first: 50) { edges { node { targets { name state } } } } }';
    return until(
      async () => JSON.stringify(await lab.system.graphql(query)).includes(`"${name}","state":"${state}"`),
      `${name} is ${state}`,
    );
  };
  /** Waits until Skep has read the service after its write, and the task runs. */
  const waitForRollout = async (name: string, release: string) => {
    const { ID } = await lab.inspect(name);
    const query =
      '{ operations(filter: { open: true }, first: 50) { edges { node { steps { target detail } } } } }';
    await until(
      async () =>
        (await lab.listReleases(name)).includes(release) &&
        JSON.stringify(await lab.system.graphql(query)).includes(`"${ID}","detail":"1 of 1`),
      `${name} runs ${release}`,
    );
  };
  const deployHotfix = (name: string) =>
    lab.changeWithDocker(name, ({ TaskTemplate }) => {
      TaskTemplate.ContainerSpec.Env = ['V=hotfix'];
      TaskTemplate.ContainerSpec.Command = service('').entrypoint;
    });
  const scale = (name: string, replicas: number, forceUpdate = 0) =>
    lab.changeWithDocker(name, (spec) => {
      spec.Mode.Replicated.Replicas = replicas;
      spec.TaskTemplate.ForceUpdate = forceUpdate;
    });
  const readRelease = async (name: string): Promise<string> =>
    (await lab.inspect(name)).Spec.TaskTemplate.ContainerSpec.Env[0].slice(2);
  const listFailures = ({ targets }: Record<string, any>): string[] =>
    targets
      .filter(({ state }: any) => state === 'FAILED')
      .map(({ name, failure }: any) => `${name} ${failure.code}`)
      .sort();

  it('fails if an awaited service is replaced, and rolls nothing back', async () => {
    await lab.deploy('mid', { api: service('1'), web: service('1') });
    const deployment = lab.tryDeploy('mid', { api: service('2'), web: slow('2') }, withRollback);
    await waitForRollout('mid_web', '2');
    await deployHotfix('mid_web');
    const operation = await deployment;
    expect(listFailures(operation)).toEqual(['mid_web CHANGED_BY_OTHERS']);
    expect(listWarningCodes(operation)).toContain('NOT_RESTORED');
    expect(await lab.listVersions('mid')).toContain('2 DEPLOY FAILED');
    expect([await readRelease('mid_api'), await readRelease('mid_web')]).toEqual(['2', 'hotfix']);
  });

  it('keeps the hotfixes of failed and unchanged services when it rolls back for another failure', async () => {
    const first = service('1');
    await lab.deploy('fix', { api: first, bad: first, db: first, web: first });
    const services = { api: crashingService('2'), bad: crashingService('2'), db: first, web: slow('2') };
    const deployment = lab.tryDeploy('fix', services, withRollback);
    await waitForTarget('fix_api', 'FAILED');
    await Promise.all(['fix_api', 'fix_db'].map(deployHotfix));
    expect(listFailures(await deployment)).toEqual([
      'fix_api CHANGED_BY_OTHERS',
      'fix_bad UPDATE_PAUSED',
      'fix_db CHANGED_BY_OTHERS',
    ]);
    expect(await Promise.all(['fix_api', 'fix_bad', 'fix_db', 'fix_web'].map(readRelease))).toEqual([
      'hotfix',
      '1',
      'hotfix',
      '1',
    ]);
  });

  it('fails a rollback whose service is replaced after it has converged', async () => {
    await lab.deploy('back', { api: service('1'), web: slow('1') }, { detach: true });
    await lab.deploy('back', { api: service('2'), web: service('2') });
    const rollback = lab.rollBack('back', { to: 1 });
    await waitForTarget('back_api', 'SUCCEEDED');
    await deployHotfix('back_api');
    expect(listFailures(await rollback)).toEqual(['back_api CHANGED_BY_OTHERS']);
  });

  it('fails the update of a single service', async () => {
    await lab.deploy('one', { web: slow('1') }, { detach: true });
    const update = lab.perform('updateService', {
      cluster: lab.cluster,
      service: 'one_web',
      setEnv: [{ name: 'V', value: '2' }],
    });
    await waitForRollout('one_web', '2');
    await deployHotfix('one_web');
    expect(listFailures(await update)).toEqual(['one_web CHANGED_BY_OTHERS']);
  });

  it('fails if its migration is scaled to 0', async () => {
    const deploy = { ...neverRestarted, labels: { 'skep.kind': 'once' }, update_config: { monitor: '60s' } };
    await lab.deploy('abort', { migrate: service('1', { deploy: { ...deploy, replicas: 0 } }) });
    const deployment = lab.tryDeploy('abort', { migrate: service('2', { deploy }) });
    await waitForRollout('abort_migrate', '2');
    await scale('abort_migrate', 0);
    expect((await deployment).failure?.message).toContain('abort_migrate was scaled to 0');
  });

  it('fails if a new release is scaled to 0 before it has stayed up, and leaves it stopped', async () => {
    await lab.deploy('stopped', { web: service('1') });
    const deployment = lab.tryDeploy('stopped', { web: slow('2') }, withRollback);
    await waitForRollout('stopped_web', '2');
    await scale('stopped_web', 0);
    expect(listFailures(await deployment)).toEqual(['stopped_web CHANGED_BY_OTHERS']);
    expect(await lab.listVersions('stopped')).toEqual(['1 DEPLOY SUCCEEDED', '2 DEPLOY FAILED']);
    expect((await lab.inspect('stopped_web')).Spec.Mode.Replicated.Replicas).toBe(0);
  });

  it.skipIf(enginesForConcurrentTests.kind === 'real')(
    'keeps a new label and replica count when it resumes a paused update',
    async () => {
      const { world } = lab.system.machines;
      const engine = at(world?.engines() ?? [], 0);
      await lab.deploy('resumed', { web: service('1') });
      const { ID } = await lab.inspect('resumed_web');
      world?.rejectNextTasks('resumed_web', [
        'node is missing network attachments, ip addresses may be exhausted',
      ]);
      const deployment = lab.tryDeploy('resumed', {
        web: service('2', { deploy: { update_config: { monitor: '30s' } } }),
      });
      await until(
        async () => (await lab.inspect('resumed_web')).UpdateStatus?.State === 'paused',
        'the rejected task has paused the update',
      );
      engine.fault({ match: `POST /services/${ID}/update`, kind: 'hold', times: 1 });
      await until(() => engine.faultsLeft() === 0, 'Skep resumes the update');
      await lab.changeWithDocker('resumed_web', (spec) => {
        spec.Labels.owner = 'ops';
        spec.Mode.Replicated.Replicas = 2;
      });
      engine.clearFaults();
      const operation = await deployment;
      expect(operation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
      expect((await lab.inspect('resumed_web')).Spec).toMatchObject({
        Labels: { owner: 'ops' },
        Mode: { Replicated: { Replicas: 2 } },
      });
      expect(listWarningCodes(operation)).toEqual(['UPDATE_RESUMED', 'CHANGED_BY_OTHERS']);
    },
  );

  it('refuses the queued changes of a team whose service has moved to another stack', async () => {
    await lab.deploy('ours', { web: service('1') });
    const team = { name: 'team', role: 'OPERATOR', stacks: ['ours'] };
    const { key } = (await lab.perform('createApiKey', team)).payload;
    const input = { cluster: lab.cluster, service: 'ours_web' };
    const restart = { forceUpdate: true, updateConfig: { monitorSeconds: 3_000 }, deadlineSeconds: 3_600 };
    const blocker = await lab.perform('updateService', { ...input, ...restart, waitSeconds: 0 });
    await until(
      async () => (await lab.inspect('ours_web')).UpdateStatus?.State === 'updating',
      'the restart holds the lock',
    );
    const queued = [
      lab.perform('updateService', { ...input, setEnv: [{ name: 'V', value: '2' }], detach: true }, key),
      lab.perform('removeService', input, key),
    ];
    const query = '{ operations(filter: { open: true }, first: 50) { edges { node { actor { name } } } } }';
    await until(
      async () => JSON.stringify(await lab.system.graphql(query)).match(/"team"/g)?.length === 2,
      'both changes are queued',
    );
    await lab.changeWithDocker('ours_web', ({ Labels }) => {
      Labels['com.docker.stack.namespace'] = 'theirs';
    });
    await lab.perform('cancelOperation', { id: blocker.id });
    for (const operation of await Promise.all(queued)) {
      expect(operation).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_FOUND' } });
      expect(JSON.stringify(operation)).not.toContain('theirs');
    }
    expect(await readRelease('ours_web')).toBe('1');
  });

  it('succeeds despite scaling and a scheduled run, and warns that the run failed', async () => {
    await lab.deploy('tick', { web: service('1') });
    const deployment = lab.deploy('tick', { cron: crashingService('2', scheduled), web: slow('2') });
    await waitForTarget('tick_cron', 'SUCCEEDED');
    await waitForRollout('tick_web', '2');
    await Promise.all([scale('tick_cron', 1, 1), scale('tick_web', 2)]);
    expect(listWarningCodes(await deployment)).toContain('LAST_RUN_FAILED');
    expect(await lab.listVersions('tick')).toContain('2 DEPLOY SUCCEEDED');
  });

  it('warns that it stops a scheduled run', async () => {
    const services = { cron: service('1', { deploy: scheduled }) };
    await lab.deploy('stop', services);
    await scale('stop_cron', 1, 1);
    await until(async () => (await lab.listReleases('stop_cron')).length > 0, 'the run has started');
    expect(listWarningCodes(await lab.deploy('stop', services))).toContain('STOPS_RUN');
    expect(listWarningCodes(await lab.deploy('stop', services))).toEqual([]);
  });

  it('fails if a service is replaced while the server is down', { concurrent: false }, async () => {
    await lab.deploy('down', { web: service('1') });
    await lab.tryDeploy('down', { web: slow('2') }, { waitSeconds: 0 });
    await waitForRollout('down_web', '2');
    await lab.system.server.stop();
    await lab.changeWithDocker('down_web', (spec) => {
      spec.TaskTemplate.ContainerSpec.Env = ['V=hotfix'];
      spec.UpdateConfig.Monitor = 1e9;
    });
    await lab.system.server.start();
    await until(
      async () => !(await lab.listVersions('down')).includes('2 DEPLOY IN_PROGRESS'),
      'it has ended',
    );
    expect(await lab.listVersions('down')).toContain('2 DEPLOY FAILED');
  });
});
