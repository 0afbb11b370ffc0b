// A private registry and real engines that pull from it: with right, wrong, missing and renewed credentials.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { getPassword, getRegistrySkipReason, startRegistry } from '../../../support/registry.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';

const missing = engines.kind === 'real' ? getRegistrySkipReason() : 'it means nothing on simulated engines';
const isExpected = process.env.CI === 'true' && engines.kind === 'real';

describe(`a private registry on ${enginesLabel}${missing === null ? '' : ` (${missing})`}`, {
  skip: missing !== null && !isExpected,
  timeout: 60_000,
}, () => {
  let system: System;
  let registry: Awaited<ReturnType<typeof startRegistry>>;
  let perform: Perform;
  let engine: EngineApi;
  let type: CliRunner;
  let cluster: string;
  let digest: string;

  beforeAll(async () => {
    [system, registry] = await Promise.all([startSystem({ engines, hosts: 2 }), startRegistry()]);
    for (const { host } of system.members) registry.serveOn(host);
    perform = createPerform(system.server.url, system.server.adminKey);
    type = createAdminCli(system);
    engine = createEngineApi(at(system.members, 0).host);
    cluster = await system.formSwarm();
    digest = await registry.push('team/app', '1', 'one');
  });
  afterAll(async () => {
    registry?.stop();
    await system?.stop();
  });

  const image = () => `${registry.name}/team/app:1`;
  const create = (name: string, more = {}) =>
    perform('createService', {
      cluster,
      name,
      image: image(),
      resolveImage: true,
      replicas: 2,
      maxReplicasPerNode: 1,
      updateConfig: { monitorSeconds: 0.1, parallelism: 0 },
      rollbackConfig: { monitorSeconds: 0.1, parallelism: 0 },
      restartPolicy: { delaySeconds: 0.1 },
      ...more,
    });
  const imageOf = async (name: string): Promise<string> =>
    (await engine.get(`/services/${name}`)).Spec.TaskTemplate.ContainerSpec.Image;

  it('needs credentials and refuses wrong ones, and Skep reports the reason each time', async () => {
    const login = { username: 'ci', password: 'wrong', serveraddress: registry.name };
    const credentials = [
      { registry: registry.name, auth: Buffer.from(JSON.stringify(login)).toString('base64url') },
    ];
    const [none, wrong] = await Promise.all([create('none'), create('wrong', { credentials })]);
    expect(none.failure.message).toContain('No such image');
    expect(none.warnings[0]?.message).toContain(`skep registry add ${registry.name}`);
    expect(wrong.warnings[0]?.message).toContain('refused the login');
    const typed = await type(`registry add --username ci ${registry.name}`, { input: 'wrong\n' });
    expect(typed).toMatchObject({
      code: 1,
      err: expect.stringContaining('refused the user name or password'),
    });
  });

  it('is used with saved credentials by all nodes, which run the same digest', async () => {
    const input = `${getPassword('first')}\n`;
    expect(await type(`registry add --username ci http://${registry.name}/v2/`, { input })).toMatchObject({
      code: 0,
      out: `${registry.name}\n`,
    });
    expect(await create('web')).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(await imageOf('web')).toBe(`${image()}@${digest}`);
  });

  it('is used by a node that joins after the password was changed', async () => {
    registry.setPassword('second');
    const line = `registry add --username ci --update-services ${registry.name}`;
    expect(await type(line, { input: getPassword('second') })).toMatchObject({ code: 0 });
    // No task was replaced for it.
    const web = (await engine.get('/services/web')).ID;
    const tasks = (await engine.get('/tasks')).filter(({ ServiceID }: any) => ServiceID === web);
    expect(tasks).toHaveLength(2);
    const host = await system.machines.addHost();
    registry.serveOn(host);
    const { hostId } = await system.enrol(host);
    expect(await perform('joinHosts', { cluster, hosts: [{ host: hostId }] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    const scaled = await perform('scaleService', { cluster, services: [{ service: 'web', replicas: 3 }] });
    expect(scaled).toMatchObject({ state: 'SUCCEEDED', failure: null });
  });

  it('has another image under the same tag: an update gets it, and a rollback the one before', async () => {
    const moved = await registry.push('team/app', '1', 'two');
    const update = { cluster, service: 'web', image: image(), resolveImage: true };
    expect(await perform('updateService', update)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await imageOf('web')).toBe(`${image()}@${moved}`);
    expect(await perform('rollbackService', { cluster, service: 'web' })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await imageOf('web')).toBe(`${image()}@${digest}`);
  });

  it('is used by services and stacks with the docker login of the deploying user', async () => {
    const auth = Buffer.from(`ci:${getPassword('second')}`).toString('base64');
    await type(`registry rm ${registry.name}`);
    const folder = join(system.dir, 'docker');
    mkdirSync(folder);
    writeFileSync(join(folder, 'config.json'), JSON.stringify({ auths: { [registry.name]: { auth } } }));
    const env = { DOCKER_CONFIG: folder };
    // Images that no node has yet.
    const [one, two] = await Promise.all(['one', 'two'].map((tag) => registry.push('team/other', tag, tag)));
    const other = `${registry.name}/team/other`;
    const input = `services: {app: {image: "${other}:one", deploy: {update_config: {monitor: 10ms}}}}`;
    const deploy = 'stack deploy --with-registry-auth -c - shop';
    expect(await type(deploy, { input, env })).toMatchObject({ code: 0 });
    expect(await imageOf('shop_app')).toBe(`${other}:one@${one}`);
    const flags = '--with-registry-auth --update-monitor 10ms';
    expect(await type(`service create --name own ${flags} ${other}:one`, { env })).toMatchObject({ code: 0 });
    expect(await type(`service update ${flags} --image ${other}:two own`, { env })).toMatchObject({
      code: 0,
    });
    expect(await imageOf('own')).toBe(`${other}:two@${two}`);
  });

  it('can be down: a service keeps its image, and its tasks keep running', async () => {
    registry.stopServing();
    const before = await imageOf('web');
    const labels = [{ key: 'a', value: 'b' }];
    const update = { cluster, service: 'web', image: image(), resolveImage: true, labels };
    expect(await perform('updateService', update)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: expect.arrayContaining([
        expect.objectContaining({
          code: 'IMAGE_NOT_RESOLVED',
          message: expect.stringMatching(/web keeps its current image .* cannot reach/),
        }),
      ]),
    });
    expect(await imageOf('web')).toBe(before);
  });
});
