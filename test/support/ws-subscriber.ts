// Subscribes with the graphql-ws client, as frontends do.
import { type Client, createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { until } from './until.ts';

export type Subscriber = {
  /** The items received so far. */
  received: Record<string, any>[];
  errors: unknown[];
  /** Waits for a matching item. */
  next(
    predicate: (item: Record<string, any>) => boolean,
    description: string,
    timeoutMs?: number,
  ): Promise<Record<string, any>>;
  stop(): void;
};

export const connect = (url: string, key: string): Client =>
  createClient({
    url,
    webSocketImpl: WebSocket,
    connectionParams: { authorization: `Bearer ${key}` },
    lazy: false,
    retryAttempts: 0,
  });

export const subscribe = (
  client: Client,
  query: string,
  variables: Record<string, unknown> = {},
): Subscriber => {
  const received: Record<string, any>[] = [];
  const errors: unknown[] = [];
  const stop = client.subscribe<Record<string, any>>(
    { query, variables },
    {
      next: ({ data, errors: resultErrors }) => {
        if (resultErrors) errors.push(...resultErrors);
        const [item] = Object.values(data ?? {});
        if (item) received.push(item);
      },
      error: (error) => errors.push(...(Array.isArray(error) ? error : [error])),
      complete: () => undefined,
    },
  );
  return {
    received,
    errors,
    next: (predicate, description, timeoutMs) =>
      until(() => received.find(predicate), description, timeoutMs),
    stop,
  };
};
