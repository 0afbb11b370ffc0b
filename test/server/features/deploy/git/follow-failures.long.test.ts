// Bad commits, missing objects and transient faults: what is tried again, and what is reported.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { crashingService, job, service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';
import { type Receiver, startReceiver } from '../../monitoring/webhooks/receiver.ts';

const webFile = (release: string, fields = {}): string => toStackFile({ web: service(release, fields) });
/** The second replica stays pending, which stops nothing, so the commit does not wait. */
const onePerNode = (replicas: number) => ({ deploy: { replicas, placement: { max_replicas_per_node: 1 } } });

describe('a sync that fails', () => {
  let fixture: FollowFixture;
  let channel: Receiver;
  const getEngine = () => at(fixture.system.machines.world?.engines() ?? [], 0);
  const listMessages = (stack: string): string[] =>
    [...new Map(channel.received.map(({ id, body }) => [id, body])).values()]
      .filter(({ data }) => data.problem.subject.name.startsWith(stack))
      .map(({ type, data }) => `${type} ${data.problem.kind}`);
  const passTime = (seconds: number): Promise<unknown> => {
    const dueMs = fixture.system.now().getTime() + seconds * 1_000;
    return until(() => fixture.system.now().getTime() > dueMs, `${seconds} seconds have passed`, 120_000);
  };

  beforeAll(async () => {
    const engines = { kind: 'simulated', version: '28.5', speed: 10 } as const;
    fixture = await startFollowFixture({ engines, env: { SKEP_NOTIFY_RESOLVE_SECONDS: '10' } });
    channel = await startReceiver();
    await fixture.perform('createNotificationChannel', { name: 'all', type: 'JSON', url: channel.url });
  });
  afterAll(() => Promise.all([fixture?.stop(), channel?.close()]));

  it.each([
    ['crashes', toStackFile({ web: crashingService('bad') })],
    ['never-starts', webFile('1', onePerNode(2))],
  ])(
    'is rolled back, tried once and reported once, and its fix deploys by itself (%s)',
    async (stack, badFile) => {
      const path = `${stack}.yml`;
      const repo = await fixture.addRepository(stack, { [path]: webFile('1', onePerNode(1)) });
      await repo.follow({ [stack]: { deadlineSeconds: 150 } });
      const bad = await repo.push({ [path]: badFile }, { subject: 'Break it' });
      await fixture.waitForSource(stack, {
        state: 'FAILED',
        pause: null,
        issue: { kind: 'FAILED', isRolledBack: true, commit: { id: bad } },
        runningCommit: { id: repo.firstCommit },
      });
      expect(await fixture.listReleases(`${stack}_web`)).toEqual(['1']);
      await fixture.waitForSource(stack, {
        headCommit: { id: await repo.push({ 'README.md': 'unrelated' }) },
      });
      await passTime(60);
      expect(await fixture.listProblems(stack)).toMatchObject([
        {
          kind: 'SYNC_FAILED',
          severity: 'ERROR',
          what: `the sync of ${stack} to commit ${bad.slice(0, 7)} failed and was rolled back`,
          cause: expect.stringContaining('"Break it" by Test Author'),
        },
      ]);
      expect((await fixture.listDeployments(stack)).map(({ state }) => state)).toEqual([
        'SUCCEEDED',
        'FAILED',
      ]);

      await fixture.waitForCommit(stack, await repo.push({ [path]: webFile('fixed') }));
      expect(await fixture.listReleases(`${stack}_web`)).toEqual(['fixed']);
      await until(() => listMessages(stack).length >= 2, 'the end is sent', 60_000);
      expect(listMessages(stack)).toEqual(['problem.started SYNC_FAILED', 'problem.resolved SYNC_FAILED']);
      const history = await readProblemHistory(fixture.system.dir);
      expect(
        history.filter(({ subject, change }) => subject.name === stack && change === 'ADDED'),
      ).toHaveLength(1);
    },
  );

  it('is the first problem when its new service crashes', async () => {
    const repo = await fixture.addRepository('added', { 'added.yml': webFile('1') });
    await repo.follow({ added: { rollbackOnFailure: false, prune: true } });
    const api = crashingService('bad', { restart_policy: { delay: '25s' } });
    await repo.push({ 'added.yml': toStackFile({ web: service('1'), api }) });
    const problems = await until(async () => {
      const listed = await fixture.listProblems('added');
      return listed.length > 0 ? listed : null;
    }, 'a problem is listed');
    expect(problems.filter(({ causedById }) => !causedById)).toMatchObject([{ kind: 'SYNC_FAILED' }]);
    await fixture.waitForCommit('added', await repo.push({ 'added.yml': webFile('2') }));
  });

  it('is no success when Swarm rolls the update back by itself', async () => {
    const repo = await fixture.addRepository('swarm', { 'swarm.yml': webFile('1') });
    await repo.follow({ swarm: { rollbackOnFailure: false } });
    const web = crashingService('bad', { update_config: { monitor: '5s', failure_action: 'rollback' } });
    await repo.push({ 'swarm.yml': toStackFile({ web }) });
    const failed = { issue: { failure: { code: 'ROLLED_BACK' } }, runningCommit: { id: repo.firstCommit } };
    await fixture.waitForSource('swarm', { state: 'FAILED', ...failed });
    expect((await repo.sync()).failure.code).toBe('ROLLED_BACK');
    await fixture.waitForCommit('swarm', await repo.push({ 'swarm.yml': webFile('1') }));
  });

  it('gives way to its fix while it is stuck, but not to a commit that would be refused', async () => {
    const repo = await fixture.addRepository('stuck', {
      'stuck.yml': toStackFile({ web: service('1', onePerNode(1)), old: service('1') }),
    });
    await repo.follow({ stuck: { deadlineSeconds: 86_400, prune: true } });
    await repo.push({ 'stuck.yml': webFile('1', onePerNode(2)) });
    await fixture.waitForSource('stuck', { state: 'SYNCING' });
    await repo.push({ 'stuck.yml': webFile('refused', { volumes: ['/srv/stuck:/data'] }) });
    await passTime(30);
    expect((await fixture.listDeployments('stuck')).map(({ state }) => state)).toEqual([
      'SUCCEEDED',
      'RUNNING',
    ]);
    await fixture.waitForCommit('stuck', await repo.push({ 'stuck.yml': webFile('fixed') }));
    expect((await fixture.listDeployments('stuck')).map(({ state }) => state)).toEqual([
      'SUCCEEDED',
      'CANCELLED',
      'SUCCEEDED',
    ]);
  });

  it('is tried again after a transient fault', async () => {
    const repo = await fixture.addRepository('fault', { 'fault.yml': webFile('1') });
    await repo.follow({ fault: {} });
    getEngine().fault({ match: 'GET /secrets', kind: 'die' });
    const id = await repo.push({ 'fault.yml': webFile('2') });
    await until(async () => (await fixture.listDeployments('fault')).length >= 4, 'it was tried three times');
    await fixture.waitForSource('fault', { issue: { kind: 'RETRYING' } });
    getEngine().clearFaults();
    await fixture.waitForCommit('fault', id);
    const [, , second, third] = await fixture.listDeployments('fault');
    expect(Date.parse(third?.startedAt) - Date.parse(second?.endedAt)).toBeGreaterThanOrEqual(4_000);
  });

  it('does not run a failed job again by itself', async () => {
    const repo = await fixture.addRepository('job', { 'job.yml': toStackFile({ migrate: job('exit 1') }) });
    expect((await repo.tryFollow({ job: {} })).state).toBe('FAILED');
    await repo.push({ 'README.md': 'unrelated' });
    await passTime(20);
    expect(await fixture.listTasks('job_migrate')).toHaveLength(1);
  });

  it('removes nothing when its file, its services or its branch vanish, and prunes only on request', async () => {
    const both = toStackFile({ web: service('1'), db: service('1') });
    const repo = await fixture.addRepository('vanish', { 'pruned.yml': both, 'unpruned.yml': both });
    await repo.follow({ pruned: { prune: true }, unpruned: {} });
    for (const [file, message] of [
      [null, 'pruned.yml is not in the commit'],
      ['services: {}', 'has no services'],
    ] as const) {
      const issue = {
        commit: { id: await repo.push({ 'pruned.yml': file }) },
        failure: { message: expect.stringContaining(message) },
      };
      await fixture.waitForSource('pruned', { state: 'FAILED', issue });
    }
    await repo.removeBranch('main');
    expect((await repo.sync()).failure.code).toBe('FETCH_FAILED');
    expect(await fixture.listServices('pruned')).toEqual(['pruned_db', 'pruned_web']);

    const id = await repo.push({ 'pruned.yml': webFile('1'), 'unpruned.yml': webFile('1') });
    await fixture.waitForCommit('pruned', id);
    await fixture.waitForSource('unpruned', { state: 'OUT_OF_SYNC', issue: null, runningCommit: { id } });
    expect(await fixture.listServices('pruned')).toEqual(['pruned_web']);
    expect(await fixture.listServices('unpruned')).toEqual(['unpruned_db', 'unpruned_web']);
  });

  it('follows the stack that creates its network, and waits for a missing one while others go on', async () => {
    const consumer = (release: string) =>
      toStackFile(
        { web: service(release, { networks: ['edge'] }) },
        { networks: { edge: { external: true } } },
      );
    const provider = toStackFile(
      { web: service('1', { networks: ['edge'] }) },
      { networks: { edge: { name: 'edge' } } },
    );
    const repo = await fixture.addRepository('order', {
      'app.yml': consumer('1'),
      'router.yml': provider,
      'solo.yml': webFile('1'),
    });
    await repo.follow({
      app: { approvals: [{ kind: 'NETWORK', name: 'edge', ownerStack: 'router' }] },
      router: {},
      solo: {},
    });
    expect(await fixture.listDeployments('app')).toHaveLength(1);

    for (const stack of ['app', 'router'])
      expect((await fixture.perform('removeStack', { stack })).state).toBe('SUCCEEDED');
    await fixture.perform('resumeStack', { stack: 'app' });
    const id = await repo.push({ 'app.yml': consumer('2'), 'solo.yml': webFile('2') });
    await fixture.waitForSource('app', { state: 'WAITING', issue: { kind: 'NEEDS_OBJECT' } });
    await fixture.waitForCommit('solo', id);
    await fixture.perform('resumeStack', { stack: 'router' });
    expect((await repo.sync({ stacks: ['router'] })).state).toBe('SUCCEEDED');
    await fixture.waitForCommit('app', id);
    expect((await fixture.listDeployments('app')).map(({ state }) => state)).toEqual([
      'SUCCEEDED',
      'REFUSED',
      'SUCCEEDED',
    ]);
  });
});
