// A subscription that survives disconnects by resuming after the last event it received.
import type { Client as Socket } from 'graphql-ws';
import type { TypedDocument } from '../../../client/document.ts';
import { isTransientClose } from '../../../client/reconnecting-socket.ts';
import { getRetryDelayMs } from './transport.ts';

export type SubscriptionDocument<Data, ExtraVariables = object> = TypedDocument<
  Data,
  ExtraVariables & { after?: string | null | undefined }
>;

/** @returns a function that unsubscribes. */
export const subscribeWithCursor = <
  Data extends object,
  Event extends { cursor: string },
  ExtraVariables extends object,
>(
  socket: Socket,
  {
    document,
    after,
    extraVariables,
    onEvent,
    onCursorTooOld,
    onEnd,
  }: {
    document: SubscriptionDocument<Data, ExtraVariables>;
    /** The cursor to start after, or null to start at the beginning. */
    after: string | null;
    /** The document's variables other than `after`. */
    extraVariables?: ExtraVariables;
    onEvent: (event: Event) => void;
    /**
     * Called if more events were missed than the server retains. The caller must refetch everything with a
     * new cursor.
     */
    onCursorTooOld: () => void;
    /** Called when the server completes or refuses the subscription. */
    onEnd?: (message: string | null) => void;
  },
): (() => void) => {
  // graphql-ws resends this same object after a reconnect, so updating `after` in place resumes the stream.
  const variables = { ...extraVariables, after };
  const handleErrors = (errors: unknown): void => {
    const codes = Array.isArray(errors) ? errors.map((error) => error?.extensions?.code) : [];
    if (codes.includes('CURSOR_TOO_OLD')) onCursorTooOld();
    // FORBIDDEN is not logged: without the permission, the pages do not show that data either.
    else if (onEnd) onEnd(Array.isArray(errors) ? (errors[0]?.message ?? null) : null);
    else if (!codes.includes('FORBIDDEN')) console.error('a subscription ended', errors);
  };
  let retries = 0;
  let retryTimer: ReturnType<typeof setTimeout> | undefined;
  let isStopped = false;
  const start = (): (() => void) =>
    socket.subscribe<Data>(
      { query: document.toString(), variables },
      {
        // A rejected cursor arrives as a result without data.
        next: ({ data, errors }) => {
          retries = 0;
          if (errors) handleErrors(errors);
          const [event] = Object.values(data ?? {}) as (Event | undefined)[];
          if (!event) return;
          variables.after = event.cursor;
          onEvent(event);
        },
        error: (cause) => {
          if (!isTransientClose(cause)) handleErrors(cause);
          else if (!isStopped)
            retryTimer = setTimeout(() => {
              unsubscribe = start();
            }, getRetryDelayMs(retries++));
        },
        complete: () => onEnd?.(null),
      },
    );
  let unsubscribe = start();
  return () => {
    isStopped = true;
    clearTimeout(retryTimer);
    unsubscribe();
  };
};
