// A graphql-ws client that keeps reconnecting and detects frozen connections. The console uses it too.
import { type Client, type ClientOptions, CloseCode, createClient } from 'graphql-ws/client';

type ReconnectingSocketOptions = Omit<ClientOptions, 'lazy' | 'keepAlive' | 'retryAttempts' | 'on'> & {
  /** The interval between pings. A pong may take half as long. */
  pingMs: number;
  /** Must close the connection, because the WebSocket itself would only notice the failure after minutes. */
  onPongTimeout: () => void;
  on: Omit<NonNullable<ClientOptions['on']>, 'ping' | 'pong'>;
};

type CloseDetails = { code: number; reason: string };
export const isCloseEvent = (cause: unknown): cause is CloseDetails =>
  typeof cause === 'object' && cause !== null && 'code' in cause && 'reason' in cause;

/** Close codes for temporary conditions: a server error, a failing gateway, or a rate limit up to Skep 0.3.0. */
const transientCloseCodes: readonly number[] = [
  1011,
  CloseCode.InternalServerError,
  CloseCode.TooManyInitialisationRequests,
];

/** graphql-ws ends all subscriptions on these close codes instead of reconnecting, so callers must subscribe again. */
export const isTransientClose = (cause: unknown): boolean =>
  isCloseEvent(cause) && transientCloseCodes.includes(cause.code);

/** Connects at the first subscription and disconnects after the last one. */
export const createReconnectingSocket = ({
  pingMs,
  onPongTimeout,
  on,
  ...options
}: ReconnectingSocketOptions): Client => {
  let pongTimer: ReturnType<typeof setTimeout> | undefined;
  return createClient({
    ...options,
    lazy: true,
    keepAlive: pingMs,
    retryAttempts: Number.POSITIVE_INFINITY,
    on: {
      ...on,
      ping: (received) => {
        if (received) return;
        clearTimeout(pongTimer);
        pongTimer = setTimeout(onPongTimeout, pingMs / 2);
      },
      pong: (received) => {
        if (received) clearTimeout(pongTimer);
      },
      closed: (event) => {
        clearTimeout(pongTimer);
        on.closed?.(event);
      },
    },
  });
};
