// `skep import portainer` for stacks that Portainer deploys from git, against a stand-in and a real git server.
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
