import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws'; // Browsers have their own.

let pongTimer;
const client = createClient({
  url: process.env.SKEP_URL.replace(/^http/, 'ws'),
  webSocketImpl: WebSocket,
  connectionParams: { authorization: `Bearer ${process.env.SKEP_KEY}` },
  retryAttempts: Number.POSITIVE_INFINITY,
  retryWait: () => {
    console.error('Retrying the connection');
    return new Promise((resolve) => setTimeout(resolve, 1_000));
  },
  shouldRetry: (event) => event.code !== 4403,
  // Pings detect a connection that broke without closing.
  connectionAckWaitTimeout: 10_000,
  keepAlive: 10_000,
  on: {
    ping: (received) => {
      if (!received) pongTimer = setTimeout(() => client.terminate(), 5_000);
    },
    pong: () => clearTimeout(pongTimer),
    closed: () => clearTimeout(pongTimer),
  },
});

export const socket = {
  subscribe(request, sink) {
    // graphql-ws sends these variables again after a reconnect, so they must hold the newest cursor.
    const variables = { ...request.variables };
    const next = (result) => {
      const [event] = Object.values(result.data ?? {});
      variables.after = event?.cursor ?? result.extensions?.cursor ?? variables.after;
      sink.next(result);
    };
    return client.subscribe({ ...request, variables }, { ...sink, next });
  },
  dispose: client.dispose,
};
