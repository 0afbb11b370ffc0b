// The rarer cases of marks, and of the announcement of the next release. It also runs on real engines.
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { AutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { database, withVolume } from '../../../../support/pin-fixture.ts';
import { job, service } from '../../../../support/stack-system.ts';

type Fields = Record<string, any>;

let swarm: AutomaticPinFixture;

const findAnnouncement = ({ warnings }: Fields): string | undefined =>
  warnings.find(({ code }: Fields) => code === 'NEXT_RELEASE_AT_RISK')?.message;

beforeAll(async () => {
  swarm = await startAutomaticPinFixture();
}, 240_000);
afterAll(() => swarm?.system.stop());

it('announces nothing without protection, and an unpinned database at the level DATA', async () => {
  expect(findAnnouncement(await swarm.deploy('open', database('1'), withVolume))).toBeUndefined();
  await swarm.run('updateCluster', { protection: 'DATA' });
  expect(findAnnouncement(await swarm.deploy('open', database('1'), withVolume))).toMatch(
    /open_db may start without.*skep service pin open_db/,
  );
  expect((await swarm.tryDeploy('open', database('2'), withVolume)).failure?.code).toBe('PROTECTED_DATA');
  await swarm.run('updateCluster', { protection: 'FULL' });
  expect(findAnnouncement(await swarm.deploy('open', database('2'), withVolume))).toBeUndefined();
});

it('announces start-first and an anonymous volume in a dry run and in a detached deployment', async () => {
  const services = {
    ...database('1', { update_config: { order: 'start-first', monitor: '1s' } }),
    app: service('1', { volumes: ['/state'] }),
  };
  for (const input of [{ dryRun: true }, { detach: true }])
    expect(findAnnouncement(await swarm.deploy('risky', services, { ...withVolume, ...input }))).toMatch(
      /risky_app loses its anonymous volume at \/state; risky_db may run two tasks on its volume risky_data/,
    );
});

it('lets the release through once the order stop-first is deployed', async () => {
  const order = { update_config: { order: 'start-first', monitor: '1s' } };
  await swarm.deploy('order', database('1', order), withVolume);
  await swarm.deploy('order', database('1'), withVolume);
  await swarm.deploy('order', database('2'), withVolume);
  expect(await swarm.isPinned('order_db')).toBe(true);
});

it('restarts no task, and is no release for the rollback of a service', async () => {
  await swarm.deploy('cache', database('1'), withVolume);
  await swarm.deploy('cache', database('2'), withVolume);
  const taskIds = await swarm.listTaskIds('cache_db');
  expect(await swarm.skep('stack mark cache --disposable data')).toMatchObject({
    code: 0,
    out: 'cache_db\n',
  });
  expect((await swarm.deploy('cache', database('2'), withVolume)).warnings).toEqual([]);
  expect([await swarm.isPinned('cache_db'), await swarm.listTaskIds('cache_db')]).toEqual([false, taskIds]);
  expect((await swarm.skep('stack export cache')).out).not.toContain('disposable');

  await swarm.run('rollbackService', { service: 'cache_db' });
  expect(await swarm.listReleases('cache_db')).toEqual(['1']);
  expect((await swarm.inspect('cache_db')).Spec.Labels['skep.disposable-volumes']).toBe('cache_data');
  expect((await swarm.skep('stack mark cache --clear data')).code).toBe(0);
  expect(await swarm.isPinned('cache_db')).toBe(true);
});

it('marks nothing if that could run a job', async () => {
  const services = { ...database('1'), migrate: job('exit 0', { volumes: ['data:/data'] }) };
  await swarm.deploy('batch', services, withVolume);
  expect(await swarm.skep('stack mark batch --shared data')).toMatchObject({
    code: 3,
    err: expect.stringContaining('batch_migrate is a job'),
  });
  expect(Object.keys((await swarm.inspect('batch_db')).Spec.Labels)).not.toContain('skep.shared-volumes');
});
