// Callers that share a node end only their own drain, and change the node only if it is as they expect.

import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { at } from '../../../support/at.ts';
import { queryDatabase } from '../../../support/database.ts';
import { changeNode, readNode } from '../../../support/docker.ts';
import { type EngineInterceptor, startEngineInterceptor } from '../../../support/engine-interceptor.ts';
import { type Caller, type SharedNodes, startSharedNodes } from '../../../support/shared-nodes.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { until } from '../../../support/until.ts';

let lab: SharedNodes;
let node: string;
let name: string;
const interceptors = new Map<LabHost, EngineInterceptor>();

const manager = () => at(lab.system.members, 0).host;
const readSpec = async () => (await readNode(manager(), node)).Spec;
const readAvailability = async () => (await readSpec()).Availability;
const drain = (caller: Caller, input = {}) => caller.perform('drainNodes', { nodes: [node], ...input });
const set = (caller: Caller, availability: string, input = {}) =>
  caller.perform('setNodeAvailability', { nodes: [node], availability, ...input });
const withdraw = (caller: Caller, input = {}) => set(caller, 'ACTIVE', { withdraw: true, ...input });
const label = (caller: Caller, input: object) =>
  caller.perform('updateNodeLabels', { nodes: [node], ...input });
const labelWithDocker = (Labels: Record<string, string>) => changeNode(manager(), node, () => ({ Labels }));
const waitForRequests = (...expected: string[]) =>
  until(
    async () => expect(await lab.listRequests(node)).toEqual(expected) ?? true,
    'the requests are listed',
  );
const readOperation = async (id: string) =>
  (await lab.system.graphql(`{ operation(id: "${id}") { summary unchanged } }`)).operation;
/** Makes a change with docker after Skep's last read, just before the engine gets its write. */
const beforeWrite = (change: () => Promise<unknown>) =>
  interceptors.get(manager())?.before(/POST .*\/nodes\/.*\/update/, change);
const startMaintenance = async (): Promise<string> => {
  const id = await lab.start('rollMaintenance', { nodes: [node], reason: 'kernel' });
  await until(
    async () =>
      (await lab.system.graphql(`{ operation(id: "${id}") { maintenance { nodes { phase } } } }`)).operation
        .maintenance?.nodes[0].phase === 'GO_AHEAD',
    'the node waits for its go-ahead',
  );
  return id;
};
const endMaintenance = async (id: string) => {
  await lab.system.graphql(`mutation { proceedMaintenance(input: { operation: "${id}" }) { state } }`);
  return lab.finish(id);
};

beforeAll(async () => {
  lab = await startSharedNodes({
    resolveAgentUrl: async (url, host) => {
      interceptors.set(host, await startEngineInterceptor(host));
      return url;
    },
    agentEnv: (host) => ({ SKEP_AGENT_DOCKER_SOCKET: interceptors.get(host)?.path }),
  });
  node = at(lab.ids, 1);
  name = at(lab.system.members, 1).host.hostname;
});
beforeEach(async () => {
  await changeNode(manager(), node, () => ({ Availability: 'active', Labels: {} }));
  await until(async () => (await withdraw(lab.alice)).state === 'SUCCEEDED', 'Skep has read the node');
});
afterAll(async () => {
  await lab?.system.stop();
  for (const interceptor of interceptors.values()) interceptor.close();
});

