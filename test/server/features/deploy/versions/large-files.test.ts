// A large config is stored once for all versions that have it, is restored exactly, and is deleted with the last of them.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { service, startStackSystem } from '../../../../support/stack-system.ts';

it('stores a large config once, unreadably, and only while a version has it', async () => {
  const swarm = await startStackSystem({ env: { SKEP_MAX_VERSIONS: '3' } });
  onTestFinished(() => swarm.system.stop());
  const toContent = (name: string) => `${name} ü\r\n`.repeat(10_000);
  const deploy = (release: string, name: string) =>
    swarm.deploy(
      'shop',
      { web: service(release, { configs: [name] }) },
      {
        top: { configs: { [name]: { file: 'site.conf' } } },
        attachments: [{ path: 'site.conf', content: toContent(name) }],
      },
    );
  const listFiles = () => queryDatabase(swarm.system.dir, 'SELECT * FROM "VersionFile"');

  await deploy('1', 'first');
  await deploy('2', 'first');
  const files = await listFiles();
  const row = at(files, 0);
  expect(files).toHaveLength(1);
  expect(Buffer.from(row.contentSealed, 'base64').toString()).not.toMatch(/first ü|Zmlyc3Qg/);

  expect(await swarm.perform('removeStack', { cluster: swarm.cluster, stack: 'shop' })).toMatchObject({
    state: 'SUCCEEDED',
  });
  expect(await swarm.engine.get('/configs')).toEqual([]);
  expect(await swarm.rollBack('shop', { to: 1 })).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  const [{ ConfigID }] = (await swarm.inspect('shop_web')).Spec.TaskTemplate.ContainerSpec.Configs;
  const { Spec } = await swarm.engine.get(`/configs/${ConfigID}`);
  expect(Buffer.from(Spec.Data, 'base64').toString()).toBe(toContent('first'));

  await deploy('3', 'second');
  expect(await listFiles()).toHaveLength(2);
  for (const release of ['4', '5']) await deploy(release, 'second');
  const remaining = await listFiles();
  expect(remaining).toHaveLength(1);
  expect(at(remaining, 0).digest).not.toBe(row.digest);
});
