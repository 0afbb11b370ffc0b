// Starts the HTTP server on a port, and also on a unix socket if one is configured.
import { rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { refuseUpgrade } from '../access/socket-admission.ts';
import { agentLimits } from '../hosts/agents/admission.ts';
import type { Certificate } from './certificate.ts';
import type { ConsoleHandler } from './console-handler.ts';
import { maxUploadMs, timeOutSlowUpload } from './upload-timeout.ts';

/** The maximum number of connections other than WebSockets. Further connections are closed immediately. */
const maxHttpConnections = 5_000;

/**
 * The maximum number of connections waiting to be accepted, which the kernel also limits
 * (net.core.somaxconn). With Node's default of 511, half of a thousand agents that connect at once would have
 * to retry.
 */
const backlog = 4_096;

/**
 * A request that is sent while the server closes its idle connection fails, so the other side must close first. Clients
 * do so after about 5 seconds, or later on a busy machine, and many proxies after 60. Node's default is 5 seconds.
 */
const keepAliveTimeoutMs = 65_000;

/** Handles requests of any HTTP method. */
export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => void;
type UpgradeHandler = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

export type Readiness = { isReady: boolean; problem: string | null };

export type HttpListener = Awaited<ReturnType<typeof listen>>;

const getPath = ({ url }: IncomingMessage): string => (url ?? '/').split('?', 1)[0] ?? '/';

/**
 * @param checkReadiness reports whether the server can serve requests, and any problem.
 * @param certificate null disables TLS. The unix socket never uses TLS.
 * @param routes the request handlers by path. One whose path ends with a slash also handles the names below it.
 * @param serveConsole handles all other paths, or is null if the console was not built.
 * @param upgrades the WebSocket endpoints by path.
 * @param sockets the maximum number of client WebSockets.
 */
export const listen = async ({
  host,
  port,
  socket,
  certificate,
  routes,
  serveConsole,
  upgrades,
  sockets,
  checkReadiness,
}: {
  host: string;
  port: number;
  socket: string | null;
  certificate: Certificate | null;
  routes: ReadonlyMap<string, RequestHandler>;
  serveConsole: ConsoleHandler | null;
  upgrades: Readonly<Record<string, UpgradeHandler>>;
  sockets: number;
  checkReadiness: () => Promise<Readiness>;
}) => {
  const sendText = (response: ServerResponse, status: number, body: string): void => {
    response
      .writeHead(status, { 'content-type': 'text/plain', 'cache-control': 'no-store' })
      .end(`${body}\n`);
  };
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    timeOutSlowUpload(request, response);
    const path = getPath(request);
    const handler = routes.get(path) ?? routes.get(path.slice(0, path.lastIndexOf('/') + 1));
    // By default, a proxy drops the Upgrade header of a handshake and forwards the other headers.
    if (path in upgrades && request.headers['sec-websocket-key'] !== undefined)
      sendText(
        response,
        426,
        'a proxy does not forward WebSockets: make it forward the headers Upgrade and Connection',
      );
    else if (handler) handler(request, response);
    else if (path === '/healthz') sendText(response, 200, 'ok');
    else if (path === '/readyz')
      checkReadiness().then(
        ({ isReady, problem }) =>
          sendText(
            response,
            isReady ? 200 : 503,
            `${isReady ? 'ready' : 'not ready'}${problem === null ? '' : `: ${problem}`}`,
          ),
        () => sendText(response, 503, 'not ready'),
      );
    else if (serveConsole === null)
      sendText(response, 404, 'GraphQL is at /graphql; the console was not built: npm run build');
    // The console is never served on the path of a WebSocket endpoint.
    else if (path in upgrades || !serveConsole(request, response, path))
      sendText(response, 404, 'GraphQL is at /graphql');
  };
  const onUpgrade: UpgradeHandler = (request, stream, head) => {
    const upgrade = upgrades[getPath(request)];
    if (upgrade) upgrade(request, stream, head);
    else refuseUpgrade(stream, 404);
  };
  // By default, Node waits five minutes for a body.
  const limits = {
    requestTimeout: maxUploadMs,
    headersTimeout: 10_000,
    keepAliveTimeout: keepAliveTimeoutMs,
    connectionsCheckingInterval: 2_000,
    maxHeaderSize: 16_384,
  };
  const tlsServer =
    certificate && createTlsServer({ ...limits, ...certificate, minVersion: 'TLSv1.2' }, onRequest);
  const tcpServer = (tlsServer ?? createServer(limits, onRequest)).on('upgrade', onUpgrade);
  const maxConnections = sockets + agentLimits.total + maxHttpConnections;
  tcpServer.maxConnections = maxConnections;
  const servers = [tcpServer];
  await new Promise<void>((resolve, reject) =>
    tcpServer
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
    const unixServer = createServer(limits, onRequest).on('upgrade', onUpgrade);
    unixServer.maxConnections = maxConnections;
    // A server that was killed leaves its socket file behind.
    rmSync(socket, { force: true });
    await new Promise<void>((resolve, reject) =>
      unixServer.once('error', reject).listen({ path: socket, backlog }, resolve),
    );
    servers.push(unixServer);
  }
  const { port: boundPort } = tcpServer.address() as AddressInfo;
  return {
    url: `${tlsServer ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${boundPort}/graphql`,
    port: boundPort,
    /** The new certificate applies to new connections only. */
    renewCertificate: (next: Certificate): void =>
      tlsServer?.setSecureContext({ ...next, minVersion: 'TLSv1.2' }),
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
