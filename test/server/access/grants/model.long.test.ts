// Every query, mutation and subscription of the schema, by callers with chosen and random grants, against the model.
// SKEP_GRANT_LISTS sets the number of random lists.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createRandom } from '../../../support/random.ts';
import type { System } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { cachedQueries, cachedServiceQueries } from '../../api/cached-queries.ts';
import { type Receiver, startReceiver } from '../../features/monitoring/webhooks/receiver.ts';
import { type Client, createClient, createPrincipal, type ResultStream, type Transport } from './clients.ts';
import {
  createAllStackObjects,
  createClusterObjects,
  listMarkers,
  type Marker,
  startClusters,
} from './clusters.ts';
import { compareResults, findLeaks, findMissing, isAllowed } from './compare.ts';
import { allows, createGrant, type Grant, listPermissions } from './model.ts';
import { generateGrants } from './random-grants.ts';
import { type FieldRequest, listRequests, type Targets } from './requests.ts';
import { openShell } from './shell.ts';

type Caller = { grants: Grant[]; client: Client };
type Subscription = { request: FieldRequest; transport: Transport; stream: ResultStream };

const random = createRandom();
const randomCallerCount = Number(process.env.SKEP_GRANT_LISTS ?? 3);
const transports: Transport[] = ['POST', 'WebSocket', 'SSE'];
const sensitive = ['config:reveal', 'task:exec'];
const chosenGrants: Record<string, (first: string, second: string) => Grant[]> = {
  'viewer of all, operator of shop': () => [
    createGrant('VIEWER'),
    createGrant('OPERATOR', { stacks: ['shop'] }),
  ],
  'admin of shop-* only': () => [createGrant('ADMIN', { stacks: ['shop-*'], permissions: sensitive })],
  'admin of one cluster, viewer of shop in the other': (first, second) => [
    createGrant('ADMIN', { clusters: [second], permissions: sensitive }),
    createGrant('VIEWER', { clusters: [first], stacks: ['shop'] }),
  ],
  'operator of another stack in each cluster': (first, second) => [
    createGrant('OPERATOR', { clusters: [first], stacks: ['shop'], permissions: sensitive }),
    createGrant('OPERATOR', { clusters: [second], stacks: ['zebra'] }),
  ],
  'the same with the clusters swapped': (first, second) => [
    createGrant('OPERATOR', { clusters: [second], stacks: ['shop'], permissions: sensitive }),
    createGrant('OPERATOR', { clusters: [first], stacks: ['zebra'] }),
  ],
};
const callerNames = [
  ...Object.keys(chosenGrants),
  ...Array.from(
    { length: randomCallerCount },
    (_, index) => `random list ${index + 1} of seed ${random.seed}`,
  ),
];

let system: System;
let receiver: Receiver;
let targets: Targets;
let markers: Marker[];
let startCursor: string;
const callers: Caller[] = [];
const liveSubscriptions: Subscription[][] = [];

const subscribe = ({ client }: Caller, requests: FieldRequest[], transport: Transport): Subscription[] =>
  requests.map((request) => ({ request, transport, stream: client.open(transport, request) }));

beforeAll(async () => {
  receiver = await startReceiver();
  const started = await startClusters();
  const { clusterIds } = started;
  system = started.system;
  for (const [index, name] of callerNames.entries()) {
    const grants =
      chosenGrants[name]?.(at(clusterIds, 0), at(clusterIds, 1)) ?? generateGrants(random, clusterIds);
    const kind = index % 4 === 1 ? 'account' : 'key';
    const { credentials } = await createPrincipal(system.server, kind, `caller${index}`, grants);
    callers.push({ grants, client: await createClient(system.server, credentials) });
  }
  // Objects that exist at the first read of a cluster have no events.
  for (const cluster of clusterIds)
    await system.graphql(`{ services(cluster: "${cluster}") { totalCount } }`);
  ({ eventCursor: startCursor } = await system.graphql('{ eventCursor }'));
  // All callers subscribe at once, because the server shares the result of an event between subscribers.
  const feeds = listRequests('Subscription', { clusters: [], places: [] });
  liveSubscriptions.push(...callers.map((caller) => subscribe(caller, feeds, 'WebSocket')));
  const clusters = await Promise.all(
    clusterIds.map((cluster, index) => createClusterObjects(system, cluster, index, receiver.url)),
  );
  targets = { clusters, places: await createAllStackObjects(system, clusterIds) };
  markers = listMarkers(targets.clusters, targets.places);
}, 300_000);
afterAll(async () => {
  for (const { client } of callers) client.close();
  await system?.stop();
  await receiver?.close();
});

const describeRequest = ({ field, place, hasOnlyStackFields }: FieldRequest, transport: Transport): string =>
  `${field}${place ? ` in ${place.cluster}/${place.stack}` : ''}${hasOnlyStackFields ? '' : ' with all fields'} over ${transport}`;

const expectNoDifferences = ({ grants }: Caller, differences: string[]): void =>
  expect(differences, JSON.stringify(grants)).toEqual([]);

/**
 * The transport changes from request to request and from caller to caller, so each request meets all of them. Allowed
 * requests for single objects read from the engine and take most of the time, so only the first caller sends them all.
 */
