// One variable names a node in all core queries, which share `since` and `until`, and show a limited key nothing more.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { at } from '../../support/at.ts';
import { engines } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

type TestNode = { id: string; hostname: string };

let system: System;
let perform: Perform;
let manager: TestNode;
let worker: TestNode;
let hidden: TestNode;

const lists = ['nodeHistory', 'outages', 'auditLog'] as const;
const idFields = { nodeHistory: 'id', outages: 'id', auditLog: 'id: seq' };

const succeed = async (mutation: string, input: Record<string, unknown>) => {
  const operation = await perform(mutation, input);
  expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  return operation;
};
const send = async (query: string, variables: Record<string, unknown>, key = system.server.adminKey) =>
  (await postGraphQL(system.server.url, key, query, variables)).body;
const sendFilter = (list: (typeof lists)[number], filter: object, key?: string) => {
  const type = { nodeHistory: 'NodeHistoryFilter', outages: 'OutageFilter', auditLog: 'AuditFilter' }[list];
  const query = `query($filter: ${type}) { list: ${list}(filter: $filter, first: 100) { edges { node { ${idFields[list]} } } } }`;
  return send(query, { filter }, key);
};
const listIds = async (...args: Parameters<typeof sendFilter>): Promise<unknown[]> => {
  const { data, errors } = await sendFilter(...args);
  expect(errors).toBeUndefined();
  return (data as any).list.edges.map(({ node }: { node: { id: unknown } }) => node.id);
};

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 3 });
  perform = createPerform(system.server.url, system.server.adminKey);
  const [first, second, third] = [at(system.members, 0), at(system.members, 1), at(system.members, 2)];
  await succeed('initCluster', { host: first.hostId, name: 'shown', advertiseAddr: first.host.address });
  await succeed('joinHosts', {
    cluster: 'shown',
    hosts: [{ host: second.hostId, advertiseAddr: second.host.address }],
    role: 'WORKER',
  });
  await succeed('initCluster', { host: third.hostId, name: 'hidden', advertiseAddr: third.host.address });
  const findNode = async ({ host }: typeof first): Promise<TestNode> =>
    (
      await system.graphql('query($ref: NodeRef!) { node(ref: $ref) { id hostname } }', {
        ref: host.hostname,
      })
    ).node;
  [manager, worker, hidden] = [await findNode(first), await findNode(second), await findNode(third)];
  for (const { id } of [manager, worker, hidden])
    await succeed('updateNodeLabels', { nodes: [id], set: [{ key: 'zone' }] });
  await second.agent.end();
  await second.host.powerOff();
  await until(async () => {
    const { node } = await system.graphql(`{ node(ref: "${worker.id}") { status { state } } }`);
    return node.status.state === 'DOWN' && (await listIds('outages', {})).length > 0;
  }, 'the worker is down');
});
afterAll(() => system?.stop());

it('takes every form of a reference in one variable', async () => {
  const query = `query($node: NodeRef!) {
    node(ref: $node) { id }
    nodeHistory(filter: { node: $node }, first: 1) { edges { node { nodeId kind } } }
    outages(filter: { node: $node }) { edges { node { nodeId } } }
    auditLog(filter: { node: $node, action: "updateNodeLabels", phase: OUTCOME }) { edges { node { targets { name } } } }
  }`;
  const { id, hostname } = worker;
  for (const node of [id, id.slice(0, 12), hostname, `${hostname.toUpperCase()}.example.com`])
    expect(await system.graphql(query, { node })).toEqual({
      node: { id },
      nodeHistory: { edges: [{ node: { nodeId: id, kind: 'LABEL' } }] },
      outages: { edges: [{ node: { nodeId: id } }] },
      auditLog: { edges: [{ node: { targets: [{ name: hostname }] } }] },
    });
  expect(await listIds('outages', { node: manager.hostname })).toEqual([]);
});

it.each(lists)('%s refuses an unknown name, and a second way to name nodes', async (list) => {
  expect((await sendFilter(list, { node: 'nosuch' })).errors).toMatchObject([
    { extensions: { code: 'NOT_FOUND' } },
  ]);
  const other = list === 'auditLog' ? { machine: worker.id } : { machines: [worker.id] };
  expect((await sendFilter(list, { node: worker.id, ...other })).errors).toMatchObject([
    { extensions: { code: 'BAD_USER_INPUT', inputPath: ['filter', 'node'] } },
  ]);
});

it.each(lists)('%s takes the latest time of any zone, and names the format of a time', async (list) => {
  const node = worker.id;
  const all = await listIds(list, { node });
  expect(all).not.toEqual([]);
  expect(await listIds(list, { node, until: '9999-12-31T23:59:59-08:00' })).toEqual(
    expect.arrayContaining(all),
  );
  expect((await sendFilter(list, { since: '2027-01-02T05:00' })).errors).toMatchObject([
    { message: expect.stringContaining('such as 2027-01-31T08:00:00Z') },
  ]);
});

