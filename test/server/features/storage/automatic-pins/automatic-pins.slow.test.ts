// A fully protected cluster pins services to their local data by itself, whoever creates them.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import type { AutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import { database, withVolume } from '../../../../support/pin-fixture.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

describe(`automatic pins (${enginesLabel})`, () => {
  let swarm: AutomaticPinFixture;

  const readProtection = async (): Promise<string> =>
    (await swarm.system.graphql('{ clusters { protection } }')).clusters[0].protection;

  beforeAll(async () => {
    swarm = await startAutomaticPinFixture();
  }, 240_000);
  afterAll(() => swarm?.system.stop());

  it('are listed by the dry run that turns protection on, and restart no task', async () => {
    await swarm.createWithDocker('legacy');
    const taskIds = await swarm.listTaskIds('legacy');
    await swarm.run('updateCluster', { protectData: true });
    expect(await swarm.waitForProblem('legacy', 'UNPINNED_DATA')).toMatchObject({ severity: 'NOTE' });
    expect((await swarm.skep('swarm update --protect --dry-run')).err).toMatch(
      /PIN_ADDED.*legacy.*skep.disposable-volumes=true/s,
    );
    expect([await readProtection(), await swarm.isPinned('legacy')]).toEqual(['DATA', false]);

    expect((await swarm.skep('swarm update --protect')).err).toMatch(/PIN_ADDED.*legacy/s);
    expect(await swarm.isPinned('legacy')).toBe(true);
    expect(await swarm.listLabelled('legacy')).toEqual([at(await swarm.findWorkers('legacy'), 0)]);
    expect(await swarm.listTaskIds('legacy')).toEqual(taskIds);
    expect((await swarm.skep('audit --summary')).out).toMatch(/Cluster protection.*pinned legacy/);
  });

  it('stay on when a released program sends protectData: true', async () => {
    await swarm.run('updateCluster', { protectData: true });
    await swarm.skep('cluster adopt --protect-data');
    expect(await readProtection()).toBe('FULL');
  });

  it('are there when the deployment of a team ends, except for a cache and shared storage', async () => {
    const team = { name: 'team', role: 'OPERATOR', stacks: ['shop'] };
    const { key } = (await swarm.perform('createApiKey', team)).payload;
    const labelled = (volume: string, label: string) =>
      service('1', { volumes: [`${volume}:/data`], deploy: { labels: { [label]: 'true' } } });
    const services = {
      ...database('1'),
      cache: labelled('cache', 'skep.disposable-volumes'),
      files: labelled('files', 'skep.shared-volumes'),
    };
    const input = { top: { volumes: { data: {}, cache: {}, files: {} } } };
    const { warnings } = await swarm.deploy('shop', services, input, key);
    expect(warnings).toContainEqual(
      expect.objectContaining({ code: 'PIN_ADDED', message: expect.stringContaining('shop_db') }),
    );
    expect(await Promise.all(['shop_db', 'shop_cache'].map(swarm.isPinned))).toEqual([true, false]);
    expect(await swarm.listTaskIds('shop_db')).toHaveLength(1);

    const before = await swarm.inspect('shop_db');
    expect((await swarm.deploy('shop', services, input, key)).warnings).toEqual([]);
    expect(await swarm.inspect('shop_db')).toEqual(before);
  });

  it('keep the rollbacks of Skep and of Docker', async () => {
    await swarm.deploy('blog', database('1'), withVolume);
    await swarm.deploy('blog', database('2'), withVolume);
    await swarm.run('rollbackStack', { stack: 'blog' });
    expect(await swarm.listReleases('blog_db')).toEqual(['1']);
    await swarm.changeWithDocker('blog_db', (spec) => {
      spec.UpdateConfig = { ...spec.UpdateConfig, Monitor: 5e9, FailureAction: 'rollback' };
      Object.assign(spec.TaskTemplate.ContainerSpec, { Env: ['V=3'], Command: ['sh', '-c', 'exit 1'] });
    });
    await until(
      async () => (await swarm.inspect('blog_db')).UpdateStatus?.State === 'rollback_completed',
      'Docker has rolled back',
      120_000,
    );
    expect([await swarm.listReleases('blog_db'), await swarm.isPinned('blog_db')]).toEqual([['1'], true]);
  });

  it('are added to a service that docker creates, and a user can remove one for good', async () => {
    await swarm.createWithDocker('queue');
    await swarm.waitUntilPinned('queue');
    expect(await swarm.listTaskIds('queue')).toHaveLength(1);
    expect((await swarm.system.graphql('{ service(id: "queue") { pin { isAutomatic } } }')).service).toEqual({
      pin: { isAutomatic: true },
    });
    await swarm.run('unpinService', { service: 'queue' });
    await swarm.system.server.stop();
    await swarm.system.server.start();
    const problem = await swarm.waitForProblem('queue', 'UNPINNED_DATA', /a user has unpinned it/);
    expect([problem.severity, await swarm.isPinned('queue')]).toEqual(['NOTE', false]);
  });

  it('name the pin, the move and the unpin when a scale or a constraint conflicts', async () => {
    const [home] = await swarm.findWorkers('legacy');
    for (const line of ['scale legacy=3', `update --constraint-add node.hostname!=${home} legacy`]) {
      const { code, err } = await swarm.skep(`service ${line}`);
      expect(code, err).toBe(3);
      expect(err).toMatch(/pin/);
      expect(err).toContain('skep service unpin legacy');
      if (line.startsWith('update')) expect(err).toContain('skep service move legacy');
    }
  });

  it('end when the data becomes disposable, without a restart', async () => {
    const taskIds = await swarm.listTaskIds('legacy');
    const { err } = await swarm.skep('service update --label-add skep.disposable-volumes=true legacy');
    expect(err).toContain('PIN_REMOVED');
    expect([await swarm.isPinned('legacy'), await swarm.listLabelled('legacy')]).toEqual([false, []]);
    expect(await swarm.listTaskIds('legacy')).toEqual(taskIds);
  });

  it('do not pass to a service of the same name that mounts nothing', async () => {
    await swarm.run('removeStack', { stack: 'blog' });
    await swarm.deploy('blog', { db: service('1', { deploy: { replicas: 3 } }) });
    expect(await swarm.isPinned('blog_db')).toBe(false);
    expect(new Set((await swarm.listRunning('blog_db')).map(({ hostname }) => hostname)).size).toBe(3);
  });
});
