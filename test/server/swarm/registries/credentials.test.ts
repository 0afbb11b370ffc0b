// Registry credentials that are saved for a cluster: which services receive them, and that they are never
// displayed.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { resolveRegistryAuth } from '../../../../server/swarm/registries/credentials.ts';
import { readJournal } from '../../../support/agent-journal.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { gracefulCommand } from '../../../support/services.ts';
import { type System, startSystem } from '../../../support/system.ts';

const digest = `@sha256:${'ab'.repeat(32)}`;

describe('registry credentials', () => {
  let system: System;
  let perform: Perform;
  let engine: EngineApi;
  /** Two clusters of one host each. */
  let cluster: string;
  let other: string;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
    perform = createPerform(system.server.url, system.server.adminKey);
    engine = createEngineApi(at(system.members, 0).host);
    [cluster = '', other = ''] = await Promise.all(
      system.members.map(async ({ host, hostId }) => {
        const input = { host: hostId, name: host.hostname, advertiseAddr: host.address };
        return (await perform('initCluster', input)).clusterId.id as string;
      }),
    );
  });
  afterAll(() => system?.stop());

  const save = (more = {}) =>
    perform('saveRegistryCredentials', {
      cluster,
      registry: 'https://Private.test/v2/',
      username: 'ci',
      password: 'right',
      ...more,
    });
  const create = (name: string, more = {}) =>
    perform('createService', {
      cluster,
      name,
      image: 'private.test/known:1',
      resolveImage: true,
      command: gracefulCommand,
      updateConfig: { monitorSeconds: 0.01 },
      ...more,
    });
  const saved = async () =>
    (await system.graphql('{ registryCredentials { cluster { id } registry username } }'))
      .registryCredentials;

  it('are refused when the registry refuses them, and nothing is saved', async () => {
    expect(await save({ password: 'wrong' })).toMatchObject({
      state: 'FAILED',
      failure: { code: 'INVALID_ARGUMENT', message: expect.stringContaining('private.test refused') },
    });
    expect(await saved()).toEqual([]);
    expect(
      await perform.error('saveRegistryCredentials', {
        cluster,
        registry: 'a b',
        username: 'x',
        password: 'y',
      }),
    ).toMatchObject({ code: 'BAD_USER_INPUT' });
  });

  it('are saved under the name that images have, and the password is shown nowhere', async () => {
    const operation = await save();
    expect(operation).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [],
      targets: [{ name: 'private.test' }],
    });
    expect(JSON.stringify(operation)).not.toContain('right');
    expect(await saved()).toEqual([{ cluster: { id: cluster }, registry: 'private.test', username: 'ci' }]);
  });

  it('are used by services of this cluster for images of this registry, without being named', async () => {
    expect(await create('web')).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    const { Spec } = await engine.get('/services/web');
    expect(Spec.TaskTemplate.ContainerSpec.Image).toBe(`private.test/known:1${digest}`);
    expect(Spec.TaskTemplate.Placement.Platforms).toEqual([{ Architecture: 'amd64', OS: 'linux' }]);
    const scaled = await perform('scaleService', { cluster, services: [{ service: 'web', replicas: 3 }] });
    expect(scaled).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('are not used in another cluster or by a service that opts out, and the warning explains what to do', async () => {
    const own = { labels: [{ key: 'skep.saved-credentials', value: 'false' }] };
    for (const more of [{ cluster: other }, own]) {
      const operation = await create('alone', more);
      expect(operation).toMatchObject({
        state: 'FAILED',
        failure: { code: 'NOT_CONVERGED', message: expect.stringContaining('No such image') },
        warnings: [
          { code: 'IMAGE_NOT_RESOLVED', message: expect.stringContaining('skep registry add private.test') },
        ],
      });
    }
  });

  it('can come from the caller, and a service that had none gets them by an update alone', async () => {
    const login = { username: 'ci', password: 'right' };
    const credentials = [
      { registry: 'PRIVATE.test', auth: Buffer.from(JSON.stringify(login)).toString('base64url') },
    ];
    const update = { cluster: other, service: 'alone', credentials };
    const operation = await perform('updateService', update);
    expect(operation).toMatchObject({ state: 'SUCCEEDED' });
    const stored = JSON.stringify([operation, readJournal(at(system.members, 1))]);
    expect(stored).not.toContain(credentials[0]?.auth);
  });

  it('are renewed on running services when they are saved again', async () => {
    expect(await save()).toMatchObject({
      warnings: [{ code: 'SERVICES_KEEP_CREDENTIALS' }],
      targets: [{ name: 'private.test' }],
    });
    const { ID: web } = await engine.get('/services/web');
    const tasks = async () =>
      (await engine.get('/tasks'))
        .flatMap(({ ID, ServiceID }: any) => (ServiceID === web ? [ID] : []))
        .sort();
    const before = await tasks();
    const renewed = await save({ updateServices: true });
    expect(renewed).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    // Not the one that uses its own.
    expect(renewed.targets.map(({ name }: any) => name)).toEqual(['private.test', 'web']);
    expect(await tasks()).toEqual(before);
  });

  it('an undo restores exactly the old image of a service, although the tag now has a digest', async () => {
    await create('plain', { image: 'known:1', resolveImage: false });
    const update = { cluster, service: 'plain', image: 'known:2', resolveImage: true };
    const { id } = await perform('updateService', update);
    // So that the engine's previous specification is another one.
    await perform('updateService', { cluster, service: 'plain', stopGraceSeconds: 1 });
    expect(await perform('undoOperation', { id })).toMatchObject({ state: 'SUCCEEDED' });
    const { Spec } = await engine.get('/services/plain');
    expect(Spec.TaskTemplate.ContainerSpec.Image).toBe('known:1');
  });

  it('are gone when they are removed, and unknown ones are not found', async () => {
    const input = { cluster, registry: 'private.test' };
    expect(await perform('removeRegistryCredentials', input)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'SERVICES_KEEP_CREDENTIALS', message: expect.stringContaining('web') }],
    });
    expect(await saved()).toEqual([]);
    expect(await perform('removeRegistryCredentials', input)).toMatchObject({
      failure: { code: 'NOT_FOUND' },
    });
  });
});

describe('the credentials that an engine receives with a service', () => {
  const registries = {
    authFor: (_: string, image: string) => (image.startsWith('saved.test/') ? 'saved' : null),
  };
  const callerCredentials = JSON.stringify([{ registry: 'given.test', auth: 'given' }]);
  const own = { 'skep.saved-credentials': 'false' };
  const authOf = (image: string, before: string | null, labels = {}, old = {}) =>
    resolveRegistryAuth(registries, 'c', {
      after: { image, labels },
      before: before === null ? null : { image: before, labels: old },
      credentials: callerCredentials,
    });

  it.each([
    ['the caller’s for their registry', authOf('given.test/a', null), 'given'],
    ['the saved ones', authOf('saved.test/a', null), 'saved'],
    ['none for a registry without any', authOf('a.test/a', null), null],
    ['what it has, when it stays with its registry', authOf('a.test/a:2', 'a.test/a:1'), null],
    ['a login without a name, when it had those of another registry', authOf('b.test/a', 'a.test/a'), 'e30='],
    ['no saved ones, when it says so', authOf('saved.test/a', null, own), null],
    ['none any more, when it says so now', authOf('saved.test/a', 'saved.test/a', own), 'e30='],
    ['its own, when it said so before', authOf('saved.test/a', 'saved.test/a', own, own), null],
  ])('is %s', (_, auth, expected) => expect(auth).toBe(expected));
});
