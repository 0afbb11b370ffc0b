// What common clients send by default either works, or gets a message that names the alternative.
import { createHash } from 'node:crypto';
import { ApolloClient, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { PersistedQueryLink } from '@apollo/client/link/persisted-queries';
import { Client, createRequest, fetchExchange } from '@urql/core';
import {
  buildClientSchema,
  getIntrospectionQuery,
  getNamedType,
  type IntrospectionQuery,
  validateSchema,
} from 'graphql';
import { firstValueFrom } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type System, startSystem } from '../../support/system.ts';
import { listRootFields, needsArgs } from '../access/selections.ts';
import { graphqlTransports } from './both-transports.ts';
import { send } from './raw.ts';

describe(`defaults of clients (${enginesLabel})`, () => {
  let system: System;
  let hostname: string;
  let headers: Record<string, string>;

  const post = (query: string, more: Record<string, string> = {}) =>
    send(system.server, { body: JSON.stringify({ query }), headers: more });
  const label = (value: string): string =>
    `updateNodeLabels(input: { nodes: ["${hostname}"], set: [{ key: "seen", value: "${value}" }] }) { state }`;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    await system.formSwarm();
    hostname = at(system.members, 0).host.hostname;
    headers = { authorization: `Bearer ${system.server.adminKey}` };
  });
  afterAll(() => system?.stop());

  describe.each(graphqlTransports)('over $way', ({ request }) => {
    it.each([
      ['mutation { __typename CHANGE }', '__typename'],
      ['mutation { CHANGE kind: __typename }', 'kind'],
      ['mutation { ... on Mutation { __typename } CHANGE }', '__typename'],
      ['mutation { __typename ...f } fragment f on Mutation { __typename CHANGE }', '__typename'],
    ])('%s runs', async (query, key) => {
      const { data } = await request(system.server, query.replace('CHANGE', label('a')));
      expect(data).toEqual({ [key]: 'Mutation', updateNodeLabels: { state: 'SUCCEEDED' } });
    });

    it.each([
      ['mutation { __typename: CHANGE CHANGE }', /only one mutation; send a request for each/],
      ['mutation { CHANGE ... { ...f } } fragment f on Mutation { b: CHANGE }', /only one mutation/],
      ['mutation { ...f } fragment f on Mutation { CHANGE ...f }', /within itself/],
      ['subscription { __typename nodeChanged { cursor } }', /select it inside the subscription’s field/],
      ['{ viewer { ... @defer { id } } }', /@defer is not supported; .* second query/],
      ['{ clusters @stream { id } }', /@stream is not supported; .* pages/],
      ['query @live { clusters { id } }', /@live is not supported; use a subscription/],
    ])('%s is refused', async (query, message) => {
      const { codes, messages } = await request(system.server, query.replaceAll('CHANGE', label('b')));
      expect({ codes, messages }).toEqual({
        codes: ['BAD_USER_INPUT'],
        messages: [expect.stringMatching(message)],
      });
    });
  });

  it('runs a mutation with __typename over server-sent events', async () => {
    const { text } = await post(`mutation { __typename ${label('c')} }`, { accept: 'text/event-stream' });
    expect(text).toContain(
      'data: {"data":{"__typename":"Mutation","updateNodeLabels":{"state":"SUCCEEDED"}}}',
    );
  });

  it('returns an empty page of every connection, with its total and whether it has items', async () => {
    const connections = listRootFields('Query').filter(
      (field) => getNamedType(field.type).name.endsWith('Connection') && !needsArgs(field),
    );
    const filled = new Set<string>();
    for (const { name, args } of connections)
      for (const size of args.map((arg) => arg.name).filter((arg) => /^(first|last)$/.test(arg))) {
        const total = args.some((arg) => arg.name === 'last') ? '' : 'totalCount';
        const fields = `{ ${total} edges { cursor } pageInfo { startCursor endCursor hasNextPage hasPreviousPage } }`;
        const { one, none } = await system.graphql(
          `{ one: ${name}(${size}: 1) ${fields} none: ${name}(${size}: 0) ${fields} }`,
        );
        const hasItems = one.edges.length > 0;
        if (hasItems) filled.add(`${name} ${size}`);
        expect(none, `${name} ${size}`).toEqual({
          totalCount: one.totalCount,
          edges: [],
          pageInfo: {
            startCursor: null,
            endCursor: null,
            hasNextPage: hasItems && size === 'first',
            hasPreviousPage: hasItems && size === 'last',
          },
        });
      }
    expect([...filled]).toEqual(
      expect.arrayContaining(['nodes first', 'auditLog first', 'nodeHistory last']),
    );
  });

  it('returns empty pages and lists below the root', async () => {
    const page = '{ edges { cursor } pageInfo { hasNextPage } }';
    const empty = { edges: [], pageInfo: { hasNextPage: true } };
    await system.graphql(`mutation { ${label('d')} }`);
    expect(
      await system.graphql(`{ clusters { nodes(first: 0) ${page} }
        node(ref: "${hostname}") { changes(first: 0) ${page} events(first: 0) { cursor } history(first: 0) { seq } } }`),
    ).toEqual({ clusters: [{ nodes: empty }], node: { changes: empty, events: [], history: [] } });
  });

  it.each([false, true])('Apollo gives up persisted queries after one attempt, by GET: %s', async (byGet) => {
    const statuses: number[] = [];
    const http = new HttpLink({
      uri: system.server.url,
      headers,
      fetch: async (url, options) => {
        const response = await fetch(url, options);
        statuses.push(response.status);
        return response;
      },
    });
    const persisted = new PersistedQueryLink({
      sha256: (text) => createHash('sha256').update(text).digest('hex'),
      useGETForHashedQueries: byGet,
    });
    const client = new ApolloClient({ link: persisted.concat(http), cache: new InMemoryCache() });
    for (const field of ['nodes', 'hosts'])
      expect(await client.query({ query: gql(`{ ${field} { totalCount } }`) })).toMatchObject({
        data: { [field]: { totalCount: 1 } },
      });
    expect(statuses).toEqual([400, 200, 200]);
  });

  it('urql receives the message after which its exchange gives up persisted queries', async () => {
    const client = new Client({
      url: system.server.url,
      exchanges: [fetchExchange],
      fetchOptions: { headers },
    });
    const extensions = { persistedQuery: { version: 1, sha256Hash: 'a'.repeat(64) } };
    const { error } = await client.executeQuery(createRequest('{ serverVersion }', {}, extensions));
    expect(error?.graphQLErrors.map(({ message }) => message)).toEqual(['PersistedQueryNotSupported']);
  });

  it('tells Apollo’s HTTP link how to subscribe', async () => {
    const link = new HttpLink({ uri: system.server.url, headers });
    const client = new ApolloClient({ link, cache: new InMemoryCache() });
    const { error } = await firstValueFrom(
      client.subscribe({ query: gql('subscription { nodeChanged { cursor } }') }),
    );
    expect(error?.message).toMatch(/use a WebSocket with graphql-ws, or accept text\/event-stream/);
  });

  it.each([
    ['[{ "query": "{ __typename }" }]', {}, 400, /send a request for each operation/],
    ['{ "documentId": "abc" }', {}, 400, /send the text of the document as query/],
    ['--b--', { 'content-type': 'multipart/form-data; boundary=b' }, 415, /files as variables/],
    ['{ "query": "subscription { nodeChanged { cursor } }" }', {}, 406, /use a WebSocket/],
    [
      '{ "query": "subscription { nodeChanged { cursor } }" }',
      { accept: 'multipart/mixed' },
      406,
      /use a WebSocket/,
    ],
  ])('%s with %j gets %i and the alternative', async (body, more, status, alternative) => {
    expect(await send(system.server, { body, headers: more })).toMatchObject({
      status,
      codes: ['BAD_USER_INPUT'],
      text: expect.stringMatching(alternative),
    });
  });

  it('follows the weights in Accept, with and without the cache', async () => {
    for (const query of ['{ nodes { totalCount } }', '{ viewer { id } }', '{ __schema { description } }'])
      for (const [accept, type] of [
        ['application/json;q=0.5, application/graphql-response+json', 'application/graphql-response+json'],
        ['application/graphql-response+json;q=0.5, */*', 'application/json'],
        ['application/json;q=0.5, text/event-stream', 'text/event-stream'],
      ] as const)
        expect((await post(query, { accept })).headers.get('content-type')?.split(';')[0]).toBe(type);
  });

  it('runs no mutation whose result the client would not accept', async () => {
    const { status, text } = await post(`mutation { ${label('unseen')} }`, {
      accept: 'application/json;q=0',
    });
    expect([status, text]).toEqual([406, expect.stringContaining('accept application/json')]);
    expect((await post(`{ node(ref: "${hostname}") { labels { value } } }`)).text).not.toContain('unseen');
  });

  describe('the introspection', () => {
    const query = getIntrospectionQuery();

    it('uses nothing that the specification of June 2018 lacks', async () => {
      const introspection = (await post(query)).data as IntrospectionQuery;
      const { directives, types } = introspection.__schema;
      const knownLocation =
        /^(QUERY|MUTATION|SUBSCRIPTION|FIELD|FRAGMENT_SPREAD|INLINE_FRAGMENT|SCHEMA|SCALAR|OBJECT|INTERFACE|UNION|ENUM|ENUM_VALUE|INPUT_OBJECT|(FRAGMENT|FIELD|ARGUMENT|INPUT_FIELD)_DEFINITION)$/;
      expect(
        directives.flatMap(({ locations }) => locations).filter((name) => !knownLocation.test(name)),
      ).toEqual([]);
      expect(types.filter((type) => type.kind === 'INTERFACE' && type.interfaces.length > 0)).toEqual([]);
      // This query hides deprecated arguments and input fields, which must leave no input type empty.
      expect(validateSchema(buildClientSchema(introspection))).toEqual([]);
    });

    it('is compressed for a client that accepts it', async () => {
      const plain = await post(query, { 'accept-encoding': 'gzip;q=0' });
      expect(plain.headers.get('content-encoding')).toBeNull();
      for (const { headers: received, text } of await Promise.all([post(query), post(query)])) {
        expect(Object.fromEntries(received)).toMatchObject({
          'content-encoding': 'gzip',
          'cache-control': 'no-store',
          vary: 'Accept-Encoding',
        });
        expect(Number(received.get('content-length'))).toBeLessThan(plain.text.length / 5);
        expect(text).toBe(plain.text);
      }
      expect((await send(system.server, { body: JSON.stringify({ query }), key: null })).status).toBe(401);
    });

    it.each([
      '{ __schema { types { name } } __type: viewer { id } }',
      '{ __schema { types { name } } ... { viewer { id } } }',
      'mutation { createEnrolment(input: { reason: "__schema" }) { secret } }',
    ])('is the only response that is compressed, unlike %s', async (other) => {
      const response = await post(other);
      expect([response.codes, response.headers.get('content-encoding')]).toEqual([[], null]);
    });
  });
});
