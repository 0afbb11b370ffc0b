// Images that Swarm pulls from a registry, on a real engine. CI runs this file with both image stores.
import { once } from 'node:events';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isPullError } from '../../../../../server/swarm/tasks/pull-error.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { getPassword, getRegistrySkipReason, startRegistry } from '../../../../support/registry.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

const missing = engines.kind === 'real' ? getRegistrySkipReason() : 'it means nothing on simulated engines';
const isExpected = process.env.CI === 'true' && engines.kind === 'real';
const login = { username: 'ci', password: getPassword('first') };

describe(`pulled images on ${enginesLabel}${missing === null ? '' : ` (${missing})`}`, {
  skip: missing !== null && !isExpected,
  timeout: 120_000,
}, () => {
  let system: System;
  let registry: Awaited<ReturnType<typeof startRegistry>>;
  let perform: Perform;
  let engine: EngineApi;
  let cluster: string;

  beforeAll(async () => {
    [system, registry] = await Promise.all([startSystem({ engines, hosts: 1 }), startRegistry(5_056)]);
    const { host } = at(system.members, 0);
    registry.serveOn(host);
    perform = createPerform(system.server.url, system.server.adminKey);
    engine = createEngineApi(host);
    cluster = await system.formSwarm();
    await until(async () => {
      const input = { cluster, registry: registry.name, ...login };
      const { state, warnings } = await perform('saveRegistryCredentials', input);
      return state === 'SUCCEEDED' && warnings.length === 0;
    }, 'the engine reaches the registry');
  }, 240_000);
  afterAll(async () => {
    registry?.stop();
    await system?.stop();
  });

  const createService = async (name: string, image: string, more = {}): Promise<void> => {
    const common = {
      cluster,
      resolveImage: true,
      endpointMode: 'DNSRR',
      updateConfig: { monitorSeconds: 0.1 },
    };
    const created = await perform('createService', { ...common, name, image, ...more });
    expect(created).toMatchObject({ state: 'SUCCEEDED' });
  };

  it('prunes the image of a removed service, and does not overstate the space that this frees', async () => {
    const { host, hostId } = at(system.members, 0);
    const names = ['removed', 'stopped', 'running'];
    const digests = await Promise.all(names.map((name) => registry.push('app', name, name)));
    // One after the other, so that the later pulls find the layer that all three images share.
    for (const name of names) await createService(name, `${registry.name}/app:${name}`);
    await createService('untagged', 'bb:1', { resolveImage: false, replicas: 0 });
    await perform('removeService', { cluster, service: 'removed' });
    await perform('scaleService', { cluster, services: [{ service: 'stopped', replicas: 0 }] });
    await until(
      async () => (await engine.get('/containers/json?all=true')).length === 1,
      'only one container is left',
      60_000,
    );

    const query = 'query($id: ID!) { host(id: $id) { disk { images { bytes reclaimableBytes } } } }';
    const { images } = (await system.graphql(query, { id: hostId })).host.disk;
    expect(images.reclaimableBytes).toBeLessThan(images.bytes / 2);

    const skep = createAdminCli(system);
    const preview = await skep(`host prune ${host.hostname} --dry-run`);
    const { ApiVersion } = await engine.get('/version');
    const knowsSharedSizes = ApiVersion !== '1.41' && (await engine.get('/info')).Driver !== 'overlayfs';
    expect(preview.err).toContain(knowsSharedSizes ? 'frees about' : 'frees at most');
    expect(await skep(`host prune ${host.hostname} --force`)).toMatchObject({
      code: 0,
      err: expect.stringMatching(/^\S+: removed [^\n]+\n$/),
    });
    const left = JSON.stringify(await engine.get('/images/json'));
    expect(digests.map((digest) => left.includes(digest))).toEqual([false, true, true]);
  });

  it('does not start an image with a digest on a node of another platform', async () => {
    const digest = await registry.push('app', 'foreign', 'foreign', 's390x');
    await createService('foreign', `${registry.name}/app@${digest}`, { detach: true });
    await until(
      async () => JSON.stringify(await engine.get('/tasks')).includes('unsupported platform'),
      'the task waits for a node of its platform',
    );
  });

  // Engine 29.6 gives a task the error that POST /images/create answers with.
  it('fails pulls with errors that Skep recognizes', async () => {
    const pull = async (tag: string, credentials: object): Promise<string> => {
      const sent = request({
        socketPath: at(system.members, 0).host.socketPath,
        method: 'POST',
        path: `/images/create?fromImage=${registry.name}/app&tag=${tag}`,
        headers: { 'X-Registry-Auth': Buffer.from(JSON.stringify(credentials)).toString('base64') },
      }).end();
      const [response] = await once(sent, 'response');
      return ((await json(response)) as { message: string }).message;
    };
    const errors = [
      await pull('mistyped', login),
      await pull('running', {}),
      await pull('running', { ...login, password: 'wrong' }),
    ];
    expect(errors.filter((error) => !isPullError(error))).toEqual([]);
  });
});
