// Imports stacks that the real docker CLI deployed with the arguments that Portainer passes to it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { portainerTokens, startPortainer } from '../support/portainer.ts';
import { createAdminCli } from '../support/skep.ts';
import { service, startStackSystem } from '../support/stack-system.ts';
import { until } from '../support/until.ts';

it('imports stacks without a write to the engine, also one whose service cannot start', async () => {
  const { system, host, engine, listTasks, listReleases } = await startStackSystem({
    engines: { kind: 'real', version: '20.10' },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,services:privileged' }),
  });
  onTestFinished(() => system.stop());
  const stacks = Object.entries({
    shop: service('$TAG', { volumes: ['./data:/data'], configs: ['site'] }),
    waiting: service('1', { deploy: { placement: { constraints: ['node.labels.none==1'] } } }),
  }).map(([Name, web]) => ({
    Name,
    content: JSON.stringify({ version: '3.8', services: { web }, configs: { site: { file: 'site.conf' } } }),
    Env: [{ name: 'TAG', value: 'a b' }],
  }));
  for (const [index, { Name, content }] of stacks.entries()) {
    const folder = `/data/compose/${index + 1}`;
    const localFolder = join(String(host.files?.()), folder);
    mkdirSync(join(localFolder, 'data'), { recursive: true });
    writeFileSync(join(localFolder, 'docker-compose.yml'), content);
    writeFileSync(join(localFolder, 'site.conf'), 'site');
    await host.exec?.([
      ...['env', 'TAG=a b', 'docker', '-H', 'unix:///run/skep/docker.sock', 'stack', 'deploy'],
      ...[
        '--with-registry-auth',
        '--resolve-image=never',
        '--compose-file',
        `${folder}/docker-compose.yml`,
        Name,
      ],
    ]);
  }
  await until(async () => (await listReleases('shop_web')).includes('a b'), 'shop runs');
  const readState = async () => ({
    services: (await engine.get('/services')).map(({ Version }: { Version: unknown }) => Version),
    tasks: (await listTasks('shop_web')).map(({ ID }) => ID),
  });
  const before = await readState();

  const { url } = await startPortainer((await engine.get('/swarm')).ID, stacks);
  const { code, out } = await createAdminCli(system)(`import portainer ${url} --format json`, {
    input: portainerTokens.admin,
  });
  expect(JSON.parse(out)).toMatchObject([
    { action: 'import', stack: 'shop', note: '' },
    { action: 'import', stack: 'waiting', note: expect.stringMatching(/^stored, but .*waiting_web/) },
  ]);
  expect(code).toBe(0);
  expect(await readState()).toEqual(before);
});
