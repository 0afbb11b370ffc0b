// Serves test repositories on loopback over HTTP or HTTPS, through the real `git http-backend`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listenInNetns } from '../../../lab/engines/netns-sockets.ts';
import { createTestRepository, gitEnvironment, type RepositoryOptions } from './repository.ts';

export type GitServer = Awaited<ReturnType<typeof startGitServer>>;
export type ServedRepository = Awaited<ReturnType<GitServer['createRepository']>>;

/** Returns true if it has taken the request over. It may leave the request unanswered. */
type Interceptor = (request: IncomingMessage, response: ServerResponse) => boolean;

const runBackend = (root: string, request: IncomingMessage, response: ServerResponse): void => {
  const { pathname, search } = new URL(request.url ?? '/', 'http://localhost');
  const backend = spawn('git', ['http-backend'], {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: {
      ...gitEnvironment,
      GIT_PROJECT_ROOT: root,
      GIT_HTTP_EXPORT_ALL: '1',
      GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
      REQUEST_METHOD: request.method,
      PATH_INFO: pathname,
      QUERY_STRING: search.slice(1),
      CONTENT_TYPE: request.headers['content-type'],
      HTTP_CONTENT_ENCODING: request.headers['content-encoding'],
    },
  });
  request.pipe(backend.stdin.on('error', () => undefined));
  response.once('close', () => backend.stdout.destroy());
  let head = Buffer.alloc(0);
  const readHead = (chunk: Buffer): void => {
    head = Buffer.concat([head, chunk]);
    const end = head.indexOf('\r\n\r\n');
    if (end < 0) return;
    const lines = head.toString('latin1', 0, end).split('\r\n');
    const { Status = '200', ...headers } = Object.fromEntries(lines.map((line) => line.split(': ')));
    response.writeHead(Number.parseInt(Status, 10), headers).write(head.subarray(end + 4));
    backend.stdout.off('data', readHead).pipe(response);
  };
  backend.stdout.on('data', readHead);
};

/**
 * @param tls serves HTTPS with this certificate.
 * @param netns the network namespace whose loopback address it listens on.
 */
export const startGitServer = async ({
  tls,
  netns,
}: {
  tls?: { cert: string; key: string };
  netns?: string;
} = {}) => {
  const root = await mkdtemp(join(tmpdir(), 'skep-git-'));
  const repositories = new Map<
    string,
    { credentials: string | null; interceptor: Interceptor | null; requests: IncomingMessage[] }
  >();
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    // GitLab redirects a URL without the suffix, before it asks for credentials.
    const location = request.url?.replace(/^(\/[^/.]+)(?=\/info\/refs)/, '$1.git');
    if (location !== request.url) return void response.writeHead(301, { location }).end();
    const state = repositories.get(/^\/([^/]+)\.git\//.exec(request.url ?? '')?.[1] ?? '');
    state?.requests.push(request);
    if (state?.interceptor?.(request, response)) return;
    if (state?.credentials && request.headers.authorization !== `Basic ${btoa(state.credentials)}`)
      response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end();
    else runBackend(root, request, response);
  };
  const server = tls ? createTlsServer(tls, onRequest) : createServer(onRequest);
  await once(
    server.listen(netns ? await listenInNetns(netns, '127.0.0.1', 0) : { host: '127.0.0.1', port: 0 }),
    'listening',
  );
  const origin = `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    origin,
    /** @param credentials `USER:TOKEN`. Without it, the repository is public. */
    createRepository: async (
      name: string,
      { credentials, ...options }: RepositoryOptions & { credentials?: string } = {},
    ) => {
      const state: NonNullable<ReturnType<typeof repositories.get>> = {
        credentials: credentials ?? null,
        interceptor: null,
        requests: [],
      };
      repositories.set(name, state);
      return {
        ...(await createTestRepository(root, name, options)),
        url: `${origin}/${name}.git`,
        /** The requests so far. */
        requests: state.requests,
        /** Null serves the repository again. */
        intercept: (interceptor: Interceptor | null): void => {
          state.interceptor = interceptor;
        },
      };
    },
    close: async (): Promise<void> => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      await rm(root, { recursive: true, force: true });
    },
  };
};
