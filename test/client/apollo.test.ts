// With the configuration of the client package, the cache of Apollo Client returns what the server sent.

import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import {
  buildSchema,
  type DocumentNode,
  isObjectType,
  isScalarType,
  isSpecifiedScalarType,
  print,
} from 'graphql';
import { firstValueFrom, tap } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createApolloCacheConfig, scalars } from '../../client/config.ts';
import { entityTypes, pagedTypes } from '../../client/generated/cache-types.ts';
import { startReceiver } from '../server/features/monitoring/webhooks/receiver.ts';
import { at } from '../support/at.ts';
import { signIn } from '../support/console-session.ts';
import { startGitServer } from '../support/git/http-server.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';
import { connect } from '../support/ws-subscriber.ts';
import { createIdQueries } from './id-queries.ts';

const schema = buildSchema(readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'));
const typesWithId = Object.values(schema.getTypeMap())
  .filter(isObjectType)
  .filter((type) => type.getFields().id);

const stackFile = `
services:
  one: { image: "bb:1", configs: [{ source: shared, target: /one.txt }], secrets: [password] }
  two: { image: "bb:1", configs: [{ source: shared, target: /two.txt }] }
configs: { shared: { external: true } }
secrets: { password: { external: true } }
`;

describe('Apollo Client, on SIMULATED engines', () => {
  let system: System;
  let perform: Perform;
  let worker: string;
  const responses: { query: DocumentNode; data: unknown }[] = [];

  const createClient = (link?: ApolloLink): ApolloClient => {
    const headers = { authorization: `Bearer ${system.server.adminKey}` };
    const record = new ApolloLink((operation, forward) =>
      forward(operation).pipe(
        tap(({ data }) => responses.push({ query: operation.query, data: structuredClone(data) })),
      ),
    );
    const http = record.concat(new HttpLink({ uri: system.server.url, headers }));
    return new ApolloClient({
      cache: new InMemoryCache(createApolloCacheConfig()),
      link: link
        ? ApolloLink.split(({ operationType }) => operationType === 'subscription', link, http)
        : http,
    });
  };
  const listWrongQueries = (cache: ApolloClient['cache']): string[] =>
    responses.flatMap(({ query, data }) =>
      isDeepStrictEqual(cache.readQuery({ query }), data) ? [] : print(query),
    );
  /** Stops an engine or an agent until the list has a period, and then waits for the end of that period. */
  const causePeriod = async (list: string, part: { stop(): unknown; start(): unknown }): Promise<void> => {
    const isOngoing = async (): Promise<boolean> =>
      (await system.graphql(`{ ${list} { edges { node { endedAt } } } }`))[list].edges.some(
        ({ node }: any) => node.endedAt === null,
      );
    await part.stop();
    await until(isOngoing, `${list} has a period`);
    await part.start();
    await until(async () => !(await isOngoing()), 'the period has ended');
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
    await system.formSwarm();
    perform = createPerform(system.server.url, system.server.adminKey);
    worker = at(system.members, 1).host.hostname;
    await causePeriod('outages', at(system.members, 1).host);
    await causePeriod('observationGaps', at(system.members, 0).agent);
    const receiver = await startReceiver();
    await receiver.close();
    const gitServer = await startGitServer();
    const origin = await gitServer.createRepository('infra');
    await origin.commit({ 'blog.yml': 'services: { web: { image: "bb:1" } }' });
    const account = { name: 'alice', password: 'a long enough password' };
    const steps: [string, Record<string, unknown>][] = [
      ['createAccount', { ...account, role: 'VIEWER' }],
      ['createEnrolment', { name: 'later' }],
      ['createWebhook', { name: 'pager', url: receiver.url, alarms: ['NODE_DOWN'] }],
      ['createNotificationChannel', { name: 'chat', type: 'SLACK', url: receiver.url, stacks: ['other'] }],
      ['createConfig', { name: 'shared', value: 'a' }],
      ['approveStack', { stack: 'shop', resources: [{ kind: 'VOLUME', name: 'media' }] }],
      ['createSecret', { name: 'password', value: 'a' }],
      ['createSilence', { node: worker, seconds: 86_400, reason: 'a test' }],
      ['addRepository', { name: 'infra', url: origin.url, intervalSeconds: 86_400 }],
      [
        'followStack',
        { repository: 'infra', stacks: [{ stack: 'blog', paths: ['blog.yml'], resolveImage: 'NEVER' }] },
      ],
      ['drainNodes', { nodes: [worker] }],
      ['setNodeAvailability', { nodes: [worker], availability: 'ACTIVE' }],
      [
        'deployStack',
        { stack: 'shop', resolveImage: 'NEVER', files: [{ name: 'stack.yml', content: stackFile }] },
      ],
    ];
    for (const [mutation, input] of steps)
      expect(await perform(mutation, input)).toMatchObject({ state: 'SUCCEEDED' });
    // Neither following a stack nor a drain waits for new tasks, and the queries must all see the same counts.
    await until(async () => {
      const { services, gitSources } = await system.graphql(
        '{ services { edges { node { runningTasks } } } gitSources { state } }',
      );
      expect(services.edges.map(({ node }: any) => node.runningTasks)).toEqual([1, 1, 1]);
      return gitSources[0].state === 'SYNCED';
    }, 'all services run');
    await gitServer.close();
    await perform('removeNodes', { nodes: [worker] });
    await signIn(system.server, account);
  });
  afterAll(() => system?.stop());

  it('has cached results that equal the server’s, for every type with an id', async () => {
    const client = createClient();
    // The comparison needs a state that does not change between the queries, so the server must not poll.
    await system.withFrozenClock(async () => {
      for (const query of createIdQueries(schema, entityTypes))
        await client.query({ query: gql(query), fetchPolicy: 'network-only' });
    });
    expect(listWrongQueries(client.cache)).toEqual([]);

    // A type that the scene lacks must not be normalized. It is then stored as it was received.
    const received = JSON.stringify(responses.map(({ data }) => data));
    const untested = typesWithId
      .map(({ name }) => name)
      .filter(
        (name) =>
          client.cache.identify({ __typename: name, id: 'x' }) &&
          !received.includes(`"__typename":"${name}"`),
      );
    expect(untested).toEqual([]);

    // Relay stores the items of connections under their plain ids.
    const typesById = new Map<string, Set<string>>();
    for (const key of Object.keys(client.cache.extract() as object)) {
      const [type = '', id = ''] = key.split(/:(.*)/);
      if (pagedTypes.includes(type)) typesById.set(id, (typesById.get(id) ?? new Set<string>()).add(type));
    }
    expect([...typesById].filter(([, types]) => types.size > 1)).toEqual([]);

    // The same responses show the faults of the default cache, so the comparison can fail.
    const defaultCache = new InMemoryCache();
    for (const { query, data } of responses) defaultCache.writeQuery({ query, data });
    const wrong = listWrongQueries(defaultCache).join();
    for (const field of ['targets', 'fileName', 'events']) expect(wrong).toContain(field);
  });

  it('updates a list from a subscription, but not from past events, also through fragments on an interface', async () => {
    const socket = connect(system.server.url.replace('http', 'ws'), system.server.adminKey);
    onTestFinished(async () => void (await socket.dispose()));
    const client = createClient(new GraphQLWsLink(socket));
    const fragments =
      'fragment Any on Event { kind } fragment Change on NodeEvent { ...Any currentNode { id availability } past: node { id availability } }';
    const current = gql(`{ node(ref: "${worker}") { id availability } }`);
    const readAvailability = () => client.readQuery<any>({ query: current }).node.availability;
    await client.query({ query: current });
    const { eventCursor } = await system.graphql('{ eventCursor }');
    const subscription = client
      .subscribe({
        query: gql(`subscription { nodeChanged(after: "${eventCursor}") { ...Change } } ${fragments}`),
      })
      .subscribe(() => undefined);
    onTestFinished(() => subscription.unsubscribe());
    await perform('setNodeAvailability', { nodes: [worker], availability: 'PAUSE' });
    await until(() => readAvailability() === 'PAUSE', 'the cache is updated');

    const history = gql(`{ node(ref: "${worker}") { id events { ...Change } } } ${fragments}`);
    await client.query({ query: history });
    const { events } = client.readQuery<any>({ query: history }).node;
    expect(events.slice(0, 3)).toMatchObject(
      ['PAUSE', 'ACTIVE', 'DRAIN'].map((availability) => ({ kind: 'UPDATED', past: { availability } })),
    );
    expect(readAvailability()).toBe('PAUSE');
  });

  it('keeps current values when old events are replayed with currentNode', async () => {
    const socket = connect(system.server.url.replace('http', 'ws'), system.server.adminKey);
    onTestFinished(async () => void (await socket.dispose()));
    const client = createClient(new GraphQLWsLink(socket));
    await perform('setNodeAvailability', { nodes: [worker], availability: 'PAUSE' });
    const { eventCursor } = await system.graphql('{ eventCursor }');
    await perform('updateNodeLabels', { nodes: [worker], set: [{ key: 'zone', value: 'a' }] });
    await perform('setNodeAvailability', { nodes: [worker], availability: 'ACTIVE' });
    const current = gql(`{ node(ref: "${worker}") { id availability } }`);
    await client.query({ query: current });
    const replay = `subscription { nodeChanged(after: "${eventCursor}", fields: [LABELS]) { currentNode { id availability } } }`;
    const { data } = await firstValueFrom(client.subscribe<any>({ query: gql(replay) }));
    expect(data.nodeChanged.currentNode.availability).toBe('ACTIVE');
    expect(client.readQuery<any>({ query: current }).node.availability).toBe('ACTIVE');
  });

  it('keeps the fields of a node’s status that another query does not select', async () => {
    const client = createClient();
    const [state, address] = ['state', 'address'].map((field) =>
      gql(`{ node(ref: "${worker}") { id status { ${field} } } }`),
    ) as [DocumentNode, DocumentNode];
    await client.query({ query: state });
    await client.query({ query: address });
    expect(client.readQuery<any>({ query: state })?.node.status.state).toBe('READY');
  });
});

describe('the schema', () => {
  it('has an id only on types that it identifies, or deprecates it', () => {
    const identified = [...entityTypes, 'Commit', 'Engine', 'FailedTask', 'FormerHost', 'WebhookDelivery'];
    const misnamed = typesWithId.filter(
      (type) => !identified.includes(type.name) && !type.getFields().id?.deprecationReason,
    );
    expect(misnamed.map(({ name }) => `${name}.id: name it after the object that it refers to`)).toEqual([]);
  });

  it('has a TypeScript type for each of its scalars', () => {
    const custom = Object.values(schema.getTypeMap()).filter(
      (type) => isScalarType(type) && !isSpecifiedScalarType(type),
    );
    expect(Object.keys(scalars).sort()).toEqual(custom.map(({ name }) => name).sort());
  });
});
