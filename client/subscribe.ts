// Subscriptions that resume after every disconnect, from the cursor of the last event received.

import { getRetryDelayMs, sleep } from './backoff.ts';
import type { Connection, SubscriptionResult } from './connection.ts';
import { isTemporarilyUnreachable, SkepError, SkepUnreachable } from './errors.ts';
import { createCursorReader } from './resumable.ts';

export type SubscribeOptions = {
  /**
   * The cursor to start from, such as the `eventCursor` of a response. The default is now, which requires
   * operation:read.
   */
  after?: string | undefined;
  /** Ends the subscription without an error. */
  signal?: AbortSignal | undefined;
  /**
   * Called whenever the connection goes up or down. No events are lost while it is down: they arrive after it
   * reconnects.
   */
  onLine?: ((up: boolean) => void) | undefined;
  /**
   * Overrides the client's `mostKept`, the maximum number of buffered events, for subscriptions with large
   * events.
   */
  mostKept?: number | undefined;
};

export type Subscribe = (
  query: string,
  variables: Record<string, unknown>,
  options: SubscribeOptions,
) => AsyncIterableIterator<unknown>;

export const createSubscribe = ({
  getConnection,
  getCurrentCursor,
  mostKept: defaultMaxBuffered,
}: {
  getConnection: () => Promise<Connection>;
  /** Fetches the current event cursor. */
  getCurrentCursor: (signal: AbortSignal) => Promise<string>;
  /** The maximum number of unread events to buffer. At this limit, the subscription pauses. */
  mostKept: number;
}): { subscribe: Subscribe; close(): void } => {
  const activeSubscriptions = new Set<() => void>();
  let isClosed = false;

  const subscribe: Subscribe = (
    query,
    initialVariables,
    { after, signal, onLine, mostKept = defaultMaxBuffered },
  ) => {
    const readCursor = createCursorReader(query);
    if (isClosed) throw new SkepUnreachable('the client is closed', { retryable: false });
    const buffer: unknown[] = [];
    const variables = { ...initialVariables, after: after ?? initialVariables.after };
    const controller = new AbortController();
    let isPaused = false;
    let isFinished = false;
    let failure: { error: unknown } | null = null;
    let wakeReader = (): void => undefined;
    let stop = (): void => undefined;
    let wasConnected: boolean | null = null;

    const reportConnection = (up: boolean): void => {
      if (wasConnected === up) return;
      wasConnected = up;
      onLine?.(up);
    };
    const finish = (outcome: { error: unknown } | null): void => {
      if (isFinished) return;
      isFinished = true;
      failure = outcome;
      stop();
      controller.abort();
      activeSubscriptions.delete(end);
      signal?.removeEventListener('abort', end);
      wakeReader();
    };
    const end = (): void => {
      buffer.length = 0;
      finish(null);
    };

    const onResult = ({ data, errors, extensions }: SubscriptionResult): void => {
      if (isPaused || isFinished) return;
      // Without these updates, the cursor of a quiet subscription would expire before the next reconnect.
      if (!data && !errors && extensions?.cursor !== undefined) {
        variables.after = extensions.cursor;
        return;
      }
      // A rejected cursor arrives as a result without data, whereas an invalid document arrives as an error.
      if (errors || !data) {
        finish({ error: new SkepError(errors ?? [], data ?? null) });
        return;
      }
      variables.after = readCursor(data);
      buffer.push(data);
      if (buffer.length >= mostKept) {
        isPaused = true;
        stop();
      }
      wakeReader();
    };

    const connect = async (): Promise<void> => {
      const connection = await getConnection();
      for (let attempt = 0; !isFinished && typeof variables.after !== 'string'; attempt += 1) {
        try {
          variables.after = await getCurrentCursor(controller.signal);
        } catch (error) {
          if (!isTemporarilyUnreachable(error)) throw error;
          reportConnection(false);
          await sleep(getRetryDelayMs(attempt), controller.signal);
        }
      }
      if (isFinished) return;
      stop = connection.subscribe(query, variables, {
        next: onResult,
        end: () => finish(null),
        fail: (error) => finish({ error }),
        onConnectionChange: reportConnection,
      });
    };
    const start = (): void => void connect().catch((error: unknown) => finish({ error }));

    async function* events(): AsyncGenerator<unknown> {
      for (;;) {
        if (buffer.length > 0) yield buffer.shift();
        else if (failure) throw failure.error;
        else if (isFinished) return;
        else if (isPaused) {
          isPaused = false;
          start();
        } else
          await new Promise<void>((resolve) => {
            wakeReader = resolve;
          });
      }
    }
    const iterator = events();

    activeSubscriptions.add(end);
    signal?.addEventListener('abort', end);
    if (signal?.aborted) end();
    else start();
    return {
      next: () => iterator.next(),
      // A generator's own return() would wait for the event that it is waiting for.
      return: () => {
        end();
        return iterator.return(undefined);
      },
      throw: (error) => {
        end();
        return iterator.throw(error);
      },
      [Symbol.asyncIterator]() {
        return this;
      },
    };
  };

  return {
    subscribe,
    close: () => {
      isClosed = true;
      for (const end of [...activeSubscriptions]) end();
    },
  };
};
