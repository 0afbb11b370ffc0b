// A pin writes the spec, so Docker forgets the update that it monitors and the spec to which it would roll back.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import { createEngineApi } from '../../../../../support/engine-api.ts';
import { enginesLabel } from '../../../../../support/engines.ts';
import {
  database,
  type PinFixture,
  startPinFixture,
  toPinConstraint,
  withVolume,
} from '../../../../../support/pin-fixture.ts';
import { listWarningCodes } from '../../../../../support/stack-system.ts';
import { until } from '../../../../../support/until.ts';

describe(`a pin and Docker's rollback (${enginesLabel})`, () => {
  let swarm: PinFixture;

  const waitForUpdateState = (name: string, state: string) =>
    until(
      async () => (await swarm.inspect(name)).UpdateStatus?.State === state,
      `${name} is ${state}`,
      120_000,
    );
  /** Starts an update whose monitor period outlasts the test. */
  const startUpdate = async (name: string): Promise<void> => {
    const [, other] = await swarm.findWorkers(name);
    await swarm.changeWithDocker(name, (spec) => {
      spec.UpdateConfig = { ...spec.UpdateConfig, Monitor: 36_000e9, FailureAction: 'rollback' };
      spec.TaskTemplate.ContainerSpec.Env = ['V=2'];
      spec.TaskTemplate.Placement.Constraints.push(`node.hostname!=${other}`);
    });
    await until(async () => (await swarm.listReleases(name)).join() === '2', 'the new task runs', 120_000);
    await waitForUpdateState(name, 'updating');
  };

  beforeAll(async () => {
    swarm = await startPinFixture();
  }, 240_000);
  afterAll(() => swarm?.system.stop());

  it('refuses a pin during the monitor period, so that Docker still rolls a crash back', async () => {
    await swarm.deploy('shop', database('1'), withVolume);
    const [home] = await swarm.findWorkers('shop_db');
    await startUpdate('shop_db');
    expect(await swarm.refuse('pinService', { service: 'shop_db' })).toMatchObject({
      code: 'BUSY',
      message: expect.stringContaining('automatic rollback'),
    });
    expect(await swarm.listLabelled('shop_db')).toEqual([]);
    await until(
      async () => /Skipped: shop_db .*automatic rollback/.test((await swarm.skep('service pin --all')).err),
      'pin --all skips it for the same reason',
    );
    const task = (await swarm.listTasks('shop_db')).find(({ DesiredState }) => DesiredState === 'running');
    const member = at(
      swarm.system.members.filter(({ host }) => host.hostname === home),
      0,
    );
    await createEngineApi(member.host).post(`/containers/${task?.Status.ContainerStatus.ContainerID}/kill`);
    await waitForUpdateState('shop_db', 'rollback_completed');
    expect(await swarm.listReleases('shop_db')).toEqual(['1']);
  });

  it('refuses an unpin during the monitor period', async () => {
    await swarm.deploy('blog', database('1'), withVolume);
    expect(listWarningCodes(await swarm.run('pinService', { service: 'blog_db' }))).toEqual([]);
    await startUpdate('blog_db');
    expect(await swarm.refuse('unpinService', { service: 'blog_db' })).toMatchObject({ code: 'BUSY' });
    expect((await swarm.inspect('blog_db')).UpdateStatus.State).toBe('updating');
  });

  it('unpins with a warning if the update cannot end, because its task finds no node', async () => {
    const [home, other] = await swarm.findWorkers('blog_db');
    await swarm.changeWithDocker('blog_db', ({ TaskTemplate }) => {
      TaskTemplate.ContainerSpec.Env = ['V=3'];
      TaskTemplate.Placement.Constraints = [
        'node.role==worker',
        toPinConstraint('blog_db'),
        `node.hostname!=${home}`,
      ];
    });
    await until(
      async () =>
        (await swarm.listTasks('blog_db')).some(
          ({ Status, DesiredState }) => DesiredState === 'running' && /no suitable node/.test(Status.Err),
        ),
      'the old task has stopped, and the new task finds no node',
    );
    const { code, err } = await swarm.skep('service unpin blog_db --override local-data --reason test');
    expect(code, err).toBe(0);
    expect(err).toContain('UPDATE_INTERRUPTED');
    await swarm.waitUntilOn('blog_db', other);
  });

  it('moves a task back to its data during the monitor period, with a warning', async () => {
    await swarm.deploy('crm', database('1'), withVolume);
    const [home, other] = await swarm.findWorkers('crm_db');
    const setAvailability = (availability: string) =>
      swarm.skep(`node update --availability ${availability} ${home}`);
    await setAvailability('pause');
    await swarm.changeWithDocker('crm_db', (spec) => {
      spec.UpdateConfig = { ...spec.UpdateConfig, Monitor: 36_000e9, FailureAction: 'rollback' };
      spec.TaskTemplate.ContainerSpec.Env = ['V=2'];
    });
    await swarm.waitUntilOn('crm_db', other);
    await setAvailability('active');
    const pin = { cluster: swarm.cluster, service: 'crm_db', hosts: [home] };
    expect(listWarningCodes(await swarm.perform('pinService', { ...pin, dryRun: true }))).toEqual(
      expect.arrayContaining(['UPDATE_INTERRUPTED', 'PREVIOUS_SPEC_REPLACED']),
    );
    // The operation itself would wait for the monitor period of the moved task.
    await swarm.perform('pinService', { ...pin, waitSeconds: 0 });
    await swarm.waitUntilOn('crm_db', home);
  });

  it('warns that only Skep can still roll back to the previous release', async () => {
    await swarm.deploy('wiki', database('1'), withVolume);
    const [home] = await swarm.findWorkers('wiki_db');
    await swarm.changeWithDocker('wiki_db', ({ TaskTemplate }) => {
      TaskTemplate.ContainerSpec.Env = ['V=2'];
      TaskTemplate.Placement.Constraints = [`node.hostname==${home}`];
    });
    await waitForUpdateState('wiki_db', 'completed');
    const { code, err } = await swarm.skep('service pin wiki_db');
    expect(code, err).toBe(0);
    expect(err).toMatch(/PREVIOUS_SPEC_REPLACED.*skep service rollback wiki_db/s);
    expect((await swarm.skep('service unpin wiki_db --dry-run')).err).not.toContain('PREVIOUS_SPEC_REPLACED');
    expect(await swarm.skep('service rollback wiki_db')).toMatchObject({ code: 0 });
    expect(await swarm.listReleases('wiki_db')).toEqual(['1']);
  });
});
