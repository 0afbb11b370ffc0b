// Behaviour that only real engines have: they list a network while its tasks stop, assign an id to the host
// network, and validate image references.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { invalidImages, validImages } from '../../../../support/image-references.ts';
import { createPerform } from '../../../../support/perform.ts';
import { type System, startSystem } from '../../../../support/system.ts';

let system: System;
let cluster: string;
beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'real', version: 'newest' },
    hosts: 1,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged' }),
  });
  cluster = await system.formSwarm();
  await at(system.members, 0).host.importImage?.();
});
afterAll(() => system?.stop());

it('gets networks that the swarm has', async () => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  const { host } = at(system.members, 0);
  const content =
    'services: {web: {image: "bb:1", command: ["sleep", "1000"], stop_grace_period: 3s, deploy: {update_config: {monitor: 10ms}}}}';
  const input = { cluster, stack: 'shop', files: [{ name: 's.yml', content }], resolveImage: 'NEVER' };
  expect(await perform('deployStack', input)).toMatchObject({ state: 'SUCCEEDED' });
  await callDocker(host, 'DELETE', '/services/shop_web');
  await callDocker(host, 'DELETE', '/networks/shop_default');
  const again = await perform('deployStack', input);
  expect(again).toMatchObject({ state: 'SUCCEEDED', failure: null });
  expect(again.steps.map(({ name }: any) => name)).toContain('wait');
  const { Spec } = await createEngineApi(host).get('/services/shop_web');
  const { Id } = await createEngineApi(host).get('/networks/shop_default');
  expect(Spec.TaskTemplate.Networks[0].Target).toBe(Id);
});

it('stay as they are when a service is in the network of its host', async () => {
  const perform = createPerform(system.server.url, system.server.adminKey);
  const deploy = (network: string) => {
    const content = `services: {web: {image: "bb:1", command: sleep 1000, stop_grace_period: 1s}}\nnetworks: {default: {external: true, name: ${network}}}`;
    const files = [{ name: 's.yml', content }];
    return perform('deployStack', { cluster, stack: 'own', files, resolveImage: 'NEVER', detach: true });
  };
  const sent = ({ steps }: any): string[] =>
    steps.filter(({ name }: any) => name === 'send').map(({ state }: any) => state);
  expect(sent(await deploy('host'))).toEqual(['SUCCEEDED']);
  expect(sent(await deploy('host'))).toEqual(['SKIPPED']);
  expect(sent(await deploy('bridge'))).toEqual(['SUCCEEDED']);
  expect(sent(await deploy('bridge'))).toEqual(['SKIPPED']);
});

it('accepts the same image references as the engine', async () => {
  const { host } = at(system.members, 0);
  const accepted: string[] = [];
  // Without tasks, the engine contacts no registry.
  for (const Image of [...validImages, ...invalidImages.map(([image]) => image)]) {
    const spec = { TaskTemplate: { ContainerSpec: { Image } }, Mode: { Replicated: { Replicas: 0 } } };
    await callDocker(host, 'POST', '/services/create', spec).then(
      () => accepted.push(Image),
      (error: unknown) => expect(String(error)).toContain('is not a valid repository/tag'),
    );
  }
  expect(accepted).toEqual(validImages);
});
