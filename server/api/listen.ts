// The HTTP server on a port, and on a unix socket if configured.
import { rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { refuseUpgrade } from '../access/socket-admission.ts';
import { agentLimits } from '../hosts/agents/admission.ts';
import type { Certificate } from './certificate.ts';
import type { Console } from './console.ts';

/** Connections besides WebSockets. Further ones are closed at once. */
const maxRequests = 5_000;

/**
 * Connections that wait to be accepted. The kernel limits them too (net.core.somaxconn). With Node's default of 511, half
 * of a thousand agents that connect at once would have to try again.
 */
const backlog = 4_096;

/** Answers requests of all methods. */
export type Answer = (request: IncomingMessage, response: ServerResponse) => void;
type Upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

export type Readiness = { isReady: boolean; problem: string | null };

export type Listening = Awaited<ReturnType<typeof listen>>;

/** @param behindProxy use the last address of X-Forwarded-For, which the proxy added. */
export const createSourceOf =
  (behindProxy: boolean) =>
  ({ headers, socket }: IncomingMessage): string | null => {
    const forwarded = behindProxy ? headers['x-forwarded-for'] : undefined;
    const last = (Array.isArray(forwarded) ? forwarded.join(',') : forwarded)?.split(',').at(-1)?.trim();
    return last || socket.remoteAddress || null;
  };

const pathOf = ({ url }: IncomingMessage): string => (url ?? '/').split('?', 1)[0] ?? '/';

/**
 * @param ready whether the server can answer, and what else there is to say.
 * @param certificate null: no TLS. A unix socket never has it.
 * @param answers by path.
 * @param page the console, for all other paths; null: not built.
 * @param upgrades WebSocket endpoints by path.
 * @param sockets the most WebSockets of callers.
 */
export const listen = async ({
  host,
  port,
  socket,
  certificate,
  answers,
  page,
  upgrades,
  sockets,
  ready,
}: {
  host: string;
  port: number;
  socket: string | null;
  certificate: Certificate | null;
  answers: ReadonlyMap<string, Answer>;
  page: Console | null;
  upgrades: Readonly<Record<string, Upgrade>>;
  sockets: number;
  ready: () => Promise<Readiness>;
}) => {
  const say = (response: ServerResponse, status: number, body: string): void => {
    response
      .writeHead(status, { 'content-type': 'text/plain', 'cache-control': 'no-store' })
      .end(`${body}\n`);
  };
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    const path = pathOf(request);
    const answer = answers.get(path);
    // Unless told otherwise, a proxy drops the Upgrade header of a handshake and forwards the others.
    if (path in upgrades && request.headers['sec-websocket-key'] !== undefined)
      say(
        response,
        426,
        'a proxy does not forward WebSockets: make it forward the headers Upgrade and Connection',
      );
    else if (answer) answer(request, response);
    else if (path === '/healthz') say(response, 200, 'ok');
    else if (path === '/readyz')
      ready().then(
        ({ isReady, problem }) =>
          say(
            response,
            isReady ? 200 : 503,
            `${isReady ? 'ready' : 'not ready'}${problem === null ? '' : `: ${problem}`}`,
          ),
        () => say(response, 503, 'not ready'),
      );
    else if (page === null)
      say(response, 404, 'GraphQL is at /graphql; the console was not built: npm run build');
    // A WebSocket endpoint is never a page.
    else if (path in upgrades || !page(request, response, path)) say(response, 404, 'GraphQL is at /graphql');
  };
  const onUpgrade: Upgrade = (request, stream, head) => {
    const upgrade = upgrades[pathOf(request)];
    if (upgrade) upgrade(request, stream, head);
    else refuseUpgrade(stream, 404);
  };
  // By default, Node waits five minutes for a body.
  const limits = {
    requestTimeout: 15_000,
    headersTimeout: 10_000,
    connectionsCheckingInterval: 2_000,
    maxHeaderSize: 16_384,
  };
  const secure =
    certificate && createTlsServer({ ...limits, ...certificate, minVersion: 'TLSv1.2' }, onRequest);
  const tcp = (secure ?? createServer(limits, onRequest)).on('upgrade', onUpgrade);
  const maxConnections = sockets + agentLimits.total + maxRequests;
  tcp.maxConnections = maxConnections;
  const servers = [tcp];
  await new Promise<void>((resolve, reject) =>
    tcp
      .once('error', (error: NodeJS.ErrnoException) =>
        reject(
          error.code === 'EADDRINUSE'
            ? new Error(`port ${port} of ${host} is in use: stop the other program, or set SKEP_PORT`)
            : error.code === 'EADDRNOTAVAIL'
              ? new Error(
                  `SKEP_HOST: this machine does not have the address ${host}. 0.0.0.0 means all addresses`,
                )
              : error,
        ),
      )
      .listen({ port, host, backlog }, resolve),
  );
  if (socket !== null) {
    const local = createServer(limits, onRequest).on('upgrade', onUpgrade);
    local.maxConnections = maxConnections;
    // A killed server leaves it behind.
    rmSync(socket, { force: true });
    await new Promise<void>((resolve, reject) =>
      local.once('error', reject).listen({ path: socket, backlog }, resolve),
    );
    servers.push(local);
  }
  const { port: bound } = tcp.address() as AddressInfo;
  return {
    url: `${secure ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${bound}/graphql`,
    port: bound,
    /** For new connections. */
    renew: (next: Certificate): void => secure?.setSecureContext({ ...next, minVersion: 'TLSv1.2' }),
    close: async (): Promise<void> => {
      await Promise.all(
        servers.map(
          (server) =>
            new Promise<void>((resolve) => {
              server.close(() => resolve());
              server.closeAllConnections();
            }),
        ),
      );
    },
  };
};
