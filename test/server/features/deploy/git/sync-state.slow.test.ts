// A followed stack is Synced only if it runs what git says. Its team learns why not, and nothing about other stacks.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callEngine } from '../../../../../lab/engines/engine-http.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { playSyncModel } from '../../../../support/git/sync-model.ts';
import { createRandom } from '../../../../support/random.ts';
import { listWarningCodes, service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

type Fields = Record<string, any>;

const webFile = (release: string, fields = {}): string => toStackFile({ web: service(release, fields) });

describe('the sync state', () => {
  let fixture: FollowFixture;
  const createTeam = async (stack: string) => {
    const { key } = await fixture.createKey(stack, { role: 'OPERATOR', stacks: [stack] });
    return { key, graphql: fixture.system.as(key) };
  };
  const plan = async (
    repository: string,
    fields: string,
    graphql = fixture.system.graphql,
  ): Promise<Fields> =>
    (
      await graphql(
        `{ planRepository(cluster: "${fixture.cluster}", repository: "${repository}") { ${fields} } }`,
      )
    ).planRepository;
  const waitForProblems = (stack: string, expected: Fields[]): Promise<unknown> =>
    until(
      async () => expect(await fixture.listProblems(stack)).toMatchObject(expected) ?? true,
      'the problems',
    );

  beforeAll(async () => {
    fixture = await startFollowFixture({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      env: { SKEP_WEBHOOK_GRACE_SECONDS: '1' },
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
    });
  });
  afterAll(() => fixture?.stop());

  it('names a leftover service and --prune, and reports a stack that is gone', async () => {
    const repo = await fixture.addRepository('left', {
      'left.yml': toStackFile({ web: service('1'), db: service('1') }),
    });
    await repo.follow({ left: {} });
    await repo.commit({ 'left.yml': webFile('1') });
    expect((await plan('left', 'stacks { clusterWarnings { message } }')).stacks[0].clusterWarnings).toEqual([
      { message: expect.stringMatching(/left_db.*--prune/) },
    ]);
    expect(listWarningCodes(await repo.sync())).toEqual(['SERVICES_EXTRA']);
    expect(await fixture.readSource('left', 'state syncWarnings { message }')).toEqual({
      state: 'OUT_OF_SYNC',
      syncWarnings: [{ message: expect.stringMatching(/left_db.*skep stack follow left .*--prune$/) }],
    });

    for (const name of ['left_web', 'left_db'])
      await callEngine(fixture.host.socketPath, { method: 'DELETE', path: `/services/${name}` });
    const gone = { kind: 'SYNC_DRIFT', severity: 'ERROR', nextStep: { command: 'skep repo sync left left' } };
    await waitForProblems('left', [gone]);
    expect(listWarningCodes(await repo.sync())).toEqual([]);
    expect((await fixture.readSource('left')).state).toBe('SYNCED');
    await waitForProblems('left', []);
  });

  it('warns of a committed file that is mounted, and is unknown once a commit changes it', async () => {
    const repo = await fixture.addRepository('mount', {
      'mount.yml': webFile('1', { volumes: ['./app.conf:/etc/app.conf:ro', './data:/data:ro'] }),
      'app.conf': 'first',
      'data/.gitkeep': '',
    });
    const approvals = ['app.conf', 'data'].map((path) => ({
      kind: 'HOST_PATH',
      name: `/srv/mount/${path}`,
      readOnly: true,
    }));
    await repo.follow({ mount: { hostFolder: '/srv/mount', approvals } });
    expect((await plan('mount', 'stacks { warnings { message } }')).stacks[0].warnings).toEqual([
      { message: expect.stringMatching(/^\.\/app\.conf is committed.*--mounts-as-configs$/) },
    ]);
    expect((await fixture.readSource('mount')).state).toBe('SYNCED');
    await repo.push({ 'app.conf': 'second' });
    await fixture.waitForSource('mount', { state: 'UNKNOWN' });
    expect(listWarningCodes(await repo.sync())).toEqual(['MOUNTED_FILES_CHANGED']);
    await repo.follow({ mount: {} });
    expect((await fixture.readSource('mount')).state).toBe('SYNCED');
  });

  it('shows a repository that cannot be fetched to its followers only, without its URL or other stacks', async () => {
    const repo = await fixture.addRepository('shared', {
      'eu.yml': webFile('1'),
      'salary.yml': webFile('1'),
    });
    await repo.follow({ eu: {}, salary: {} });
    const [team, stranger] = [await createTeam('eu'), await createTeam('stranger')];
    const query = `{ gitSources { state syncWarnings { code message } }
      problems { kind stack what cause subject { name } nextStep { text command ask } } }`;
    repo.intercept((_, response) => Boolean(response.writeHead(503).end()));
    await repo.sendWebhook();
    const seen = await until(async () => {
      const result = await team.graphql(query);
      return result.problems.length > 0 && result;
    }, 'the team sees the problem');
    expect(seen).toMatchObject({
      gitSources: [{ state: 'UNKNOWN', syncWarnings: [{ code: 'FETCH_FAILED' }] }],
      problems: [
        {
          kind: 'FETCH_OVERDUE',
          cause: 'the git server cannot be reached, or reports an error',
          nextStep: { command: 'skep repo show shared', ask: expect.stringMatching(/^an /) },
        },
      ],
    });
    expect(JSON.stringify(seen)).not.toMatch(/salary|127\.0\.0\.1|503/);
    expect(await stranger.graphql(query)).toEqual({ gitSources: [], problems: [] });

    repo.intercept(null);
    await repo.sendWebhook();
    const recovered = { gitSources: [{ state: 'SYNCED', syncWarnings: [] }], problems: [] };
    await until(async () => expect(await team.graphql(query)).toEqual(recovered) ?? true, 'the problem ends');
  });

  it('shows and records no subject or author of a commit to another stack', async () => {
    const repo = await fixture.addRepository('teams', {
      'us.yml': webFile('1'),
      'payroll.yml': webFile('1'),
    });
    await repo.follow({ us: {}, payroll: { manual: true } });
    const team = await createTeam('us');
    const foreign = { subject: 'payroll: new bank', author: 'Treasurer' };
    const commit = 'commit { id subject author }';
    const expectNothingForeign = async (): Promise<void> => {
      const seen = await team.graphql(`{
        gitSources { headCommit { subject author } runningCommit { subject author } issue { ${commit} } }
        stackVersions(stack: "us") { reason ${commit} }
        operations(first: 100) { edges { node { reason ${commit} } } }
        auditLog(last: 100) { edges { node { reason summary ${commit} } } }
        problems { what cause } }`);
      expect(JSON.stringify([seen, await plan('teams', commit, team.graphql)])).not.toMatch(
        /new bank|Treasurer/,
      );
    };

    const own = await repo.push({ 'us.yml': webFile('2') }, { subject: 'Release 2' });
    await fixture.waitForCommit('us', own);
    expect((await plan('teams', commit, team.graphql)).commit.subject).toBe('Release 2');
    const synced = await repo.commit({ 'payroll.yml': webFile('2') }, foreign);
    expect(await repo.sync({ stacks: ['us'] }, team.key)).toMatchObject({ failure: null });
    expect((await fixture.readSource('us')).runningCommit).toMatchObject({ id: synced, subject: '' });
    expect((await plan('teams', commit)).commit).toMatchObject(foreign);
    await expectNothingForeign();

    // Skep fetches only the last commit of a push.
    await repo.commit({ 'us.yml': webFile('3') });
    const head = await repo.push({ 'payroll.yml': webFile('3') }, foreign);
    expect((await fixture.waitForCommit('us', head)).runningCommit).toEqual({
      id: head,
      subject: '',
      author: '',
    });
    await repo.commit({ 'us.yml': 'services: [' });
    await repo.push({ 'payroll.yml': webFile('4') }, foreign);
    await waitForProblems('us', [{ kind: 'SYNC_FAILED' }]);
    await expectNothingForeign();
  });

  it(
    'agrees with git and the engine for every stack after seeded changes to both',
    { timeout: 180_000 },
    () => playSyncModel(fixture, createRandom(), 1),
  );
});
