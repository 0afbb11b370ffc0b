// What keeps a stack from following git: volumes of a host folder, variables files, and several obstacles at once.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type FollowFixture, startFollowFixture, toStackFile } from '../support/git/follow-fixture.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { service } from '../support/stack-system.ts';

let fixture: FollowFixture;
let skep: CliRunner;
beforeAll(async () => {
  fixture = await startFollowFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  skep = createAdminCli(fixture.system);
});
afterAll(() => fixture?.stop());

const write = (name: string, content: string | Buffer): string => {
  const path = join(fixture.system.dir, name);
  writeFileSync(path, content);
  return path;
};
const bind = (device: string) => ({ driver_opts: { type: 'none', o: 'bind', device } });

it('approves the folder of a volume, and asks for a new name before it asks to approve another folder', async () => {
  const toFiles = (data: object) => ({
    'notes.yml': toStackFile({ db: service('1', { volumes: ['data:/data'] }) }, { volumes: { data } }),
  });
  const repository = await fixture.addRepository('notes', toFiles(bind('/srv/notes')));
  const follow = (flags = '') =>
    skep(`stack follow notes --repo notes -c notes.yml --approve --yes ${flags}`.trim());
  expect(await follow()).toMatchObject({ code: 0 });
  expect((await skep('stack approvals notes')).out).toContain('host path /srv/notes (writable)');
  // Simulated tasks create no volumes.
  fixture.system.machines.world
    ?.engines()[0]
    ?.disk.volumes.set('notes_data', { bytes: 0, options: bind('/srv/notes').driver_opts });

  const id = await repository.push(toFiles(bind('/etc/notes')));
  const { issue } = await fixture.waitForSource('notes', { state: 'FAILED', issue: { commit: { id } } });
  expect(issue.failure.message).toMatch(/notes_data exists on .* set a new name:/);
  expect(JSON.stringify([issue, await fixture.listProblems('notes')])).not.toContain('--root');
  expect(await follow('--root /etc/notes')).toMatchObject({
    code: 3,
    out: expect.stringMatching(/notes_data exists on .* set a new name:/),
  });
  const renamed = await repository.push(toFiles({ ...bind('/etc/notes'), name: 'notes_etc' }));
  const waiting = await fixture.waitForSource('notes', {
    state: 'WAITING',
    issue: { commit: { id: renamed } },
  });
  expect(waiting.issue.failure.hint).toContain('--approve --root /etc/notes');
  expect(await follow()).toMatchObject({ code: 3, err: expect.stringContaining('--root /etc/notes') });
  expect(await follow('--root /etc/notes')).toMatchObject({ code: 0 });
});

it('gives the reason of each path that amounts to root, and flags that work', async () => {
  const toFile = (...paths: string[]): string =>
    toStackFile({ web: service('1', { volumes: paths.map((path, index) => `${path}:/${index}`) }) });
  const repository = await fixture.addRepository('roots', {
    'engine.yml': toFile('/proc', '/var/run/docker.sock', '/var/lib/docker/containers', '/var'),
    'wider.yml': toFile('/srv/wider/data'),
  });
  const { planFollow } = await fixture.system.graphql(
    `query($cluster: ID!) { planFollow(input: { cluster: $cluster, repository: "roots", stack: "engine", paths: ["engine.yml"] }) {
          stacks { requirements { name rootReason } } } }`,
    { cluster: fixture.cluster },
  );
  const [{ requirements }] = planFollow.stacks;
  expect(Object.fromEntries(requirements.map(({ name, rootReason }: any) => [name, rootReason]))).toEqual({
    '/proc': 'it reaches the host’s processes and their files',
    '/var/run/docker.sock': 'it controls the engine',
    '/var/lib/docker/containers': 'it is inside /var/lib/docker, which holds the engine’s data',
    '/var': 'it contains /var/lib/docker, which holds the engine’s data',
  });

  const follow = 'stack follow wider --repo roots -c wider.yml';
  expect(await skep(`${follow} --approve --yes`)).toMatchObject({ code: 0 });
  const id = await repository.push({ 'wider.yml': toFile('/srv/wider', '/etc/wider') });
  const { issue } = await fixture.waitForSource('wider', { state: 'WAITING', issue: { commit: { id } } });
  const { err } = await skep(`${follow} --dry-run`);
  for (const text of [issue.failure.message, err]) {
    expect(text).toContain(
      '/srv/wider (writable) amounts to root, because it contains the approved path /srv/wider/data',
    );
    expect(text).toContain('/etc/wider (writable) amounts to root, because it reaches system files');
  }
  const [, flags] = /To accept that, add (.*)/.exec(err) ?? [];
  expect(await skep(`${follow} ${flags} --yes`)).toMatchObject({ code: 0 });
});

