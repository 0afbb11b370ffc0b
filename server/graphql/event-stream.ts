// What subscription fields subscribe to: the events after a cursor that the caller may see and the filter matches.
import type { Permission } from '../access/permissions.ts';
import type { Operation } from '../operations/operation.ts';
import type { StoredEvent, Topic } from '../platform/events/event.ts';
import { Failure } from '../platform/failure.ts';
import { onAccessEnd } from './access-end.ts';
import type { Context } from './context.ts';

/** An event, or the reason why the subscription ends. */
export type EventOrFailure = StoredEvent | Failure;

/**
 * Ends with UNAUTHENTICATED when the key or session ends.
 * @param matches is called with the values before and after the change. One match is enough.
 * @throws Failure CURSOR_TOO_OLD, BAD_USER_INPUT at once. Later failures are the last item.
 */
export const changeStream = <Scalars>(
  context: Context,
  {
    topic,
    permission,
    after,
    matches,
  }: {
    topic: Topic;
    permission: Permission;
    after: string | null | undefined;
    matches: (scalars: Scalars) => boolean;
  },
): AsyncIterableIterator<EventOrFailure> => {
  const { events, principals, requester, counts, sendNow } = context;
  events.assertValidCursor(after);
  const count = (event: StoredEvent): StoredEvent => {
    counts.sentEvent(topic);
    return event;
  };
  /** A key for stacks hears of its own operations. */
  const isSeen = ({ after: now }: StoredEvent): boolean =>
    principals.getStackScope(requester.actor) === null ||
    (topic === 'OPERATION' && (now as Operation).actor.id === requester.actor.id);
  const followed = events.follow({
    topic,
    after,
    matches: (event) =>
      isSeen(event) &&
      principals.authorize(requester.actor, permission, event.clusterId) &&
      (matches(event.after as Scalars) || (event.before !== null && matches(event.before as Scalars))),
    offer: sendNow && ((event) => sendNow(event) && count(event) !== null),
  });
  let last: Failure | null = null;
  let state: 'new' | 'open' | 'closed' = 'new';
  let forget = (): void => undefined;
  const open = (): void => {
    state = 'open';
    counts.subscribed(topic);
    forget = onAccessEnd(context, context, () => {
      last =
        context.session === null
          ? new Failure('UNAUTHENTICATED', 'the key is no longer valid', 'use another key')
          : new Failure('UNAUTHENTICATED', 'the session has ended', 'sign in again');
      followed.stop();
    });
  };
  const close = (): void => {
    if (state === 'open') counts.unsubscribed(topic);
    state = 'closed';
    forget();
    followed.stop();
  };
  const next = async (): Promise<IteratorResult<EventOrFailure, undefined>> => {
    if (state === 'new') open();
    if (state === 'closed') return { value: undefined, done: true };
    try {
      const event = await followed.next();
      if (event) return { value: count(event), done: false };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      last = error;
    }
    close();
    return last ? { value: last, done: false } : { value: undefined, done: true };
  };
  const stream = {
    next,
    return: async () => {
      last = null;
      close();
      return { value: undefined, done: true } as const;
    },
    [Symbol.asyncIterator]: () => stream,
  };
  return stream;
};

/** The event of a stream's item. @throws the Failure that ended it. */
export const eventOf = (item: EventOrFailure): StoredEvent => {
  if (item instanceof Failure) throw item;
  return item;
};
