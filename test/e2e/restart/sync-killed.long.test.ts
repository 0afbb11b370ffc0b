// The server is killed at each step of a sync. No commit is lost, and no job runs twice.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice } from '../../support/agent-journal.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { type FollowFixture, startFollowFixture } from '../../support/git/follow-fixture.ts';
import { expectEachRanOnce, toReleaseFile } from '../../support/git/interrupted-sync.ts';
import { restartKilledServer, runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { waitForAgents } from '../../support/operations.ts';

const toStackName = (prefix: string, failpoint: string): string =>
  `${prefix}-${failpoint.replace(/\W/g, '-').toLowerCase()}`;

describe('a server that is killed', () => {
  const env: NodeJS.ProcessEnv = {};
  let fixture: FollowFixture;
  let failpointsFile: string;

  beforeAll(async () => {
    const engines = { kind: 'simulated', version: '28.5', speed: 10 } as const;
    fixture = await startFollowFixture({ processes: 'server', engines, env });
    failpointsFile = join(fixture.system.dir, 'failpoints');
    await fixture.system.server.stop();
    env.SKEP_FAILPOINTS = `file:${failpointsFile}`;
    await fixture.system.server.start();
  });
  afterAll(() => fixture?.stop());

  const followFirstRelease = async (stack: string, options = {}) => {
    await waitForAgents(fixture.system.graphql);
    const repo = await fixture.addRepository(stack, { [`${stack}.yml`]: toReleaseFile('1') });
    await repo.follow({ [stack]: options });
    return repo;
  };

  const killAt = async (failpoint: string, trigger: () => Promise<unknown>): Promise<void> => {
    const [name, count = '1'] = failpoint.split('@');
    writeFileSync(failpointsFile, `${name}=kill@${count}`);
    await trigger();
    expect(await fixture.system.server.whenEnded()).toMatchObject({ signal: 'SIGKILL' });
    rmSync(failpointsFile);
  };

  it.each([
    'sync.collected',
    'sync.beforeAttempt',
    'sync.attemptWritten',
    'audit.intentWritten',
    'audit.afterIntent',
    'sync.requested',
    'operation.judged',
    'command.beforeSend@1',
    'command.afterSend@1',
    'command.beforeSend@3',
    'command.afterResult@2',
    'command.afterResult@3',
    'operation.observed',
    'audit.afterOutcome',
    'sync.beforeResult',
  ])('at %s deploys the commit after its restart', async (failpoint) => {
    const stack = toStackName('push', failpoint);
    const repo = await followFirstRelease(stack);
    const id = await repo.commit({ [`${stack}.yml`]: toReleaseFile('2') });
    await killAt(failpoint, repo.sendWebhook);
    await restartKilledServer(fixture.system);
    await fixture.waitForCommit(stack, id);
    await expectEachRanOnce(fixture, stack, ['1', '2']);
  });

  it('deploys a commit that was pushed while it was down', async () => {
    const repo = await followFirstRelease('down');
    await killAt('operation.observed', () => repo.push({ 'down.yml': toReleaseFile('2') }));
    const id = await repo.commit({ 'down.yml': toReleaseFile('3') });
    await restartKilledServer(fixture.system);
    await fixture.waitForCommit('down', id);
    await expectEachRanOnce(fixture, 'down', ['1', '2', '3']);
  });

  it.each(['sync.collected', 'sync.attemptWritten', 'command.afterSend@2', 'sync.beforeResult'])(
    'at %s finishes followStack',
    async (failpoint) => {
      const stack = toStackName('new', failpoint);
      await waitForAgents(fixture.system.graphql);
      await fixture.addRepository(stack, { 'stack.yml': toReleaseFile('1') });
      const input = { repository: stack, stacks: [{ stack, paths: ['stack.yml'], resolveImage: 'NEVER' }] };
      const operation = await runKilledAtFailpoint(fixture.system, env, failpoint, 'followStack', input);
      expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
      await expectEachRanOnce(fixture, stack, ['1']);
    },
  );

  it('finishes the sync of a manual stack, and does not repeat a requested rerun', async () => {
    const repo = await followFirstRelease('manual', { manual: true, rerunJobs: true });
    await repo.commit({ 'manual.yml': toReleaseFile('2') });
    const input = { repository: 'manual' };
    const operation = await runKilledAtFailpoint(
      fixture.system,
      env,
      'command.beforeSend@3',
      'syncRepository',
      input,
    );
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    await expectEachRanOnce(fixture, 'manual', ['1', '2']);
  });

  it('during a rollback by a user leaves the stack paused', async () => {
    const repo = await followFirstRelease('back');
    await fixture.waitForCommit('back', await repo.push({ 'back.yml': toReleaseFile('2') }));
    await runKilledAtFailpoint(fixture.system, env, 'command.afterSend', 'rollbackStack', { stack: 'back' });
    expect(await fixture.readSource('back')).toMatchObject({
      state: 'OUT_OF_SYNC',
      pause: { by: 'first admin' },
    });
  });

  it('has sent no command twice, and its audit log is whole', async () => {
    expect(findCommandsStartedTwice(fixture.system.members)).toEqual([]);
    expect(await findAuditFaults(fixture.system.graphql)).toEqual([]);
  });
});
