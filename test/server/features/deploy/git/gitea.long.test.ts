// A push to a real Gitea deploys a stack, through a read-only deploy key and Gitea's own webhook.
import { expect, it, onTestFinished } from 'vitest';
import { startFollowFixture, toStackFile } from '../../../../support/git/follow-fixture.ts';
import { canStartGitea, giteaMissing, startGitea } from '../../../../support/git/gitea.ts';
import { createTestRepository } from '../../../../support/git/repository.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { service } from '../../../../support/stack-system.ts';

it('a push to Gitea is deployed', { timeout: 600_000 }, async ({ skip }) => {
  skip(!canStartGitea(), giteaMissing);
  const gitea = await startGitea();
  onTestFinished(gitea.stop);
  const fixture = await startFollowFixture();
  onTestFinished(async () => void (await fixture.stop()));
  const { ssh_url: url } = await gitea.post('/user/repos', {
    name: 'infra',
    private: true,
    default_branch: 'main',
  });
  const local = await createTestRepository(fixture.system.dir, 'local');
  const push = async (release: string): Promise<string> => {
    const files = { 'shop.yml': toStackFile({ web: service(release) }) };
    const id = await local.commit(files, { subject: `Release ${release}` });
    await local.git('push', '--quiet', gitea.getPushUrl('infra'), 'main');
    return id;
  };
  const first = await push('1');

  // With this interval, only the webhook can reveal a push.
  const added = await createAdminCli(fixture.system)(`repo add infra ${url} --interval 24h --webhook --yes`);
  expect(added.code, added.err).toBe(0);
  const readOutput = (label: string): string | undefined =>
    new RegExp(`${label}: +(.+)`).exec(added.out)?.[1];
  const path = `/repos/${gitea.owner}/infra`;
  await gitea.post(`${path}/keys`, { title: 'Skep', key: readOutput('Deploy key'), read_only: true });
  const stacks = [{ stack: 'shop', paths: ['shop.yml'], resolveImage: 'NEVER' }];
  expect((await fixture.perform('followStack', { repository: 'infra', stacks })).failure).toBeNull();
  await fixture.waitForCommit('shop', first);

  const config = {
    url: readOutput('Webhook URL'),
    secret: readOutput('Webhook secret'),
    content_type: 'json',
  };
  await gitea.post(`${path}/hooks`, { type: 'gitea', active: true, events: ['push'], config });
  const { runningCommit } = await fixture.waitForCommit('shop', await push('2'));
  expect(runningCommit).toMatchObject({ subject: 'Release 2', author: 'Test Author' });
  expect(await fixture.listReleases('shop_web')).toEqual(['2']);
});
