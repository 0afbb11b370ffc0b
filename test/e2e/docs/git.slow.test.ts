// Runs docs/apps/git.md and docs/apps/portainer.md against a git server and a stand-in for Portainer, both on loopback.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { type ManualShell, prepare, startManualSystem } from '../../support/manual-shell.ts';
import { deployWithoutSkep, portainerTokens, startPortainer } from '../../support/portainer.ts';
import { until } from '../../support/until.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

const commitId = /\b[\da-f]{7}\b/;

const start = async (access: { credentials?: string } = {}) => {
  const [server, { system, shell }] = await Promise.all([
    startGitServer(),
    startManualSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 1,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
    }),
  ]);
  onTestFinished(server.close);
  const cluster = await system.formSwarm();
  return { system, shell, cluster, repository: await server.createRepository('infra', access) };
};

const withUrl = (shell: ManualShell, shown: string, url: string): ManualShell => ({
  ...shell,
  paste: (command) => shell.paste(command.replace(shown, url)),
});

const toFile = (image: string, fields = ''): string =>
  `services:\n  web:\n    image: ${image}-alpine\n${fields}`;

it('docs/apps/git.md', async () => {
  const { system, shell, repository } = await start({ credentials: 'ci:token' });
  shell.save('token.txt', 'token\n');
  const data = '    volumes: [/srv/shop:/data]\n';
  const blog = toFile('ghost:5');
  await repository.commit(
    { 'apps/blog/compose.yml': blog, 'apps/shop/compose.yml': toFile('nginx:1.27', data) },
    { subject: 'Add the stacks', author: 'ci' },
  );
  await deployWithoutSkep(at(system.members, 0).host, { Name: 'blog', content: blog });
  const push = async (stack: string, file: string, subject: string, state: string): Promise<void> => {
    const id = await repository.commit({ [`apps/${stack}/compose.yml`]: file }, { subject, author: 'ci' });
    // Saving a repository fetches it, so the test need not wait for a poll.
    await prepare(shell, 'skep repo update infra --interval 1m');
    await until(async () => {
      const { gitSources } = await system.graphql(
        `{ gitSources(stack: "${stack}") { state runningCommit { id } issue { commit { id } } } }`,
      );
      const [source] = gitSources;
      return source.state === state && (source.issue?.commit ?? source.runningCommit).id === id;
    }, `${stack} is ${state}`);
  };
  await checkConsoleExamples(
    'docs/apps/git.md',
    withUrl(shell, 'https://git.example.org/team/infra.git', repository.url),
    {
      varying: [commitId],
      before: {
        'skep stack ls': () => push('shop', toFile('nginx:1.28', data), 'Upgrade nginx', 'SYNCED'),
        'skep key create': async () => {
          await push('blog', `${blog}    volumes: [/srv/blog:/data]\n`, 'Keep uploads', 'WAITING');
          await waitForProblem(system, 'SYNC_FAILED');
          expect(await shell.paste('skep problems')).toEqual({
            code: 7,
            output: expect.stringMatching(
              /no approval for: host path \/srv\/blog .*skep stack follow blog --repo infra -c apps\/blog\/compose.yml --approve/s,
            ),
          });
          await prepare(shell, "skep stack pause shop --reason 'hotfix by hand'\nskep stack resume shop");
          expect(await prepare(shell, 'skep repo sync infra shop')).toMatch(/^shop runs \w{7}$/m);
        },
        'skep --key-file shop-ci.key repo plan': () =>
          repository.commit(
            { 'apps/shop/compose.yml': toFile('nginx:1.29', data) },
            { branch: 'upgrade', subject: 'Upgrade nginx again', author: 'ci' },
          ),
      },
    },
  );

  expect(await prepare(shell, 'skep stack history shop')).toMatch(/git:infra .* by ci: Upgrade nginx$/m);
  expect(await prepare(shell, 'skep stack follow blog --approve --yes')).toMatch(
    /^blog runs \w+: Keep uploads$/m,
  );
  await repository.commit(
    { 'apps/shop/compose.yml': toFile('nginx:1.28', '    volumes: [/srv/logs:/logs]\n') },
    { branch: 'logs' },
  );
  expect(await shell.paste('skep --key-file shop-ci.key repo plan infra --ref logs')).toEqual({
    code: 7,
    output: expect.stringMatching(/after the merge, review and approve .* 1 blocked/s),
  });
});

it('docs/apps/portainer.md', async () => {
  const { system, shell, cluster, repository } = await start();
  const { host } = at(system.members, 0);
  const [shop, blog, wiki] = [
    toFile('nginx:$TAG'),
    toFile('ghost:5'),
    toFile('mediawiki:1.43', '    deploy: { replicas: 1 }\n'),
  ];
  const ConfigHash = await repository.commit({ 'blog.yml': blog }, { subject: 'Add the blog', author: 'ci' });
  await deployWithoutSkep(host, { Name: 'shop', content: shop }, { variables: { TAG: '1.27' } });
  await deployWithoutSkep(host, { Name: 'blog', content: blog });
  await deployWithoutSkep(host, { Name: 'wiki', content: wiki.replace('replicas: 1', 'replicas: 2') });
  const { url } = await startPortainer(cluster, [
    {
      Name: 'shop',
      content: shop,
      Env: [{ name: 'TAG', value: '1.27' }],
      ResourceControl: { TeamAccesses: [{ TeamId: 1 }] },
    },
    {
      Name: 'blog',
      content: blog,
      EntryPoint: 'blog.yml',
      GitConfig: { URL: repository.url, ReferenceName: 'refs/heads/main', ConfigHash },
    },
    { Name: 'wiki', content: wiki },
    { Name: 'demo', content: blog, Status: 2 },
  ]);
  shell.save('portainer.token', portainerTokens.admin);
  await checkConsoleExamples(
    'docs/apps/portainer.md',
    withUrl(shell, 'https://portainer.example.org:9443', url),
    {
      varying: [commitId],
    },
  );
});
