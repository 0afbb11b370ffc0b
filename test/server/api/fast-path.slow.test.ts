// The fast path in front of Yoga, cached or compiled, returns what graphql's own execution returns at that
// time for the same key. Each response is compared with that of the same query plus a field that the fast
// path leaves to Yoga.
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { callDocker } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { changeLabels } from '../../support/labels.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type CachedQuery, cachedQueries, cachedServiceQueries } from './cached-queries.ts';
import { type RawResponse, send } from './raw.ts';

/** Of no projection: with it, a query is not held. */
const beside = 'beside: __schema { queryType { name } }';
type Variables = Record<string, unknown>;

describe(`the fast path (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let clusters: string[];
  let nodes: { id: string; cluster: { id: string } }[];
  let viewers: string[];

  const keyFor = async (name: string, more: Variables = {}): Promise<string> =>
    (await perform('createApiKey', { name, role: 'VIEWER', ...more })).payload.key;
  const bodyOf = (query: string, variables: Variables = {}): string => JSON.stringify({ query, variables });
  const byLane = (key: string | null, { build }: CachedQuery, variables?: Variables): Promise<RawResponse> =>
    send(system.server, { body: bodyOf(build(''), variables), key });
  const aroundIt = async (key: string, { build }: CachedQuery, variables?: Variables): Promise<string> => {
    const { data, text } = await send(system.server, { body: bodyOf(build(beside), variables), key });
    if (!data?.beside) throw new Error(`not answered: ${text}`);
    const { beside: _, ...rest } = data;
    return JSON.stringify({ data: rest });
  };

  /** Between two answers of yoga that are the same nothing has changed: what the lane said then must be that, too. */
  const expectSame = (key: string, query: CachedQuery, variables: Variables): Promise<unknown> =>
    until(async () => {
      const before = await aroundIt(key, query, variables);
      const responses = [await byLane(key, query, variables), await byLane(key, query, variables)];
      const after = await aroundIt(key, query, variables);
      if (before !== after) return false;
      for (const { status, text } of responses)
        expect({ status, text }).toEqual({ status: 200, text: before });
      return true;
    }, `nothing changes while ${query.name} is asked`);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3, syncClocks: false });
    const [first, second, third] = system.members;
    if (!first || !second || !third) throw new Error('three hosts were asked for');
    perform = createPerform(system.server.url, system.server.adminKey);
    const init = async ({ hostId, host }: typeof first, name: string): Promise<string> => {
      const initialized = await perform('initCluster', { host: hostId, name, advertiseAddr: host.address });
      expect(initialized.state).toBe('SUCCEEDED');
      return initialized.clusterId.id;
    };
    clusters = [await init(first, 'one'), await init(second, 'two')];
    const joined = await perform('joinHosts', {
      cluster: clusters[0],
      hosts: [{ host: third.hostId }],
      role: 'WORKER',
      waitSeconds: 120,
    });
    expect(joined.state).toBe('SUCCEEDED');
    nodes = await until(async () => {
      const { nodes: page } = await system.graphql('{ nodes { edges { node { id cluster { id } } } } }');
      return page.edges.length === 3 && page.edges.map(({ node }: any) => node);
    }, 'three nodes are seen');
    viewers = [
      system.server.adminKey,
      await keyFor('all'),
      await keyFor('one', { clusters: [clusters[0]] }),
      await keyFor('two', { clusters: [clusters[1]] }),
      await keyFor('both', { clusters }),
    ];
  });
  afterAll(() => system.stop());

  describe('refuses', () => {
    const [page] = cachedQueries;
    if (!page) throw new Error('no query');
    const warm = async (key: string): Promise<void> => {
      for (let turn = 0; turn < 2; turn += 1) expect((await byLane(key, page)).status).toBe(200);
    };

    it('a key from the moment it is revoked, although its response is cached', async () => {
      const key = await keyFor('revoked');
      await warm(key);
      await perform('revokeApiKey', { id: key.split('_')[2] });
      const response = await byLane(key, page);
      expect([response.status, response.codes]).toEqual([401, ['UNAUTHENTICATED']]);
    });

    it('a key that has expired, from that moment on', async () => {
      const { key, expiresAt } = await system.withFrozenClock(async () => {
        const expiresAt = new Date(Date.now() + 1_500);
        const key = await keyFor('expired', { expiresAt: expiresAt.toISOString() });
        await warm(key);
        return { key, expiresAt };
      });
      await until(async () => Date.now() > expiresAt.getTime(), 'its time is over');
      const response = await byLane(key, page);
      expect([response.status, response.codes]).toEqual([401, ['UNAUTHENTICATED']]);
    });

    it('a caller who guesses a key’s secret, with a wait time, whatever is cached for that key', async () => {
      const key = at(viewers, 1);
      await warm(key);
      const guess = `skep_key_${key.split('_')[2]}_${'x'.repeat(43)}`;
      const statuses = new Set<number>();
      for (let turn = 0; turn < 25; turn += 1) statuses.add((await byLane(guess, page)).status);
      expect([...statuses]).toEqual([401, 429]);
      await warm(key);
    });

    it('an anonymous request and a body that is too large', async () => {
      expect((await byLane(null, page)).status).toBe(401);
      const body = `${bodyOf(page.build(''))}${' '.repeat(1_572_864)}`;
      expect((await send(system.server, { body })).status).toBe(413);
    });
  });

  it('responds as Yoga does, for any Accept header', async () => {
    const [page] = cachedQueries;
    if (!page) throw new Error('no query');
    for (const accept of [
      '*/*',
      'application/json',
      'application/graphql-response+json',
      'application/graphql-response+json, application/json',
      'application/json, application/graphql-response+json',
      'application/json; charset=utf-8',
      'text/html',
    ]) {
      const [held, around] = await Promise.all(
        ['', beside].map((more) =>
          send(system.server, { body: bodyOf(page.build(more)), headers: { accept } }),
        ),
      );
      const shown = ({ status, headers }: RawResponse) => {
        const { date: _, 'content-length': __, ...rest } = Object.fromEntries(headers);
        return { accept, status, ...rest };
      };
      expect(shown(held as RawResponse)).toEqual(shown(around as RawResponse));
    }
  });

  it('returns the current state within each key’s permissions, in any order of changes and queries', async () => {
    const order = fc.record({
      field: fc.constantFrom('HOSTNAME', 'ID', 'ROLE', 'ENGINE_VERSION'),
      direction: fc.constantFrom('ASC', 'DESC'),
    });
    const question = fc.record({
      viewer: fc.nat(4),
      query: fc.constantFrom(...cachedQueries),
      variables: fc.record(
        {
          first: fc.integer({ min: 1, max: 4 }),
          orderBy: order,
          with: fc.boolean(),
          filter: fc.record(
            { role: fc.constantFrom(['MANAGER'], ['WORKER']), text: fc.constantFrom('', 'e', 'zz') },
            { requiredKeys: [] },
          ),
        },
        { requiredKeys: [] },
      ),
    });
    const change = fc.record({
      node: fc.nat(2),
      value: fc.constantFrom('a', '"', 'é\u2028', '\ud83d\ude00'),
    });
    const steps = fc.array(fc.oneof({ weight: 5, arbitrary: question }, { weight: 1, arbitrary: change }), {
      minLength: 5,
      maxLength: 15,
    });
    await fc.assert(
      fc.asyncProperty(steps, async (script) => {
        for (const step of script) {
          if ('query' in step) {
            const { query, variables: all } = step;
            const variables = Object.fromEntries(
              Object.entries(all).filter(([name]) => query.variables.includes(name)),
            );
            await expectSame(at(viewers, step.viewer), query, variables);
            continue;
          }
          const { id, cluster } = at(nodes, step.node);
          const set = [{ key: 'shown', value: step.value }];
          await changeLabels(system.graphql, { cluster: cluster.id, nodes: [id], set });
          // At once, and not only some time later.
          const { text } = await byLane(at(viewers, 0), at(cachedQueries, 0));
          const { edges } = JSON.parse(text).data.nodes;
          const labels = edges.find(({ node }: { node: { id: string } }) => node.id === id).node.labels;
          expect(labels).toContainEqual(at(set, 0));
        }
      }),
      { numRuns: 15 },
    );
  });

  it('never returns bytes that were cached for a key with other permissions', async () => {
    for (const query of cachedQueries)
      for (const [index, key] of viewers.entries()) {
        const { text } = await byLane(key, query);
        const others = index === 2 ? clusters[1] : index === 3 ? clusters[0] : null;
        for (const { id, cluster } of nodes) if (cluster.id === others) expect(text.includes(id)).toBe(false);
        if (others) expect(text.includes(others)).toBe(false);
        await expectSame(key, query, {});
      }
  });

  it('returns the current state of changing services, within each key’s permissions', async () => {
    const stacks = ['shop'];
    const askers = [
      ...viewers,
      await keyFor('shop', { stacks }),
      await keyFor('in one', { stacks, clusters: [clusters[0]] }),
    ];
    const ids: string[][] = [[], []];
    const post = (index: number, path: string, body: object) =>
      callDocker<any>(at(system.members, index).host, 'POST', path, body);
    const spec = (name: string, replicas: number, stack: string) => ({
      Name: name,
      Labels: { 'com.docker.stack.namespace': stack },
      TaskTemplate: { ContainerSpec: { Image: 'bb:1', Command: ['sleep', '100000'] } },
      Mode: { Replicated: { Replicas: replicas } },
    });
    for (let round = 0; round < 4; round += 1) {
      // A service moves from stack to stack and grows; others come and go.
      for (const [index, own] of ids.entries()) {
        own.push((await post(index, '/services/create', spec(`s${round}`, 1, 'shop'))).ID);
        const { host } = at(system.members, index);
        if (round % 3 === 2) await callDocker(host, 'DELETE', `/services/${own.pop()}`);
        const { ID, Version, Spec } = await callDocker<any>(host, 'GET', `/services/${own[0]}`);
        const changed = spec(Spec.Name, round % 4, round % 2 === 0 ? 'other' : 'shop');
        await post(index, `/services/${ID}/update?version=${Version.Index}`, changed);
      }
      for (const key of askers)
        for (const cluster of clusters)
          for (const query of cachedServiceQueries(cluster))
            await expectSame(
              key,
              query,
              query.variables.includes('first') ? { first: 3 } : { with: round % 2 === 0 },
            );
    }
    const names = async (key: string, index: number) =>
      (await byLane(key, at(cachedServiceQueries(at(clusters, index)), 0))).data?.services?.edges.map(
        ({ node }: any) => node.name,
      );
    // The first service is in `shop` now: the last round was an odd one.
    expect([await names(at(askers, 6), 0), await names(at(askers, 6), 1)]).toEqual([
      expect.arrayContaining(['s0']),
      undefined,
    ]);
  });
});
