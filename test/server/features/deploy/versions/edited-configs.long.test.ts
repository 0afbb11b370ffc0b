// Versions store the stack's configs, also edited ones, and a rollback restores their data or is refused.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { service, startStackSystem } from '../../../../support/stack-system.ts';

let swarm: Awaited<ReturnType<typeof startStackSystem>>;
beforeAll(async () => {
  swarm = await startStackSystem();
});
afterAll(() => swarm?.system.stop());

const deploy = (stack: string, release: string, content: string | null) =>
  swarm.deploy(
    stack,
    { web: service(release, { configs: ['site'] }) },
    {
      top: { configs: { site: { file: 'site.conf' } } },
      ...(content === null ? { reuseAttachments: true } : { attachments: [{ path: 'site.conf', content }] }),
    },
  );
const readMounted = async (stack: string, name = 'web') => {
  const [{ ConfigID }] = (await swarm.inspect(`${stack}_${name}`)).Spec.TaskTemplate.ContainerSpec.Configs;
  return atob((await swarm.engine.get(`/configs/${ConfigID}`)).Spec.Data);
};
const listContents = async () => (await swarm.engine.get('/configs')).map(({ Spec }: any) => atob(Spec.Data));

it.each([
  { stack: 'saved', isDeployed: false },
  { stack: 'deployed', isDeployed: true },
])('restores an edited config that later deployments removed: $stack', async ({ stack, isDeployed }) => {
  await deploy(stack, '1', 'one');
  const edit = { cluster: swarm.cluster, config: `${stack}_site`, value: `edit of ${stack}` };
  expect(await swarm.perform('rotateConfig', edit)).toMatchObject({ state: 'SUCCEEDED' });
  if (isDeployed) expect(await deploy(stack, '2', null)).toMatchObject({ state: 'SUCCEEDED' });
  expect(await readMounted(stack)).toBe(edit.value);
  for (const content of ['two', 'three', 'four']) await deploy(stack, '3', content);
  expect(await listContents()).not.toContain(edit.value);

  const rollback = await swarm.rollBack(stack, { to: isDeployed ? 3 : 2 });
  expect(rollback).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  expect(await readMounted(stack)).toBe(edit.value);
});

it('tells a key without config:reveal that a name belongs to another config now', async () => {
  for (const content of ['one', 'two', 'three', 'four']) await deploy('reused', '1', content);
  const [{ ConfigName }] = (await swarm.inspect('reused_web')).Spec.TaskTemplate.ContainerSpec.Configs;
  expect(ConfigName).toBe('reused_site');
  const { payload } = await swarm.perform('createApiKey', { name: 'operator', role: 'OPERATOR' });
  const { versionDiff } = await swarm.system.as(payload.key)(
    'query($cluster: ID!) { versionDiff(cluster: $cluster, kind: STACK, name: "reused", from: 1, to: 4) { kind name change newText } }',
    { cluster: swarm.cluster },
  );
  expect(versionDiff).toContainEqual({
    kind: 'CONFIG',
    name: 'reused_site',
    change: 'CHANGED',
    newText: null,
  });
});

it('restores the version of a rollback that created its config under another name', async () => {
  for (const content of ['A', 'B', 'C', 'D']) await deploy('renamed', '1', content);
  expect(await swarm.rollBack('renamed', { to: 1 })).toMatchObject({ state: 'SUCCEEDED' });
  for (const content of ['E', 'F', 'G']) await deploy('renamed', '1', content);
  expect(await listContents()).not.toContain('A');
  expect(await swarm.rollBack('renamed', { to: 5 })).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  expect(await readMounted('renamed')).toBe('A');
});

it.each([
  { stack: 'removed', contents: ['one', 'two', 'three'] },
  { stack: 'replaced', contents: ['one', 'two', 'three', 'four'] },
])('refuses a rollback without config:write if its config was $stack', async ({ stack, contents }) => {
  for (const [index, content] of contents.entries()) await deploy(stack, String(index), content);
  const key = { name: stack, role: 'VIEWER', permissions: ['service:write'] };
  const { payload } = await swarm.perform('createApiKey', key);
  const rollBack = (to: number) =>
    swarm.perform('rollbackStack', { cluster: swarm.cluster, stack, to }, payload.key);
  expect(await rollBack(1)).toMatchObject({
    state: 'REFUSED',
    failure: { code: 'FORBIDDEN', message: expect.stringContaining('config:write') },
  });
  expect(await readMounted(stack)).toBe(contents.at(-1));
  expect(await rollBack(contents.length - 1)).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  expect(await readMounted(stack)).toBe(contents.at(-2));
});

it('keeps a restored config at the next deployment without files, and restores it only once', async () => {
  for (const content of ['p', 'q', 'r', 's', 't']) await deploy('series', '1', content);
  const listNames = async () => (await swarm.engine.get('/configs')).map(({ Spec }: any) => Spec.Name).sort();
  expect(await listNames()).toContain('series_site-v2');
  expect(await swarm.rollBack('series', { to: 2 })).toMatchObject({ state: 'SUCCEEDED' });
  const names = await listNames();
  expect((await swarm.rollBack('series', { to: 2 })).warnings).toMatchObject([{ code: 'NOTHING_CHANGED' }]);
  expect(await listNames()).toEqual(names);
  const restored = await swarm.engine.get('/configs');
  await deploy('series', '2', null);
  expect(restored).toEqual(expect.arrayContaining(await swarm.engine.get('/configs')));
  expect(await readMounted('series')).toBe('q');
});

it('does not give a changed config the name of another one in the same file', async () => {
  await deploy('twins', '1', 'first');
  await swarm.deploy(
    'twins',
    { web: service('1', { configs: ['site'] }), other: service('1', { configs: ['site-v2'] }) },
    {
      top: { configs: { site: { file: 'a' }, 'site-v2': { file: 'b' } } },
      attachments: ['a', 'b'].map((path) => ({ path, content: `twin ${path}` })),
    },
  );
  expect([await readMounted('twins'), await readMounted('twins', 'other')]).toEqual(['twin a', 'twin b']);
});
