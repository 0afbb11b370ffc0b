// A key for one stack: a pipeline deploys it, and sees and changes nothing of any other one.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { gracefulCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { overHttp } from './call.ts';

const service = `image: bb:1, entrypoint: ${JSON.stringify(gracefulCommand)}`;
const file = (own = '', top = 'secrets: {key: {file: key.txt}}'): string =>
  `services: {web: {${service}, secrets: [key], deploy: {update_config: {monitor: 10ms}}${own}}}\n${top}\n`;

describe('a key for one stack', () => {
  let system: System;
  let admin: Perform;
  let pipeline: Perform;
  let key: string;
  let cluster: string;
  let engine: EngineApi;
  let theirService: string;
  let theirOperation: string;

  const deploying = (stack: string, content = file()) => ({
    cluster,
    stack,
    files: [{ name: 'stack.yml', content }],
    attachments: [{ path: 'key.txt', content: 'value' }],
    resolveImage: 'NEVER',
  });

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '29.0', speed: 10 }, hosts: 1 });
    admin = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    engine = createEngineApi(at(system.members, 0).host);
    const created = await admin('createApiKey', {
      name: 'pipeline',
      role: 'OPERATOR',
      permissions: ['secret:write', 'task:exec'],
      stacks: ['shop'],
    });
    key = created.payload.key;
    pipeline = createPerform(system.server.url, key);
    const theirs = file(', volumes: ["data:/data"]', 'secrets: {key: {file: key.txt}}\nvolumes: {data: }');
    const operation = await admin('deployStack', deploying('bank', theirs));
    expect(operation).toMatchObject({ state: 'SUCCEEDED' });
    theirOperation = operation.id;
    theirService = (await engine.get('/services/bank_web')).ID;
  });
  afterAll(() => system?.stop());

  it('deploys, changes and rolls back its stack', async () => {
    expect(await pipeline('deployStack', deploying('shop'))).toMatchObject({ state: 'SUCCEEDED' });
    const scaled = { cluster, services: [{ service: 'shop_web', replicas: 2 }] };
    expect(await pipeline('scaleService', scaled)).toMatchObject({ state: 'SUCCEEDED' });
    const update = { cluster, service: 'shop_web', image: 'bb:2', setEnv: [{ name: 'A', value: '1' }] };
    expect(await pipeline('updateService', update)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    const { id } = await pipeline('deployStack', deploying('shop', file(', user: other')));
    expect(await pipeline('undoOperation', { id })).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect((await engine.get('/services/shop_web')).Spec.TaskTemplate.ContainerSpec.User).toBeUndefined();
  });

  it('sees its stack alone', async () => {
    const query = `{ viewer { stacks } stacks(cluster: "${cluster}") { name } secrets { edges { node { name } } } networks { edges { node { name } } } operations { edges { node { actor { name } } } } }`;
    const response = await system.as(key)(query);
    expect(response.viewer.stacks).toEqual(['shop']);
    expect(response.stacks).toEqual([{ name: 'shop' }]);
    expect(JSON.stringify(response)).not.toMatch(/bank|first admin|ingress/);
    const selection = `services(cluster: "${cluster}") { edges { node { name } } } service(cluster: "${cluster}", id: "${theirService}") { id } operation(id: "${theirOperation}") { id }`;
    expect((await overHttp(system.server, key, `{ ${selection} }`)).data).toEqual({
      services: { edges: [{ node: { name: 'shop_web' } }] },
      service: null,
      operation: null,
    });
  });

  it.each(['service: "bank_web"', 'stack: "bank"', 'task: "bank_web.1"', 'task: "bank_web"'])(
    'reads no logs of %s',
    async (of) => {
      const response = await overHttp(
        system.server,
        key,
        `{ logs(cluster: "${cluster}", ${of}) { lines { text } } }`,
      );
      expect(response).toMatchObject({ code: 'NOT_FOUND' });
      expect(JSON.stringify(response)).not.toContain('is a service');
    },
  );

  const others: [string, (of: string) => object][] = [
    ['updateService', (of) => ({ service: `${of}_web`, image: 'x' })],
    ['scaleService', (of) => ({ services: [{ service: `${of}_web`, replicas: 0 }] })],
    ['rollbackService', (of) => ({ service: `${of}_web` })],
    ['removeService', (of) => ({ service: `${of}_web` })],
    ['removeSecret', (of) => ({ secret: `${of}_key` })],
    ['rotateSecret', (of) => ({ secret: `${of}_key`, value: 'x' })],
    ['rotateSecret', (of) => ({ secret: `${of}_key`, value: 'x', services: [] })],
    ['rotateSecret', (of) => ({ secret: `${of}_key`, value: 'x', services: ['shop_web'] })],
    ['rollbackService', (of) => ({ service: `${of}_web`, to: 1 })],
    ['scaleService', (of) => ({ services: [0, 1].map((replicas) => ({ service: `${of}_web`, replicas })) })],
    ['removeNetwork', (of) => ({ network: `${of}_default` })],
    ['removeStack', (of) => ({ stack: of })],
    ['rollbackStack', (of) => ({ stack: of })],
  ];
  it.each(others)('%s refuses another stack like a missing one', async (mutation, inputOf) => {
    const [there, nowhere] = [
      await pipeline(mutation, { cluster, ...inputOf('bank') }),
      await pipeline(mutation, { cluster, ...inputOf('none') }),
    ];
    expect(there).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_FOUND' }, steps: [] });
    expect(there.failure).toEqual(nowhere.failure);
    expect(JSON.stringify(there.targets)).not.toContain(theirService);
  });

  describe.each([
    ['Secret', 'secret'],
    ['Config', 'config'],
  ])('rotate%s', (type, kind) => {
    const create = async (name: string, stack: string | null): Promise<void> => {
      const labels = stack === null ? [] : [{ key: 'com.docker.stack.namespace', value: stack }];
      expect(await admin(`create${type}`, { cluster, name, labels, value: 'old' })).toMatchObject({
        state: 'SUCCEEDED',
      });
    };
    const rotate = (old: string, name: string) =>
      pipeline(`rotate${type}`, { cluster, [kind]: old, name, value: 'new' });
    const listNames = async (): Promise<string[]> =>
      (await engine.get(`/${kind}s`)).map(({ Spec }: any) => Spec.Name).sort();
    beforeAll(async () => {
      await create('shop_unused', 'shop');
      await create('bank_unused', 'bank');
      await create('idle_unused', 'idle');
      await create('standalone', null);
    });

    it.each(['bank_unused', 'standalone'])('creates no version of %s', async (old) => {
      const before = await listNames();
      expect(await rotate(old, `shop_${old}`)).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'NOT_FOUND' },
      });
      expect(await listNames()).toEqual(before);
    });

    it('takes no name or id of another stack, even of one without services', async () => {
      const before = await listNames();
      const { ID } = await engine.get(`/${kind}s/bank_unused`);
      for (const name of ['bank_extra', 'BANK_extra', 'idle_extra', ID])
        expect(await rotate('shop_unused', name), name).toMatchObject({
          state: 'REFUSED',
          failure: { code: 'FORBIDDEN' },
        });
      expect(await listNames()).toEqual(before);
    });

    it.each(['shop_next', 'unprefixed'])('creates %s in its own stack', async (name) => {
      expect(await rotate('shop_unused', name)).toMatchObject({ state: 'SUCCEEDED' });
      expect((await engine.get(`/${kind}s/${name}`)).Spec.Labels).toMatchObject({
        'com.docker.stack.namespace': 'shop',
      });
    });
  });

  it('deploys nothing with the prefix of a stack without services', async () => {
    const input = { ...deploying('shop', declare('secrets', 'idle_later')), dryRun: true };
    expect(await pipeline('deployStack', input)).toMatchObject({ state: 'REFUSED' });
  });

  it('restores a service that it removed, but rolls none back into another stack', async () => {
    const inStack = (value: string) => ({ cluster, labels: [{ key: 'com.docker.stack.namespace', value }] });
    await admin('createService', { ...inStack('bank'), name: 'moved', image: 'bb:1', replicas: 0 });
    await admin('updateService', { ...inStack('shop'), service: 'moved' });
    const moved = { cluster, service: 'moved' };
    expect(await pipeline('rollbackService', moved)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN' },
    });
    const { id } = await pipeline('removeService', moved);
    expect(await pipeline('undoOperation', { id })).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await pipeline('removeService', moved)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('undoes and cancels no operation of others', async () => {
    for (const mutation of ['undoOperation', 'cancelOperation'])
      expect(await pipeline(mutation, { id: theirOperation })).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'NOT_FOUND' },
      });
  });

  it.each([
    ['secret', 'secrets: {key: {external: true, name: bank_key}}', ''],
    [
      'network',
      'secrets: {key: {file: key.txt}}\nnetworks: {n: {external: true, name: bank_default}}',
      ', networks: [n]',
    ],
    ['volume', 'secrets: {key: {file: key.txt}}\nvolumes: {vol: {name: bank_data}}', ', volumes: ["vol:/v"]'],
  ])('cannot use a %s of another stack in its own', async (what, top, own) => {
    expect(await pipeline('deployStack', deploying('shop', file(own, top)))).toMatchObject({
      state: 'REFUSED',
      failure: { message: expect.stringMatching(new RegExp(`stack.yml:\\d+: .*${what}.*bank_`)) },
    });
  });

  it('gets the same refusal and remedy for a foreign external secret as for a missing one', async () => {
    const getRefusal = async (name: string) => {
      const content = file('', `secrets: {key: {external: true, name: ${name}}}`);
      return (await pipeline('deployStack', deploying('shop', content))).failure?.message.replaceAll(
        name,
        'NAME',
      );
    };
    const refusal = await getRefusal('bank_key');
    expect(refusal).toMatch(/missing, or not allowed for this key; .*skep stack approve shop -c stack.yml$/);
    expect(await getRefusal('bank_other')).toBe(refusal);
  });

  it('does not count an id in a label as use of another stack’s secret', async () => {
    const { ID } = await engine.get('/secrets/bank_key');
    const labels = `, labels: {note: ${ID}}`;
    expect(await pipeline('deployStack', deploying('shop', file(labels)))).toMatchObject({
      state: 'SUCCEEDED',
    });
    const external = file(labels, 'secrets: {key: {external: true, name: bank_key}}');
    expect(await pipeline('deployStack', deploying('shop', external))).toMatchObject({ state: 'REFUSED' });
  });

  const declare = (kind: string, name: string): string =>
    kind === 'networks'
      ? file(', networks: [n]', `secrets: {key: {file: key.txt}}\nnetworks: {n: {name: ${name}}}`)
      : file('', `secrets: {key: {file: key.txt, name: ${name}}}`);

  it.each([
    ['secrets', 'bank_key'],
    ['networks', 'bank_default'],
  ])('declares no %s under the name or id of another stack’s', async (kind, name) => {
    const { ID, Id } = await engine.get(`/${kind}/${name}`);
    for (const taken of [ID ?? Id, name, name.toUpperCase()])
      expect(await pipeline('deployStack', deploying('shop', declare(kind, taken)))).toMatchObject({
        state: 'REFUSED',
        failure: { message: expect.stringContaining('a key for stacks cannot use') },
      });
  });

  it('attaches the object that a deployment created, even if its name is the id of another one', async () => {
    const { ID } = await engine.get('/secrets/bank_key');
    expect(await admin('deployStack', deploying('twin', declare('secrets', ID)))).toMatchObject({
      state: 'SUCCEEDED',
    });
    const { Secrets } = (await engine.get('/services/twin_web')).Spec.TaskTemplate.ContainerSpec;
    expect(Secrets).toMatchObject([{ SecretName: ID, SecretID: expect.not.stringContaining(ID) }]);
    await admin('removeStack', { cluster, stack: 'twin' });
  });

  it('keeps using a secret that an admin attached, but cannot take it over', async () => {
    const external = deploying('shop', file('', 'secrets: {key: {external: true, name: bank_key}}'));
    for (const perform of [admin, pipeline])
      expect(await perform('deployStack', external)).toMatchObject({ state: 'SUCCEEDED' });
    expect(await pipeline('deployStack', deploying('shop', declare('secrets', 'bank_key')))).toMatchObject({
      state: 'REFUSED',
    });
    expect((await engine.get('/secrets/bank_key')).Spec.Labels).toEqual({
      'com.docker.stack.namespace': 'bank',
    });
    expect(await pipeline('deployStack', deploying('shop'))).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('reads no name of another stack’s service in an error or a warning', async () => {
    const hostPort = '{target: 81, published: 8098, mode: host}';
    const top =
      'secrets: {key: {external: true, name: shop_key}}\nnetworks: {n: {external: true, name: shop_default}}';
    const vault = file(`, networks: [n], ports: ["8099:80", ${hostPort}]`, top);
    expect(await admin('deployStack', deploying('vault', vault))).toMatchObject({ state: 'SUCCEEDED' });
    const { ID } = await engine.get('/services/vault_web');
    const waiting = { ...deploying('shop', file(`, ports: [${hostPort}]`)), dryRun: true };
    await until(
      async () =>
        (await admin('deployStack', waiting)).warnings.some(({ message }: any) =>
          message.includes('vault_web'),
        ),
      'the host port is taken',
    );

    // The engine answers like this when the port was taken after Skep had checked it.
    const message = `port '8099' is already in use by service 'vault_web' (${ID}) as an ingress port`;
    at(system.machines.world?.engines() ?? [], 0).fault({
      match: 'POST /services/*/update',
      times: 1,
      kind: 'status',
      status: 400,
      message,
    });
    const operations = [
      await pipeline('deployStack', deploying('shop', file(', ports: ["8099:80"]'))),
      await pipeline('deployStack', waiting),
      await pipeline('updateService', { cluster, service: 'shop_web', user: 'other' }),
      await pipeline('removeSecret', { cluster, secret: 'shop_key' }),
      await pipeline('removeNetwork', { cluster, network: 'shop_default' }),
      await pipeline('rotateSecret', {
        cluster,
        secret: 'shop_key',
        value: 'x',
        services: ['shop_web'],
        dryRun: true,
      }),
    ];
    for (const operation of operations) {
      expect(JSON.stringify(operation)).toContain('another service');
      expect(JSON.stringify(operation)).not.toMatch(new RegExp(`vault|${ID}`));
    }
    await admin('removeStack', { cluster, stack: 'vault' });
  });

  it('creates nothing with the prefix of another stack', async () => {
    for (const kind of ['secrets', 'networks'])
      expect(await pipeline('deployStack', deploying('shop', declare(kind, 'bank_later')))).toMatchObject({
        state: 'REFUSED',
      });
  });

  it.each([
    ['{{.Service.Name}}-{{.Task.Slot}}', 'SUCCEEDED'],
    ['shop_data{{.Task.Slot}}', 'SUCCEEDED'],
    ['{{.Node.Hostname}}_data', 'REFUSED'],
    ['shop_{{index .Service.Labels "x"}}', 'REFUSED'],
  ])('deploys the volume name %s: %s', async (name, state) => {
    const content = file(
      ', volumes: ["vol:/v"]',
      `secrets: {key: {file: key.txt}}\nvolumes: {vol: {name: '${name}'}}`,
    );
    expect(await pipeline('deployStack', { ...deploying('shop', content), dryRun: true })).toMatchObject({
      state,
    });
  });

  it('warns without secret:write that a secret keeps its value, and plans no new one', async () => {
    const { payload } = await admin('createApiKey', { name: 'weak', role: 'OPERATOR', stacks: ['shop'] });
    const changed = { ...deploying('shop'), attachments: [{ path: 'key.txt', content: 'changed' }] };
    expect(await createPerform(system.server.url, payload.key)('deployStack', changed)).toMatchObject({
      state: 'SUCCEEDED',
      warnings: [{ message: expect.stringMatching(/shop_key keeps its current value.*secret:write/) }],
    });
    const { planStack } = await system.as(payload.key)(
      'query($input: PlanStackInput!) { planStack(input: $input) { steps { problems } } }',
      { input: deploying('shop', declare('secrets', 'shop_new')) },
    );
    expect(planStack.steps.flatMap(({ problems }: any) => problems)).toEqual([
      'secret shop_new requires the permission secret:write',
    ]);
  });

  it('moves no service into another stack', async () => {
    const labels = [{ key: 'com.docker.stack.namespace', value: 'bank' }];
    const Labels = { 'com.docker.stack.namespace': 'bank' };
    const Secrets = [{ SecretName: 'bank_key' }];
    const harmless = { spec: { TaskTemplate: { ContainerSpec: { Hostname: 'x' } } } };
    expect(await pipeline('updateService', { cluster, service: 'shop_web', ...harmless })).toMatchObject({
      state: 'SUCCEEDED',
    });
    for (const spec of [{ Labels }, { Labels: {} }, { TaskTemplate: { ContainerSpec: { Secrets } } }])
      expect(await pipeline('updateService', { cluster, service: 'shop_web', spec })).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'FORBIDDEN' },
      });
    for (const change of [{ labels }, { secrets: [{ ref: 'bank_key' }] }])
      expect(await pipeline('updateService', { cluster, service: 'shop_web', ...change })).toMatchObject({
        state: 'REFUSED',
        failure: { code: 'FORBIDDEN' },
      });
    expect(await pipeline('createService', { cluster, name: 'x', image: 'x', labels })).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'FORBIDDEN' },
    });
  });

  it('ends with its key', async () => {
    const { apiKeys } = await system.graphql('{ apiKeys { id name stacks } }');
    const own = apiKeys.find(({ name }: any) => name === 'pipeline');
    expect(own.stacks).toEqual(['shop']);
    await admin('revokeApiKey', { id: own.id });
    await until(
      async () => (await overHttp(system.server, key, '{ viewer { id } }')).code === 'UNAUTHENTICATED',
      'the end',
    );
  });
});