const compareRequests = async (index: number, root: 'Query' | 'Mutation'): Promise<void> => {
  const caller = at(callers, index);
  const sample = createRandom(random.seed + index);
  const requests = listRequests(root, targets).filter(
    (request) =>
      index === 0 ||
      request.rule.target !== 'stack' ||
      !isAllowed(caller.grants, request) ||
      sample.next() < 0.2,
  );
  const differences: string[] = [];
  const queue = requests.entries();
  const sendRemaining = async (): Promise<void> => {
    for (const [position, request] of queue) {
      const transport = at(transports, (index + position) % transports.length);
      const result = await caller.client.send(transport, request);
      for (const difference of compareResults(caller.grants, markers, request, [result]))
        differences.push(`${describeRequest(request, transport)} ${difference}`);
    }
  };
  await Promise.all(Array.from({ length: 4 }, sendRemaining));
  expectNoDifferences(caller, differences);
};

const compareSubscriptions = async (caller: Caller, subscriptions: Subscription[]): Promise<void> => {
  const { grants } = caller;
  const isComplete = ({ request, stream: { results } }: Subscription): boolean =>
    !isAllowed(grants, request) || findMissing(grants, markers, request, results).length === 0;
  // Searching all results at each check would block the server, which runs in this process.
  const waitForEvents = async (): Promise<void> => {
    for (const subscription of subscriptions)
      await until(() => isComplete(subscription), 'the events have arrived', 60_000);
  };
  // After a timeout, the comparison reports what is missing.
  await waitForEvents().catch(() => undefined);
  const refused = subscriptions.filter(
    ({ request }) => !isAllowed(grants, request) && request.place === null,
  );
  await until(() => refused.every(({ stream }) => stream.results.length > 0), 'the refusals have arrived');
  for (const { stream } of subscriptions) stream.stop();
  expectNoDifferences(
    caller,
    subscriptions.flatMap(({ request, transport, stream }) =>
      compareResults(grants, markers, request, stream.results).map(
        (difference) => `${describeRequest(request, transport)} ${difference}`,
      ),
    ),
  );
};

const cases = callerNames.map((name, index) => ({ name, index }));

describe('events', () => {
  it.each(cases)('reach $name live', ({ index }) =>
    compareSubscriptions(at(callers, index), at(liveSubscriptions, index)),
  );

  it.each(cases)('are replayed to $name', ({ index }) => {
    const feeds = listRequests('Subscription', { clusters: [], places: [] }, { after: startCursor });
    const caller = at(callers, index);
    return compareSubscriptions(caller, subscribe(caller, feeds, index % 3 === 0 ? 'WebSocket' : 'SSE'));
  });
});

it('the response cache keeps the callers apart', async () => {
  const queries = [
    ...cachedQueries,
    ...targets.clusters.flatMap(({ cluster }) => cachedServiceQueries(cluster)),
  ];
  for (const { name, build } of queries)
    for (const { grants, client } of callers) {
      const request = { query: build('') };
      // The introspection field keeps a query out of the cache.
      const uncachedRequest = { query: build('uncached: __schema { queryType { name } }') };
      const { data: expected } = await client.send('POST', uncachedRequest);
      const listIds = (data: unknown) =>
        JSON.stringify(data ?? null).match(/"(id|key|name)":"(?!Query)[^"]*"/g);
      for (const transport of ['POST', 'POST', 'POST', 'WebSocket'] as const) {
        const result = await client.send(transport, request);
        expect(findLeaks(grants, markers, request, result), name).toEqual([]);
        expect(listIds(result.data), `${name}: ${JSON.stringify(grants)}`).toEqual(listIds(expected));
      }
    }
});

describe.each(cases)('$name', ({ index }) => {
  it('reports its grants', async () => {
    const { grants, client } = at(callers, index);
    const query = '{ viewer { grants { role permissions effectivePermissions clusters stacks } } }';
    const { data } = await client.send('POST', { query });
    expect(
      data?.viewer.grants.map((grant: any) => ({
        ...grant,
        effectivePermissions: grant.effectivePermissions.sort(),
      })),
    ).toEqual(grants.map((grant) => ({ ...grant, effectivePermissions: listPermissions(grant).sort() })));
  });

  it('queries', () => compareRequests(index, 'Query'));

  it('streams logs', async () => {
    const requests = listRequests('Subscription', targets).filter(({ place }) => place !== null);
    const caller = at(callers, index);
    for (const [position, request] of requests.entries()) {
      const subscriptions = subscribe(caller, [request], (index + position) % 2 === 0 ? 'WebSocket' : 'SSE');
      await at(subscriptions, 0).stream.ended;
      await compareSubscriptions(caller, subscriptions);
    }
  });

  it('opens shells', async () => {
    const { grants, client } = at(callers, index);
    for (const place of targets.places) {
      const shell = openShell(system.server, client.credentials, {
        cluster: place.cluster,
        task: `${place.service}.1`,
      });
      const expected = allows(grants, 'task:exec', place) ? /^opened$/ : /^(FORBIDDEN|NOT_FOUND)$/;
      expect((await shell.refusal) ?? 'opened', `${place.service}: ${JSON.stringify(grants)}`).toMatch(
        expected,
      );
      shell.close();
    }
  });
});

// Mutations come last, because a caller sees its own refused operations, with the names that it sent.
it.each(cases)('$name mutates', ({ index }) => compareRequests(index, 'Mutation'));
