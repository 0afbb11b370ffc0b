// Notifies listeners when something such as a key is revoked or expires.
import type { Clock } from '../../shared/clock.ts';

/** With GRANTS_CHANGED, the credential still works, but what was authorized with the former grants must end. */
export type EndReason = 'ENDED' | 'GRANTS_CHANGED';
export type EndListener = (reason: EndReason) => void;

export type ExpiryNotifier = ReturnType<typeof createExpiryNotifier>;

/** @param expiresAt returns when the object expires, or null if it never does. */
export const createExpiryNotifier = (clock: Clock, expiresAt: (id: string) => Date | null | undefined) => {
  const listenersById = new Map<string, Set<EndListener>>();
  return {
    /**
     * Calls the listener once when the object ends.
     * @returns a function that unsubscribes.
     */
    onEnd: (id: string, listener: EndListener): (() => void) => {
      const at = expiresAt(id);
      const listeners = listenersById.get(id) ?? new Set();
      listenersById.set(id, listeners.add(notify));
      const cancel =
        at && clock.after(Math.max(0, at.getTime() - clock.now().getTime()), () => notify('ENDED'));
      function unsubscribe(): void {
        cancel?.();
        listeners.delete(notify);
        if (listeners.size === 0 && listenersById.get(id) === listeners) listenersById.delete(id);
      }
      function notify(reason: EndReason): void {
        unsubscribe();
        listener(reason);
      }
      return unsubscribe;
    },
    /** Notifies all listeners that the object has ended before its expiry. */
    notifyEnded: (id: string, reason: EndReason = 'ENDED'): void => {
      for (const notify of [...(listenersById.get(id) ?? [])]) notify(reason);
    },
  };
};
