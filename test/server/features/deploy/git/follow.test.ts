// A followed stack deploys exactly when its own files change, and Skep records the commit.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readAuditHead } from '../../../../support/audit-log.ts';
import {
  type FollowedRepository,
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

describe('stacks that follow git', () => {
  let fixture: FollowFixture;
  let repo: FollowedRepository;
  const webFile = (release: string): string => toStackFile({ web: service(release) });

  beforeAll(async () => {
    fixture = await startFollowFixture();
    repo = await fixture.addRepository('infra', { 'shop.yml': webFile('1'), 'blog.yml': webFile('1') });
  });
  afterAll(() => fixture?.stop());

  it('take over a running stack without a write, and create a new one', async () => {
    await fixture.deploy('shop', { web: service('1') });
    const before = await fixture.inspect('shop_web');
    await repo.follow({ shop: {}, blog: {} }, { commit: repo.firstCommit.slice(0, 7) });
    expect(await fixture.inspect('shop_web')).toEqual(before);
    expect(await fixture.listReleases('blog_web')).toEqual(['1']);
    const { stacks } = await fixture.system.graphql(
      '{ stacks { name gitSource { state runningCommit { id } } } }',
    );
    const gitSource = { state: 'SYNCED', runningCommit: { id: repo.firstCommit } };
    expect(stacks).toEqual(['blog', 'shop'].map((name) => ({ name, gitSource })));
  });

  it('deploy only the stack that a commit changes, and keep the commit out of its spec', async () => {
    const id = await repo.push(
      { 'shop.yml': webFile('2'), 'README.md': 'text' },
      { subject: 'Release 2', author: 'Ada' },
    );
    await fixture.waitForCommit('shop', id);
    expect(await fixture.listReleases('shop_web')).toEqual(['2']);
    expect(JSON.stringify(await fixture.inspect('shop_web'))).not.toContain(id.slice(0, 7));
    expect(await fixture.listDeployments('blog')).toHaveLength(1);
    expect(await fixture.readSource('blog')).toMatchObject({
      state: 'SYNCED',
      headCommit: { id },
      runningCommit: { id: repo.firstCommit },
    });

    const fields = 'reason actor { kind name } commit { id subject author }';
    const { stackVersions, auditLog } = await fixture.system.graphql(
      `{ stackVersions(stack: "shop") { ${fields} }
         auditLog(filter: { action: "deployStack", stack: "shop" }, last: 100) { edges { node { ${fields} } } } }`,
    );
    const recorded = {
      reason: `${id.slice(0, 7)} by Ada: Release 2`,
      actor: { kind: 'GIT_SOURCE', name: 'git:infra' },
      commit: { id, subject: 'Release 2', author: 'Ada' },
    };
    expect(stackVersions[0]).toEqual(recorded);
    expect(
      auditLog.edges.map(({ node }: any) => node).filter(({ commit }: any) => commit?.id === id),
    ).toEqual([recorded, recorded]);
  });

  it('compare content after a force push has removed the running commit', async () => {
    const id = await repo.push(
      { 'shop.yml': webFile('2'), 'blog.yml': `# Rewritten\n${webFile('1')}` },
      { force: true },
    );
    const tasks = await fixture.listTaskIds('blog_web');
    await fixture.waitForCommit('blog', id);
    expect(await fixture.listTaskIds('blog_web')).toEqual(tasks);
    expect(await fixture.listDeployments('shop')).toHaveLength(3);
  });

  it('write no record and no event for a poll without changes', async () => {
    const readState = async () => [
      await readAuditHead(fixture.system.graphql),
      await fixture.system.graphql('{ eventCursor }'),
    ];
    const readFetchedAt = async () =>
      (await fixture.system.graphql('{ repositories { fetchedAt } }')).repositories[0].fetchedAt;
    const before = await readState();
    for (let poll = 0; poll < 2; poll += 1) {
      const fetchedAt = await readFetchedAt();
      await repo.sendWebhook();
      await until(async () => (await readFetchedAt()) !== fetchedAt, 'the repository is fetched');
    }
    expect(await readState()).toEqual(before);
  });

  it('refuse wrong files and a commit that was not reviewed, and store nothing', async () => {
    const missing = await repo.tryFollow({ extra: { paths: ['shop.yml'] }, typo: {} });
    expect(missing).toMatchObject({ state: 'REFUSED', failure: { code: 'INVALID_ARGUMENT' } });
    expect(missing.failure.message).toBe('typo: typo.yml is not in the commit');
    const outdated = await repo.tryFollow({ extra: { paths: ['shop.yml'] } }, { commit: repo.firstCommit });
    expect(outdated.failure.code).toBe('OUTDATED_VERSION');
    expect(await fixture.readSource('extra')).toBeUndefined();
    expect((await repo.sync({ stacks: ['extra'] })).failure.code).toBe('NOT_FOUND');
  });

  it('keep running when they are unfollowed, which frees the repository', async () => {
    const { perform } = fixture;
    expect((await perform('removeRepository', { repository: 'infra' })).failure.code).toBe('IN_USE');
    for (const stack of ['shop', 'blog'])
      expect((await perform('unfollowStack', { stack })).state).toBe('SUCCEEDED');
    expect((await perform('unfollowStack', { stack: 'shop' })).failure.code).toBe('NOT_FOUND');
    expect((await perform('removeRepository', { repository: 'infra' })).state).toBe('SUCCEEDED');
    expect(await fixture.listReleases('shop_web')).toEqual(['2']);
  });
});
