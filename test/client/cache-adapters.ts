// Gives Apollo Client, urql and Relay one interface, each with the configuration of the client package.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { ApolloClient, ApolloLink, gql, InMemoryCache } from '@apollo/client';
import { Client, fetchExchange, subscriptionExchange } from '@urql/core';
import { cacheExchange } from '@urql/exchange-graphcache';
import { print } from 'graphql';
import relay from 'relay-runtime';
import { firstValueFrom, from } from 'rxjs';
import { createApolloCacheConfig, createGraphcacheConfig, createRelayConfig } from '../../client/config.ts';
import { runRelayCompiler } from '../support/examples.ts';

/** Answers a document. A subscription has one result. */
export type Execute = (text: string) => Promise<any>;

export type CacheAdapter = {
  /** Sends a document to the server, and returns its first result as the library presents it. */
  send(text: string): Promise<unknown>;
  /** Loads a query and keeps watching it. The returned function gives what its view shows. */
  watch(text: string): Promise<() => unknown>;
};

const stripTypenames = (data: unknown): unknown =>
  data && JSON.parse(JSON.stringify(data), (key, value) => (key === '__typename' ? undefined : value));

export const createApolloAdapter = (execute: Execute): CacheAdapter => {
  const client = new ApolloClient({
    cache: new InMemoryCache(createApolloCacheConfig()),
    link: new ApolloLink(({ query }) => from(execute(print(query)))),
  });
  const request = (text: string) => {
    if (text.startsWith('mutation')) return client.mutate({ mutation: gql(text) });
    if (text.startsWith('subscription')) return firstValueFrom(client.subscribe({ query: gql(text) }));
    return client.query({ query: gql(text), fetchPolicy: 'network-only' });
  };
  return {
    send: async (text) => stripTypenames((await request(text)).data),
    watch: async (text) => {
      await request(text);
      let shown: unknown;
      client.watchQuery({ query: gql(text) }).subscribe(({ data }) => {
        shown = data;
      });
      return () => stripTypenames(shown);
    },
  };
};

export const createGraphcacheAdapter = (execute: Execute): CacheAdapter => {
  const logger = (severity: string, message: string): void => {
    if (severity !== 'debug') throw new Error(message);
  };
  const client = new Client({
    url: 'http://127.0.0.1/graphql',
    preferGetMethod: false,
    fetch: async (_, init) => Response.json(await execute(JSON.parse(String(init?.body)).query)),
    exchanges: [
      cacheExchange({ ...createGraphcacheConfig(), logger }),
      fetchExchange,
      subscriptionExchange({ forwardSubscription: ({ query = '' }) => from(execute(query)) }),
    ],
  });
  const request = (text: string) => {
    if (text.startsWith('mutation')) return client.mutation(text, {});
    if (text.startsWith('subscription')) return client.subscription(text, {});
    return client.query(text, {}, { requestPolicy: 'network-only' });
  };
  return {
    send: async (text) => stripTypenames((await request(text)).data),
    watch: async (text) => {
      let shown: unknown;
      client.query(text, {}).subscribe(({ data }) => {
        shown = data;
      });
      await client.query(text, {});
      return () => stripTypenames(shown);
    },
  };
};

/**
 * Compiles the documents in the folder, and returns the factory of the adapter.
 * @param texts each begins with the keyword of an anonymous operation.
 */
export const compileRelayAdapter = async (
  folder: string,
  texts: readonly string[],
): Promise<(execute: Execute) => CacheAdapter> => {
  const getName = (text: string): string =>
    `views${texts.indexOf(text)}${text.charAt(0).toUpperCase()}${/^\w(\w+)/.exec(text)?.[1]}`;
  mkdirSync(join(folder, 'src'));
  writeFileSync(
    join(folder, 'schema.graphql'),
    readFileSync(new URL('../../schema.graphql', import.meta.url)),
  );
  const config = { src: 'src', schema: 'schema.graphql', language: 'javascript', eagerEsModules: false };
  writeFileSync(join(folder, 'relay.config.json'), JSON.stringify(config));
  const tags = [...new Set(texts)].map((text) => `graphql\`${text.replace(' ', ` ${getName(text)} `)}\`;`);
  writeFileSync(join(folder, 'src/views.js'), tags.join('\n'));
  await runRelayCompiler(folder);
  const load = (text: string) =>
    createRequire(import.meta.url)(join(folder, `src/__generated__/${getName(text)}.graphql.js`));

  return (execute) => {
    const fetch = ({ text }: { text?: string | null }) => relay.Observable.from(execute(text ?? ''));
    const environment = new relay.Environment({
      network: relay.Network.create(fetch, fetch),
      ...createRelayConfig(),
    });
    const watch = async (text: string) => {
      const operation = relay.createOperationDescriptor(load(text), {});
      environment.retain(operation);
      const results = text.startsWith('mutation')
        ? environment.executeMutation({ operation })
        : environment.execute({ operation });
      await results.toPromise();
      return () => environment.lookup(operation.fragment).data;
    };
    const receive = (text: string) =>
      new Promise((onNext, onError) => {
        relay.requestSubscription(environment, { subscription: load(text), variables: {}, onNext, onError });
      });
    return {
      watch,
      send: async (text) => (text.startsWith('subscription') ? receive(text) : (await watch(text))()),
    };
  };
};
