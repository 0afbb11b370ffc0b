// One interface for both subscription transports, because what holds for graphql-ws must also hold for SSE.
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { subscribeSse } from './sse.ts';
import type { System } from './system.ts';
import { type Subscriber, subscribe } from './ws-subscriber.ts';

type Listen = (
  system: Pick<System, 'server'>,
  query: string,
  variables?: Record<string, unknown>,
  key?: string,
) => Subscriber & { ended(): boolean };

export type Transport = { transport: 'graphql-ws' | 'SSE'; listen: Listen };

/** Each listener has its own connection, which its `stop` closes. */
export const transports: readonly Transport[] = [
  {
    transport: 'graphql-ws',
    listen: ({ server }, query, variables, key = server.adminKey) => {
      const client = createClient({
        url: server.socketUrl,
        webSocketImpl: WebSocket,
        connectionParams: { authorization: `Bearer ${key}` },
        retryAttempts: 0,
      });
      const subscriber = subscribe(client, query, variables);
      return {
        ...subscriber,
        // The client reports a closed socket as an error.
        ended: () => subscriber.errors.length > 0,
        stop: () => {
          subscriber.stop();
          void client.dispose();
        },
      };
    },
  },
  {
    transport: 'SSE',
    listen: ({ server }, query, variables, key = server.adminKey) =>
      subscribeSse(server.url, key, query, variables),
  },
];
