// One subscription that survives disconnects: after each, it continues behind the last event that came.
import type { Client as Socket } from 'graphql-ws';
import type { TypedDocument } from '../../../client/document.ts';

export type SubscriptionDocument<Data, More = object> = TypedDocument<
  Data,
  More & { after?: string | null | undefined }
>;

/** @returns what ends it. */
export const subscribeTo = <Data extends object, Event extends { cursor: string }, More extends object>(
  socket: Socket,
  {
    document,
    after,
    more,
    take,
    onTooOld,
    onEnd,
  }: {
    document: SubscriptionDocument<Data, More>;
    /** Null: from the beginning. */
    after: string | null;
    /** What the document takes besides. */
    more?: More;
    take: (event: Event) => void;
    /** More was missed than the server keeps: read everything again, with a new cursor. */
    onTooOld: () => void;
    /** The server has nothing more to say, or refused. */
    onEnd?: (message: string | null) => void;
  },
): (() => void) => {
  // graphql-ws sends the same object again after a disconnect.
  const variables = { ...more, after };
  const fail = (errors: unknown): void => {
    const codes = Array.isArray(errors) ? errors.map((each) => each?.extensions?.code) : [];
    if (codes.includes('CURSOR_TOO_OLD')) onTooOld();
    // Without the permission, the pages show nothing of it either.
    else if (onEnd) onEnd(Array.isArray(errors) ? (errors[0]?.message ?? null) : null);
    else if (!codes.includes('FORBIDDEN')) console.error('a subscription ended', errors);
  };
  return socket.subscribe<Data>(
    { query: document.toString(), variables },
    {
      // A refused cursor comes as a result without data.
      next: ({ data, errors }) => {
        if (errors) fail(errors);
        const [event] = Object.values(data ?? {}) as (Event | undefined)[];
        if (!event) return;
        variables.after = event.cursor;
        take(event);
      },
      error: fail,
      complete: () => onEnd?.(null),
    },
  );
};
