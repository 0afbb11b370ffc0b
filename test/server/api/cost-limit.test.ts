// The cost limit follows the size of the swarm that the caller can see.
import { getOperationAST, parse } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { estimateCost, maxCost } from '../../../server/api/document-cost.ts';
import { schema } from '../../../server/api/schema.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { graphqlTransports } from './both-transports.ts';
import { send } from './raw.ts';

const tasksOfAllClusters = '{ clusters { name nodes { edges { node { hostname tasks { id } } } } } }';

describe('the estimate', () => {
  const fitsLimit = (query: string, clusters: number, nodesPerCluster: number): boolean => {
    const document = parse(query);
    const operation = getOperationAST(document) ?? expect.fail('no operation');
    const listSizes = new Map([
      ['Query.clusters', clusters],
      ['Cluster.nodes', nodesPerCluster],
      ['Query.nodes', clusters * nodesPerCluster],
      ['Query.hosts', clusters * nodesPerCluster],
    ]);
    return estimateCost(schema, document, operation, { n: 1_000 }, listSizes) <= maxCost;
  };

  it.each([
    '{ nodes(first: 1000) { edges { node { tasks { id } } } } }',
    'query($n: Int!) { nodes(first: $n) { edges { node { tasks { id } } } } }',
    'query($m: Int = 1000) { nodes(first: $m) { edges { node { ...n } } } } fragment n on Node { tasks { id } }',
    '{ nodes(first: 1000) { edges { node { cluster { nodes(first: 1000) { edges { node { id } } } } } } } }',
    '{ nodes(first: 1000) { edges { node { history(first: 100) { seq } } } } }',
    '{ hosts { edges { node { disk { __typename } } } } }',
  ])('of %s fits 20 nodes, but not 1,000', (query) => {
    expect([fitsLimit(query, 1, 20), fitsLimit(query, 1, 1_000)]).toEqual([true, false]);
  });

  it.each([
    [1, 4, true],
    [1, 1_000, true],
    [7, 50, true],
    [8, 50, false],
    [100, 4, false],
  ])('of the tasks in %i clusters of %i nodes fits: %s', (clusters, nodes, fits) => {
    expect(fitsLimit(tasksOfAllClusters, clusters, nodes)).toBe(fits);
  });
});

describe(`a server (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;

  /** Each disk costs 5,000 for each node. The estimate ignores `@skip`, so the response is cheap and is cached. */
  const selectDisks = (count: number): string =>
    `id host @skip(if: true) { ${Array.from({ length: count }, (_, n) => `d${n}: disk { __typename }`).join(' ')} }`;
  const queryNodes = (selection: string): string => `{ nodes { edges { node { ${selection} } } } }`;
  const request = (query: string, key = system.server.adminKey) =>
    send(system.server, { body: JSON.stringify({ query }), key });
  const initCluster = async (index: number, name: string): Promise<void> => {
    const { hostId, host } = at(system.members, index);
    expect(await perform('initCluster', { host: hostId, name, advertiseAddr: host.address })).toMatchObject({
      state: 'SUCCEEDED',
    });
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    perform = createPerform(system.server.url, system.server.adminKey);
    await initCluster(0, 'one');
    await initCluster(1, 'two');
  });
  afterAll(() => system?.stop());

  it.each(graphqlTransports)('runs a nested query on a small swarm, over $way', async (transport) => {
    const { messages, data } = await transport.request(system.server, tasksOfAllClusters);
    expect(messages).toEqual([]);
    expect(data?.clusters).toMatchObject(Array(2).fill({ nodes: { edges: [{ node: { tasks: [] } }] } }));
  });

  it.each(graphqlTransports)('assumes full pages for a subscription, over $way', async (transport) => {
    const query = `subscription { nodeChanged { node { cluster { nodes { edges { node { ${selectDisks(1)} } } } } } } }`;
    expect((await transport.request(system.server, query)).text).toContain('"reason":"COST_LIMIT"');
  });

  it('refuses a cached query once the swarm has grown, but tells nothing to keys that cannot see it', async () => {
    const keys: string[] = [];
    for (const grants of [
      [{ role: 'VIEWER', clusters: ['one'] }],
      [
        { role: 'VIEWER', clusters: ['one'] },
        { role: 'VIEWER', clusters: ['two'], stacks: ['shop'] },
      ],
    ])
      keys.push((await perform('createApiKey', { name: `key-${keys.length}`, grants })).payload.key);
    const fitsTwoNodes = queryNodes(selectDisks(15));
    const verifications = Array.from({ length: 5 }, (_, n) => `v${n}: verifyAudit { ok }`).join(' ');
    const neverFits = `{ ${verifications} nodes { edges { cursor } } hosts { edges { cursor } }
      clusters { nodes { edges { cursor } } } }`;
    const readRefusals = () =>
      Promise.all([system.server.adminKey, ...keys].map(async (key) => (await request(neverFits, key)).text));
    const before = await readRefusals();
    for (const refusal of before) expect(refusal).toMatch(/could cost \d+.*COST_LIMIT/);
    for (let turn = 0; turn < 2; turn += 1)
      expect((await request(fitsTwoNodes)).data?.nodes.edges).toHaveLength(2);

    const hosts = [{ host: at(system.members, 2).hostId }];
    await perform('joinHosts', { cluster: 'two', hosts, role: 'WORKER', waitSeconds: 120 });
    await until(
      async () => (await system.graphql('{ nodes { totalCount } }')).nodes.totalCount === 3,
      'three nodes',
    );

    const { status, text } = await request(fitsTwoNodes);
    expect([status, JSON.parse(text)]).toMatchObject([
      200,
      { errors: [{ extensions: { code: 'BAD_USER_INPUT', reason: 'COST_LIMIT', retryable: false } }] },
    ]);
    for (const key of keys) expect((await request(fitsTwoNodes, key)).data?.nodes.edges).toHaveLength(1);
    expect((await readRefusals()).map((refusal, index) => refusal === before[index])).toEqual([
      false,
      true,
      true,
    ]);
  });
});
