// `skep stack unfollow` and `skep repo update` ask only on a terminal, and `skep repo sync` can wait in a script.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type FollowFixture, startFollowFixture, toStackFile } from '../support/git/follow-fixture.ts';
import { writingCommand } from '../support/services.ts';
import { type CliRunner, createAdminCli, createCliRunner } from '../support/skep.ts';
import { service } from '../support/stack-system.ts';
import { runInTerminal } from '../support/terminal.ts';
import { until } from '../support/until.ts';

let fixture: FollowFixture;
let script: CliRunner;
let person: CliRunner;
beforeAll(async () => {
  fixture = await startFollowFixture({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  const { dir, server } = fixture.system;
  script = createAdminCli(fixture.system);
  person = createCliRunner(dir, {});
  const created = await person(`context create test --server ${server.url}`, { input: server.adminKey });
  expect(created.code, created.err).toBe(0);
});
afterAll(() => fixture?.stop());

const toFile = (release: string): string => toStackFile({ web: service(release) });

const decline = async (command: string): Promise<string> => {
  const terminal = runInTerminal(person, command);
  await until(() => terminal.output().includes('Continue? [y/N]'), 'it asks');
  terminal.type('n\n');
  expect(await terminal.exitCode).toBe(3);
  return terminal.output();
};

const createTeamCli = async (stack: string): Promise<CliRunner> => {
  const { key } = await fixture.createKey(stack, { role: 'OPERATOR', stacks: [stack] });
  return createCliRunner(fixture.system.dir, { SKEP_SERVER: fixture.system.server.url, SKEP_KEY: key });
};

it('asks before it unfollows, lets a script go on, and sends a team to pause', async () => {
  const repository = await fixture.addRepository('shop', { 'shop.yml': toFile('$DB_PASS') });
  await repository.follow({ shop: {} }, { variables: [{ name: 'DB_PASS', value: 'stored-value' }] });
  const refused = await (await createTeamCli('shop'))('stack unfollow shop');
  expect(refused.code).toBe(5);
  expect(refused.err).toMatch(/skep stack pause shop\n.*Ask an owner to run: skep stack unfollow shop\n/);
  expect(await decline('stack unfollow shop')).toMatch(
    /forgets its variables: DB_PASS.*skep stack pause shop/s,
  );
  expect(await fixture.readSource('shop')).toBeDefined();
  expect(await person('stack unfollow shop')).toMatchObject({
    code: 0,
    out: 'shop\n',
    err: expect.stringContaining('forgets its variables: DB_PASS'),
  });
});

it('lists the stacks that a change of a repository deploys, and asks', async () => {
  const repository = await fixture.addRepository('site', { 'blog.yml': toFile('1') });
  await repository.follow({ blog: {} });
  const next = await repository.commit({ 'blog.yml': toFile('2') }, { branch: 'next' });
  const listed = expect.stringContaining('blog will be deployed: 1 to update, 1 task to restart or end');
  expect(await script('repo update site --branch next --dry-run')).toMatchObject({ code: 0, err: listed });
  expect(await decline('repo update site --branch next')).toEqual(listed);
  expect(await fixture.readSource('blog')).toMatchObject({ headCommit: { id: repository.firstCommit } });
  expect(await person('repo update site --branch next')).toMatchObject({
    code: 0,
    out: expect.stringContaining(`site is at ${next.slice(0, 7)}`),
    err: listed,
  });
  await fixture.waitForCommit('blog', next);
});

it('asks before a sync stops a service', async () => {
  const repository = await fixture.addRepository('idle', { 'idle.yml': toFile('1') });
  await repository.follow({ idle: { manual: true } });
  await repository.commit({ 'idle.yml': toStackFile({ web: service('1', { deploy: { replicas: 0 } }) }) });
  expect(await decline('repo sync idle idle')).toContain('This stops idle_web. Continue?');
});

it('predicts that settings which cannot read the branch are not saved', async () => {
  const repository = await fixture.addRepository('typo', { 'wiki.yml': toFile('1') });
  await repository.follow({ wiki: {} });
  const command = 'repo update typo --branch nope';
  const { code, err } = await script(`${command} --dry-run`);
  expect([code, err]).toEqual([
    3,
    expect.stringMatching(/would not be saved: the branch nope does not exist/i),
  ]);
  expect(err).toContain('--skip-check');
  expect(err).not.toContain('STACKS_AFFECTED');
  expect(await script(`${command} --skip-check --dry-run`)).toMatchObject({ code: 0 });
  // The answer is definite, so a person is not asked whether to try anyway.
  const terminal = runInTerminal(person, command);
  expect(await terminal.exitCode).toBe(1);
  expect(terminal.output()).toContain('was not saved');
});

it('exits with 3 if all stacks wait for their data and with 1 if some do, and names what a team can run', async () => {
  const withVolume = (volume: string): string =>
    toStackFile(
      { db: service('1', { entrypoint: writingCommand, volumes: [`${volume}:/data`] }) },
      { volumes: { [volume]: {} } },
    );
  const repository = await fixture.addRepository('rows', {
    'db.yml': withVolume('old'),
    'web.yml': toFile('1'),
  });
  await repository.follow({ db: {}, web: {} });
  await repository.commit({ 'db.yml': withVolume('new') });
  const team = await createTeamCli('db');
  const err = expect.stringMatching(/db_old.*^Hint: [^\n]*: skep repo sync rows db$.*^Code: .*LOCAL_DATA/ms);
  expect(await team('repo sync rows --wait-on-data-risk')).toMatchObject({ code: 3, out: '', err });
  expect(await script('repo sync rows --wait-on-data-risk')).toMatchObject({
    code: 1,
    out: expect.stringMatching(/^web runs/),
    err,
  });

  await until(async () => (await fixture.listProblems('db'))[0], 'the wait is listed');
  for (const command of ['stack ls', 'problems']) {
    const { out, err } = await team(command);
    expect(out + err).toContain('skep repo sync rows db');
    expect(out + err).not.toMatch(/Ask |stack follow/);
  }
  for (const command of ['repo ls', 'node ls', 'cluster ls', 'stack follow db --yes'])
    expect((await team(command)).err, command).not.toMatch(/Query\.|Quorum\./);
  const file = join(fixture.system.dir, 'other.yml');
  writeFileSync(file, toFile('1'));
  expect((await team(`stack deploy -c ${file} other`)).err).toMatch(/your grants do not include/i);
  expect((await script('audit -n 200')).code).toBe(0);
  expect((await team('repo sync rows db')).code).toBe(0);
});
