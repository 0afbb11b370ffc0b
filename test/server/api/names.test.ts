// Names work wherever ids do, and filters say so when a name is unknown or ambiguous.
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import '../../../server/api/schema.ts';
import { listActionNames } from '../../../server/audit/schema/actions.ts';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { connect, subscribe } from '../../support/ws-subscriber.ts';

describe(`names in place of ids (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let worker: string;
  let spare: string;

  const countNodes = async (clusters: string[]) =>
    (
      await system.graphql(
        'query($clusters: [ID!]) { nodes(filter: { clusters: $clusters }) { totalCount } }',
        { clusters },
      )
    ).nodes.totalCount;
  const listActions = async (filter: Record<string, unknown>, graphql = system.graphql) =>
    (await readAudit(graphql, { ...filter, phase: ['OUTCOME'] })).map(({ action }) => action);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    cluster = await system.formSwarm();
    perform = createPerform(system.server.url, system.server.adminKey);
    worker = at(system.members, 1).host.hostname;
    spare = at(system.members, 1).hostId;
  });
  afterAll(() => system?.stop());

  it('finds a cluster by its name in any case, and by default if it is the only one', async () => {
    expect([await countNodes(['test']), await countNodes(['TEST']), await countNodes([cluster])]).toEqual([
      2, 2, 2,
    ]);
    expect(
      await system.graphql(
        '{ cluster(id: "test") { id } services { totalCount } stacks(cluster: "test") { name } }',
      ),
    ).toEqual({ cluster: { id: cluster }, services: { totalCount: 0 }, stacks: [] });
    for (const input of [{ name: 'one' }, { name: 'two', cluster: 'test' }])
      expect(await perform('createNetwork', input)).toMatchObject({
        state: 'SUCCEEDED',
        clusterId: { id: cluster },
      });
    expect(await perform.error('dissolveCluster', { confirm: 'test' })).toMatchObject({
      code: 'BAD_USER_INPUT',
    });
  });

  it('reports an unknown name, and keeps the responses that released programs rely on', async () => {
    await expect(countNodes(['tset1'])).rejects.toThrow('NOT_FOUND');
    await expect(system.graphql('{ services(cluster: "prod") { totalCount } }')).rejects.toThrow(
      'no cluster prod',
    );
    await expect(listActions({ target: 'nosuch' })).rejects.toThrow('no target named nosuch');
    await expect(listActions({ actor: 'nosuch' })).rejects.toThrow('no actor named nosuch');
    await expect(listActions({ action: 'drain' })).rejects.toThrow('there is no action drain');
    const unknownId = 'z'.repeat(25);
    expect(await countNodes([unknownId])).toBe(0);
    expect(await listActions({ target: unknownId })).toEqual([]);
    const { createApiKey: unused } = await system.graphql(
      'mutation { createApiKey(input: { name: "unused", role: VIEWER }) { apiKey { id } } }',
    );
    expect(await listActions({ actor: unused.apiKey.id })).toEqual([]);
    expect(await system.graphql('{ cluster(id: "prod") { id } }')).toEqual({ cluster: null });
    expect(await perform('createNetwork', { cluster: 'prod', name: 'n' })).toMatchObject({
      state: 'REFUSED',
    });
  });

  it('filters nodeChanged by what changed, together with a cluster by name or id', async () => {
    const { eventCursor: after } = await system.graphql('{ eventCursor }');
    await perform('updateNodeLabels', { nodes: [worker], set: [{ key: 'a', value: 'b' }] });
    await perform('setNodeAvailability', { nodes: [worker], availability: 'PAUSE' });
    await at(system.members, 1).host.kill9();
    const socket = connect(system.server.url.replace('http', 'ws'), system.server.adminKey);
    const query = `subscription($after: String, $cluster: ID!, $fields: [NodeField!]) {
      nodeChanged(after: $after, fields: $fields, filter: { clusters: [$cluster] }) { changes { path new } }
    }`;
    for (const reference of ['test', cluster])
      for (const [fields, change] of [
        [['STATUS'], { path: 'status.state', new: 'DOWN' }],
        [['ROLE', 'AVAILABILITY'], { path: 'availability', new: 'PAUSE' }],
      ] as const) {
        const events = subscribe(socket, query, { after, cluster: reference, fields });
        expect((await events.next(() => true, 'the first event', 60_000)).changes).toContainEqual(change);
      }
    const unknown = subscribe(socket, query, { cluster: 'prod' });
    expect(await until(() => unknown.errors[0], 'the error')).toMatchObject({
      extensions: { code: 'NOT_FOUND' },
    });
    await socket.dispose();
    await at(system.members, 1).host.start();
    await until(
      async () =>
        (await system.graphql(`{ node(ref: "${worker}") { status { state } } }`)).node.status.state ===
        'READY',
      'the node is back',
      60_000,
    );
  });

  it('filters the audit log and operations by the names of a machine and an actor, and by several actions', async () => {
    const { payload } = await perform('createApiKey', { name: 'Alice', role: 'OPERATOR' });
    expect(await listActions({ actor: 'alice' })).toEqual([]);
    const socket = connect(system.server.url.replace('http', 'ws'), system.server.adminKey);
    const { eventCursor } = await system.graphql('{ eventCursor }');
    const records = subscribe(
      socket,
      `subscription { auditRecorded(after: "${eventCursor}", filter: { target: "${worker}", actor: "alice", actions: [drainNodes] }) { record { action } } }`,
    );
    await createPerform(system.server.url, payload.key)('drainNodes', { nodes: [worker] });
    expect(await records.next(() => true, 'a record')).toEqual({ record: { action: 'drainNodes' } });
    await socket.dispose();
    expect(await listActions({ target: worker.toUpperCase(), cluster: 'test' })).toEqual(
      expect.arrayContaining(['joinHosts', 'updateNodeLabels', 'drainNodes']),
    );
    const actions = ['drainNodes', 'setNodeAvailability'];
    for (const filter of [{ actions }, { actions, target: worker }])
      expect(await listActions(filter)).toEqual(['setNodeAvailability', 'drainNodes']);
    const { operations } = await system.graphql(
      '{ operations(filter: { actor: "alice", cluster: "test", actions: [drainNodes, joinHosts] }) { edges { node { action } } } }',
    );
    expect(operations.edges).toEqual([{ node: { action: 'drainNodes' } }]);
  });

  it('finds a removed node, and the records of both nodes once its host has joined a cluster again', async () => {
    const { node: removed } = await system.graphql(`{ node(ref: "${worker}") { id } }`);
    expect(await perform('decommissionNodes', { nodes: [worker] })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await listActions({ target: worker })).toContain('drainNodes');
    const advertiseAddr = at(system.members, 1).host.address;
    const second = await perform('initCluster', { host: worker, name: 'other', advertiseAddr });
    expect(second).toMatchObject({ state: 'SUCCEEDED' });
    for (const filter of [{ target: worker }, { machine: removed.id }])
      expect(await listActions(filter)).toEqual(expect.arrayContaining(['drainNodes', 'initCluster']));
    expect(await listActions({ target: removed.id })).not.toContain('initCluster');
    expect(await listActions({ target: worker, cluster: 'test' })).toContain('drainNodes');
  });

  it('finds a node by its name in any cluster, but changes it only with its cluster', async () => {
    expect(await system.graphql(`{ node(ref: "${worker}") { cluster { name } } }`)).toEqual({
      node: { cluster: { name: 'other' } },
    });
    expect(await perform('drainNodes', { nodes: [worker] })).toMatchObject({ state: 'REFUSED' });
  });

  it('needs the cluster once there are two, unless the key sees only one', async () => {
    await expect(system.graphql('{ stacks { name } }')).rejects.toThrow(/cluster is required.*other \(/);
    const { payload } = await perform('createApiKey', { name: 'bob', role: 'VIEWER', clusters: ['other'] });
    const scoped = system.as(payload.key);
    expect(await scoped('{ stacks { name } }')).toEqual({ stacks: [] });
    await expect(scoped('{ stacks(cluster: "test") { name } }')).rejects.toThrow('no cluster test');
    await expect(listActions({ actor: 'alice' }, scoped)).rejects.toThrow('no actor named alice');
  });

  it('returns the same operation for a retry whose name no longer exists', async () => {
    const input = { id: worker, name: 'renamed', idempotencyKey: 'once' };
    const first = await perform('renameHost', input);
    expect(first).toMatchObject({ state: 'SUCCEEDED', targets: [{ id: spare }] });
    expect((await perform('renameHost', input)).id).toBe(first.id);
  });

  it('lists every action that the server records in AuditAction', () => {
    const folder = new URL('../../../server/', import.meta.url);
    const recorded = readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .flatMap((path) => [
        ...readFileSync(new URL(path, folder), 'utf8').matchAll(/\baction: '(?!action')([a-z]\w+)'/g),
      ])
      .map(([, action]) => action);
    expect(recorded.length).toBeGreaterThan(15);
    expect(recorded.filter((action = '') => !listActionNames().includes(action))).toEqual([]);
  });
});
