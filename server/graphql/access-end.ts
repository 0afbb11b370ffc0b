// Lets subscriptions and streams end together with the credentials that opened them.
import type { Asker, Deps } from './context.ts';

/** Calls the listener once when the caller's key or session ends. @returns a function that removes the listener. */
export const onAccessEnd = (
  { apiKeys, sessions }: Pick<Deps, 'apiKeys' | 'sessions'>,
  { viewer, session }: Pick<Asker, 'viewer' | 'session'>,
  listener: () => void,
): (() => void) =>
  session === null ? apiKeys.onEnd(viewer.id, listener) : sessions.onEnd(session, listener);
