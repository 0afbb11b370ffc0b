// Clients that send the same request over each transport, with an API key or with the session of an account.
import type { ServerProcess } from '../../../../lab/processes.ts';
import { getOrigin, signIn } from '../../../support/console-session.ts';
import { createPerform } from '../../../support/perform.ts';
import { openSocket } from '../../api/raw.ts';
import type { Grant } from './model.ts';

export type GraphQLRequest = { query: string; variables?: Record<string, unknown> };
export type GraphQLResult = {
  data?: Record<string, any> | null;
  errors?: { message: string; path?: unknown[]; extensions?: { code?: string } }[];
};
export type ResultStream = { results: GraphQLResult[]; ended: Promise<void>; stop(): void };
export type Transport = 'POST' | 'SSE' | 'WebSocket';
export type Credentials = Record<string, string>;

export type Client = {
  credentials: Credentials;
  open(transport: Transport, request: GraphQLRequest): ResultStream;
  send(transport: Transport, request: GraphQLRequest): Promise<GraphQLResult>;
  close(): void;
};

export const password = 'a long password';
const toKeyCredentials = (key: string): Credentials => ({ authorization: `Bearer ${key}` });

/** Creates a key or an account as the owner, and signs in to the account. */
export const createPrincipal = async (
  server: ServerProcess,
  kind: 'key' | 'account',
  name: string,
  grants: readonly Grant[],
): Promise<{ id: string; credentials: Credentials }> => {
  const perform = createPerform(server.url, server.adminKey);
  const { failure, targets, payload } = await (kind === 'key'
    ? perform('createApiKey', { name, grants })
    : perform('createAccount', { name, grants, password }));
  if (failure) throw new Error(`${JSON.stringify(grants)}: ${failure.message}`);
  const credentials =
    kind === 'key'
      ? toKeyCredentials(payload.key)
      : { cookie: await signIn(server, { name, password }), origin: getOrigin(server) };
  return { id: targets[0].id, credentials };
};

const openHttp = (
  url: string,
  credentials: Credentials,
  transport: Transport,
  { query, variables = {} }: GraphQLRequest,
): ResultStream => {
  const results: GraphQLResult[] = [];
  const controller = new AbortController();
  const read = async (): Promise<void> => {
    const accept = transport === 'SSE' ? 'text/event-stream' : 'application/json';
    const response = await fetch(url, {
      method: 'POST',
      headers: { ...credentials, accept, 'content-type': 'application/json' },
      body: JSON.stringify({ query, variables }),
      signal: controller.signal,
    });
    if (!response.headers.get('content-type')?.startsWith('text/event-stream'))
      return void results.push((await response.json()) as GraphQLResult);
    let pending = '';
    for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const events = (pending + chunk).split('\n\n');
      pending = events.pop() ?? '';
      for (const event of events) {
        const data = /^data: (.+)$/m.exec(event)?.[1];
        if (data) results.push(JSON.parse(data));
      }
    }
  };
  const ended = read().catch((error: unknown) => {
    // Like a WebSocket, a stream is broken off when its grants change.
    const isBrokenOff = transport === 'SSE' && error instanceof Error && error.message === 'terminated';
    if (!controller.signal.aborted && !isBrokenOff) throw error;
  });
  return { results, ended, stop: () => controller.abort() };
};

/** All WebSocket requests of a client share one connection. */
export const createClient = async (server: ServerProcess, credentials: Credentials): Promise<Client> => {
  const { authorization, ...headers } = credentials;
  const connection = openSocket(server, { headers });
  connection.send({ type: 'connection_init', payload: authorization ? { authorization } : {} });
  await new Promise((resolve, reject) => connection.socket.once('message', resolve).once('close', reject));
  const streams: { results: GraphQLResult[]; end(): void }[] = [];
  connection.socket.on('message', () => {
    for (const { id, type, payload } of connection.messages.splice(0)) {
      const stream = streams[Number(id)];
      if (type === 'next') stream?.results.push(payload);
      if (type === 'error') stream?.results.push({ errors: payload });
      if (type !== 'next') stream?.end();
    }
  });
  void connection.closed.then(() => {
    for (const stream of streams) stream.end();
  });

  const open: Client['open'] = (transport, request) => {
    if (transport !== 'WebSocket') return openHttp(server.url, credentials, transport, request);
    const id = String(streams.length);
    const results: GraphQLResult[] = [];
    const ended = new Promise<void>((end) => streams.push({ results, end }));
    connection.subscribe(id, request.query, request.variables);
    return { results, ended, stop: () => connection.send({ type: 'complete', id }) };
  };
  return {
    credentials,
    open,
    send: async (transport, request) => {
      const { results, ended } = open(transport, request);
      await ended;
      if (!results[0]) throw new Error(`no result over ${transport}: ${request.query}`);
      return results[0];
    },
    close: connection.close,
  };
};
