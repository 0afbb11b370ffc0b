// In a cluster that protects its data, a sync waits unless the safety check is overridden for its commit.

import { afterAll, beforeAll, expect, it } from 'vitest';
import { readAudit } from '../../../../../support/audit-log.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../../support/git/follow-fixture.ts';
import { writingCommand } from '../../../../../support/services.ts';
import { createAdminCli } from '../../../../../support/skep.ts';
import { service } from '../../../../../support/stack-system.ts';
import { until } from '../../../../../support/until.ts';

const withVolume = (volume: string): string =>
  toStackFile(
    { db: service(volume, { entrypoint: writingCommand, volumes: [`${volume}:/data`] }) },
    { volumes: { [volume]: {} } },
  );
const withoutData = (release: string): string => toStackFile({ web: service(release) });
const failure = { code: 'PROTECTED_DATA' };

let fixture: FollowFixture;
beforeAll(async () => {
  fixture = await startFollowFixture();
  await fixture.perform('updateCluster', { cluster: fixture.cluster, protectData: true });
});
afterAll(() => fixture?.stop());

const waitForData = (volume: string): Promise<unknown> =>
  until(async () => {
    const data = await fixture.system.graphql('{ service(id: "shop_db") { data { source } } }');
    return JSON.stringify(data).includes(volume);
  }, `Skep knows ${volume}`);

it('lets every kind of sync wait, deploys the other stacks, and applies an override to one commit', async () => {
  const repo = await fixture.addRepository('infra', {
    'shop.yml': withVolume('one'),
    'site.yml': withoutData('1'),
  });
  await repo.follow({ shop: {}, site: { manual: true } });
  await waitForData('shop_one');
  await repo.push({ 'shop.yml': withVolume('two'), 'site.yml': withoutData('2') });
  const { issue } = await fixture.waitForSource('shop', { state: 'WAITING', issue: { failure } });
  expect(await repo.sync({ dryRun: true })).toMatchObject({ guards: [{ guard: 'PROTECTED_DATA' }] });
  const heldBack = await repo.sync();
  expect(heldBack.guards).toMatchObject([{ guard: 'PROTECTED_DATA' }]);
  expect(heldBack.targets).toMatchObject([
    { name: 'shop', failure },
    { name: 'site', state: 'SUCCEEDED' },
  ]);
  expect(await fixture.listReleases('shop_db')).toEqual(['one']);

  await createAdminCli(fixture.system)(issue.failure.hint.split('anyway: skep ')[1]);
  expect(await fixture.listReleases('shop_db')).toEqual(['two']);
  await waitForData('shop_two');
  const id = await repo.push({ 'shop.yml': withVolume('three') });
  await fixture.waitForSource('shop', { state: 'WAITING', issue: { failure, commit: { id } } });
  expect(await repo.tryFollow({ shop: {} })).toMatchObject({ failure });
  expect(await fixture.listReleases('shop_db')).toEqual(['two']);
  const followed = await repo.follow({ shop: {} }, { override: ['LOCAL_DATA'], reason: 'a fresh start' });
  expect(followed.warnings).toMatchObject([{ code: 'LOCAL_DATA' }]);
  expect(await fixture.listReleases('shop_db')).toEqual(['three']);
  const overrides = await readAudit(fixture.system.graphql, { overriddenChecks: ['PROTECTED_DATA'] });
  expect(overrides.flatMap(({ action, actor }) => (actor.kind === 'API_KEY' ? action : []))).toEqual([
    'syncRepository',
    'followStack',
  ]);
});
