// Runs the pages about clusters and nodes on simulated engines, and compares their output.
import { expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { prepare, startManualSystem } from '../../support/manual-shell.ts';
import type { System } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const listRoles = async (system: System): Promise<string[]> => {
  const { nodes } = await system.graphql('{ nodes { edges { node { role } } } }');
  return nodes.edges.map(({ node }: { node: { role: string } }) => node.role).sort();
};

it('docs/swarm.md', async () => {
  const { system, shell } = await startManualSystem();
  await checkConsoleExamples('docs/swarm.md', shell, {
    before: {
      'skep node demote': async () =>
        expect(await listRoles(system)).toEqual(['MANAGER', 'MANAGER', 'MANAGER']),
    },
  });
  expect(await listRoles(system)).toEqual(['MANAGER', 'WORKER', 'WORKER']);
});

it('docs/adopt.md and the README', async () => {
  const { system, shell } = await startManualSystem({ hosts: 1 });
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
  await checkConsoleExamples('docs/adopt.md', shell);
  expect((await system.graphql('{ clusters { name state } }')).clusters).toMatchObject([
    { name: 'production', state: 'AT_RISK' },
  ]);
  expect(await prepare(shell, readShellBlocks('README.md', '## Connect your swarm').join(''))).toContain(
    'SKEP_ALLOW=',
  );
});
