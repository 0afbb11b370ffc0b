// Ends subscriptions and streams when the API key or session that opened them ends.
import type { Caller, Deps } from './context.ts';

/** Calls the listener once when the caller's key or session ends. @returns a function that removes the listener. */
export const onAccessEnd = (
  { apiKeys, sessions }: Pick<Deps, 'apiKeys' | 'sessions'>,
  { viewer, session }: Pick<Caller, 'viewer' | 'session'>,
  listener: () => void,
): (() => void) =>
  session === null ? apiKeys.onEnd(viewer.id, listener) : sessions.onEnd(session, listener);