it('refuses a variables file that would lose part of a value, and stores nothing', async () => {
  const file = toStackFile({ web: service('$DB_PASS') });
  await fixture.addRepository('values', { 'db.yml': file });
  const lossy = `--variables-file ${write('lossy.env', 'OK=1\nDB_PASS=m4q$Rest9\n')}`;
  for (const command of ['repo update values', 'stack follow db --repo values -c db.yml --yes']) {
    const { code, out, err } = await skep(`${command} ${lossy}`);
    expect([code, err]).toEqual([2, expect.stringMatching(/lossy.env:2: DB_PASS: .*single quotes/)]);
    expect(err).toMatch(/Nothing was saved.*Code: BAD_STACK_FILE/s);
    expect(out + err).not.toMatch(/m4q|Rest9/);
  }
  const { repositories } = await fixture.system.graphql('{ repositories { variableNames } }');
  expect(repositories.flatMap(({ variableNames }: any) => variableNames)).toEqual([]);
  expect([await fixture.readSource('db'), await fixture.listServices('db')]).toEqual([undefined, []]);
  // A released script may rely on an unset variable, and a deployment shows its values.
  expect(await skep(`stack deploy db -c ${write('db.yml', file)} ${lossy} --dry-run`)).toMatchObject({
    code: 0,
    err: expect.stringMatching(/Warning: .*lossy.env:2: DB_PASS: .*single quotes/),
  });

  const text = "DB_PASS='m4q$Rest9'\r\n";
  const unmarked = await skep(
    `repo update values --variables-file ${write('a.env', Buffer.from(text, 'utf16le'))}`,
  );
  expect(unmarked).toMatchObject({ code: 2, err: expect.stringContaining('iconv -f UTF-16LE') });
  const marked = write('b.env', Buffer.from(`\ufeff${text}`, 'utf16le'));
  expect(
    await skep(`stack follow db --repo values -c db.yml --variables-file ${marked} --yes`),
  ).toMatchObject({ code: 0 });
  expect(await fixture.listReleases('db_web')).toEqual(['m4q$Rest9']);
});

it('lists at once every obstacle that does not depend on the missing values', async () => {
  const lost = { networks: { lost: { external: true } } };
  await fixture.addRepository('rounds', {
    'all.yml': toStackFile(
      { web: service('$UNSET', { volumes: ['./html:/www', 'data:/data'], networks: ['lost'] }) },
      { ...lost, volumes: { data: bind('/srv/a/../b') } },
    ),
    'network.yml': toStackFile({ web: service('$UNSET', { networks: ['lost'] }) }, lost),
    'volume.yml': toStackFile(
      { web: service('$UNSET', { volumes: ['data:/data'] }) },
      { volumes: { data: bind('data') } },
    ),
    'agent.yml': toStackFile({ web: service('$UNSET', { volumes: ['/proc:/host'] }) }),
    'placed.yml': toStackFile({
      web: service('$UNSET', {
        deploy: { placement: { constraints: ['node.labels.zone==$UNSET', 'node.labels.disk==none'] } },
      }),
    }),
    'waits.yml': toStackFile({ web: service('$UNSET', { volumes: ['/srv/waits:/a', '$UNSET/b:/b'] }) }),
  });
  const plan = (stack: string) => skep(`stack follow ${stack} --repo rounds -c ${stack}.yml --dry-run`);
  const all = await plan('all');
  expect(all).toMatchObject({ code: 3, out: expect.stringMatching(/^refuse +all +UNSET \(missing\)/m) });
  expect(all.out.split('\n').filter((line) => line.startsWith('Error:'))).toEqual([
    expect.stringContaining('./html is a relative bind mount'),
    expect.stringContaining('the variable UNSET is not set'),
    expect.stringContaining('skep network create lost'),
    // A path with `..` can lead to the engine's data.
    expect.stringContaining('does not allow services:engine'),
    expect.stringContaining('cannot be approved; write its device without ..'),
  ]);
  for (const [stack, problem] of [
    ['network', 'skep network create lost'],
    ['volume', 'write its device as an absolute path'],
    ['agent', 'does not allow services:engine'],
  ] as const)
    expect(await plan(stack)).toMatchObject({ code: 3, out: expect.stringContaining(problem) });
  expect(await plan('placed')).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^Warning: placed: .*placed_web: 0 of \d+ nodes can run it: .*disk/m),
  });
  const waits = await plan('waits');
  expect(waits.out).not.toContain('nodes can run it');
  expect(waits.code, waits.err).toBe(0);
  expect(waits.out).toMatch(/^wait +waits +UNSET \(missing\) +host path \/srv\/waits \(writable\)\n\n/m);
});
