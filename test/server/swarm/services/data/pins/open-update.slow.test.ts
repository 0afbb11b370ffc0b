// A pin writes the spec, so Docker forgets the update that it monitors and the spec to which it would roll back.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../../support/at.ts';
import { createEngineApi } from '../../../../../support/engine-api.ts';
import { enginesLabel } from '../../../../../support/engines.ts';
import { waitForAgents, waitForOperation } from '../../../../../support/operations.ts';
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

  /** Returns the failure of a mutation whose wait is too short for the update. */
  const refuseAfter = async (waitSeconds: number, mutation: string, service: string) => {
    const { id } = await swarm.perform(mutation, { cluster: swarm.cluster, service, waitSeconds });
    return (await waitForOperation(swarm.system.graphql, id)).failure;
  };

  beforeAll(async () => {
    swarm = await startPinFixture();
  }, 240_000);
  afterAll(() => swarm?.system.stop());

  it('refuses a pin during the monitor period, so that Docker still rolls a crash back', async () => {
    await swarm.deploy('shop', database('1'), withVolume);
    const [home] = await swarm.findWorkers('shop_db');
    await startUpdate('shop_db');
    expect(await refuseAfter(1, 'pinService', 'shop_db')).toMatchObject({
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
    expect(await refuseAfter(0, 'unpinService', 'blog_db')).toMatchObject({
      code: 'BUSY',
    });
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

  /** Starts the mutation, and returns its id once it waits for the update. */
  const startWaiting = async (mutation: string, service: string) => {
    const input = { cluster: swarm.cluster, service };
    // A restart of the server ends this request, but not its operation.
    const response = swarm.perform(mutation, input).catch(() => null);
    const id: string = await until(async () => {
      const { operations } = await swarm.system.graphql(
        `{ operations(filter: { open: true }) { edges { node { id state warnings { code } } } } }`,
      );
      return operations.edges.find(({ node }: any) => listWarningCodes(node).includes('WAITS_FOR_UPDATE'))
        ?.node.id;
    }, `${mutation} waits`);
    return { id, response };
  };

  it('pins and unpins right after an update, once Docker has completed it', async () => {
    await swarm.deploy('news', database('1'), withVolume);
    const [home] = await swarm.findWorkers('news_db');
    for (const [release, command] of [
      ['2', 'pin'],
      ['3', 'unpin'],
    ]) {
      const flags = `--env-add V=${release} --constraint-add node.hostname==${home} --update-monitor 30s`;
      expect(await swarm.skep(`service update --detach ${flags} news_db`)).toMatchObject({ code: 0 });
      const { code, err } = await swarm.skep(`service ${command} news_db`);
      expect(code, err).toBe(0);
      expect(err).not.toContain('UPDATE_INTERRUPTED');
      expect(await swarm.listReleases('news_db')).toEqual([release]);
      expect(await swarm.listLabelled('news_db')).toEqual(command === 'pin' ? [home] : []);
    }
  });

  it('warns of the wait in a dry run, and can be cancelled while it waits', async () => {
    await swarm.deploy('mail', database('1'), withVolume);
    await startUpdate('mail_db');
    const dryRun = await swarm.run('pinService', { service: 'mail_db', dryRun: true });
    expect(listWarningCodes(dryRun)).toEqual(['WAITS_FOR_UPDATE', 'PREVIOUS_SPEC_REPLACED']);
    const { id, response } = await startWaiting('pinService', 'mail_db');
    expect(await swarm.skep(`op cancel ${id}`)).toMatchObject({ code: 0 });
    expect(await response).toMatchObject({ state: 'CANCELLED' });
    expect(await swarm.listLabelled('mail_db')).toEqual([]);
  });

  it('keeps waiting after a restart, and lets a rollback go first', async () => {
    const { system } = swarm;
    const { id } = await startWaiting('pinService', 'mail_db');
    await system.server.stop();
    await system.server.start();
    await waitForAgents(system.graphql);
    expect(await swarm.skep('service rollback mail_db')).toMatchObject({ code: 0 });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await swarm.listReleases('mail_db')).toEqual(['1']);
    expect(await swarm.readConstraints('mail_db')).toContain(toPinConstraint('mail_db'));
  });

  it('does not wait for a paused update, which cannot end by itself', async () => {
    await swarm.deploy('chat', database('1'), withVolume);
    const [home] = await swarm.findWorkers('chat_db');
    await swarm.changeWithDocker('chat_db', (spec) => {
      spec.UpdateConfig = { ...spec.UpdateConfig, Monitor: 36_000e9, FailureAction: 'pause' };
      spec.TaskTemplate.ContainerSpec.Command = ['sh', '-c', 'exit 1'];
      spec.TaskTemplate.Placement.Constraints = [`node.hostname==${home}`];
    });
    await waitForUpdateState('chat_db', 'paused');
    const dryRun = await swarm.run('pinService', { service: 'chat_db', hosts: [home], dryRun: true });
    expect(listWarningCodes(dryRun)).not.toContain('WAITS_FOR_UPDATE');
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
