// Receives the browser's redirect on a loopback port (RFC 8252, section 7.3).
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export type LoopbackListener = {
  redirectUri: string;
  /** Resolves with the parameters of the redirect. */
  waitForRedirect(signal: AbortSignal): Promise<URLSearchParams>;
  close(): void;
};

/** @param state any page can send a request to the port, so only one with this value counts. */
export const listenOnLoopback = async (state: string): Promise<LoopbackListener> => {
  let received: URLSearchParams | undefined;
  const server = createServer((request, response) => {
    const url = URL.parse(request.url ?? '', 'http://127.0.0.1');
    if (url?.pathname !== '/callback' || url.searchParams.get('state') !== state)
      return void response.writeHead(404).end();
    const outcome = url.searchParams.has('code') ? 'You confirmed skep login.' : 'skep is not logged in.';
    response
      .once('close', () => {
        received ??= url.searchParams;
        server.emit('redirect');
      })
      .writeHead(200, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' })
      .end(`${outcome} Close this tab, and return to the terminal.\n`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    redirectUri: `http://127.0.0.1:${(server.address() as AddressInfo).port}/callback`,
    waitForRedirect: async (signal) => {
      while (!received) await once(server, 'redirect', { signal });
      return received;
    },
    close: () => server.close().closeAllConnections(),
  };
};
