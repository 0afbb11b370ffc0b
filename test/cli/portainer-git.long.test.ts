// `skep import portainer` for stacks that Portainer deploys from git, against a stand-in and a real git server.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type FollowFixture, startFollowFixture, toStackFile } from '../support/git/follow-fixture.ts';
import { type GitServer, startGitServer } from '../support/git/http-server.ts';
import {
  deployWithoutSkep,
  portainerTokens,
  type StandInStack,
  startPortainer,
} from '../support/portainer.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { service } from '../support/stack-system.ts';

let fixture: FollowFixture;
let gitServer: GitServer;
let skep: CliRunner;
beforeAll(async () => {
  fixture = await startFollowFixture({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  gitServer = await startGitServer();
  skep = createAdminCli(fixture.system);
});
afterAll(() => Promise.all([fixture?.stop(), gitServer?.close()]));

const runImport = async (url: string, flags = '') => {
  const { code, out, err } = await skep(`import portainer ${url} --format json ${flags}`, {
    input: portainerTokens.admin,
  });
  expect(out, err).not.toBe('');
  return {
    code,
    rows: JSON.parse(out).map(
      ({ action, stack, note }: Record<string, string>) => `${action} ${stack}: ${note}`,
    ),
  };
};
const readVersions = async (): Promise<unknown[]> =>
  (await fixture.engine.get('/services')).map(({ Version }: { Version: unknown }) => Version);
const listRepositories = async () =>
  (await fixture.system.graphql('{ repositories { name url branch } }')).repositories;
const toGitStack = (Name: string, content: string, GitConfig: object, fields: object = {}): StandInStack => ({
  Name,
  content,
  EntryPoint: `${Name}/stack.yml`,
  GitConfig: { ReferenceName: 'refs/heads/main', Authentication: null, ...GitConfig },
  ...fields,
});

it('follows git stacks manually, compares the deployed commit, and deploys nothing', async () => {
  const origin = await gitServer.createRepository('infra');
  const shop = toStackFile({ web: service(`$TAG$UNSET\${IN_DOT_ENV:-}`, { volumes: ['./data:/data'] }) });
  const [first, second] = [toStackFile({ web: service('1') }), toStackFile({ web: service('2') })];
  const ConfigHash = await origin.commit({
    'shop/stack.yml': shop,
    'shop/.env': 'IN_DOT_ENV=ignored',
    'behind/stack.yml': first,
    'edited/stack.yml': first,
    'split/stack.yml': first,
    'production.yml': second,
    'stopped/stack.yml': first,
  });
  await origin.commit({ 'behind/stack.yml': second });
  const config = { URL: origin.url, ConfigHash };
  const stacks = [
    toGitStack('shop', shop, config, {
      Env: [{ name: 'TAG', value: '7' }],
      Option: { Prune: true },
      AutoUpdate: { Interval: '5m' },
    }),
    toGitStack('behind', first, config),
    toGitStack('edited', first, config),
    toGitStack(
      'split',
      first,
      { ...config, URL: origin.url.replace(/\.git$/, '') },
      { AdditionalFiles: ['production.yml'] },
    ),
    toGitStack('stopped', first, config, { Status: 2 }),
  ];
  await deployWithoutSkep(
    fixture.host,
    { Name: 'shop', content: shop },
    { folder: '/data/compose/1/shop', variables: { TAG: '7' } },
  );
  for (const [Name, content] of Object.entries({ behind: first, edited: second, split: second }))
    await deployWithoutSkep(fixture.host, { Name, content });
  const { url } = await startPortainer(fixture.cluster, stacks);
  const before = await readVersions();
  const [edited, stopped] = [
    'skip edited: it would update service edited_web (Env.V)',
    'skip stopped: stopped; save its file with --output-dir',
  ];

  expect((await runImport(url, '--dry-run')).rows).toEqual([
    'import behind: adds the repository infra',
    edited,
    'import shop: adds the repository infra',
    'import split: adds the repository infra; not compared until then',
    stopped,
  ]);
  expect(await listRepositories()).toEqual([]);
  expect((await runImport(url)).rows).toEqual([
    `import behind: follows infra manually; runs ${ConfigHash.slice(0, 7)}, and a sync would change it`,
    edited,
    'import shop: follows infra manually; stored as empty: UNSET; a sync needs approvals; turn off its GitOps updates in Portainer',
    'import split: follows infra manually',
    stopped,
  ]);
  const toKeepLine = (stack: string): string => `keep ${stack}: follows infra already`;
  expect((await runImport(url)).rows).toEqual([
    toKeepLine('behind'),
    edited,
    toKeepLine('shop'),
    toKeepLine('split'),
    stopped,
  ]);
  expect(await listRepositories()).toEqual([{ name: 'infra', url: origin.url, branch: 'main' }]);
  await fixture.waitForSource('behind', { state: 'OUT_OF_SYNC', isManual: true });
  expect(await fixture.readSource('stopped')).toBeUndefined();
  expect(await fixture.listDeployments('shop')).toEqual([]);

  const takeover = await skep('stack follow shop --manual=false --approve --yes');
  expect(takeover.code, takeover.out + takeover.err).toBe(0);
  expect(await fixture.readSource('shop', 'state isManual options { prune }')).toEqual({
    state: 'SYNCED',
    isManual: false,
    options: { prune: true },
  });
  expect(await readVersions()).toEqual(before);
});

it('prints the command that adds a private repository, and never a password from a URL', async () => {
  const content = toStackFile({ web: service('1') });
  const stacks: StandInStack[] = [];
  for (const name of ['inline', 'private']) {
    const origin = await gitServer.createRepository(name, { credentials: 'ci:p@ss' });
    const ConfigHash = await origin.commit({ [`${name}/stack.yml`]: content });
    const access =
      name === 'inline'
        ? { URL: origin.url.replace('://', '://ci:p%40ss@') }
        : { URL: origin.url, Authentication: { Username: 'ci', Password: '' } };
    stacks.push(toGitStack(name, content, { ConfigHash, ...access }));
    await deployWithoutSkep(fixture.host, { Name: name, content });
  }
  const { url } = await startPortainer(fixture.cluster, stacks);
  const { code, rows } = await runImport(url);
  expect({ code, rows }).toEqual({
    code: 1,
    rows: [
      'import inline: follows inline manually',
      expect.stringMatching(/^skip private: .*run: skep repo add/),
    ],
  });
  expect(JSON.stringify(await listRepositories())).not.toContain('ci:');

  expect(await skep(rows[1].replace(/.*run: skep /, ''), { input: 'p@ss' })).toMatchObject({ code: 0 });
  expect(await runImport(url)).toEqual({
    code: 0,
    rows: ['keep inline: follows inline already', 'import private: follows private manually'],
  });
});

it('imports from GitLab, although Portainer has removed .git from the URL', async () => {
  const content = toStackFile({ web: service('1') });
  const origin = await gitServer.createRepository('gitlab');
  const ConfigHash = await origin.commit({ 'one/stack.yml': content, 'two/stack.yml': content });
  const config = { URL: origin.url.replace(/\.git$/, ''), ConfigHash };
  const stacks = ['one', 'two'].map((name) => toGitStack(name, content, config));
  for (const stack of stacks) await deployWithoutSkep(fixture.host, stack);
  const { url } = await startPortainer(fixture.cluster, stacks);
  expect(await runImport(url)).toEqual({
    code: 0,
    rows: ['import one: follows gitlab manually', 'import two: follows gitlab manually'],
  });
  expect(await listRepositories()).toContainEqual({ name: 'gitlab', url: origin.url, branch: 'main' });
});

it('takes the host folder from the mounts of the running services, and names it', async () => {
  const toFile = (version: string, ...volumes: string[]): string =>
    toStackFile({ web: service(version, { volumes: [...volumes, '/srv/logs:/logs'] }) });
  const [rooted, unpacked] = [toFile('1', './data:/data', '../shared:/shared'), toFile('1', './a/b:/data')];
  const origin = await gitServer.createRepository('mounts');
  const ConfigHash = await origin.commit({
    'rooted/stack.yml': rooted,
    'unpacked/stack.yml': unpacked,
    'changed/stack.yml': unpacked,
    'mixed/stack.yml': toFile('1', './a:/a', './b:/b'),
  });
  const config = { URL: origin.url, ConfigHash };
  const stacks = [
    toGitStack('rooted', rooted, config),
    toGitStack('unpacked', unpacked, config),
    toGitStack('changed', unpacked, config),
    toGitStack('mixed', toFile('1', './a:/a', './b:/b'), config),
  ];
  for (const [Name, content, folder] of [
    ['rooted', rooted, '/data/compose/1'],
    ['unpacked', unpacked, '/mnt/stacks/unpacked'],
    ['changed', toFile('2', './a/b:/data'), '/data/compose/3'],
    ['mixed', toFile('1', './a:/a', '/srv/b:/b'), '/data/compose/4/mixed'],
  ] as const)
    await deployWithoutSkep(fixture.host, { Name, content }, { folder });
  const { url } = await startPortainer(fixture.cluster, stacks);
  const before = await readVersions();
  const listRows = (note: string): string[] => [
    'skip changed: it would update service changed_web (Env.V); its host folder is /data/compose/3',
    'skip mixed: it would update service mixed_web (Mounts)',
    `import rooted: ${note}; its host folder is /data/compose/1`,
    `import unpacked: ${note}; its host folder is /mnt/stacks/unpacked`,
  ];
  expect((await runImport(url, '--dry-run')).rows).toEqual(listRows('adds the repository mounts'));
  expect((await runImport(url)).rows).toEqual(listRows('follows mounts manually; a sync needs approvals'));

  const takeover = await skep('stack follow rooted --manual=false --approve --yes');
  expect(takeover.code, takeover.out + takeover.err).toBe(0);
  expect(await fixture.readSource('rooted', 'state options { hostFolder }')).toEqual({
    state: 'SYNCED',
    options: { hostFolder: '/data/compose/1' },
  });
  expect(await readVersions()).toEqual(before);
});

it('saves the rest and goes on if Portainer withholds the file of a git stack with new settings', async () => {
  const content = toStackFile({ web: service('$TAG') });
  const origin = await gitServer.createRepository('pending');
  const config = { URL: origin.url, ConfigHash: await origin.commit({ 'running/stack.yml': content }) };
  const fields = {
    Env: [{ name: 'TAG', value: '7' }],
    CurrentDeploymentInfo: { RepositoryURL: 'https://git.example.org/old' },
  };
  const { url } = await startPortainer(fixture.cluster, [
    toGitStack('compose', content, config, { ...fields, Type: 2 }),
    toGitStack('halted', content, config, { ...fields, Status: 2 }),
    toGitStack('running', content, config, fields),
  ]);
  await deployWithoutSkep(fixture.host, { Name: 'running', content }, { variables: { TAG: '7' } });
  const folder = join(fixture.system.dir, 'saved');
  const notSaved = 'its file is not saved. Portainer reports: Redeploy the stack first.';

  expect((await runImport(url, '--dry-run')).rows).toContain(
    'import running: adds the repository pending; not compared until then',
  );
  expect(await runImport(url, `--output-dir ${folder}`)).toEqual({
    code: 0,
    rows: [
      `ignore compose: a Compose stack; ${notSaved}`,
      `save halted: stopped; its git source is in ${folder}/halted-2; ${notSaved}`,
      `import running: follows pending manually; ${notSaved}`,
    ],
  });
  for (const name of ['compose-1', 'halted-2', 'running-3']) {
    expect(readdirSync(join(folder, name)).sort()).toEqual(['git.json', 'variables.env']);
    expect(readFileSync(join(folder, name, 'variables.env'), 'utf8')).toBe('TAG="7"\n');
  }
});
