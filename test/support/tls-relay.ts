// A man in the middle: terminates TLS with its own certificate and forwards the traffic over a second TLS
// connection.

import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';

export type TlsRelay = { port: number; connections(): number; close(): Promise<void> };

/**
 * @param certificate the relay's certificate and key, as PEM.
 * @param serverPort the port of the real server.
 */
export const startTlsRelay = async (
  certificate: { cert: string; key: string },
  serverPort: number,
): Promise<TlsRelay> => {
  let count = 0;
  const sockets = new Set<{ destroy(): void }>();
  const server = createServer(certificate, (client) => {
    count += 1;
    const upstream = connect({ port: serverPort, host: '127.0.0.1', rejectUnauthorized: false });
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket
        .on('error', () => undefined)
        .on('close', () => {
          client.destroy();
          upstream.destroy();
        });
    }
    client.pipe(upstream).pipe(client);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    connections: () => count,
    close: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};
