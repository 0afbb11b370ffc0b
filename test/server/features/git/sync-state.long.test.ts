// Longer runs of the model in sync-state.slow.test.ts, and what the clients show of a stack that differs from git.
import { expect, it, onTestFinished } from 'vitest';
import { type FollowFixture, startFollowFixture, toStackFile } from '../../../support/git/follow-fixture.ts';
import { playSyncModel } from '../../../support/git/sync-model.ts';
import { createRandom, testSeed } from '../../../support/random.ts';
import { repetitions } from '../../../support/repetitions.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { service } from '../../../support/stack-system.ts';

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
