// Longer runs of the model in sync-state.slow.test.ts, and what the clients show of a stack that differs from git.
import { expect, it, onTestFinished } from 'vitest';
import { callEngine } from '../../../../../lab/engines/engine-http.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { playSyncModel } from '../../../../support/git/sync-model.ts';
import { createRandom, testSeed } from '../../../../support/random.ts';
import { repetitions } from '../../../../support/repetitions.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { listWarningCodes, service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const start = async (env: Record<string, string> = {}): Promise<FollowFixture> => {
  const fixture = await startFollowFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    env,
  });
  onTestFinished(async () => void (await fixture.stop()));
  return fixture;
};

it.each(repetitions([1], [2, 3, 4]).map((offset) => testSeed + offset))(
  'the state of every stack agrees with git and the engine (seed %i)',
  { timeout: 300_000 },
  async (seed) => playSyncModel(await start(), createRandom(seed), 2),
);

it('the states also agree on a server that stores no versions', { timeout: 300_000 }, async () =>
  playSyncModel(await start({ SKEP_MAX_VERSIONS: '0' }), createRandom(), 1),
);

it('skep names a leftover service in the plan, the sync and the list, with a command that removes it', async () => {
  const fixture = await start();
  const skep = createAdminCli(fixture.system);
  const repo = await fixture.addRepository('infra', {
    'shop.yml': toStackFile({ web: service('1'), db: service('1') }),
  });
  await repo.follow({ shop: {} });
  await repo.commit({ 'shop.yml': toStackFile({ web: service('1') }) });
  const id = await repo.commit({ 'README.md': 'text' });
  expect((await skep('repo plan infra')).out).toMatch(
    /shop_db.*--prune[\s\S]*1 with leftover services, 0 unchanged/,
  );
  const synced = await skep('repo sync infra');
  expect(synced).toMatchObject({ code: 0, out: `shop runs ${id.slice(0, 7)}\n` });
  expect(synced.err).toContain('shop_db');
  const { out, err } = await skep('stack ls');
  expect(out).toMatch(/^shop +2 +infra +\w+ +Out of sync$/m);
  expect(err).toContain('shop_db');
  const pruned = await skep(`${/skep (stack follow .*--prune)/.exec(err)?.[1]} --yes`);
  expect(pruned.code, pruned.err).toBe(0);
  expect(await skep('stack ls')).toMatchObject({
    out: expect.stringMatching(/^shop +1 .*Synced$/m),
    err: '',
  });
});

it('a release that crashes after its deployment is Failed at its own commit, until it is rolled back', {
  timeout: 240_000,
}, async () => {
  const fixture = await start();
  const skep = createAdminCli(fixture.system);
  const crashing = service('2', { entrypoint: ['sh', '-c', 'sleep 40; exit 1'] });
  const repo = await fixture.addRepository('infra', { 'shop.yml': toStackFile({ web: service('1') }) });
  await repo.follow({ shop: {} });
  await fixture.deploy('plain', { web: service('1') });
  await fixture.deploy('plain', { web: crashing });
  const id = await repo.push({ 'shop.yml': toStackFile({ web: crashing }) });
  const issue = { kind: 'FAILED', isRolledBack: false, commit: { id } };
  await fixture.waitForSource('shop', { state: 'FAILED', runningCommit: { id }, issue });
  expect((await fixture.listDeployments('shop')).at(-1)?.state).toBe('SUCCEEDED');
  const problem = await until(
    async () => (await fixture.listProblems('shop')).find(({ kind }) => kind === 'SYNC_FAILED'),
    'the problem of the sync',
  );
  expect(problem).toMatchObject({
    cause: expect.stringMatching(/shop_web crashed after the deployment .* not rolled back/),
    nextStep: { command: 'skep stack rollback shop' },
  });
  await until(
    async () => (await fixture.listVersions('plain')).includes('2 DEPLOY FAILED'),
    'plain has failed',
    90_000,
  );
  const { err } = await skep('stack ls');
  expect(err).toContain('skep stack rollback shop');
  expect(err).toMatch(/plain: Version 2 crashed after .* skep stack rollback plain/);
  expect(err).not.toContain('op show');

  expect((await skep('stack rollback shop --yes')).code).toBe(0);
  await fixture.waitForSource('shop', {
    state: 'OUT_OF_SYNC',
    issue: null,
    runningCommit: { id: repo.firstCommit },
  });
});

