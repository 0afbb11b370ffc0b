// The WebSocket that all subscriptions share. It connects for the first one, reconnects after each
// disconnect, and closes after the last one.

import { CloseCode, type Client as Socket } from 'graphql-ws/client';
import type { Addresses } from './addresses.ts';
import { getRetryDelayMs, sleep } from './backoff.ts';
import { type ApiError, SkepError, SkepUnreachable } from './errors.ts';
import { createReconnectingSocket, isCloseEvent, isTransientClose } from './reconnecting-socket.ts';

/** A WebSocket constructor: that of the browser, of Node, or of the ws package. */
export type WebSocketClass = new (url: string, protocols: string) => object;

export type SubscriptionResult = {
  data?: object | null;
  errors?: readonly ApiError[];
  /** Set instead of `data` when the server has skipped events that did not match. */
  extensions?: { cursor?: string };
};

/** Receives the events of a subscription until `end` or `fail` is called. */
type SubscriptionListener = {
  next(result: SubscriptionResult): void;
  end(): void;
  fail(error: unknown): void;
  onConnectionChange(connected: boolean): void;
};

export type Connection = {
  /**
   * @param variables read again on every reconnect
   * @returns a function that unsubscribes, after which the listener is no longer called
   */
  subscribe(query: string, variables: object, listener: SubscriptionListener): () => void;
  close(): Promise<void>;
};

const ackTimeoutMs = 10_000;
/** After these the server is still there: a normal close, and a change of grants or a rebuild. */
const reachableCloseCodes: readonly number[] = [1000, 4205];

/** Returns the error that ends a subscription, or null if it should be retried. */
const toFatalError = (cause: unknown, isToken: boolean): unknown => {
  if (Array.isArray(cause)) return new SkepError(cause);
  if (!isCloseEvent(cause)) return cause;
  if (isTransientClose(cause)) return null;
  if (cause.code === CloseCode.Forbidden)
    return new SkepError([
      {
        message: isToken ? 'the session has ended' : 'the key was refused',
        extensions: {
          code: 'UNAUTHENTICATED',
          hint: isToken ? 'sign in again' : 'use another key',
          retryable: false,
        },
      },
    ]);
  return new SkepUnreachable(`the server closed the connection: ${cause.code} ${cause.reason}`.trim(), {
    retryable: false,
  });
};

export const createConnection = ({
  addresses,
  key,
  webSocket,
  pingMs,
}: {
  addresses: Addresses;
  key: () => Promise<string>;
  webSocket: WebSocketClass;
  /**
   * The ping interval. Without a pong within half of it, the connection counts as lost. The socket itself
   * would take minutes to notice.
   */
  pingMs: number;
}): Connection => {
  const listeners = new Set<SubscriptionListener>();
  let isConnected = false;
  let openSocket: { onmessage: unknown } | null = null;
  let keyError: unknown = null;
  let isToken = false;
  let isClosed = false;

  const setConnected = (connected: boolean): void => {
    if (isConnected === connected) return;
    isConnected = connected;
    for (const listener of [...listeners]) listener.onConnectionChange(connected);
  };

  /** Aborts pending retry delays once the connection is no longer needed. */
  let retryAbort = new AbortController();
  const waitBeforeRetry = (attempt: number): Promise<void> =>
    sleep(getRetryDelayMs(attempt), retryAbort.signal);
  const cancelRetries = (): void => {
    retryAbort.abort();
    retryAbort = new AbortController();
  };

  let connectedUrl = addresses.current();
  const socket: Socket = createReconnectingSocket({
    url: () => {
      connectedUrl = addresses.current();
      // http: becomes ws:, and https: becomes wss:.
      return connectedUrl.href.replace(/^http/i, 'ws');
    },
    webSocketImpl: webSocket,
    pingMs,
    onPongTimeout: () => {
      // Messages that are still buffered in a frozen connection would arrive again on the next one.
      if (openSocket) openSocket.onmessage = null;
      socket.terminate();
    },
    connectionAckWaitTimeout: ackTimeoutMs,
    connectionParams: async () => {
      try {
        const secret = await key();
        isToken = secret.startsWith('skep_token_');
        return { authorization: `Bearer ${secret}` };
      } catch (error) {
        keyError = error;
        throw error;
      }
    },
    shouldRetry: (cause) =>
      cause !== keyError && !(isCloseEvent(cause) && cause.code === CloseCode.Forbidden),
    retryWait: waitBeforeRetry,
    on: {
      connected: (connected) => {
        openSocket = connected as { onmessage: unknown };
        setConnected(true);
      },
      closed: (event) => {
        if (!isCloseEvent(event) || !reachableCloseCodes.includes(event.code))
          addresses.markFailed(connectedUrl);
        openSocket = null;
        setConnected(false);
      },
      error: () => {
        if (!openSocket) for (const listener of [...listeners]) listener.onConnectionChange(false);
      },
    },
  });

  return {
    subscribe: (query, variables, listener) => {
      let attempt = 0;
      let stop = (): void => undefined;
      const isListening = (): boolean => listeners.has(listener);
      const end = (): void => {
        listeners.delete(listener);
        // Deferred, because the server's own completion may be in the data that is being read, and would then
        // count as a second one.
        queueMicrotask(() => stop());
        if (listeners.size === 0) cancelRetries();
      };
      const start = (): void => {
        stop = socket.subscribe(
          { query, variables: variables as Record<string, unknown>, extensions: { cursorUpdates: true } },
          {
            next: (result) => {
              attempt = 0;
              if (isListening()) listener.next(result as SubscriptionResult);
            },
            error: (cause) => {
              if (!isListening()) return;
              const error = toFatalError(cause, isToken);
              if (error === null) {
                void waitBeforeRetry(attempt++).then(() => isListening() && start());
                return;
              }
              end();
              listener.fail(error);
            },
            complete: () => {
              if (!isListening()) return;
              end();
              listener.end();
            },
          },
        );
      };
      listeners.add(listener);
      if (isConnected) listener.onConnectionChange(true);
      start();
      return end;
    },
    close: async () => {
      if (isClosed) return;
      isClosed = true;
      cancelRetries();
      await Promise.resolve(socket.dispose()).catch(() => undefined);
    },
  };
};
