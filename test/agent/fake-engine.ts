// A minimal fake engine on a unix socket whose responses a test controls: complete, hanging or broken.
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';

/** The response to GET /info from an engine that is not in a swarm. */
export const inactiveInfo = {
  ID: 'ENGINE:1',
  Name: 'one',
  ServerVersion: '28.5.2',
  OperatingSystem: 'Debian',
  KernelVersion: '6.18',
  OSType: 'linux',
  Architecture: 'x86_64',
  NCPU: 2,
  MemTotal: 1024,
  Driver: 'overlay2',
  Labels: ['disk=ssd'],
  Swarm: {
    NodeID: '',
    NodeAddr: '',
    LocalNodeState: 'inactive',
    ControlAvailable: false,
    Error: '',
    RemoteManagers: null,
  },
};

/** A status and JSON body, or a function that handles the response itself. */
type FakeResponse =
  { status?: number; body?: unknown } | ((request: EngineRequest, response: ServerResponse) => void);

/** A request as the engine received it, without the version prefix in its path. */
interface EngineRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly version: string | undefined;
  readonly body: unknown;
  /** The path and query exactly as they were sent. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
}

/**
 * Starts the engine. `responses` is read at each call and keyed like `GET /info`; a missing key results in a
 * 404.
 */
export async function startFakeEngine(socketPath: string, { apiVersion = '1.51' } = {}) {
  const requests: EngineRequest[] = [];
  const responses: Record<string, FakeResponse> = {
    'GET /_ping': { body: 'OK' },
    'GET /info': { body: inactiveInfo },
    'GET /version': { body: { ApiVersion: apiVersion, MinAPIVersion: '1.24' } },
    'GET /events': (_, response) => response.flushHeaders(),
  };
  const state = { apiVersion };
  const server = createServer(async (request: IncomingMessage, response) => {
    const url = new URL(request.url ?? '/', 'http://engine');
    const match = /^(?:\/v(\d+\.\d+))?(\/.*)$/.exec(url.pathname);
    let text = '';
    for await (const chunk of request) text += chunk;
    const received: EngineRequest = {
      method: request.method ?? '',
      path: match?.[2] ?? '',
      query: url.searchParams,
      version: match?.[1],
      body: text === '' ? undefined : JSON.parse(text),
      url: request.url ?? '',
      headers: request.headers,
    };
    requests.push(received);
    response.setHeader('Api-Version', state.apiVersion);
    response.setHeader('Content-Type', 'application/json');
    const configured = responses[`${received.method} ${received.path}`] ?? {
      status: 404,
      body: { message: `${received.path} is not in this test` },
    };
    if (typeof configured === 'function') return configured(received, response);
    response.statusCode = configured.status ?? 200;
    response.end(configured.body === undefined ? '' : JSON.stringify(configured.body));
  });
  let connections = 0;
  server.on('connection', (socket) => {
    connections += 1;
    socket.on('close', () => {
      connections -= 1;
    });
  });
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));
  return {
    socketPath,
    requests,
    responses,
    state,
    connections: () => connections,
    requestsTo: (call: string) =>
      requests.filter((received) => `${received.method} ${received.path}` === call),
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

export type FakeEngine = Awaited<ReturnType<typeof startFakeEngine>>;