it('mounts that docker has sorted are no difference, and no reason for a sync to restart tasks', async () => {
  const fixture = await start();
  const toFile = (labels: object): string =>
    toStackFile(
      { web: service('1', { volumes: ['logs:/logs', 'data:/data'], deploy: { labels } }) },
      { volumes: { data: {}, logs: {} } },
    );
  const repo = await fixture.addRepository('infra', { 'shop.yml': toFile({}) });
  await repo.follow({ shop: {} });
  await fixture.changeWithDocker('shop_web', ({ TaskTemplate }) => {
    TaskTemplate.ContainerSpec.Mounts.reverse();
    TaskTemplate.ForceUpdate = 1;
  });
  await until(
    async () => (await fixture.inspect('shop_web')).UpdateStatus?.State === 'completed',
    'the restart has ended',
  );
  const readMounts = async (): Promise<unknown> =>
    (await fixture.inspect('shop_web')).Spec.TaskTemplate.ContainerSpec.Mounts;
  const [mounts, taskIds] = [await readMounts(), await fixture.listTaskIds('shop_web')];
  expect((await createAdminCli(fixture.system)('repo plan infra')).out).not.toContain('Mounts');
  await fixture.waitForCommit('shop', await repo.push({ 'shop.yml': toFile({ team: 'eu' }) }));
  expect(await readMounts()).toEqual(mounts);
  expect(await fixture.listTaskIds('shop_web')).toEqual(taskIds);
});

it('a stack that is gone stays reported while git is down or a commit waits, and its team gets no fetch details', async () => {
  const fixture = await start();
  const repo = await fixture.addRepository('infra', { 'shop.yml': toStackFile({ web: service('1') }) });
  await repo.follow({ shop: {} });
  const { key } = await fixture.createKey('team', { role: 'OPERATOR', stacks: ['shop'] });
  await callEngine(fixture.host.socketPath, { method: 'DELETE', path: '/services/shop_web' });
  await fixture.waitForSource('shop', { state: 'OUT_OF_SYNC' });
  repo.intercept((_, response) => Boolean(response.writeHead(503).end()));
  expect((await repo.sync({}, key)).failure).toMatchObject({
    code: 'FETCH_FAILED',
    message: 'cannot fetch infra: the git server cannot be reached, or reports an error',
  });
  const planQuery = `{ planRepository(cluster: "${fixture.cluster}", repository: "infra") { commit { id } } }`;
  expect((await fixture.query(key, planQuery)).errors).toMatchObject([
    { message: expect.stringMatching(/reports an error$/) },
  ]);
  expect((await repo.sync()).failure.message).toContain('503');
  expect((await fixture.readSource('shop')).state).toBe('OUT_OF_SYNC');

  repo.intercept(null);
  await repo.commit({ 'shop.yml': toStackFile({ web: service('2', { volumes: ['/srv/shop:/data'] }) }) });
  await repo.sync();
  expect(await fixture.readSource('shop', 'state syncWarnings { code }')).toEqual({
    state: 'WAITING',
    syncWarnings: [{ code: 'SERVICES_MISSING' }],
  });
});

it('the hints of a paused or removed stack say what resuming and following do', async () => {
  const fixture = await start();
  const skep = createAdminCli(fixture.system);
  const repo = await fixture.addRepository('infra', {
    'shop.yml': toStackFile({ web: service('1'), db: service('1') }),
  });
  await repo.follow({ shop: {} });
  await repo.commit({ 'shop.yml': toStackFile({ web: service('1') }) });
  await repo.sync();
  await fixture.perform('pauseStack', { stack: 'shop' });
  expect((await skep('stack ls')).err).toMatch(/skep stack resume shop && skep stack follow shop .*--prune/);
  const followed = await repo.tryFollow({ shop: { prune: true } });
  expect(JSON.stringify(followed)).toMatch(
    /options of shop were saved.*skep stack resume shop && skep repo sync infra shop/,
  );

  expect((await skep('stack rm shop --yes')).err).toContain('skep stack unfollow shop');
  const id = await repo.push({ 'shop.yml': toStackFile({ web: service('2') }) });
  const title = `resuming shop deploys commit ${id.slice(0, 7)} now, which creates the removed stack again`;
  await until(
    async () => (await skep('stack resume shop --dry-run')).err.includes(title),
    'the dry run names the commit',
  );
  expect(listWarningCodes(await fixture.perform('resumeStack', { stack: 'shop' }))).toEqual(['SYNC_STARTS']);
  await fixture.waitForCommit('shop', id);
});
