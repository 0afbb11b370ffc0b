// The event stream behind subscription fields. It yields the events after a cursor that match a filter and
// are visible to the caller.

import { wholeCluster } from '../../shared/grants.ts';
import type { Permission } from '../access/permissions.ts';
import type { StoredEvent, Topic } from '../platform/events/event.ts';
import { Failure } from '../platform/failure.ts';
import { createAccessEndFailure, onAccessEnd } from './access-end.ts';
import type { Context } from './context.ts';

/** A subscriber that asked for cursors gets one after this many events that did not match. */
const maxSkippedEvents = 100;

/** An event, or the reason why the subscription ends. */
export type EventOrFailure = StoredEvent | Failure;

/**
 * Creates the stream. It ends with UNAUTHENTICATED when the caller's key or session ends.
 * @param matches is called with the values before and after the change. One match is enough.
 * @throws Failure CURSOR_TOO_OLD or BAD_USER_INPUT, synchronously. A later failure is yielded as the last
 * item.
 */
export const createChangeStream = <Scalars>(
  context: Context,
  {
    topic,
    permission,
    after,
    matches,
    isVisibleWithStacks,
    requiresWrites = false,
  }: {
    topic: Topic;
    permission: Permission;
    after: string | null | undefined;
    matches: (scalars: Scalars, event: StoredEvent) => boolean;
    /** Decides for a caller that sees only some stacks of the cluster. By default, the event's stack does. */
    isVisibleWithStacks?: ((event: StoredEvent) => boolean) | undefined;
    /** Ends the stream while the server cannot write, because queries then show a change that has no event. */
    requiresWrites?: boolean | undefined;
  },
): AsyncIterableIterator<EventOrFailure> => {
  const { events, principals, requester, counts, sendNow, sendCursor } = context;
  events.assertValidCursor(after);
  let lastSentSeq = 0;
  const countEvent = (event: StoredEvent): StoredEvent => {
    lastSentSeq = event.seq;
    counts.sentEvent(topic);
    return event;
  };
  const { actor, scope } = requester;
  const isVisible = (event: StoredEvent): boolean => {
    const { clusterId: cluster, stack = null } = event;
    if (principals.authorize(actor, permission, wholeCluster(cluster))) return true;
    if (!scope?.includesStackGrants) return false;
    return isVisibleWithStacks
      ? isVisibleWithStacks(event)
      : principals.authorize(actor, permission, { cluster, stack });
  };
  const follower = events.follow({
    topic,
    after,
    matches: (event) =>
      isVisible(event) &&
      (matches(event.after as Scalars, event) ||
        (event.before !== null && matches(event.before as Scalars, event))),
    offer: sendNow && ((event) => sendNow(event) && countEvent(event) !== null),
    onCaughtUp:
      sendCursor &&
      ((seq) => {
        if (seq - lastSentSeq >= maxSkippedEvents && sendCursor(events.toCursor(seq))) lastSentSeq = seq;
      }),
  });
  let finalFailure: Failure | null = null;
  let state: 'new' | 'open' | 'closed' = 'new';
  let removeAccessListener = (): void => undefined;
  let removeUnrecordedListener = (): void => undefined;
  const interrupt = (): void => {
    const message = 'the server cannot write to its database, so it sends no events';
    context.requestReconnect?.(message);
    finalFailure = new Failure('DATABASE_UNAVAILABLE', message, 'subscribe again with your last cursor');
    follower.stop();
  };
  const open = (): void => {
    state = 'open';
    counts.subscribed(topic);
    removeAccessListener = onAccessEnd(context, context, (reason) => {
      finalFailure = createAccessEndFailure(context, reason);
      follower.stop();
    });
    if (!requiresWrites) return;
    removeUnrecordedListener = context.clusters.onUnrecorded(interrupt);
    if (context.clusters.getUnrecordedSince()) interrupt();
  };
  const close = (): void => {
    if (state === 'open') counts.unsubscribed(topic);
    state = 'closed';
    removeAccessListener();
    removeUnrecordedListener();
    follower.stop();
  };
  const next = async (): Promise<IteratorResult<EventOrFailure, undefined>> => {
    if (state === 'new') open();
    if (state === 'closed') return { value: undefined, done: true };
    try {
      const event = await follower.next();
      if (event) return { value: countEvent(event), done: false };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      finalFailure = error;
    }
    close();
    return finalFailure ? { value: finalFailure, done: false } : { value: undefined, done: true };
  };
  const stream = {
    next,
    return: async () => {
      finalFailure = null;
      close();
      return { value: undefined, done: true } as const;
    },
    [Symbol.asyncIterator]: () => stream,
  };
  return stream;
};

/**
 * Returns the event in a stream item.
 * @throws the Failure that ended the stream.
 */
export const unwrapEvent = (item: EventOrFailure): StoredEvent => {
  if (item instanceof Failure) throw item;
  return item;
};
