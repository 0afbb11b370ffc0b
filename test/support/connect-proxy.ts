// An HTTP proxy on loopback that opens CONNECT tunnels, only to the loopback ports that a test has routed.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import type { Duplex } from 'node:stream';

export type ConnectProxy = {
  port: number;
  /** Makes a program use this proxy, also for loopback addresses. */
  env: { HTTPS_PROXY: string; HTTP_PROXY: string; NO_PROXY: string };
  /** `host:port` of each tunnel that was requested. */
  requests: string[];
  /**
   * Routes tunnels for the port `from` to the port `to`. If nothing listens on `from`, the target is
   * reachable only through the proxy.
   */
  route(from: number, to?: number): void;
  close(): Promise<void>;
};

/** The proxy requires a user and password, and refuses ports without a route with 403. */
export const startConnectProxy = async (): Promise<ConnectProxy> => {
  const routes = new Map<number, number>();
  const requests: string[] = [];
  const sockets = new Set<Duplex>();
  const server = createServer().on('connect', ({ url = '', headers }, client: Duplex) => {
    requests.push(url);
    sockets.add(client.on('error', () => undefined));
    const port = routes.get(Number(url.split(':').at(-1)));
    if (headers['proxy-authorization'] !== `Basic ${btoa('user:p@ssword')}`)
      return void client.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    if (port === undefined) return void client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const target = connect(port, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      client.pipe(target).pipe(client);
    });
    target.on('error', () => client.destroy());
    client.on('close', () => target.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const url = `http://user:p%40ssword@127.0.0.1:${port}`;
  return {
    port,
    env: { HTTPS_PROXY: url, HTTP_PROXY: url, NO_PROXY: '<-loopback>' },
    requests,
    route: (from, to = from) => void routes.set(from, to),
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};
