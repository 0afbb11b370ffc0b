// Runs docs/git-files.md, docs/git-plans.md and docs/git-controls.md against a git server on loopback, and compares their output.
import { it, onTestFinished } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';

const startWithRepository = async (files: Record<string, string>) => {
  const [server, { shell }] = await Promise.all([startGitServer(), startManualSwarm()]);
  onTestFinished(server.close);
  const repository = await server.createRepository('infra');
  await repository.commit(files, { subject: 'Add the stacks', author: 'ci' });
  shell.save('shop.env', 'DOMAIN=shop.example.org\n');
  await prepare(shell, `skep repo add infra ${repository.url}`);
  return { shell, repository };
};

const shopFile = `services:
  web:
    image: nginx:1.27-alpine
    labels: { domain: $DOMAIN }
    deploy: { replicas: 2 }
`;
const commitId = /\b[\da-f]{7}\b/;

it('docs/git-files.md', async () => {
  const { shell } = await startWithRepository({
    'shop/stack.yml': shopFile,
    'proxy/stack.yml':
      'services: { nginx: { image: nginx:1.27-alpine, volumes: [./nginx.conf:/etc/nginx/nginx.conf] } }',
    'proxy/nginx.conf': 'events {}\n',
    'db/stack.yml':
      'services: { postgres: { image: postgres:17-alpine, secrets: [password] } }\nsecrets: { password: { file: password.txt } }',
  });
  shell.save('db-password.txt', 'a long password');
  await checkConsoleExamples('docs/git-files.md', shell, { varying: [commitId] });
});

it('docs/git-plans.md', async () => {
  const { shell, repository } = await startWithRepository({
    'shop/stack.yml': shopFile,
    'blog/stack.yml': 'services: { web: { image: nginx:1.27-alpine } }',
  });
  await prepare(shell, "skep stack follow --repo infra -c '*/stack.yml' --variables-file shop.env --yes");
  const upgraded = shopFile.replace('1.27', '1.28').replace('$DOMAIN', 'www.$DOMAIN');
  await repository.commit(
    { 'shop/stack.yml': upgraded },
    { branch: 'upgrade', subject: 'Upgrade nginx', author: 'ci' },
  );
  await repository.commit(
    { 'shop/stack.yml': `${shopFile}    volumes: [/srv/logs:/var/log/nginx]\n` },
    { branch: 'logs', subject: 'Keep the logs', author: 'ci' },
  );
  await checkConsoleExamples('docs/git-plans.md', shell, { varying: [commitId] });
});

it('docs/git-controls.md', async () => {
  const toDbFile = (volume: string): string =>
    `services: { postgres: { image: postgres:17-alpine, volumes: [${volume}:/data] } }\nvolumes: { ${volume}: {} }`;
  const { shell, repository } = await startWithRepository({
    'shop/stack.yml': `${shopFile}    environment: { API_KEY: $API_KEY }\n`,
    'db/stack.yml': toDbFile('data'),
  });
  shell.save('api.env', 'API_KEY=a-long-key\n');
  await prepare(shell, 'skep repo update infra --variables-file shop.env');
  await prepare(
    shell,
    'skep stack follow shop --repo infra -c shop/stack.yml --variables-file api.env --yes',
  );
  await prepare(shell, 'skep stack follow db --repo infra -c db/stack.yml --yes');
  const moved = { 'db/stack.yml': toDbFile('rows') };
  await repository.commit(
    { ...moved, 'shop/stack.yml': shopFile.replace('1.27', '1.28') },
    { branch: 'release' },
  );
  await checkConsoleExamples('docs/git-controls.md', shell, {
    varying: [commitId, /web-\d/],
    before: { 'skep repo sync': async () => void (await repository.commit(moved)) },
  });
});
