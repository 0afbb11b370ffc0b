// Tests what scripts rely on: `requireSuccess`, retries, the replacement of labels, and warnings of other operations.
import { createClient } from 'graphql-sse';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { at } from '../../support/at.ts';
import { changeNode, listNodes } from '../../support/docker.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../support/drain-fixture.ts';
import { enginesLabel } from '../../support/engines.ts';
import { createPerform } from '../../support/perform.ts';
import { until } from '../../support/until.ts';

describe(`scripts, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  beforeAll(async () => {
    lab = await startDrainFixture();
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  const send = async (mutation: string, input: object, key = lab.system.server.adminKey) => {
    const type = `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input`;
    const { status, body } = await postGraphQL(
      lab.system.server.url,
      key,
      `mutation ($input: ${type}!) { result: ${mutation}(input: $input) { id state } }`,
      { input: { requireSuccess: true, ...input } },
    );
    return { status, ...(body.data?.result as object), ...body.errors?.[0]?.extensions } as Record<
      string,
      any
    >;
  };
  const startMaintenance = async (index: number): Promise<string> => {
    const id = await lab.start('rollMaintenance', { nodes: [lab.ids[index]] });
    await lab.waitForStep(id, 'go-ahead');
    return id;
  };
  const endMaintenance = async (id: string): Promise<void> => {
    await send('proceedMaintenance', { operation: id });
    await lab.finish(id);
  };
  const createKey = async (role: string) =>
    (
      await createPerform(lab.system.server.url, lab.system.server.adminKey)('createApiKey', {
        name: `${role}-${crypto.randomUUID()}`,
        grants: [{ role }],
      })
    ).payload;

  it('answers a refusal with 409, its code and its steps', async () => {
    const input = { nodes: lab.ids };
    expect(await send('drainNodes', input)).toMatchObject({
      status: 409,
      code: 'LAST_ACTIVE_NODE',
      state: 'REFUSED',
      retryable: false,
      operationId: expect.any(String),
      nextSteps: [{ command: 'skep node ls' }],
    });
    expect(await send('drainNodes', { ...input, dryRun: true })).toMatchObject({
      status: 409,
      operationId: null,
    });
    expect(await send('drainNodes', { ...input, requireSuccess: false })).toMatchObject({
      status: 200,
      state: 'REFUSED',
    });
    expect(await send('drainNodes', { nodes: [lab.ids[1]], dryRun: true })).toMatchObject({
      status: 200,
      state: 'SUCCEEDED',
    });
  });

  it('gives every other error an error status too', async () => {
    const { key } = await createKey('VIEWER');
    expect(await send('drainNodes', { nodes: [lab.ids[1]] }, key)).toMatchObject({
      status: 403,
      code: 'FORBIDDEN',
    });
    expect(await send('drainNodes', { nodes: [] })).toMatchObject({ status: 400, code: 'BAD_USER_INPUT' });
    expect(await send('drainNodes', { nodes: ['x'], cluster: 'none' })).toMatchObject({
      status: 409,
      code: 'NOT_FOUND',
    });
    const { url, adminKey } = lab.system.server;
    const post = async (input: string, rest = '{ stat } }') =>
      (await postGraphQL(url, adminKey, `mutation { drainNodes(input: { nodes: ["x"] ${input} }) ${rest}`))
        .status;
    expect([
      await post('requireSuccess: true'),
      await post('requireSuccess: true', '{'),
      await post(''),
    ]).toEqual([400, 400, 200]);
  });

  it('waits for the same operation again, and retries a refusal with its key', async () => {
    const maintenance = { nodes: [lab.ids[1]], idempotencyKey: 'roll' };
    const open = await send('rollMaintenance', { ...maintenance, waitSeconds: 0 });
    expect(open).toMatchObject({ status: 409, code: 'STILL_RUNNING', retryable: true });
    const id = open.operationId;
    await lab.waitForStep(id, 'go-ahead');

    const label = { nodes: [lab.ids[1]], set: [{ key: 'a' }] };
    const dryRun = await lab.perform('updateNodeLabels', { ...label, dryRun: true });
    expect(dryRun.warnings).toMatchObject([
      { code: 'WAITS_FOR_OPERATION', message: expect.stringContaining(id) },
    ]);
    const sendLabel = (waitSeconds: number) =>
      send('updateNodeLabels', { ...label, idempotencyKey: 'label', waitSeconds });
    const drain = () => send('drainNodes', { nodes: [lab.ids[2]], idempotencyKey: 'drain' });
    expect(await drain()).toMatchObject({ status: 409, code: 'CONCURRENT_DRAIN', retryable: true });
    const busy = await sendLabel(0.1);
    expect(busy).toMatchObject({ status: 409, code: 'BUSY', retryable: true });

    await endMaintenance(id);
    expect(await send('rollMaintenance', maintenance)).toMatchObject({ status: 200, id });
    const labelled = await sendLabel(45);
    expect(labelled).toMatchObject({ status: 200, state: 'SUCCEEDED' });
    expect((await sendLabel(45)).id).toBe(labelled.id);
    expect(await drain()).toMatchObject({ status: 200 });
  });

  it('starts nothing for a request for progress that crosses the refusal', async () => {
    const id = await startMaintenance(1);
    const input = { nodes: [lab.ids[2]], idempotencyKey: 'progress' };
    await lab.system.withFrozenClock(async () => {
      const { operationId } = await send('drainNodes', input);
      expect(await send('drainNodes', { ...input, waitSeconds: 0 })).toMatchObject({ operationId });
    });
    await endMaintenance(id);
  });

  it('does not call a repetition retryable that would start a second operation', async () => {
    const open = await send('rollMaintenance', { nodes: [lab.ids[1]], waitSeconds: 0 });
    expect(open).toMatchObject({ code: 'STILL_RUNNING', retryable: false });
    await lab.cancel(open.operationId);
    await lab.finish(open.operationId);
  });

  it('replaces labels, also those that docker has just set, and spares pins', async () => {
    const { host } = at(lab.system.members, 0);
    const read = async (index: number) =>
      (await listNodes(host)).find(({ ID }) => ID === lab.ids[index])?.Spec.Labels;
    await lab.create('db', [1], { container: localVolume });
    await until(
      async () => (await lab.perform('pinService', { service: 'db' })).state === 'SUCCEEDED',
      'db is pinned',
    );
    const pins = Object.fromEntries(
      Object.entries((await read(1)) ?? {}).filter(([key]) => key.startsWith('skep.pin.')),
    );
    expect(Object.keys(pins)).toHaveLength(1);
    await changeNode(host, at(lab.ids, 2), () => ({ Labels: { old: '1', disk: 'hdd' } }));

    const input = { nodes: lab.ids.slice(1), replace: true };
    await send('updateNodeLabels', { ...input, set: [{ key: 'disk', value: 'ssd' }] });
    expect([await read(1), await read(2)]).toEqual([{ ...pins, disk: 'ssd' }, { disk: 'ssd' }]);
    await send('updateNodeLabels', input);
    expect([await read(1), (await read(2)) ?? {}]).toEqual([pins, {}]);
    const again =
      'mutation ($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { state unchanged } }';
    expect((await lab.system.graphql(again, { input })).updateNodeLabels).toEqual({
      state: 'SUCCEEDED',
      unchanged: true,
    });
    expect(await send('updateNodeLabels', { ...input, remove: ['a'] })).toMatchObject({ status: 400 });
  });

  it('filters by health, and warns when a silent node is activated', async () => {
    const { host, agent } = at(lab.system.members, 2);
    const activate = async () =>
      (
        await lab.perform('setNodeAvailability', {
          nodes: [lab.ids[2]],
          availability: 'ACTIVE',
          dryRun: true,
        })
      ).warnings;
    const list = async (health: string): Promise<string[]> =>
      (
        await lab.system.graphql(`{ nodes(filter: { health: [${health}] }) { edges { node { id } } } }`)
      ).nodes.edges.map(({ node }: any) => node.id);
    await lab.perform('setNodeAvailability', { nodes: [lab.ids[2]], availability: 'DRAIN' });
    expect(await activate()).toEqual([]);
    await agent.stop();
    await host.powerOff();
    expect(await activate()).toMatchObject([{ code: 'NODE_NOT_RESPONDING', target: lab.ids[2] }]);
    await until(async () => (await list('DOWN')).join() === lab.ids[2], 'the node is down');
    expect((await list('HEALTHY')).sort()).toEqual(lab.ids.slice(0, 2).sort());
    await host.start();
    await agent.start();
    await until(async () => (await list('HEALTHY')).length === 3, 'the node is back');
  });

  it('lets a client of server-sent events reconnect after its grants have changed', async () => {
    const { key, apiKey } = await createKey('OPERATOR');
    let connections = 0;
    const client = createClient({
      url: lab.system.server.url,
      headers: { authorization: `Bearer ${key}` },
      retry: async () => undefined,
      on: { connected: () => void connections++ },
    });
    onTestFinished(() => client.dispose());
    const next = client
      .iterate({ query: 'subscription { nodeChanged(fields: [LABELS]) { changes { path } } }' })
      .next();
    await until(() => connections === 1, 'it is connected');
    await createPerform(lab.system.server.url, lab.system.server.adminKey)('updateApiKey', {
      id: apiKey.id,
      grants: [{ role: 'VIEWER' }],
    });
    await until(() => connections === 2, 'it has reconnected');
    await send('updateNodeLabels', { nodes: [lab.ids[1]], set: [{ key: 'later' }] });
    expect((await next).value).toEqual({ data: { nodeChanged: { changes: [{ path: 'labels.later' }] } } });
  });

  it('warns a drain of a deployment, and refuses it for now in a protected cluster', async () => {
    await lab.create('web', [1, 2], { update: { Delay: 3_600e9 } });
    const release = lab.system.machines.world?.hold('taskShutdown');
    const id = await lab.start('updateService', {
      service: 'web',
      setEnv: [{ name: 'A', value: '1' }],
      resolveImage: false,
      deadlineSeconds: 86_400,
    });
    await lab.waitForStep(id, 'converge');
    const drain = () => lab.perform('drainNodes', { nodes: [lab.ids[1]], dryRun: true });
    const warning = expect.objectContaining({ code: 'DEPLOYMENT_RUNNING' });
    expect(await drain()).toMatchObject({ state: 'SUCCEEDED', warnings: expect.arrayContaining([warning]) });
    await lab.perform('updateCluster', { protection: 'FULL' });
    expect((await drain()).failure).toMatchObject({ code: 'PROTECTED_SERVICE', retryable: true });
    await lab.cancel(id);
    await lab.finish(id);
    // Docker continues the update by itself.
    expect(await drain()).toMatchObject({ state: 'SUCCEEDED', warnings: expect.arrayContaining([warning]) });
    release?.();
  });

  it('refuses the maintenance of a paused node for which a service would wait', async () => {
    await lab.perform('updateCluster', { protection: 'FULL' });
    const roll = () => lab.perform('rollMaintenance', { nodes: [lab.ids[1]], graceful: true, dryRun: true });
    await lab.create('web', [1]);
    await lab.setAvailability(1, 'pause');
    expect(await roll()).toMatchObject({ state: 'SUCCEEDED' });
    await lab.setAvailability(1, 'active');
    await lab.create('store', [1], { placement: { Constraints: [`node.id==${lab.ids[1]}`] } });
    expect(await roll()).toMatchObject({ state: 'SUCCEEDED' });
    await lab.setAvailability(1, 'pause');
    expect((await roll()).failure).toMatchObject({
      code: 'PROTECTED_SERVICE',
      message: expect.stringMatching(/^tasks of store would stay down.*--availability active/),
    });
  });

  it('calls a stop retryable only if another node is away for now', async () => {
    await lab.perform('updateCluster', { protection: 'FULL' });
    await lab.create('app', [1], { placement: { Constraints: ['node.role==worker'] } });
    const drain = async () =>
      (await lab.perform('drainNodes', { nodes: [lab.ids[1]], dryRun: true })).failure;
    const id = await startMaintenance(2);
    expect(await drain()).toMatchObject({ retryable: true });
    await endMaintenance(id);
    await lab.setAvailability(2, 'drain');
    expect(await drain()).toMatchObject({ code: 'PROTECTED_SERVICE', retryable: false });
  });
});
