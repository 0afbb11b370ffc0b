// A restored server has forgotten rollbacks and pauses, so it must not deploy the commits since its backup by itself.
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { postgresLacks } from '../../support/database.ts';
import { startFollowFixture, toStackFile } from '../../support/git/follow-fixture.ts';
import { waitForAgents } from '../../support/operations.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { service } from '../../support/stack-system.ts';
import { until } from '../../support/until.ts';

const webFile = (release: string): string => toStackFile({ web: service(release) });

it.skipIf(postgresLacks('a restore into the data folder'))(
  'holds a commit that was rolled back after the backup, and keeps syncing unchanged stacks',
  async () => {
    const engines = { kind: 'simulated', version: '28.5', speed: 10 } as const;
    const fixture = await startFollowFixture({ processes: 'server', engines });
    onTestFinished(async () => void (await fixture.stop()));
    const { server, dir, graphql } = fixture.system;
    const [data, backup] = [join(dir, 'data'), join(dir, 'backup.tar.gz')];
    const repo = await fixture.addRepository('infra', { 'shop.yml': webFile('1'), 'blog.yml': webFile('1') });
    await repo.follow({ shop: {}, blog: {} });
    expect((await runServerCommand(['backup', '--data', data, '--to', backup])).code).toBe(0);
    await fixture.waitForCommit('shop', await repo.push({ 'shop.yml': webFile('2') }));
    expect((await fixture.perform('rollbackStack', { stack: 'shop' })).state).toBe('SUCCEEDED');

    await server.stop();
    expect((await runServerCommand(['restore', '--from', backup, '--to', data, '--force'])).code).toBe(0);
    await server.start();
    await waitForAgents(graphql);
    await repo.sendWebhook();
    await fixture.waitForSource('shop', { state: 'WAITING' });
    expect(
      await until(async () => (await fixture.listProblems('shop'))[0], 'the wait is a problem'),
    ).toMatchObject({
      cause: expect.stringContaining('the server was restored'),
      nextStep: { command: 'skep stack follow shop --repo infra -c shop.yml' },
    });

    await server.stop();
    await server.start();
    await waitForAgents(graphql);
    const id = await repo.push({ 'shop.yml': webFile('3'), 'blog.yml': webFile('3') });
    await fixture.waitForCommit('blog', id);
    await fixture.waitForSource('shop', { state: 'WAITING', issue: { commit: { id } } });
    expect(await fixture.listReleases('shop_web')).toEqual(['1']);

    await repo.follow({ shop: {} });
    expect(await fixture.listReleases('shop_web')).toEqual(['3']);
    await fixture.waitForCommit('shop', await repo.push({ 'shop.yml': webFile('4') }));
  },
);
