// `skep stack follow` and the commands around it, against a real git server on loopback.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type FollowFixture, startFollowFixture, toStackFile } from '../support/git/follow-fixture.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { crashingService, service } from '../support/stack-system.ts';
import { runInTerminal } from '../support/terminal.ts';
import { until } from '../support/until.ts';

let fixture: FollowFixture;
let skep: CliRunner;
beforeAll(async () => {
  fixture = await startFollowFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged,services:engine' }),
  });
  skep = createAdminCli(fixture.system);
});
afterAll(() => fixture?.stop());

const write = (name: string, text: string): string => {
  const path = join(fixture.system.dir, name);
  writeFileSync(path, text);
  return path;
};
const listApprovals = async (stack: string): Promise<string[]> =>
  JSON.parse((await skep(`stack approvals ${stack} --format json`)).out).map(
    ({ description }: { description: string }) => description,
  );

it('follows a pattern only with the approvals that its flags name, and takes a running stack over', async () => {
  const running = { web: service('1') };
  await fixture.deploy('running', running);
  const tasks = await fixture.listTaskIds('running_web');
  const repository = await fixture.addRepository(
    'infra',
    {
      'apps/app/compose.yml': toStackFile(
        { web: service('$TOKEN', { networks: ['edge'] }) },
        { networks: { edge: { external: true } } },
      ),
      'apps/broken/compose.yml': 'services: [',
      'apps/proxy/compose.yml': toStackFile(
        { web: service('1', { networks: ['edge'], volumes: ['/var/run/docker.sock:/var/run/docker.sock'] }) },
        { networks: { edge: { name: 'edge' } } },
      ),
      'apps/running/compose.yml': toStackFile(running),
    },
    { variables: [{ name: 'TOKEN', value: 'stored-value' }] },
  );
  const command = 'stack follow --repo infra -c apps/*/compose.yml';
  expect(await skep(`${command} --yes`)).toMatchObject({
    code: 3,
    out: expect.stringMatching(/^refuse +broken/m),
    err: expect.stringContaining('add --exclude broken'),
  });
  const selected = `${command} --exclude broken`;
  const root = '--root /var/run/docker.sock';
  expect(await skep(`${selected} --yes`)).toMatchObject({
    code: 3,
    err: expect.stringContaining(`add --approve ${root}`),
  });
  expect(await skep(`${selected} --approve --yes`)).toMatchObject({
    code: 3,
    err: expect.stringContaining(`add ${root}`),
  });
  expect(await skep(`${selected} ${root} --yes`)).toMatchObject({
    code: 3,
    err: expect.stringMatching(/add --approve$/m),
  });
  expect(await skep(`${selected} ${root}`)).toMatchObject({
    code: 2,
    err: expect.stringContaining('Add --approve --yes'),
  });
  expect(await skep(`${selected} ${root} --root /srv --dry-run`)).toMatchObject({ code: 2 });
  const dryRun = await skep(`${selected} ${root} --dry-run`);
  expect(dryRun.code, dryRun.err).toBe(0);
  expect(dryRun.out).toMatch(
    /^deploy +proxy .*docker\.sock.*amounts to root[\s\S]*^deploy +app .* TOKEN +network edge\ntake over +running +0$/m,
  );
  expect(await fixture.readSource('proxy')).toBeUndefined();
  expect(await listApprovals('proxy')).toEqual([]);

  const followed = await skep(`${selected} ${root} --approve --yes`);
  expect(followed.code, followed.err).toBe(0);
  const commit = repository.firstCommit.slice(0, 7);
  expect(followed.out).toContain(`running runs ${commit}: Commit 1`);
  expect(followed.out + followed.err).not.toContain('stored-value');
  expect(await fixture.listReleases('app_web')).toEqual(['stored-value']);
  expect(await fixture.listTaskIds('running_web')).toEqual(tasks);
  expect(await listApprovals('app')).toEqual(['network edge']);
  expect(await skep(`${selected} ${root} --yes -q`)).toMatchObject({ code: 0, out: 'app\nproxy\nrunning\n' });
  expect((await skep('stack ls')).out).toMatch(new RegExp(`^running +1 +infra +${commit} +Synced$`, 'm'));
});