it.each(['nodeHistory', 'auditLog'] as const)('%s includes since, and excludes until', async (list) => {
  const { edges } = (
    await system.graphql(`{ ${list}(filter: { node: "${manager.id}" }) { edges { node { at } } } }`)
  )[list];
  const time: string = edges[0].node.at;
  const node = manager.id;
  const all = await listIds(list, { node });
  const [later, earlier] = [
    await listIds(list, { node, since: time }),
    await listIds(list, { node, until: time }),
  ];
  expect([later[0], earlier.at(-1)]).toEqual([all[0], all.at(-1)]);
  expect([...later, ...earlier]).toEqual(all);
});

// The outage is still open, so it spans both times.
const reversedRange = { since: '2999-01-02T00:00:00Z', until: '2999-01-01T00:00:00Z' };

it.each([...lists, 'observationGaps'])('%s is empty if since is after until', async (list) => {
  const filter = `{ since: "${reversedRange.since}", until: "${reversedRange.until}" }`;
  expect(await system.graphql(`{ list: ${list}(filter: ${filter}) { edges { cursor } } }`)).toEqual({
    list: { edges: [] },
  });
});

it.each(['audit', 'node history', 'node history --outages', 'node logs self --cluster shown'])(
  'skep %s prints nothing if --since is after --until',
  async (command) => {
    const flags = `--since ${reversedRange.since} --until ${reversedRange.until}`;
    expect(await createAdminCli(system)(`${command} ${flags} -q`)).toEqual({ code: 0, out: '', err: '' });
  },
);

it.each([
  { limit: 'cluster', grant: {}, listOthers: () => [hidden] },
  { limit: 'stack', grant: { stacks: ['shop'] }, listOthers: () => [hidden, manager, worker] },
])('shows a key for one $limit nothing more', async ({ limit, grant, listOthers }) => {
  const grants = [{ role: 'VIEWER', clusters: ['shown'], ...grant }];
  const { key } = (await succeed('createApiKey', { name: limit, grants })).payload;
  /** Returns the response without the reference, which a message may repeat. */
  const probe = async (list: (typeof lists)[number], node: string, cluster?: string) => {
    const { data, errors } = await sendFilter(list, { node, cluster }, key);
    const failures = errors?.map(({ message, extensions }) => [message, extensions?.code, extensions?.hint]);
    return JSON.stringify({ data, failures }).replaceAll(node, 'REF');
  };
  const unknownId = 'nosuchnosuchnosuchnosuch0';
  for (const list of lists)
    for (const cluster of [undefined, 'shown', 'hidden'])
      for (const { id, hostname } of listOthers()) {
        expect(await probe(list, id, cluster)).toBe(await probe(list, unknownId, cluster));
        for (const ref of [hostname, id.slice(0, 8)])
          expect(await probe(list, ref, cluster)).toBe(await probe(list, 'unknown1', cluster));
      }
  const allTime = { since: new Date(0).toISOString(), until: '2999-01-01T00:00:00.000Z' };
  for (const list of limit === 'stack' ? (['auditLog'] as const) : lists) {
    const inRange = await listIds(list, allTime, key);
    const ofNode = limit === 'stack' ? [] : await listIds(list, { node: worker.hostname }, key);
    expect(ofNode.length > 0).toBe(limit === 'cluster');
    expect(await listIds(list, {}, key)).toEqual(expect.arrayContaining([...inRange, ...ofNode]));
  }
});

it('finds a node that is gone by its name and its id', async () => {
  await succeed('decommissionNodes', { nodes: [worker.id], forget: true });
  for (const list of lists) {
    const ids = await listIds(list, { node: worker.id });
    expect(ids).not.toEqual([]);
    expect(await listIds(list, { node: worker.hostname })).toEqual(expect.arrayContaining(ids));
  }
});

it('needs no cluster for a change by name once the other cluster is dissolved', async () => {
  const input = { nodes: [manager.hostname], set: [{ key: 'rack' }] };
  expect(await perform('updateNodeLabels', input)).toMatchObject({ failure: { code: 'NOT_FOUND' } });
  await succeed('dissolveCluster', { cluster: 'hidden', confirm: 'hidden', reason: 'no longer used' });
  expect((await system.graphql('{ clusters { name } }')).clusters).toHaveLength(2);
  await succeed('updateNodeLabels', input);
  await succeed('createNetwork', { name: 'back' });
  await succeed('createSilence', { node: manager.hostname, seconds: 60, reason: 'new disks' });
  expect(await perform('drainNodes', { nodes: [`${manager.hostname}x`] })).toMatchObject({
    failure: { code: 'NOT_FOUND', hint: expect.stringContaining(manager.hostname) },
  });
  expect(await system.graphql('{ services { totalCount } }')).toEqual({ services: { totalCount: 0 } });
});
