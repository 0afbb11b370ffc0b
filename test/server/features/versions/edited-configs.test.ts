// A config that did not come from a stack file is stored with the versions that use it.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { service, startStackSystem } from '../../../support/stack-system.ts';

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
const readMounted = async (stack: string) => {
  const [{ ConfigID }] = (await swarm.inspect(`${stack}_web`)).Spec.TaskTemplate.ContainerSpec.Configs;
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
