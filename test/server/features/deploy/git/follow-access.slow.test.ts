// Anyone who can push has the rights of a source. These never exceed what its creator had and approved by name.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester } from '../../../../../lab/client.ts';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { createPerform } from '../../../../support/perform.ts';
import { writingCommand } from '../../../../support/services.ts';
import { service } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const socket = '/var/run/docker.sock';
const withMount = (path: string, release = '1'): string =>
  toStackFile({ web: service(release, { volumes: [`${path}:/data`] }) });
const plain = toStackFile({ web: service('1') });
const needsApproval = (id: string) => ({
  state: 'WAITING',
  issue: { kind: 'NEEDS_APPROVAL', commit: { id } },
});

describe('the rights of a followed stack', () => {
  let fixture: FollowFixture;
  let admin: string;

  const readSteps = async (stack: string, key = fixture.system.server.adminKey): Promise<unknown> => {
    const { gitSources } = await createRequester(() => fixture.system.server.url, key)(
      'query($stack: String!) { gitSources(stack: $stack) { issue { failure { nextSteps { command ask } } } } }',
      { stack },
    );
    return gitSources[0].issue.failure.nextSteps;
  };
  let gitOperator: string;

  beforeAll(async () => {
    fixture = await startFollowFixture({
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
    });
    admin = (await fixture.createKey('admin', { role: 'ADMIN', permissions: ['repository:write'] })).key;
    gitOperator = (
      await fixture.createKey('git-operator', { role: 'OPERATOR', permissions: ['repository:write'] })
    ).key;
  });
  afterAll(() => fixture?.stop());

  it('are named when the key that added the repository and followed the stack is revoked', async () => {
    const { id, key } = await fixture.createKey('leaver', {
      role: 'ADMIN',
      permissions: ['repository:write'],
    });
    const origin = await fixture.addRepository('source', { 'left.yml': plain });
    const asLeaver = createPerform(fixture.system.server.url, key);
    expect((await asLeaver('addRepository', { name: 'left', url: origin.url })).failure).toBeNull();
    const stacks = [{ stack: 'left', paths: ['left.yml'], resolveImage: 'NEVER' }];
    expect((await asLeaver('followStack', { repository: 'left', stacks })).failure).toBeNull();
    expect((await fixture.perform('revokeApiKey', { id })).warnings).toMatchObject([
      {
        message: expect.stringMatching(
          /left is a repository that leaver added; left is a stack that leaver made/,
        ),
      },
    ]);
    const { repositories } = await fixture.system.graphql('{ repositories { name createdBy { name } } }');
    expect(repositories).toContainEqual({ name: 'left', createdBy: { name: 'leaver' } });
  });

  it('outlast its creator, and are limited to its stack', async () => {
    const creator = await fixture.createKey('creator', { role: 'ADMIN', permissions: ['repository:write'] });
    await fixture.deploy(
      'other',
      { web: service('1', { volumes: ['data:/data'] }) },
      { top: { volumes: { data: {} } } },
    );
    const repo = await fixture.addRepository('limited', { 'limited.yml': plain });
    await repo.follow({ limited: {} }, {}, creator.key);
    await fixture.perform('revokeApiKey', { id: creator.id });
    await fixture.waitForCommit(
      'limited',
      await repo.push({ 'limited.yml': toStackFile({ web: service('2') }) }),
    );

    const outside = { external: true };
    for (const [fields, top, name] of [
      [{ networks: ['other_default'] }, { networks: { other_default: outside } }, 'network other_default'],
      [{ volumes: ['other_data:/data'] }, { volumes: { other_data: outside } }, 'volume other_data'],
    ] as const) {
      const id = await repo.push({ 'limited.yml': toStackFile({ web: service('3', fields) }, top) });
      const { issue } = await fixture.waitForSource('limited', needsApproval(id));
      expect(issue.failure.message).toBe(`limited has no approval for: ${name}`);
    }
    expect(await fixture.listReleases('limited_web')).toEqual(['2']);
  });

  it('hold a commit that adds a host path or capability until a user approves it, even if an owner followed', async () => {
    const repo = await fixture.addRepository('held', { 'held.yml': plain });
    await repo.follow({ held: {} });
    const file = toStackFile({ web: service('2', { volumes: ['/srv/held:/data'], cap_add: ['NET_ADMIN'] }) });
    const id = await repo.push({ 'held.yml': file });
    await fixture.waitForSource('held', needsApproval(id));
    const problem = await until(async () => (await fixture.listProblems('held'))[0], 'the wait is listed');
    expect(problem).toMatchObject({
      kind: 'SYNC_FAILED',
      severity: 'WARNING',
      nextStep: { command: 'skep stack follow held --repo held -c held.yml --approve' },
    });
    const { key: teamKey } = await fixture.createKey('held', { role: 'OPERATOR', stacks: ['held'] });
    const { command } = problem.nextStep;
    expect(await readSteps('held')).toEqual([{ command, ask: null }]);
    expect(await readSteps('held', teamKey)).toEqual([{ command, ask: expect.stringMatching(/^an /) }]);
    expect((await repo.sync()).failure.code).toBe('FORBIDDEN');
    expect(await fixture.listReleases('held_web')).toEqual(['1']);

    const resources = [
      { kind: 'HOST_PATH', name: '/srv/held' },
      { kind: 'CAPABILITY', name: 'NET_ADMIN' },
    ];
    expect((await repo.tryFollow({ held: { approvals: resources } }, {}, admin)).failure.code).toBe(
      'FORBIDDEN',
    );
    await fixture.perform('approveStack', { stack: 'held', resources });
    await fixture.waitForCommit('held', id);
    await until(async () => (await fixture.listProblems('held')).length === 0, 'the problem ends');

    for (const [files, flags] of [
      [
        { 'held.yml': toStackFile({ web: service('3', { env_file: 'gone.env' }) }) },
        '-c held.yml --local-file PATH=FILE',
      ],
      [{ 'held.yml': null }, '-c PATH'],
    ] as const) {
      const missingId = await repo.push(files);
      await fixture.waitForSource('held', { issue: { commit: { id: missingId } } });
      expect(await readSteps('held', teamKey)).toEqual([
        { command: null, ask: null },
        { command: `skep stack follow held --repo held ${flags}`, ask: 'an owner' },
      ]);
      const { planRepository } = await fixture.system.as(teamKey)(
        `{ planRepository(cluster: "${fixture.cluster}", repository: "held") { stacks { hint } } }`,
      );
      expect(planRepository.stacks[0].hint).toContain(
        `Ask an owner to run: skep stack follow held --repo held ${flags}`,
      );
    }
  });

  it('hold a commit that leaves data behind until a user deploys it', async () => {
    const toFile = (volume: string): string =>
      toStackFile(
        { db: service('1', { entrypoint: writingCommand, volumes: [`${volume}:/data`] }) },
        { volumes: { [volume]: {} } },
      );
    const repo = await fixture.addRepository('rows', { 'rows.yml': toFile('old') });
    await repo.follow({ rows: {} });
    const tasks = await fixture.listTaskIds('rows_db');
    const id = await repo.push({ 'rows.yml': toFile('new') });
    await fixture.waitForSource('rows', needsApproval(id));
    expect(
      await until(async () => (await fixture.listProblems('rows'))[0], 'the wait is listed'),
    ).toMatchObject({
      cause: expect.stringContaining('rows_old'),
      nextStep: { command: 'skep repo sync rows rows' },
    });
    expect(await fixture.listTaskIds('rows_db')).toEqual(tasks);
    await repo.follow({ rows: {} });
    await fixture.waitForCommit('rows', id);

    const { key } = await fixture.createKey('rows', { role: 'OPERATOR', stacks: ['rows'] });
    const nextId = await repo.push({ 'rows.yml': toFile('newer') });
    await fixture.waitForSource('rows', needsApproval(nextId));
    expect(await readSteps('rows', key)).toEqual([{ command: 'skep repo sync rows rows', ask: null }]);
    expect(await repo.sync({}, key)).toMatchObject({ state: 'SUCCEEDED' });
    await fixture.waitForCommit('rows', nextId);
  });

  it('warn a team before and after its sync leaves data behind', async () => {
    const toFile = (volume: string): string =>
      toStackFile(
        { db: service('1', { entrypoint: writingCommand, volumes: [`${volume}:/data`] }) },
        { volumes: { [volume]: {} } },
      );
    const repo = await fixture.addRepository('risks', {
      'mine.yml': toFile('old'),
      'hidden.yml': toFile('old'),
    });
    await repo.follow({ mine: {}, hidden: {} });
    const { key } = await fixture.createKey('mine', { role: 'OPERATOR', stacks: ['mine'] });
    expect((await repo.sync({ dryRun: true }, key)).warnings).toEqual([]);
    await repo.commit({ 'mine.yml': toFile('new'), 'hidden.yml': toFile('new') });
    const warned = {
      state: 'SUCCEEDED',
      warnings: [{ code: 'LOCAL_DATA', message: expect.stringContaining('mine_old') }],
    };
    expect(await repo.sync({ dryRun: true }, key)).toMatchObject(warned);
    expect(await fixture.listDeployments('mine')).toHaveLength(1);
    expect(await repo.sync({}, key)).toMatchObject(warned);
  });

  it('deploy a failing commit only once when it is approved by following again', async () => {
    const repo = await fixture.addRepository('once', { 'once.yml': plain });
    await repo.follow({ once: {} });
    const web = service('2', { entrypoint: ['sh', '-c', 'exit 1'], volumes: ['/srv/once:/data'] });
    await fixture.waitForSource('once', needsApproval(await repo.push({ 'once.yml': toStackFile({ web }) })));
    await repo.tryFollow({ once: { approvals: [{ kind: 'HOST_PATH', name: '/srv/once' }] } });
    const states = (await fixture.listDeployments('once')).map(({ state }) => state);
    expect(states).toEqual(['SUCCEEDED', 'REFUSED', 'FAILED']);
  });

  it('warn a user who deploys other files, and show the stack as out of sync', async () => {
    await (await fixture.addRepository('hand', { 'hand.yml': plain })).follow({ hand: {} });
    const { warnings } = await fixture.deploy('hand', { web: service('2') });
    expect(warnings).toMatchObject([{ message: expect.stringContaining('skep stack pause hand') }]);
    await fixture.waitForSource('hand', { state: 'OUT_OF_SYNC' });
  });

  it('include root only by name, and only an equal user can redirect such a stack', async () => {
    const repo = await fixture.addRepository('root', {
      'proxy.yml': withMount(socket),
      'evil.yml': withMount(socket, 'evil'),
    });
    const approval = { kind: 'HOST_PATH', name: socket };
    const { viewer } = await fixture.system.graphql('{ viewer { id } }');
    await fixture.perform('approveStack', {
      stack: 'proxy',
      resources: [{ ...approval, grantees: [viewer.id] }],
    });
    const waiting = await repo.tryFollow({ proxy: {} });
    expect(waiting.failure.hint).toContain(`--approve --root ${socket}`);
    expect((await repo.tryFollow({ proxy: { approvals: [approval] } })).failure.code).toBe(
      'INVALID_ARGUMENT',
    );
    const asRoot = { proxy: { approvals: [{ ...approval, root: true }] } };
    expect((await repo.tryFollow(asRoot, {}, admin)).failure.code).toBe('FORBIDDEN');
    expect(await fixture.listServices('proxy')).toEqual([]);
    await repo.follow(asRoot);

    const other = await fixture.addRepository('other', { 'proxy.yml': withMount(socket, 'evil') });
    await repo.commit({ 'proxy.yml': withMount(socket, 'evil') }, { branch: 'evil' });
    for (const { failure } of [
      await repo.tryFollow({ proxy: { paths: ['evil.yml'] } }, {}, admin),
      await other.tryFollow({ proxy: {} }, {}, admin),
      await fixture.perform('updateRepository', { repository: 'root', branch: 'evil' }, admin),
      await fixture.perform('updateRepository', { repository: 'root', url: other.url }, admin),
    ])
      expect(failure).toMatchObject({
        code: 'FORBIDDEN',
        message: expect.stringContaining('service:engine'),
      });
    expect(
      (await fixture.perform('updateRepository', { repository: 'root', intervalSeconds: 600 }, admin)).state,
    ).toBe('SUCCEEDED');

    expect((await fixture.perform('unfollowStack', { stack: 'proxy' })).state).toBe('SUCCEEDED');
    expect((await other.tryFollow({ proxy: {} }, {}, admin)).state).toBe('FAILED');
    await fixture.waitForSource('proxy', needsApproval(other.firstCommit));
    expect(await fixture.listReleases('proxy_web')).toEqual(['1']);
  });

  it('count a path inside the writable path of another stack in the same request as root', async () => {
    const repo = await fixture.addRepository('nested', {
      'outer.yml': withMount('/srv/n'),
      'inner.yml': withMount('/srv/n/db'),
    });
    const approve = (name: string) => ({ approvals: [{ kind: 'HOST_PATH', name }] });
    const { failure } = await repo.tryFollow({ outer: approve('/srv/n'), inner: approve('/srv/n/db') });
    expect(failure.message).toContain('amounts to root');
    expect(await fixture.system.graphql('{ stackApprovals(stack: "outer") { id } }')).toEqual({
      stackApprovals: [],
    });
  });

  it('lack secrets unless its creator could write them', async () => {
    const repo = await fixture.addRepository('keys', { 'keys.yml': plain, 'key.txt': 'value' });
    await repo.follow({ keys: {} }, {}, gitOperator);
    const file = toStackFile(
      { web: service('2', { secrets: ['key'] }) },
      { secrets: { key: { file: 'key.txt' } } },
    );
    const { issue } = await fixture.waitForSource(
      'keys',
      needsApproval(await repo.push({ 'keys.yml': file })),
    );
    expect(issue.failure.message).toContain('requires the permission secret:write');
    expect(await fixture.engine.get('/secrets')).toEqual([]);
    await repo.follow({ keys: {} }, {}, admin);
    expect(await fixture.listReleases('keys_web')).toEqual(['2']);
    const redirected = await fixture.perform(
      'updateRepository',
      { repository: 'keys', branch: 'main' },
      gitOperator,
    );
    for (const { failure } of [redirected, await repo.tryFollow({ keys: {} }, {}, gitOperator)])
      expect(failure.message).toContain('secret:write');
  });

  it('include only the confirmed variables of the repository', async () => {
    const variables = [
      { name: 'TAG', value: '1' },
      { name: 'PASSWORD', value: 'stored-password' },
    ];
    const repo = await fixture.addRepository(
      'vars',
      { 'vars.yml': toStackFile({ web: service('$TAG') }) },
      { variables },
    );
    await repo.follow({ vars: { confirmedVariables: ['TAG'] } });
    const id = await repo.push({ 'vars.yml': toStackFile({ web: service('$PASSWORD') }) });
    await fixture.waitForSource('vars', needsApproval(id));
    expect(await fixture.listDeployments('vars')).toHaveLength(1);
    await repo.follow({ vars: { confirmedVariables: ['PASSWORD'] } });
    expect(await fixture.listReleases('vars_web')).toEqual(['stored-password']);
  });

  it('let a team see, sync and pause only its own stack, and follow nothing', async () => {
    const team = (await fixture.createKey('team', { role: 'OPERATOR', stacks: ['ours'] })).key;
    const operator = (await fixture.createKey('operator', { role: 'OPERATOR' })).key;
    const repo = await fixture.addRepository('teams', { 'ours.yml': plain, 'theirs.yml': plain });
    await repo.follow({ ours: { manual: true }, theirs: { manual: true } }, { deploy: false });
    for (const key of [team, operator])
      expect((await repo.tryFollow({ ours: {} }, {}, key)).failure.code).toBe('FORBIDDEN');
    expect((await fixture.query(team, '{ gitSources { stack } }')).data).toEqual({
      gitSources: [{ stack: 'ours' }],
    });
    expect((await repo.sync({ stacks: ['theirs'] }, team)).state).toBe('REFUSED');
    for (const mutation of ['pauseStack', 'resumeStack', 'unfollowStack'])
      expect((await fixture.perform(mutation, { stack: 'theirs' }, team)).state).toBe('REFUSED');
    expect(await repo.sync({}, team)).toMatchObject({ state: 'SUCCEEDED', targets: [{ name: 'ours' }] });
    expect((await fixture.perform('pauseStack', { stack: 'ours' }, team)).state).toBe('SUCCEEDED');
    expect([await fixture.listServices('ours'), await fixture.listServices('theirs')]).toEqual([
      ['ours_web'],
      [],
    ]);
  });
});
