// An image that is named with a digest keeps that digest, and is scheduled only on the platforms that it has.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';

const digest = `sha256:${'cd'.repeat(32)}`;
const image = `private.test/known:1@${digest}`;
const platforms = [{ Architecture: 'amd64', OS: 'linux' }];
const login = Buffer.from(JSON.stringify({ username: 'ci', password: 'right' })).toString('base64url');
/** The registry answers only with these. */
const credentials = [{ registry: 'private.test', auth: login }];

describe('images with a digest, on simulated engines', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 1 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  const inspect = (name: string) => createEngineApi(at(system.members, 0).host).get(`/services/${name}`);
  const readImage = async (name: string) => {
    const { ContainerSpec, Placement } = (await inspect(name)).Spec.TaskTemplate;
    return { image: ContainerSpec.Image, platforms: Placement?.Platforms };
  };

  it('gives a service the platforms, and keeps them for as long as it has that digest', async () => {
    const common = { cluster, image, resolveImage: true, detach: true };
    const created = await perform('createService', { ...common, name: 'web', replicas: 0, credentials });
    expect(created).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(await readImage('web')).toEqual({ image, platforms });

    for (const more of [{ credentials }, { resolveImage: false }, {}]) {
      const updated = await perform('updateService', { ...common, service: 'web', ...more });
      expect(updated.state).toBe('SUCCEEDED');
      expect(await readImage('web')).toEqual({ image, platforms });
    }

    const other = `private.test/known:1@sha256:${'ef'.repeat(32)}`;
    const { warnings } = await perform('updateService', { ...common, service: 'web', image: other });
    expect(warnings).toMatchObject([
      {
        code: 'IMAGE_NOT_RESOLVED',
        message: expect.stringContaining('may start on nodes that cannot run it'),
      },
    ]);
    expect(await readImage('web')).toEqual({ image: other, platforms: undefined });
  });

  it('gives the services of a stack the platforms, and deploying again changes nothing', async () => {
    const content = `services:\n  app:\n    image: ${image}\n    deploy: { replicas: 0 }\n`;
    const input = { cluster, stack: 'shop', files: [{ name: 'stack.yml', content }], detach: true };
    expect(await perform('deployStack', { ...input, credentials })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readImage('shop_app')).toEqual({ image, platforms });

    const { detach: _, ...planInput } = input;
    for (const more of [{ credentials }, { resolveImage: 'CHANGED' }, { resolveImage: 'NEVER' }, {}]) {
      const { planStack } = await system.graphql(
        'query($input: PlanStackInput!) { planStack(input: $input) { steps { changes { path } } } }',
        { input: { ...planInput, ...more } },
      );
      expect(planStack.steps.flatMap(({ changes }: { changes: unknown[] }) => changes)).toEqual([]);
      expect(await perform('deployStack', { ...input, ...more })).toMatchObject({ state: 'SUCCEEDED' });
      expect(await readImage('shop_app')).toEqual({ image, platforms });
    }
  });

  const tag = 'private.test/known:1';
  const deployTag = (stack: string, release: number, input: object) => {
    const content = `services: {app: {image: "${tag}", environment: [V=${release}], deploy: {replicas: 0}}}`;
    return perform('deployStack', { cluster, stack, files: [{ name: 'stack.yml', content }], ...input });
  };

  it('warns that the old image stays if the registry does not resolve its tag, and lists its digest', async () => {
    await deployTag('old', 1, { credentials });
    const before = await readImage('old_app');
    const shortDigest = before.image.split('@sha256:')[1].slice(0, 12);
    const { warnings } = await deployTag('old', 2, {});
    expect(await readImage('old_app')).toEqual(before);
    expect
      .soft(warnings)
      .toMatchObject([
        { message: expect.stringContaining(`old_app keeps its current image ${tag}@${shortDigest}`) },
      ]);
    expect((await createAdminCli(system)('stack history old')).out).toContain(`${tag}@${shortDigest}`);
  });

  it('with requireDigest, changes nothing unless the registry resolves the tag', async () => {
    const requireDigest = true;
    expect(await deployTag('strict', 1, { credentials, requireDigest })).toMatchObject({ failure: null });
    const before = await inspect('strict_app');
    expect(await deployTag('strict', 2, { requireDigest })).toMatchObject({
      failure: { code: 'IMAGE_NOT_RESOLVED' },
    });
    const skep = createAdminCli(system);
    for (const command of [
      `service update --require-digest --image ${tag} --env-add V=2 strict_app`,
      `service create --require-digest --name strict ${tag}`,
      `service create --require-digest --no-resolve-image --name strict ${tag}`,
    ])
      expect((await skep(command)).err).toContain('Code: IMAGE_NOT_RESOLVED (REFUSED)');
    expect((await inspect('strict_app')).Spec).toEqual(before.Spec);
  });
});
