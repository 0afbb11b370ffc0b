// A node tells who changed its availability, role and labels, however the change was made.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postGraphQL } from '../../../../lab/client.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { readHistoryLines } from '../../../support/node-history.ts';
import { startOperation, waitForOperation } from '../../../support/operations.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { readSummaries } from '../../../support/summaries.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

const changeFields = 'field path old new at action reason actor { kind name } operation { id state }';
const entryFields =
  'id at kind nodeId hostId machineName labelKey old new availability labels { key value } forced actor { kind name } reason action operationId operation { id } parentOperationId summary';

describe(`who changed a node (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let performAsBob: Perform;
  let cluster: string;
  let node: string;

  const readNode = async (fields: string) =>
    (await system.graphql(`query($node: NodeRef!) { node(ref: $node) { ${fields} } }`, { node })).node;
  const readLast = (field = 'lastAvailabilityChange') =>
    readNode(`last: ${field} { ${changeFields} }`).then(({ last }) => last);
  const readHistory = async (filter: object, graphql = system.graphql): Promise<Record<string, any>[]> => {
    const { nodeHistory } = await graphql(
      `query($filter: NodeHistoryFilter) { nodeHistory(first: 100, filter: $filter) { edges { node { ${entryFields} } } } }`,
      { filter },
    );
    return nodeHistory.edges.map((edge: any) => edge.node);
  };
  /** Returns the oldest first. */
  const readLines = async (filter: object): Promise<string[]> =>
    (await readHistoryLines(system.graphql, filter)).map((line) =>
      line.replaceAll(node, 'n2').replaceAll(at(system.members, 0).host.hostname, 'n1'),
    );
  const waitForEntry = (kind: string, count: number) =>
    until(
      async () => (await readHistory({ machines: [node], kinds: [kind] })).length === count,
      `${kind} is listed`,
    );

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    cluster = await system.formSwarm();
    node = at(system.members, 1).host.hostname;
    const admin = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await admin('createApiKey', { name: 'alice', role: 'ADMIN' });
    perform = createPerform(system.server.url, payload.key);
    const bob = await admin('createApiKey', { name: 'bob', role: 'ADMIN' });
    performAsBob = createPerform(system.server.url, bob.payload.key);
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

  it('names a maintenance while it is still running, and then who cancelled it', async () => {
    const input = { cluster, nodes: [node], reason: 'kernel', proceed: 'GO_AHEAD' };
    const { id } = await startOperation(system.graphql, 'rollMaintenance', input);
    await until(async () => (await readNode('availability')).availability === 'DRAIN', 'the node is drained');
    expect(await readLast()).toMatchObject({
      action: 'rollMaintenance',
      reason: 'kernel',
      operation: { id, state: 'RUNNING' },
    });
    expect((await readLines({ machines: [node] })).at(-1)).toBe(
      'first admin drained n2 during a maintenance: kernel',
    );
    const cancel = await performAsBob('cancelOperation', { id, reason: 'not today' });
    expect(cancel.targets).toMatchObject([{ id }, { kind: 'NODE', name: node, state: 'SUCCEEDED' }]);
    await waitForOperation(system.graphql, id);
    const cause = { actor: { name: 'bob' }, operation: { id: cancel.id } };
    expect(await readLast()).toMatchObject({
      ...cause,
      new: 'ACTIVE',
      action: 'cancelOperation',
      reason: 'not today',
    });
    const { events } = await readNode('events { changes { path } actor { name } operation { id } }');
    expect(events.find(({ changes }: any) => changes[0]?.path === 'availability')).toMatchObject(cause);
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

  it('follows a machine through its leaves, removals and joins, also with docker', async () => {
    const [manager, member] = [at(system.members, 0), at(system.members, 1)];
    const [managerEngine, engine] = [createEngineApi(manager.host), createEngineApi(member.host)];
    await performAsBob('promoteNodes', { nodes: [node], reason: 'changes nothing' });
    const override = ['NO_FAULT_TOLERANCE'];
    const decommission = await perform('decommissionNodes', { nodes: [node], reason: 'old', override });
    expect(decommission).toMatchObject({ state: 'SUCCEEDED' });

    const hosts = [{ host: node, labels: [{ key: 'zone', value: 'A' }] }];
    const join = await perform('joinHosts', { cluster, hosts, availability: 'PAUSE' });
    expect(join).toMatchObject({ state: 'SUCCEEDED' });
    const { id, events } = await readNode('id events { kind actor { name } operation { id } }');
    expect(events.at(-1)).toEqual({ kind: 'ADDED', actor: { name: 'alice' }, operation: { id: join.id } });
    const { auditLog } = await system.graphql(
      'query($id: ID) { auditLog(filter: { operation: $id, phase: OUTCOME }) { edges { node { changes { path old new } } } } }',
      { id: join.id },
    );
    expect(auditLog.edges[0].node.changes).toEqual([
      { path: `${id}.labels.zone`, old: null, new: 'A' },
      { path: `${id}.role`, old: null, new: 'WORKER' },
      { path: `${id}.availability`, old: null, new: 'PAUSE' },
    ]);

    await engine.post('/swarm/leave');
    await waitForEntry('LEFT', 2);
    await performAsBob('removeNodes', { nodes: [id], force: true });
    const { JoinTokens } = await managerEngine.get('/swarm');
    await engine.post('/swarm/join', {
      ListenAddr: '0.0.0.0:2377',
      RemoteAddrs: [`${manager.host.address}:2377`],
      JoinToken: JoinTokens.Worker,
      Availability: 'drain',
    });
    await waitForEntry('JOINED', 3);
    // Until then, the name of the machine does not lead to its new node.
    await until(async () => {
      const { host } = await system.graphql('query($id: ID!) { host(id: $id) { memberships { nodeId } } }', {
        id: node,
      });
      return host.memberships.length === 3;
    }, 'the agent has reported its node');

    expect(await readLines({ machines: [id] })).toEqual([
      'first admin joined n2 to the swarm as a worker',
      'alice drained n2: new disk',
      'outside Skep activated n2',
      'first admin drained n2 during a maintenance: kernel',
      'bob activated n2 by cancelling its maintenance: not today',
      'alice paused n2 with a fleet document: from git',
      'alice activated n2 with an undo',
      'alice promoted n2 to manager: second',
      'alice added the label a.b=c to n2',
      'alice drained n2 during its decommission: old',
      'alice demoted n2 to worker during its decommission: old',
      'alice made n2 leave the swarm during its decommission: old',
      'alice removed n2 from the node list during its decommission: old',
      'alice joined n2 to the swarm as a paused worker with the label zone=A',
      'alice added the label zone=A to n2',
      'outside Skep made n2 leave the swarm',
      'bob removed n2 from the node list by force',
      'outside Skep joined n2 to the swarm as a drained worker',
    ]);
    expect(await readHistory({ machines: [node], kinds: ['JOINED'] })).toMatchObject([
      { hostId: member.hostId, new: 'WORKER', availability: 'DRAIN', operationId: null },
      { hostId: member.hostId, nodeId: id, labels: hosts[0]?.labels, operation: { id: join.id } },
      { machineName: node },
    ]);
  });

  it('filters the history by value, label, actor and time, and pages it in both directions', async () => {
    expect(await readLines({ newValues: ['drain', 'Manager'], cluster: 'test' })).toEqual([
      'first admin created the swarm with n1 as its first manager',
      'alice drained n2: new disk',
      'first admin drained n2 during a maintenance: kernel',
      'alice promoted n2 to manager: second',
      'alice drained n2 during its decommission: old',
      'outside Skep joined n2 to the swarm as a drained worker',
    ]);
    expect(await readLines({ labelKeys: ['zone'], newValues: ['a'] })).toEqual([
      'alice added the label zone=A to n2',
    ]);
    expect(await readHistory({ actors: ['bob'] })).toMatchObject([
      { kind: 'REMOVED', forced: true },
      { new: 'ACTIVE' },
    ]);
    expect(await readHistory({ actors: ['external'], kinds: ['LEFT'] })).toMatchObject([{ forced: null }]);

    const all = await readHistory({});
    const machines = system.members.map(({ hostId }) => hostId);
    expect(await readHistory({ machines })).toEqual(all);
    expect(await readHistory({ actors: ['bob', 'external'] })).toEqual(
      all.filter(({ actor }) => ['bob', 'outside Skep'].includes(actor.name)),
    );
    expect(await readLines({ labelKeys: ['zone'], kinds: ['ROLE'] })).toEqual([]);
    expect(await readLines({ labelKeys: ['zone'], kinds: ['ROLE', 'LABEL'] })).toEqual(
      await readLines({ labelKeys: ['zone'] }),
    );
    expect(await readLines({ labelKeys: ['zone', 'a.b'] })).toEqual([
      'alice added the label a.b=c to n2',
      'alice added the label zone=A to n2',
    ]);
    await expect(readHistory({ actors: Array(21).fill('bob') })).rejects.toThrow(/more than 20 values/);
    const [end, since] = [at(all, 3).at, at(all, 9).at];
    expect(await readHistory({ since, until: end })).toEqual(
      all.filter((entry) => entry.at >= since && entry.at < end),
    );
    const readPage = async (args: string) => {
      const { nodeHistory } = await system.graphql(
        `{ nodeHistory(${args}) { edges { node { id } } pageInfo { startCursor endCursor } } }`,
      );
      return { ...nodeHistory.pageInfo, ids: nodeHistory.edges.map((edge: any) => edge.node.id) };
    };
    const first = await readPage('first: 4');
    const second = await readPage(`first: 4, after: "${first.endCursor}"`);
    expect([...first.ids, ...second.ids]).toEqual(all.slice(0, 8).map(({ id }) => id));
    expect((await readPage(`last: 2, before: "${second.startCursor}"`)).ids).toEqual(first.ids.slice(2));
  });

  it.each(['nosuch', 'nosuchnosuchnosuchnosuch0', 'host_0123456789abcdef'])(
    'refuses the unknown machine %s',
    async (machine) => {
      const { url, adminKey } = system.server;
      const { body } = await postGraphQL(
        url,
        adminKey,
        `{ nodeHistory(filter: { machines: ["${machine}"] }) { edges { cursor } } }`,
      );
      expect(body.errors).toMatchObject([{ extensions: { code: 'NOT_FOUND', hint: expect.any(String) } }]);
    },
  );

  it('keeps the history of a cluster that is gone, and shows it only to keys for that whole cluster', async () => {
    const admin = createPerform(system.server.url, system.server.adminKey);
    const createViewer = async (name: string, limits: object) =>
      system.as((await admin('createApiKey', { name, role: 'VIEWER', ...limits })).payload.key);
    const before = await readHistory({});
    expect(await readHistory({}, await createViewer('ours', { clusters: [cluster] }))).toEqual(before);
    const team = await createViewer('team', { clusters: [cluster], stacks: ['shop'] });
    await expect(readHistory({}, team)).rejects.toThrow(/FORBIDDEN/);

    expect(await admin('dissolveCluster', { cluster, confirm: 'test' })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(await admin('forgetCluster', { cluster })).toMatchObject({ state: 'SUCCEEDED' });
    expect(await readSummaries(system.graphql, { action: 'applyFleet', phase: ['OUTCOME'] })).toMatchObject([
      { summary: expect.stringContaining('applied a fleet document to test (') },
    ]);
    expect((await readLines({ cluster: 'test' })).slice(-4).sort()).toEqual([
      'first admin made n1 leave the swarm by force while dissolving the cluster',
      'first admin made n2 leave the swarm while dissolving the cluster',
      'first admin removed n1 from the node list while dissolving the cluster',
      'first admin removed n2 from the node list while dissolving the cluster',
    ]);

    const { hostId } = at(system.members, 0);
    const init = await admin('initCluster', { host: hostId, name: 'second' });
    const outsider = await createViewer('outsider', { clusters: [init.clusterId.id] });
    for (const filter of [{}, { machines: [hostId] }])
      expect(await readHistory(filter, outsider)).toMatchObject([{ kind: 'JOINED', operationId: init.id }]);
    for (const filter of [{ cluster }, { actors: ['external'] }])
      expect(await readHistory(filter, outsider)).toEqual([]);
    for (const machine of [node, at(before, 0).nodeId, at(before, 0).hostId])
      await expect(readHistory({ machines: [machine] }, outsider)).rejects.toThrow(/NOT_FOUND/);
  });
});
