// A webhook receiver for tests. It records each request byte for byte and responds as the test configures.
import { createServer } from 'node:http';
import { Webhook } from 'standardwebhooks';
import { listenInNetns } from '../../../../../lab/engines/netns-sockets.ts';
import { reservePort } from '../../../../../lab/processes.ts';
import { until } from '../../../../support/until.ts';

type ResponseMode = number | 'never' | 'hang up';

export type ReceivedWebhook = {
  id: string;
  headers: Record<string, string>;
  /** The raw request body. */
  text: string;
  /** The parsed body, with the keys `type`, `timestamp` and `data`. */
  body: Record<string, any>;
};

export type Receiver = {
  /** The URL contains a secret that must never be revealed. */
  url: string;
  port: number;
  received: ReceivedWebhook[];
  /** Sets the response to future requests. After `times` requests, the receiver returns 204 again. */
  respondWith(mode: ResponseMode, times?: number): void;
  /** Waits for the first matching webhook of a type, which may already have arrived. */
  waitFor(type: string, matches?: (data: Record<string, any>) => boolean): Promise<ReceivedWebhook>;
  /** Stops accepting connections. */
  close(): Promise<void>;
  /** Accepts connections again, on the same port. */
  open(): Promise<void>;
};

export const urlSecret = 'path-that-nobody-may-see';

/**
 * Verifies a webhook with the reference library of the Standard Webhooks specification.
 * @param nowMs the server's time, whose clock may run faster than that of this process. If it is omitted, the
 * age of the message is not checked.
 * @throws Error if the message is not signed with the secret, or its timestamp is not current.
 */
export const verifyWebhook = (
  secret: string,
  { text, headers }: ReceivedWebhook,
  nowMs = Number(headers['webhook-timestamp']) * 1_000,
): any => {
  const { now: originalNow } = Date;
  // The library only uses `Date.now` as its clock.
  Date.now = () => nowMs;
  try {
    return new Webhook(secret).verify(text, headers);
  } finally {
    Date.now = originalNow;
  }
};

/** @param netns the network namespace whose loopback address it listens on. Default: that of this process. */
export const startReceiver = async (netns?: string): Promise<Receiver> => {
  let mode: ResponseMode = 204;
  let remaining = Number.POSITIVE_INFINITY;
  const received: ReceivedWebhook[] = [];
  const createHttpServer = () =>
    createServer(async (request, response) => {
      let text = '';
      for await (const chunk of request) text += chunk;
      const headers = Object.fromEntries(
        Object.entries(request.headers).map(([name, value]) => [name, String(value)]),
      );
      received.push({ id: headers['webhook-id'] ?? '', headers, text, body: JSON.parse(text) });
      const currentMode = remaining > 0 ? mode : 204;
      remaining -= 1;
      if (currentMode === 'hang up') request.socket.destroy();
      else if (currentMode !== 'never')
        response.writeHead(currentMode, currentMode === 302 ? { location: '/elsewhere' } : {}).end();
    });
  let server = createHttpServer();
  const listen = async (port: number): Promise<void> => {
    const host = '127.0.0.1';
    const target = netns === undefined ? { host, port } : await listenInNetns(netns, host, port);
    await new Promise<void>((resolve) => server.listen(target, resolve));
  };
  // The port is reserved, because the OS could assign an ephemeral port to another process between `close`
  // and `open`.
  const port = await reservePort();
  await listen(port);
  return {
    url: `http://127.0.0.1:${port}/${urlSecret}?token=also-secret`,
    port,
    received,
    respondWith: (next, times = Number.POSITIVE_INFINITY) => {
      mode = next;
      remaining = times;
    },
    waitFor: (type, matches = () => true) =>
      until(
        () => received.find(({ body }) => body.type === type && matches(body.data)),
        `a message of the type ${type}; there are ${received.map(({ body }) => body.type)}`,
        30_000,
      ),
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
    open: async () => {
      server = createHttpServer();
      await listen(port);
    },
  };
};
