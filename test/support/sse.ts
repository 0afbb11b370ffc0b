// Subscribes over SSE, as scripts do: one POST per subscription, with the graphql-sse client.
// https://github.com/enisdenjo/graphql-sse/blob/master/PROTOCOL.md#distinct-connections-mode
import { createClient } from 'graphql-sse';
import { until } from './until.ts';
import type { Subscriber } from './ws-subscriber.ts';

/**
 * The SSE equivalent of the WebSocket `subscribe`. `isOpen` is true once the server has accepted the stream,
 * and `ended` once it has closed it.
 */
export const subscribeSse = (
  url: string,
  key: string,
  query: string,
  variables: Record<string, unknown> = {},
): Subscriber & { isOpen(): boolean; ended(): boolean } => {
  let isOpen = false;
  const client = createClient({
    url,
    headers: { authorization: `Bearer ${key}` },
    retryAttempts: 0,
    on: {
      connected: () => {
        isOpen = true;
      },
    },
  });
  const received: Record<string, any>[] = [];
  const errors: unknown[] = [];
  let ended = false;
  const stop = client.subscribe<Record<string, any>>(
    { query, variables },
    {
      next: ({ data, errors: resultErrors }) => {
        if (resultErrors) errors.push(...resultErrors);
        const [item] = Object.values(data ?? {});
        if (item) received.push(item);
      },
      error: (error) => {
        errors.push(...(Array.isArray(error) ? error : [error]));
        ended = true;
      },
      complete: () => {
        ended = true;
      },
    },
  );
  return {
    received,
    errors,
    next: (predicate, description, timeoutMs) =>
      until(() => received.find(predicate), description, timeoutMs),
    stop,
    isOpen: () => isOpen,
    ended: () => ended,
  };
};
