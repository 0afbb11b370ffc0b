// A stand-in for an operator's maintenance hook. It records each request and responds as the test configures.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

type ResponseMode = number | 'never' | 'hang up';

export type HookServer = {
  url: string;
  calls: { key: string; body: Record<string, any> }[];
  /** Sets the response to future requests. */
  respondWith(mode: ResponseMode): void;
  stop(): Promise<void>;
};

export const startHookServer = async (): Promise<HookServer> => {
  let mode: ResponseMode = 204;
  const calls: HookServer['calls'] = [];
  const server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    calls.push({ key: String(request.headers['idempotency-key']), body: JSON.parse(text) });
    if (mode === 'hang up') request.socket.destroy();
    else if (mode !== 'never') response.writeHead(mode, mode === 302 ? { location: '/elsewhere' } : {}).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`,
    calls,
    respondWith: (next) => {
      mode = next;
    },
    stop: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};
