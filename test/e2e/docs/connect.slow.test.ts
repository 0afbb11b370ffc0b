// Runs docs/start/connect.md against a self-signed server on simulated engines, and compares its output.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { prepare } from '../../support/manual-shell.ts';
import { startSecureManual } from '../../support/secure-manual.ts';
import { until } from '../../support/until.ts';

it('docs/start/connect.md: install commands and a new swarm', async () => {
  const { system, shell } = await startSecureManual(3);
  onTestFinished(() => system.stop());
  await checkConsoleExamples('docs/start/connect.md', shell, { section: '## Add hosts' });
  await checkConsoleExamples('docs/start/connect.md', shell, { section: '## Create a swarm' });
  await checkConsoleExamples('docs/start/connect.md', shell, { section: '## Revoke an install command' });
  expect(await prepare(shell, 'skep enrolment ls --all')).toContain('Revoked');
});

it('docs/start/connect.md: an existing swarm', async () => {
  const { system, shell } = await startSecureManual(1);
  onTestFinished(() => system.stop());
  const { host } = at(system.members, 0);
  const engine = createEngineApi(host);
  expect(
    await engine.post('/swarm/init', { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: host.address }),
  ).toMatchObject({ status: 200 });
  for (const name of ['proxy_nginx', 'shop_web', 'shop_cache'])
    await engine.post('/services/create', {
      Name: name,
      Labels: { 'com.docker.stack.namespace': name.split('_')[0] },
      TaskTemplate: { ContainerSpec: { Image: 'nginx:1.27-alpine' } },
    });
  await until(
    async () => (await shell.paste('skep service ls')).output.match(/1\/1/g)?.length === 3,
    'the services are found',
  );
  expect(await prepare(shell, 'skep cluster show')).toContain('Root CA');
  await checkConsoleExamples('docs/start/connect.md', shell, { section: '## Adopt an existing swarm' });
  expect((await system.graphql('{ clusters { name state } }')).clusters).toMatchObject([
    { name: 'production', state: 'AT_RISK' },
  ]);
});