it('shows what a commit waits for, and one answer on a terminal approves it', async () => {
  const repository = await fixture.addRepository('site', { 'blog.yml': toStackFile({ web: service('1') }) });
  await repository.follow({ blog: {} });
  const commit = await repository.push(
    { 'blog.yml': toStackFile({ web: service('2', { volumes: ['/srv/blog:/data'] }) }) },
    { subject: 'Store uploads \u001b[2J', author: 'Pat' },
  );
  await fixture.waitForSource('blog', { state: 'WAITING' });
  expect((await skep('stack ls')).err).toContain(`blog: commit ${commit.slice(0, 7)} waits for a review`);

  for (const [answer, code] of [
    ['n', 3],
    ['y', 0],
  ] as const) {
    expect(await listApprovals('blog')).toEqual([]);
    const terminal = runInTerminal(skep, 'stack follow blog');
    await until(() => terminal.output().includes('Approve the above and follow? [y/N]'), 'it asks');
    expect(terminal.output()).toMatch(/update +blog +1 to update +1 +host path \/srv\/blog/);
    expect(terminal.output()).not.toContain('\u001b[2J');
    terminal.type(`${answer}\n`);
    expect(await terminal.exitCode).toBe(code);
  }
  expect(await fixture.listReleases('blog_web')).toEqual(['2']);
  for (const command of ['stack history blog', 'audit --stack blog --action deployStack']) {
    expect((await skep(command)).out).toMatch(new RegExp(`${commit.slice(0, 7)} by Pat: Store uploads`));
    expect((await skep(`${command} --format json`)).out).toContain(commit);
  }
});

it('stores variables and local files, and keeps the options that a later follow omits', async () => {
  const file = toStackFile({ web: service('$TAG', { env_file: 'db.env' }) });
  await fixture.addRepository('values', { 'db/stack.yml': file });
  const envFile = `--local-file db.env=${write('db.env', 'USER=app')}`;
  const waiting = await skep(
    `stack follow db --repo values -c db/stack.yml ${envFile} --manual --prune --yes`,
    { env: { TAG: 'from-shell' } },
  );
  expect(waiting).toMatchObject({ code: 1, out: expect.stringMatching(/^wait +db +TAG \(missing\)/m) });
  expect((await skep('stack ls')).out).toMatch(/^db +0 +values +Waiting, manual$/m);

  const deployed = await skep(
    `stack follow db --variables-file ${write('tag.env', 'TAG=7')} --prune=false --yes`,
  );
  expect(deployed.code, deployed.err).toBe(0);
  expect((await fixture.inspect('db_web')).Spec.TaskTemplate.ContainerSpec.Env).toEqual(['USER=app', 'V=7']);
  expect(await fixture.readSource('db', 'isManual options { prune }')).toEqual({
    isManual: true,
    options: { prune: false },
  });
  expect(await skep('stack follow unknown --yes')).toMatchObject({
    code: 2,
    err: expect.stringContaining('--repo'),
  });
});

it('pauses, resumes, syncs and unfollows, and a sync reports each stack', async () => {
  const toFiles = (good: object, bad: object) => ({
    'good.yml': toStackFile({ web: good }),
    'bad.yml': toStackFile({ web: bad }),
  });
  const repository = await fixture.addRepository('pair', toFiles(service('1'), service('1')));
  await repository.follow({ good: { manual: true }, bad: { manual: true } });
  expect(await skep('stack pause good bad --reason hotfix')).toMatchObject({ code: 0, out: 'good\nbad\n' });
  expect((await skep('stack ls')).out).toMatch(/^good .*Synced, manual, paused by first admin$/m);
  expect(await skep('repo sync pair good')).toMatchObject({
    code: 3,
    err: expect.stringContaining('skep stack resume good'),
  });
  expect(await skep('stack resume good bad')).toMatchObject({ code: 0 });

  const commit = await repository.commit(toFiles(service('2'), crashingService('2')));
  expect(await skep('repo sync pair')).toMatchObject({
    code: 1,
    out: `good runs ${commit.slice(0, 7)}: Commit 2\n`,
    err: expect.stringMatching(/^Error: .*\bbad.*^Code: PARTIAL, .*\(FAILED\)$/ms),
  });
  expect((await skep('stack ls')).err).toContain('failed and was rolled back');
  expect(await skep('stack unfollow good')).toMatchObject({ code: 0, out: 'good\n' });
  expect(await fixture.readSource('good')).toBeUndefined();
  expect(await fixture.listReleases('good_web')).toEqual(['2']);
});
