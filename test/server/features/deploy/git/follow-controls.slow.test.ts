// Unfollowing, changing a repository and a scripted sync each say what they do to a stack before anything is lost.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type FollowFixture,
  startFollowFixture,
  toStackFile,
} from '../../../../support/git/follow-fixture.ts';
import { writingCommand } from '../../../../support/services.ts';
import { listWarningCodes, service } from '../../../../support/stack-system.ts';

const toFile = (release: string, fields = {}): string => toStackFile({ web: service(release, fields) });
const unplaceable = toFile('2', { deploy: { placement: { constraints: ['node.labels.tier==gold'] } } });
const withVolume = (volume: string): string =>
  toStackFile(
    { db: service('1', { entrypoint: writingCommand, volumes: [`${volume}:/data`] }) },
    { volumes: { [volume]: {} } },
  );

describe('the controls of followed stacks', () => {
  let fixture: FollowFixture;
  beforeAll(async () => {
    fixture = await startFollowFixture({
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
    });
  });
  afterAll(() => fixture?.stop());

  it('let only those unfollow who could follow again, and name what is forgotten', async () => {
    const socket = '/var/run/docker.sock';
    const file = toFile('$DB_PASS$TAG', { env_file: 'db.env', volumes: [`${socket}:${socket}`] });
    const repo = await fixture.addRepository(
      'shop',
      { 'shop.yml': file },
      { variables: [{ name: 'TAG', value: '1' }] },
    );
    await repo.follow(
      {
        shop: {
          manual: true,
          confirmedVariables: ['TAG'],
          approvals: [{ kind: 'HOST_PATH', name: socket, root: true }],
        },
      },
      {
        variables: [{ name: 'DB_PASS', value: 'stored-value' }],
        localFiles: [{ path: 'db.env', content: 'USER=local-value' }],
        deploy: false,
      },
    );
    const unfollow = async (key: string, dryRun: boolean) =>
      (
        await fixture.system.as(key)(
          `mutation($dryRun: Boolean) { unfollowStack(input: { cluster: "${fixture.cluster}", stack: "shop", dryRun: $dryRun }) {
            state failure { code message nextSteps { command ask } } warnings { title requiresConfirmation nextSteps { command } } } }`,
          { dryRun },
        )
      ).unfollowStack;
    const pause = { command: 'skep stack pause shop', ask: null };
    const askOwner = { command: 'skep stack unfollow shop', ask: 'an owner' };
    for (const [name, grant, permission, step] of [
      ['team', { role: 'OPERATOR', stacks: ['shop'] }, /repository:write.*service:engine/, askOwner],
      ['operator', { role: 'OPERATOR' }, /repository:write.*service:engine/, askOwner],
      [
        'git',
        { role: 'OPERATOR', permissions: ['repository:write'] },
        /secret:write.*service:engine/,
        { command: null },
      ],
      ['admin', { role: 'ADMIN', permissions: ['repository:write'] }, /service:engine/, { command: null }],
    ] as const)
      expect(await unfollow((await fixture.createKey(name, grant)).key, false), name).toMatchObject({
        state: 'REFUSED',
        failure: {
          code: 'FORBIDDEN',
          message: expect.stringMatching(permission),
          nextSteps: [pause, step],
        },
      });

    const titles = [
      'its variables: DB_PASS',
      'its local files: db.env',
      'which variables of the repository it may use: TAG',
      `its approvals that amount to root: host path ${socket} (writable)`,
      'its options: --repo shop -c shop.yml --resolve-image never --manual',
    ].map((text) => ({ title: `unfollowing shop forgets ${text}`, requiresConfirmation: true }));
    const { adminKey } = fixture.system.server;
    const dryRun = await unfollow(adminKey, true);
    expect(dryRun.warnings).toMatchObject(titles);
    expect(dryRun.warnings.at(-1).nextSteps).toEqual([{ command: pause.command }]);
    expect(await fixture.readSource('shop')).toBeDefined();
    expect(await unfollow(adminKey, false)).toMatchObject({ state: 'SUCCEEDED', warnings: titles });
    expect(await fixture.readSource('shop')).toBeUndefined();
  });

  it('list the stacks that another branch or variable deploys or blocks, before and with the change', async () => {
    const repo = await fixture.addRepository(
      'infra',
      {
        'app.yml': toFile('$TAG'),
        'same.yml': toFile('1'),
        'rows.yml': withVolume('old'),
        'slow.yml': toFile('1'),
      },
      { variables: [{ name: 'TAG', value: 'old-value' }] },
    );
    await repo.follow({ app: { confirmedVariables: ['TAG'] }, same: {}, rows: {}, slow: { manual: true } });
    const changed = { 'app.yml': toFile('next'), 'rows.yml': withVolume('new'), 'slow.yml': toFile('2') };
    const next = await repo.commit(changed, { branch: 'next' });
    const update = async (input: object, dryRun = true) => {
      const { updateRepository } = await fixture.system.graphql(
        `mutation($input: UpdateRepositoryInput!) { updateRepository(input: $input) { operation {
          state warnings { code message requiresConfirmation subjects { name detail } } } } }`,
        { input: { cluster: fixture.cluster, repository: 'infra', dryRun, ...input } },
      );
      expect(updateRepository.operation.state).toBe('SUCCEEDED');
      expect(JSON.stringify(updateRepository)).not.toMatch(/(?:old|new)-value/);
      return updateRepository.operation;
    };
    const affecting = (details: Record<string, unknown>) => [
      {
        code: 'STACKS_AFFECTED',
        requiresConfirmation: true,
        subjects: Object.entries(details).map(([name, detail]) => ({ name, detail })),
      },
    ];
    const deployed = 'will be deployed: 1 to update, 1 task to restart or end';
    const setTag = (value: string) => ({ variables: [{ name: 'TAG', value }] });
    expect((await update(setTag('new-value'))).warnings).toMatchObject(affecting({ app: deployed }));
    expect((await update({ unsetVariables: ['TAG'] })).warnings).toMatchObject(
      affecting({ app: expect.stringMatching(/^will not be deployed: .*TAG is not set/) }),
    );
    for (const input of [
      setTag('old-value'),
      { variables: [{ name: 'UNUSED', value: '1' }] },
      { branch: 'main' },
    ])
      expect((await update(input)).warnings).toEqual([]);
    const missing = await update({ branch: 'typo', skipCheck: true });
    expect(listWarningCodes(missing)).toEqual(['PREVIEW_INCOMPLETE', 'STACKS_AFFECTED']);
    expect(missing.warnings[0].message).toContain('the branch typo does not exist');

    const mirror = await fixture.addRepository('mirror', { ...changed, 'same.yml': toFile('1') });
    const byBranch = affecting({
      app: deployed,
      rows: expect.stringMatching(/^will wait: .*rows_db/),
      slow: 'will change with its next sync: 1 to update, 1 task to restart or end',
    });
    for (const input of [{ url: mirror.url }, { branch: 'next' }])
      expect((await update(input)).warnings).toMatchObject(byBranch);
    expect(await fixture.readSource('app')).toMatchObject({
      state: 'SYNCED',
      headCommit: { id: repo.firstCommit },
    });

    expect((await update({ branch: 'next' }, false)).warnings).toMatchObject(byBranch);
    await fixture.waitForCommit('app', next);
    await fixture.waitForSource('rows', { state: 'WAITING' });
    await fixture.waitForSource('slow', { state: 'OUT_OF_SYNC' });
    expect(await fixture.listDeployments('same')).toHaveLength(1);
  });

  it('let a requested sync wait when data is at risk or no node fits, and deploy the other stacks', async () => {
    const repo = await fixture.addRepository('risks', {
      'db.yml': withVolume('old'),
      'gold.yml': toFile('1'),
      'web.yml': toFile('1'),
    });
    await repo.follow({ db: { manual: true }, gold: { manual: true }, web: { manual: true } });
    const tasks = await fixture.listTaskIds('db_db');
    const id = await repo.commit({
      'db.yml': withVolume('new'),
      'gold.yml': unplaceable,
      'web.yml': toFile('2'),
    });
    expect((await repo.sync({ waitOnDataRisk: true, dryRun: true })).warnings).toMatchObject([
      { code: 'SYNC_WAITS', target: 'db' },
      { code: 'SYNC_WAITS', target: 'gold' },
    ]);
    expect(await repo.sync({ waitOnDataRisk: true })).toMatchObject({
      state: 'FAILED',
      targets: [
        { name: 'db', failure: { code: 'LOCAL_DATA', message: expect.stringContaining('db_old') } },
        { name: 'gold', failure: { code: 'CANNOT_RUN' } },
        { name: 'web', state: 'SUCCEEDED' },
      ],
    });
    expect(await fixture.listTaskIds('db_db')).toEqual(tasks);
    expect(await fixture.readSource('db')).toMatchObject({ state: 'WAITING', issue: { commit: { id } } });
    expect(await repo.sync({ stacks: ['db'] })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'LOCAL_DATA' }],
    });
  });

  // This test ends the cluster.
  it('require the same permissions to forget a cluster whose stacks follow git', async () => {
    const { cluster, perform } = fixture;
    const repo = await fixture.addRepository('last', { 'last.yml': toFile('1') });
    await repo.follow({ last: { manual: true } }, { deploy: false });
    const { key } = await fixture.createKey('cluster-admin', { role: 'ADMIN' });
    expect((await perform('dissolveCluster', { cluster, confirm: 'test' })).state).toBe('SUCCEEDED');
    expect((await perform('forgetCluster', { cluster }, key)).failure).toMatchObject({
      code: 'FORBIDDEN',
      message: expect.stringContaining('repository:write'),
    });
    expect(await perform('forgetCluster', { cluster })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'SOURCE_FORGOTTEN', message: expect.stringContaining('last') }],
    });
  });
});