describe('requests', () => {
  it('keeps the strictest request until the last is withdrawn, also over a restart', async () => {
    await set(lab.carol, 'PAUSE');
    await drain(lab.alice, { reason: 'bad RAM' });
    await drain(lab.bob, { reason: 'patch' });
    await lab.restartServer();
    expect(await lab.listRequests(node)).toEqual(['carol PAUSE', 'alice DRAIN bad RAM', 'bob DRAIN patch']);
    const kept = await withdraw(lab.bob);
    expect(kept.warnings).toMatchObject([
      { code: 'OTHER_REQUESTS_REMAIN', message: expect.stringContaining('drained by alice (bad RAM)') },
    ]);
    expect(await readOperation(kept.id)).toEqual({
      summary: `withdrew a drain or pause of ${name}`,
      unchanged: false,
    });
    expect(await readOperation((await withdraw(lab.bob)).id)).toMatchObject({ unchanged: true });
    expect(await readAvailability()).toBe('drain');
    await withdraw(lab.alice);
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual(['pause', ['carol PAUSE']]);
    const last = await withdraw(lab.carol);
    expect((await readOperation(last.id)).summary).toBe(`withdrew a drain or pause of ${name} (activated)`);
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual(['active', []]);
  });

  it('warns of an activation, an undo and a fleet document that end another request', async () => {
    const { id } = await drain(lab.bob);
    expect((await set(lab.bob, 'ACTIVE', { dryRun: true })).warnings).toEqual([]);
    await drain(lab.alice, { reason: 'bad RAM' });
    const warnings = [{ code: 'ENDS_OTHER_REQUEST', message: expect.stringContaining('alice (bad RAM)') }];
    const nodes = lab.system.members.map(({ host }, index) => ({
      host: host.hostname,
      role: index === 0 ? 'manager' : 'worker',
    }));
    const document = JSON.stringify({ skepFleet: 1, cluster: 'test', nodes });
    for (const [mutation, input] of [
      ['undoOperation', { id }],
      ['applyFleet', { document }],
    ] as const)
      expect(
        (await lab.bob.perform(mutation, { ...input, cluster: undefined, dryRun: true })).warnings,
      ).toMatchObject(warnings);
    expect(await set(lab.bob, 'ACTIVE')).toMatchObject({ state: 'SUCCEEDED', warnings });
    expect(await lab.listRequests(node)).toEqual([]);
  });

  it('undoes a drain without leaving a request, and says that an activation’s undo restores none', async () => {
    const undo = (caller: Caller, id: string) => caller.perform('undoOperation', { id, cluster: undefined });
    await set(lab.alice, 'PAUSE');
    expect((await undo(lab.bob, (await drain(lab.bob)).id)).state).toBe('SUCCEEDED');
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual(['pause', ['alice PAUSE']]);
    expect((await undo(lab.bob, (await set(lab.bob, 'ACTIVE')).id)).payload.notRestored).toEqual([
      expect.stringContaining('the requests of other callers'),
    ]);
  });

  it('keeps a drain that arrives while an undo waits for a maintenance', async () => {
    const { id } = await drain(lab.bob);
    const maintenance = await startMaintenance();
    const undo = await lab.bob.perform('undoOperation', { id, cluster: undefined, waitSeconds: 0 });
    await until(
      async () =>
        (await lab.system.graphql(`{ operation(id: "${undo.id}") { children { id } } }`)).operation.children
          .length > 0,
      'the undo waits',
    );
    expect((await drain(lab.carol)).state).toBe('SUCCEEDED');
    await endMaintenance(maintenance);
    expect((await lab.finish(undo.id)).state).toBe('SUCCEEDED');
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual(['drain', ['carol DRAIN']]);
  });

  it('counts a drain by docker, and lets an activation by docker end all, also during a gap', async () => {
    await set(lab.alice, 'PAUSE');
    await lab.restartServer(async () => {
      await lab.setAvailability(1, 'active');
      await lab.setAvailability(1, 'drain');
    });
    await waitForRequests('outside Skep DRAIN');
    await drain(lab.bob);
    await withdraw(lab.bob);
    expect(await readAvailability()).toBe('drain');
  });

  it('does not overwrite a drain by docker in the moment of a withdrawal', async () => {
    await set(lab.alice, 'PAUSE');
    beforeWrite(() => lab.setAvailability(1, 'drain'));
    expect(await withdraw(lab.alice)).toMatchObject({ state: 'SUCCEEDED' });
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual([
      'drain',
      ['outside Skep DRAIN'],
    ]);
  });

  it('keeps a drain that an earlier version stored', async () => {
    await drain(lab.alice, { reason: 'bad RAM' });
    await lab.restartServer(async () => {
      const { dir } = lab.system;
      const [row] = await queryDatabase(dir, 'SELECT "observationJson" FROM "Node" WHERE "id" = ?', node);
      const { requests: _, ...released } = JSON.parse(row?.observationJson);
      await queryDatabase(
        dir,
        'UPDATE "Node" SET "observationJson" = ? WHERE "id" = ?',
        JSON.stringify(released),
        node,
      );
    });
    await drain(lab.bob);
    await withdraw(lab.bob);
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual([
      'drain',
      ['alice DRAIN bad RAM'],
    ]);
  });

  it.each(['proceeds', 'is cancelled'])('keeps a drain made during a maintenance that %s', async (ending) => {
    const id = await startMaintenance();
    expect(await drain(lab.alice, { reason: 'bad RAM', waitSeconds: 10 })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await set(lab.bob, 'DRAIN');
    expect(await withdraw(lab.bob)).toMatchObject({ state: 'SUCCEEDED' });
    // The maintenance's own key cannot end its drain either.
    await lab.perform('setNodeAvailability', { nodes: [node], availability: 'ACTIVE', withdraw: true });
    expect(await lab.listRequests(node)).toHaveLength(2);
    if (ending !== 'proceeds') await lab.cancel(id);
    expect(await (ending === 'proceeds' ? endMaintenance(id) : lab.finish(id))).toMatchObject({
      state: ending === 'proceeds' ? 'SUCCEEDED' : 'CANCELLED',
      warnings: [{ code: 'CHANGED_SINCE', message: expect.stringContaining('alice (bad RAM)') }],
    });
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual([
      'drain',
      ['alice DRAIN bad RAM'],
    ]);
    await withdraw(lab.alice);
    expect(await readAvailability()).toBe('active');
  });

  it('leaves no request of a maintenance on a node that was drained before', async () => {
    await drain(lab.alice);
    await endMaintenance(await startMaintenance());
    expect([await readAvailability(), await lab.listRequests(node)]).toEqual(['drain', ['alice DRAIN']]);
  });

  it('lists and withdraws requests with skep', async () => {
    const skep = createAdminCli(lab.system);
    await drain(lab.alice, { reason: 'bad RAM' });
    await skep(`drain ${name} --if-availability Drain`);
    expect((await skep(`node inspect --pretty ${name}`)).out).toMatch(
      /Availability Requests:\n - Drained by alice at .*: bad RAM\n - Drained by /,
    );
    expect(await skep(`node activate --withdraw ${name}`)).toMatchObject({
      code: 0,
      err: expect.stringContaining('stays drained'),
    });
    expect(await skep(`node label ${name} a=1 --if-label b`)).toMatchObject({
      code: 3,
      err: expect.stringContaining('PRECONDITION_FAILED'),
    });
  });
});

describe('expected values', () => {
  const refusal = { state: 'REFUSED', failure: { code: 'PRECONDITION_FAILED', retryable: false } };

  it.each([
    [
      'setNodeAvailability',
      { availability: 'PAUSE' },
      { availability: 'DRAIN' },
      'availability active instead of drain',
    ],
    ['drainNodes', {}, { labels: [{ key: 'zone', value: null }] }, 'label zone=a instead of none'],
    ['promoteNodes', {}, { labels: [{ key: 'zone', value: 'b' }] }, 'label zone=a instead of zone=b'],
    ['demoteNodes', {}, { role: 'MANAGER' }, 'role worker instead of manager'],
    [
      'updateNodeLabels',
      { remove: ['zone'] },
      { labels: [{ key: 'toString', value: '' }] },
      'no label toString',
    ],
  ])('%s refuses a node that differs', async (mutation, input, expected, text) => {
    await labelWithDocker({ zone: 'a' });
    const result = await lab.alice.perform(mutation, {
      nodes: [node],
      ...input,
      expected: { ...expected, node: name },
    });
    expect(result).toMatchObject(refusal);
    expect(result.failure.message).toContain(text);
  });

  it('fails if docker changes the value just before the write, and only then', async () => {
    const input = { set: [{ key: 'owner', value: 'alice' }], expected: { labels: [{ key: 'owner' }] } };
    beforeWrite(() => labelWithDocker({ owner: 'docker' }));
    expect(await label(lab.alice, input)).toMatchObject({ ...refusal, state: 'FAILED' });
    expect((await readSpec()).Labels).toEqual({ owner: 'docker' });
    await labelWithDocker({});
    beforeWrite(() => labelWithDocker({ other: '1' }));
    const { id } = await label(lab.alice, input);
    expect((await readSpec()).Labels).toEqual({ owner: 'alice', other: '1' });
    expect((await readOperation(id)).summary).toBe(`added the label owner=alice to ${name}`);
  });

  it('records only its own label if docker sets another at the same time', async () => {
    beforeWrite(() => labelWithDocker({ other: '1' }));
    const { id } = await label(lab.alice, { set: [{ key: 'a', value: '1' }] });
    expect((await readOperation(id)).summary).toBe(`added the label a=1 to ${name}`);
  });

  it('does not fail on its own write when it is graceful, replayed or resumed', async () => {
    const input = { graceful: true, expected: { availability: 'ACTIVE' }, idempotencyKey: 'once' };
    const { id, state } = await drain(lab.alice, input);
    expect([state, await drain(lab.alice, input)]).toMatchObject(['SUCCEEDED', { id, state }]);
    const stopped = new Promise<void>((resolve) => beforeWrite(() => lab.system.server.stop().then(resolve)));
    const pause = await lab.start('setNodeAvailability', {
      nodes: [node],
      availability: 'PAUSE',
      expected: { availability: 'DRAIN' },
    });
    await stopped;
    await until(async () => (await readAvailability()) === 'pause', 'the engine has the write');
    await lab.system.server.start();
    expect(await lab.finish(pause)).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('promotes a node that is as expected', async () => {
    const input = { nodes: [lab.ids[2]], expected: { role: 'WORKER' } };
    expect(await lab.alice.perform('promoteNodes', input)).toMatchObject({ state: 'SUCCEEDED' });
  });
});

it('replaces only the labels with a prefix, and names them in a dry run', async () => {
  await labelWithDocker({ 'a.old': '1', 'a.keep': '1', 'b.x': '1' });
  const input = { replace: true, prefix: 'a.', set: [{ key: 'a.keep', value: '2' }] };
  expect((await label(lab.alice, { ...input, dryRun: true })).warnings).toMatchObject([
    { code: 'LABELS_REMOVED', message: `${name} would lose the label a.old=1` },
  ]);
  await label(lab.alice, input);
  expect((await readSpec()).Labels).toEqual({ 'a.keep': '2', 'b.x': '1' });
  await expect(label(lab.alice, { ...input, set: [{ key: 'b.x' }] })).rejects.toThrow(
    'start with the prefix',
  );
});

it('restores the requests of a removed node when its host joins again', async () => {
  const hosts = [{ host: name }];
  await drain(lab.alice, { reason: 'bad RAM' });
  await lab.bob.perform('decommissionNodes', { nodes: [node] });
  await lab.restartServer();
  const { warnings } = await lab.bob.perform('joinHosts', { hosts, dryRun: true });
  expect(warnings.map(({ code }: any) => code)).toContain('ENDS_OTHER_REQUEST');
  expect(await lab.bob.perform('joinHosts', { hosts, restore: true })).toMatchObject({ state: 'SUCCEEDED' });
  await withdraw(lab.bob, { nodes: [name] });
  expect(await lab.listRequests(name)).toEqual(['alice DRAIN bad RAM']);
  await withdraw(lab.alice, { nodes: [name] });
  expect(await lab.listRequests(name)).toEqual([]);
});
