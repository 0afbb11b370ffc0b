// What `skep` says and does when a stack is rolled back twice, was changed by others, or is removed and restored.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import {
  crashingService,
  job,
  listWarningCodes,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const withSecret = (value: string) => ({
  top: { secrets: { pw: { file: 'pw.txt' } } },
  attachments: [{ path: 'pw.txt', content: value }],
});
const override = { override: ['CHANGED_SINCE'], reason: 'outage' };

describe.concurrent(`later changes of a stack, on ${enginesLabel}`, () => {
  let lab: StackSystem;
  let skep: CliRunner;
  beforeAll(async () => {
    lab = await startStackSystem({ hosts: 2 });
    await at(lab.system.members, 1).host.importImage?.();
    skep = createAdminCli(lab.system);
  });
  afterAll(() => lab?.system.stop());

  const remove = (stack: string) => lab.perform('removeStack', { cluster: lab.cluster, stack });

  it('repeats a rollback to a version without a write, but not an undo', async () => {
    await lab.deploy('twice', { web: service('1') });
    const { id } = await lab.deploy('twice', { web: service('2') });
    await lab.rollBack('twice', { to: 1 });
    const { Version } = await lab.inspect('twice_web');
    expect(await skep('stack rollback twice --to 1')).toMatchObject({
      code: 0,
      out: expect.stringContaining('Nothing changed: twice already runs version 1.'),
    });
    expect((await lab.inspect('twice_web')).Version).toEqual(Version);
    expect(await lab.listVersions('twice')).toHaveLength(3);
    expect(await skep(`op undo ${id}`)).toMatchObject({
      code: 3,
      err: expect.stringMatching(
        `Error: operation ${id} has nothing to restore: twice already has[^]*Code: NOT_UNDOABLE`,
      ),
    });
  });

  it('warns for as long as a node has a volume with other options than the file', async () => {
    const toOptions = (size: string) => ({ type: 'tmpfs', device: 'tmpfs', o: `size=${size}` });
    const placement = { constraints: ['node.role==manager'] };
    const db = service('1', { volumes: ['data:/data'], deploy: { placement } });
    const deploy = async (data: object): Promise<string[]> =>
      (await lab.deploy('opts', { db }, { top: { volumes: { data } } })).warnings.map(
        ({ message }: { message: string }) => message,
      );
    const [original, changed] = [{ driver_opts: toOptions('1m') }, { driver_opts: toOptions('2m') }];
    expect(await deploy(original)).toEqual([]);
    // Simulated tasks create no volumes.
    lab.system.machines.world
      ?.engines()[0]
      ?.disk.volumes.set('opts_data', { bytes: 0, options: toOptions('1m') });
    await remove('opts');
    const warning = expect.stringContaining(`the volume opts_data exists on ${lab.host.hostname} with`);
    expect(await deploy(changed)).toEqual([warning]);
    expect(await deploy(changed)).toEqual([warning]);
    expect(await deploy(original)).toEqual([]);
    expect(await deploy({ external: true, name: 'opts_data' })).toEqual([]);
  });

  it('fails a rollback to the current version if that does not run', async () => {
    await lab.tryDeploy('down', { web: crashingService('1', { restart_policy: { condition: 'none' } }) });
    expect(await lab.rollBack('down', { to: 1 })).toMatchObject({ state: 'FAILED' });
  });

  it('returns to the newest version after docker has deployed one that fails', async () => {
    await lab.deploy('broken', { web: service('1') });
    await lab.deploy('broken', { web: service('2') });
    await lab.changeWithDocker('broken_web', ({ TaskTemplate: { ContainerSpec }, UpdateConfig }) => {
      Object.assign(ContainerSpec, { Command: ['false'], Args: [], Env: ['V=docker'] });
      UpdateConfig.Monitor = 30e9;
    });
    await until(
      async () => (await lab.inspect('broken_web')).UpdateStatus?.State === 'paused',
      'the update pauses',
    );
    const { id, state } = await lab.rollBack('broken', override);
    expect([state, await lab.listReleases('broken_web')]).toEqual(['SUCCEEDED', ['2']]);
    expect((await lab.listVersions('broken')).slice(2)).toEqual([
      '3 OBSERVED FAILED',
      '4 ROLLBACK SUCCEEDED',
    ]);
    expect((await lab.perform('undoOperation', { id })).failure.message).toContain('did not run');
  });

  it('says in its history which services differ from the newest version', async () => {
    await lab.deploy('drift', { web: service('1'), api: service('1') });
    await lab.deploy('drift', { web: service('2'), api: service('1') });
    expect(await skep('stack history drift')).toMatchObject({ code: 0, err: '' });
    await lab.perform('rollbackService', { cluster: lab.cluster, service: 'drift_web' });
    const warning = 'version 2 is not what runs now. These services differ: drift_web.';
    expect((await skep('stack history drift')).err).toContain(warning);
    await until(
      async () => (await lab.listVersions('drift')).length === 3,
      'the change is saved as a version',
    );
    expect((await skep('stack history drift')).err).toContain(
      `${warning} See: skep stack history drift --diff 2`,
    );
  });

  it('reports no rotation when a failed deployment takes its own secret back, and warns that rm loses it', async () => {
    await lab.deploy('vault', { web: service('1', { secrets: ['pw'] }) }, withSecret('old'));
    const failed = await lab.tryDeploy(
      'vault',
      { web: { ...crashingService('2'), secrets: ['pw'] } },
      { ...withSecret('new'), rollbackOnFailure: true },
    );
    expect([failed.state, listWarningCodes(failed)]).toEqual(['FAILED', []]);
    const { id, warnings } = await remove('vault');
    expect(warnings).toMatchObject([
      { code: 'SECRETS_NOT_STORED', message: expect.stringContaining('vault_pw') },
    ]);
    expect((await skep(`op undo ${id}`)).err).toMatch(
      /Error: version 3 of vault needs.*Code: NO_PREVIOUS_SPEC/s,
    );
  });

  it('says why the removal of jobs is not undone', async () => {
    await lab.deploy('jobs', { migrate: job('exit 0') });
    const { id, warnings } = await remove('jobs');
    expect(warnings).toEqual([]);
    expect((await skep(`op undo ${id}`)).err).toMatch(
      /Error: version 1 of jobs has only jobs.*Code: NO_PREVIOUS_SPEC/s,
    );
  });

  it('removes a service that a deployment added while the removal waited', async () => {
    const waitUntilQueued = (action: string) =>
      until(async () => {
        const { operations } = await lab.system.graphql(
          '{ operations(first: 100) { edges { node { action state targets { name } } } } }',
        );
        return operations.edges.some(
          ({ node }: any) =>
            node.action === action &&
            node.state === 'QUEUED' &&
            node.targets.some(({ name }: any) => name === 'queue_web'),
        );
      }, `${action} waits`);
    await lab.deploy('queue', { web: service('1') });
    const { id } = await lab.tryDeploy('queue', { blocker: job('sleep 9999') }, { waitSeconds: 0 });
    const deployment = lab.tryDeploy('queue', { web: service('1'), late: service('1') });
    await waitUntilQueued('deployStack');
    const removal = remove('queue');
    await waitUntilQueued('removeStack');
    await lab.system.graphql('mutation($id: ID!) { cancelOperation(input: { id: $id }) { id } }', { id });
    expect([(await deployment).state, (await removal).state]).toEqual(['SUCCEEDED', 'SUCCEEDED']);
    expect(await lab.listServices('queue')).toEqual([]);
  });

  it('warns before a deployment or rollback moves a task away from its volume', async () => {
    const { hostname } = lab.host;
    const deployDb = (release: string, constraints: string[], input = {}) =>
      lab.deploy(
        'data',
        { db: service(release, { volumes: ['db:/data'], deploy: { placement: { constraints } } }) },
        { top: { volumes: { db: {} } }, ...input },
      );
    const [here, elsewhere] = [[`node.hostname==${hostname}`], [`node.hostname!=${hostname}`]];
    const listWarnings = async (release: string, constraints: string[]) =>
      (await deployDb(release, constraints, { dryRun: true })).warnings;
    expect((await deployDb('1', here)).warnings).toEqual([]);
    expect([await listWarnings('2', here), await listWarnings('1', [])]).toEqual([[], []]);
    expect(await listWarnings('2', [])).toMatchObject([
      { code: 'LOCAL_DATA', message: expect.stringContaining('run: skep service pin data_db.') },
    ]);
    expect((await deployDb('1', elsewhere)).warnings).toMatchObject([
      {
        message: expect.stringContaining(
          `data_db starts on another node without its data: volume data_db on ${hostname}`,
        ),
      },
    ]);
    expect(listWarningCodes(await lab.rollBack('data', { dryRun: true }))).toEqual(['LOCAL_DATA']);
    const input = { cluster: lab.cluster, service: 'data_db', dryRun: true };
    expect(listWarningCodes(await lab.perform('rollbackService', input))).toContain('LOCAL_DATA');
  });

  it('finds an env file outside the folder of the stack file, also when it is reused', async () => {
    const services = (release: string) => ({ web: service(release, { env_file: '../web.env' }) });
    await lab.deploy('paths', services('1'), {
      folder: '/srv/shop',
      attachments: [{ path: '../web.env', content: 'A=1' }],
    });
    await lab.deploy('paths', services('2'), { reuseAttachments: true });
    expect((await lab.inspect('paths_web')).Spec.TaskTemplate.ContainerSpec.Env).toEqual(['A=1', 'V=2']);
  });

  // `skep` repeats its request after a second, to show progress.
  it.runIf(engines.kind === 'simulated')(
    'looks up an image once for a request that is repeated meanwhile',
    async () => {
      const engine = at(lab.system.machines.world?.engines() ?? [], 0);
      engine.fault({ match: 'GET /distribution/slow*/json', kind: 'hold', times: 1 });
      const input = { resolveImage: 'ALWAYS', idempotencyKey: 'slow', detach: true };
      const deploy = () =>
        lab.deploy('slow', { web: service('1', { image: 'slow:1', deploy: { replicas: 0 } }) }, input);
      const first = deploy();
      await until(() => engine.faultsLeft() === 0, 'the lookup has started');
      const repeated = deploy();
      await lab.plan('slow', { web: service('1') });
      engine.clearFaults();
      expect((await repeated).id).toBe((await first).id);
      expect(engine.calls().filter(({ path }) => path.includes('/distribution/slow'))).toHaveLength(1);
    },
  );
});
