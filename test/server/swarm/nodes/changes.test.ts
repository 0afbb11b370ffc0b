// A node tells who changed its availability, role and labels, however the change was made.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const changeFields = 'field path old new at action reason actor { kind name } operation { id state }';

describe(`who changed a node (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let node: string;

  const readNode = async (fields: string) =>
    (await system.graphql(`query($node: NodeRef!) { node(ref: $node) { ${fields} } }`, { node })).node;
  const readLast = (field = 'lastAvailabilityChange') =>
    readNode(`last: ${field} { ${changeFields} }`).then(({ last }) => last);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    cluster = await system.formSwarm();
    node = at(system.members, 1).host.hostname;
    const admin = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await admin('createApiKey', { name: 'alice', role: 'ADMIN' });
    perform = createPerform(system.server.url, payload.key);
  });
  afterAll(() => system?.stop());

  it('is null for a node that is as it joined', async () => {
    expect([await readLast(), await readLast('lastRoleChange')]).toEqual([null, null]);
  });

  it('names the actor and reason of a drain, which a repetition does not replace', async () => {
    const drain = await perform('drainNodes', { nodes: [node], reason: 'new disk' });
    await perform('setNodeAvailability', { nodes: [node], availability: 'DRAIN', reason: 'again' });
    const last = await readLast();
    expect(last).toMatchObject({
      field: 'AVAILABILITY',
      path: 'availability',
      new: 'DRAIN',
      action: 'drainNodes',
      reason: 'new disk',
      actor: { kind: 'API_KEY', name: 'alice' },
      operation: { id: drain.id },
    });
    expect(last.at >= drain.startedAt && last.at <= drain.endedAt).toBe(true);
    const { out } = await createAdminCli(system)(`node inspect ${node} --pretty`);
    expect(out).toMatch(/\nLast Changes:\n - Drained by alice at [^\n]* utc: new disk\n/);
  });

  it('names a change with docker, and keeps the earlier answer on the node of an earlier event', async () => {
    const { id } = await readNode('id');
    const engine = createEngineApi(at(system.members, 0).host);
    const { Spec, Version } = await engine.get(`/nodes/${id}`);
    await engine.post(`/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Availability: 'active' });
    await until(async () => (await readNode('availability')).availability === 'ACTIVE', 'the node is active');
    expect(await readLast()).toMatchObject({
      old: 'DRAIN',
      new: 'ACTIVE',
      actor: { kind: 'EXTERNAL' },
      action: null,
      operation: null,
    });
    const { events } = await readNode('events { node { availability lastAvailabilityChange { reason } } }');
    expect(events.find((event: any) => event.node.availability === 'DRAIN').node).toMatchObject({
      lastAvailabilityChange: { reason: 'new disk' },
    });
  });

  it('names a maintenance while it is still running', async () => {
    const input = { cluster, nodes: [node], reason: 'kernel', proceed: 'GO_AHEAD' };
    const { id } = await startOperation(system.graphql, 'rollMaintenance', input);
    await until(async () => (await readNode('availability')).availability === 'DRAIN', 'the node is drained');
    expect(await readLast()).toMatchObject({
      action: 'rollMaintenance',
      reason: 'kernel',
      operation: { id, state: 'RUNNING' },
    });
    await perform('cancelOperation', { id });
    await waitForOperation(system.graphql, id);
    expect(await readLast()).toMatchObject({ new: 'ACTIVE', action: 'rollMaintenance' });
  });

  it('names a fleet document and its undo', async () => {
    const document = `skepFleet: 1\ncluster: test\nnodes:\n  - { host: ${at(system.members, 0).host.hostname}, role: manager }\n  - host: ${node}\n    role: worker\n    availability: pause\n`;
    const applied = await perform('applyFleet', { document, reason: 'from git' });
    expect(applied).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readLast()).toMatchObject({ new: 'PAUSE', reason: `fleet ${applied.id}: from git` });
    const undone = await perform('undoOperation', { id: applied.id });
    expect(await readLast()).toMatchObject({
      new: 'ACTIVE',
      reason: `undo ${undone.id}`,
      actor: { name: 'alice' },
    });
  });

  it('lists each change once, filtered and in pages', async () => {
    const override = ['NO_FAULT_TOLERANCE'];
    expect(await perform('promoteNodes', { nodes: [node], reason: 'second', override })).toMatchObject({
      state: 'SUCCEEDED',
    });
    await perform('updateNodeLabels', { nodes: [node], set: [{ key: 'a.b', value: 'c' }] });
    expect(await readLast('lastRoleChange')).toMatchObject({ new: 'MANAGER', reason: 'second' });
    const list = async (args: string) => {
      const { changes } = await readNode(
        `changes(${args}) { edges { node { path new } } pageInfo { endCursor hasNextPage } }`,
      );
      return {
        ...changes.pageInfo,
        values: changes.edges.map((edge: any) => `${edge.node.path}=${edge.node.new}`),
      };
    };
    const first = await list('first: 1, fields: [ROLE, LABELS]');
    expect(first).toMatchObject({ values: ['labels.a.b=c'], hasNextPage: true });
    expect(await list(`after: "${first.endCursor}", fields: [ROLE, LABELS]`)).toMatchObject({
      values: ['role=MANAGER'],
      hasNextPage: false,
    });
    expect((await list('first: 2, fields: AVAILABILITY')).values).toEqual([
      'availability=ACTIVE',
      'availability=PAUSE',
    ]);
  });
});
