// Runs thousands of subscribers in a separate process. It counts the frames that they receive and serves the
// counts over HTTP.
import { createServer } from 'node:http';
import WebSocket from 'ws';
import { listenAndPrintPort, readInput } from './startup.ts';

/** The input of the subscribers peer. */
export type SubscriberOptions = {
  url: string;
  count: number;
  /** If null, the sockets only listen and do not use the graphql-ws protocol. */
  graphql: { key: string; query: string; variables: Record<string, unknown> } | null;
};

const { url, count, graphql } = await readInput<SubscriberOptions>();
let ready = 0;
let frames = 0;
let sample = '';

const subscribe = (): Promise<void> =>
  new Promise((resolve, reject) => {
    const socket = new WebSocket(url, ['graphql-transport-ws'], { perMessageDeflate: false });
    socket.once('error', reject).once('close', () => process.exit(1));
    const markReady = (): void => {
      ready += 1;
      resolve();
    };
    socket.once('open', () => {
      if (!graphql) return markReady();
      const payload = { authorization: `Bearer ${graphql.key}` };
      socket.send(JSON.stringify({ type: 'connection_init', payload }));
    });
    if (graphql) {
      const { query, variables } = graphql;
      socket.once('message', () => {
        socket.send(JSON.stringify({ type: 'subscribe', id: '1', payload: { query, variables } }));
        // The pong arrives only after the server has processed the messages before the ping.
        socket.ping();
        socket.once('pong', markReady);
        socket.on('message', countFrame);
      });
    } else socket.on('message', countFrame);
  });
const countFrame = (data: unknown): void => {
  frames += 1;
  if (sample === '') sample = String(data);
};

listenAndPrintPort(
  createServer((_, response) => void response.end(JSON.stringify({ ready, frames, sample }))),
);
// Connect a few at a time, because the server limits the number of unauthenticated sockets.
const subscribeRemaining = async (): Promise<void> => {
  while (startedCount < count) {
    startedCount += 1;
    await subscribe();
  }
};
let startedCount = 0;
await Promise.all(Array.from({ length: 20 }, subscribeRemaining));
