// Ends subscriptions and streams when the API key or session that opened them ends, or its grants change.
import type { EndListener, EndReason } from '../access/expiry-notifier.ts';
import { Failure } from '../platform/failure.ts';
import type { Caller, Deps } from './context.ts';

/** Calls the listener once when the caller's key or session ends. @returns a function that removes the listener. */
export const onAccessEnd = (
  { apiKeys, sessions }: Pick<Deps, 'apiKeys' | 'sessions'>,
  { viewer, session }: Pick<Caller, 'viewer' | 'session'>,
  listener: EndListener,
): (() => void) =>
  session === null ? apiKeys.onEnd(viewer.id, listener) : sessions.onEnd(session, listener);

/** The last item of a stream that `onAccessEnd` has ended. */
export const createAccessEndFailure = ({ session }: Caller, reason: EndReason): Failure => {
  if (reason === 'GRANTS_CHANGED')
    return new Failure('FORBIDDEN', 'your grants have changed', 'subscribe again');
  return session === null
    ? new Failure('UNAUTHENTICATED', 'the key is no longer valid', 'use another key')
    : new Failure('UNAUTHENTICATED', 'the session has ended', 'sign in again');
};
