// Versions of single services: their history, and the rollbacks and undos that restore them.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { addTemporaryChange, stripTemporaryChanges } from '../../../../../shared/temporary-changes.ts';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../../../support/operations.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService, gracefulCommand } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe(`versions of services (${enginesLabel})`, () => {
  const env: NodeJS.ProcessEnv = { SKEP_MAX_VERSIONS: '5' };
  let system: System;
  let perform: Perform;
  let engine: EngineApi;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1, env });
    const { host } = at(system.members, 0);
    await host.importImage?.();
    perform = createPerform(system.server.url, system.server.adminKey);
    engine = createEngineApi(host);
    cluster = await system.formSwarm();
  }, 240_000);
  afterAll(() => system?.stop());

  const run = (mutation: string, input: object, as = perform) =>
    as(mutation, { cluster, waitSeconds: 120, ...input });
  const succeed = async (mutation: string, input: object, as = perform) => {
    const operation = await run(mutation, input, as);
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation;
  };
  const undo = (id: string, as = perform) => as('undoOperation', { id, waitSeconds: 120 });
  const quick = { monitorSeconds: 0.01 };
  const create = (name: string, more: object = {}) =>
    succeed('createService', {
      name,
      image: 'bb:1',
      replicas: 0,
      command: gracefulCommand,
      env: [{ name: 'A', value: '1' }],
      updateConfig: quick,
      rollbackConfig: quick,
      ...more,
    });
  const setEnv = (service: string, value: string, more: object = {}) =>
    succeed('updateService', { service, env: [{ name: 'A', value }], ...more });
  const readSpec = async (name: string) => (await engine.get(`/services/${name}`)).Spec;
  const readEnv = async (name: string) => (await readSpec(name)).TaskTemplate.ContainerSpec.Env;
  const writeWithDocker = async (name: string, change: (spec: any) => object) => {
    const send = async () => {
      const { ID, Spec, Version } = await engine.get(`/services/${name}`);
      return (
        (await engine.post(`/services/${ID}/update?version=${Version.Index}`, change(Spec))).status === 200
      );
    };
    await until(send, `docker has updated ${name}`);
  };
  const history = async (service: string): Promise<string[]> => {
    const { serviceVersions } = await system.graphql(
      'query($cluster: ID!, $service: String!) { serviceVersions(cluster: $cluster, service: $service) { number cause outcome } }',
      { cluster, service },
    );
    return serviceVersions
      .map(({ number, cause, outcome }: any) => `${number} ${cause} ${outcome}`)
      .reverse();
  };
  const createKey = async (input: object): Promise<Perform> =>
    createPerform(
      system.server.url,
      (await perform('createApiKey', { role: 'OPERATOR', ...input })).payload.key,
    );

  it('numbers each change, saves what docker changed, and shows them with skep', async () => {
    await create('web', { replicas: 1 });
    await setEnv('web', '2', { reason: 'release 2' });
    await setEnv('web', '2');
    await writeWithDocker('web', (spec) => ({ ...spec, Labels: { by: 'docker' } }));
    await succeed('scaleService', { services: [{ service: 'web', replicas: 2 }] });
    const third = await readSpec('web');
    await succeed('rollbackService', { service: 'web', to: 1 });
    expect(await readSpec('web')).toMatchObject({ Labels: {}, Mode: { Replicated: { Replicas: 1 } } });
    expect(await readEnv('web')).toEqual(['A=1']);
    expect(await history('web')).toEqual([
      '1 CREATE SUCCEEDED',
      '2 UPDATE SUCCEEDED',
      '3 OBSERVED SUCCEEDED',
      '4 SCALE SUCCEEDED',
      '5 ROLLBACK SUCCEEDED',
    ]);

    const skep = createAdminCli(system);
    const [list, one, diff, missing] = await Promise.all(
      ['', '2', 'v3 --diff 1', '9'].map((args) => skep(`service history web ${args}`)),
    );
    expect(list?.out).toMatch(
      /^VERSION +CREATED +USER +CHANGE +OUTCOME +IMAGES +REASON\n5 .* Rollback to 1 +Succeeded +bb:1/,
    );
    expect(list?.out).toMatch(/\n3 .* unknown +Observed .*\n2 .* release 2\n/);
    expect(one?.out).toContain('"A=2"');
    expect(diff?.out.split('\n')).toEqual(
      expect.arrayContaining(['service web: changed', '  Labels.by: none → docker', '  Env.A: 1 → 2']),
    );
    expect(missing?.err).toContain('Version 9 of web is not stored');
    expect(await skep('service rollback web --to 4')).toMatchObject({ code: 0 });
    expect(await readSpec('web')).toEqual(third);
  });

  it('keeps the last good version beyond the limit', async () => {
    await create('kept', { replicas: 1 });
    const never = { constraints: ['node.labels.nowhere==1'], detach: true };
    for (const value of '234567') await setEnv('kept', value, never);
    expect(await history('kept')).toEqual([
      '1 CREATE SUCCEEDED',
      ...[3, 4, 5, 6, 7].map((number) => `${number} UPDATE UNVERIFIED`),
    ]);
    expect(await run('rollbackService', { service: 'kept', to: 2 })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NOT_FOUND' },
    });
  });

  it('rolls back past a write of credentials, also for a service that docker changed', async () => {
    const container = { Image: 'private.test/known:1', Env: ['A=1'] };
    await createService(at(system.members, 0).host, { name: 'private', replicas: 0, container });
    await writeWithDocker('private', (spec) => {
      spec.TaskTemplate.ContainerSpec.Env = ['A=2'];
      return spec;
    });
    const login = { registry: 'private.test', username: 'ci', password: 'right', updateServices: true };
    for (const _ of [1, 2]) await succeed('saveRegistryCredentials', login);
    expect((await engine.get('/services/private')).PreviousSpec.TaskTemplate.ContainerSpec.Env).toEqual([
      'A=2',
    ]);
    await succeed('rollbackService', { service: 'private' });
    expect(await readEnv('private')).toEqual(['A=1']);
    await succeed('rollbackService', { service: 'private' });
    expect(await readEnv('private')).toEqual(['A=2']);
  });

  it('does not count a temporary constraint as a version, and keeps it', async () => {
    await create('moved');
    await setEnv('moved', '2');
    const exclusion = { kind: 'EXCLUSION', nodeId: 'a'.repeat(25), operationId: 'x' } as const;
    await writeWithDocker('moved', (spec) => addTemporaryChange(spec, exclusion));
    await succeed('rollbackService', { service: 'moved' });
    expect(await readEnv('moved')).toEqual(['A=1']);
    expect((await readSpec('moved')).TaskTemplate.Placement.Constraints).toHaveLength(1);
    await writeWithDocker('moved', stripTemporaryChanges);
    await succeed('rollbackService', { service: 'moved' });
    expect(await readEnv('moved')).toEqual(['A=2']);
    expect((await readSpec('moved')).TaskTemplate.Placement.Constraints).toBeUndefined();
    expect((await history('moved')).join()).not.toContain('OBSERVED');
  });

  it('refuses a rollback that would change nothing, unless it names the version', async () => {
    await create('same');
    await writeWithDocker('same', (spec) => spec);
    expect(await run('rollbackService', { service: 'same', to: 1 })).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ code: 'NOTHING_CHANGED' }],
      steps: [{ name: 'converge' }],
    });
    expect(await run('rollbackService', { service: 'same' })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NO_PREVIOUS_SPEC', message: expect.stringContaining('would change nothing') },
    });
  });

  it('undoes a removal, unless the name is taken or a secret is gone', async () => {
    await succeed('createSecret', { name: 'token', value: 'first' });
    await create('gone', { secrets: [{ ref: 'token' }] });
    const spec = await readSpec('gone');
    const removal = await succeed('removeService', { service: 'gone' });
    const restored = await undo(removal.id);
    expect(restored).toMatchObject({
      state: 'SUCCEEDED',
      payload: { restored: ['gone is created again from version 1, with a new id'] },
    });
    expect(await readSpec('gone')).toEqual(spec);
    expect((await undo(removal.id)).failure.message).toContain('there is a service gone again');
    expect((await undo(restored.id)).failure.message).toContain('skep service rm gone');

    const second = await succeed('removeService', { service: 'gone' });
    await succeed('removeSecret', { secret: 'token' });
    await succeed('createSecret', { name: 'token', value: 'second' });
    expect(await undo(second.id)).toMatchObject({
      state: 'REFUSED',
      failure: { message: expect.stringContaining('no longer exist: secret token') },
    });
  });

  it('undoes a cancelled update', async () => {
    await create('cancelled', { replicas: 1 });
    const spec = await readSpec('cancelled');
    const input = {
      cluster,
      service: 'cancelled',
      env: [{ name: 'A', value: '2' }],
      constraints: ['node.labels.nowhere==1'],
    };
    const { id } = await startOperation(system.graphql, 'updateService', input);
    await until(
      async () => (await history('cancelled')).includes('2 UPDATE IN_PROGRESS'),
      'the update is written',
    );
    await perform('cancelOperation', { id });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'CANCELLED' });
    expect(await history('cancelled')).toContain('2 UPDATE CANCELLED');
    expect(await undo(id)).toMatchObject({ state: 'SUCCEEDED', payload: { notRestored: [] } });
    expect(await readSpec('cancelled')).toEqual(spec);
    expect(await undo(id)).toMatchObject({ failure: { code: 'NOT_UNDOABLE' } });
  });

  it('does not take back an earlier change in place of one that changed nothing', async () => {
    await create('twice');
    const first = await setEnv('twice', '2');
    const repeated = await setEnv('twice', '2');
    expect((await undo(repeated.id)).failure?.message).toContain('twice was not changed');
    await setEnv('twice', '3');
    expect((await undo(first.id)).failure?.message).toContain('skep service rollback twice --to 1');
    expect(await readEnv('twice')).toEqual(['A=3']);
  });

  it('leaves a job alone', async () => {
    await callDocker(at(system.members, 0).host, 'POST', '/services/create', {
      Name: 'job',
      TaskTemplate: { ContainerSpec: { Image: 'bb:1', Command: ['true'] } },
      Mode: { ReplicatedJob: {} },
    });
    const { id } = await succeed('removeService', { service: 'job' });
    expect((await undo(id)).failure?.message).toContain('job is a job');
  });

  it('checks permissions again when it restores a version', async () => {
    const labels = [{ key: 'com.docker.stack.namespace', value: 'shop' }];
    const [operator, shop, blog] = await Promise.all([
      createKey({ name: 'operator' }),
      createKey({ name: 'shop', stacks: ['shop'] }),
      createKey({ name: 'blog', stacks: ['blog'] }),
    ]);
    const mounted = { Type: 'bind', Source: '/tmp', Target: '/host' };
    await createService(at(system.members, 0).host, {
      name: 'bound',
      replicas: 0,
      container: { Mounts: [mounted] },
    });
    await succeed('removeService', { service: 'bound' });
    expect(await run('rollbackService', { service: 'bound', to: 1 }, operator)).toMatchObject({
      failure: { code: 'FORBIDDEN' },
    });

    await create('shop_api', { labels });
    await setEnv('shop_api', '2');
    const { id } = await succeed('removeService', { service: 'shop_api' }, shop);
    const restore = (to: number, as: Perform) => run('rollbackService', { service: 'shop_api', to }, as);
    expect(await restore(2, blog)).toMatchObject({ failure: { code: 'NOT_FOUND' } });
    expect(await restore(1, shop)).toMatchObject({ failure: { code: 'FORBIDDEN' } });
    expect(await undo(id, shop)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readEnv('shop_api')).toEqual(['A=2']);
  });

  it('stores nothing with SKEP_MAX_VERSIONS=0, and still rolls back', async () => {
    await system.server.stop();
    env.SKEP_MAX_VERSIONS = '0';
    await system.server.start();
    await waitForAgents(system.graphql);
    const { id } = await setEnv('twice', '4');
    expect(await queryDatabase(system.dir, 'SELECT "name" FROM "Version"')).toEqual([]);
    expect(await undo(id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readEnv('twice')).toEqual(['A=3']);
  });
});
