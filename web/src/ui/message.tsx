// Messages in a bar at the bottom of the window, which report a result or why an action is not possible.
import { type ReactNode, useEffect, useSyncExternalStore } from 'react';

let currentMessage: { text: ReactNode; durationMs: number | null } | null = null;
const listeners = new Set<() => void>();

/** @param durationMs null shows the message until it is closed or replaced. */
export const showMessage = (text: ReactNode | null, durationMs: number | null = 6_000): void => {
  currentMessage = text === null ? null : { text, durationMs };
  for (const listener of listeners) listener();
};

const subscribe = (listener: () => void): (() => void) => {
  listeners.add(listener);
  return () => listeners.delete(listener);
};

export const MessageToast = () => {
  const message = useSyncExternalStore(subscribe, () => currentMessage);
  useEffect(() => {
    if (!message?.durationMs) return;
    const timer = setTimeout(() => showMessage(null), message.durationMs);
    return () => clearTimeout(timer);
  }, [message]);
  return (
    <div role="status" aria-live="polite">
      {message && (
        <div className="toast">
          <span>{message.text}</span>
          <button type="button" className="b" onClick={() => showMessage(null)}>
            OK
          </button>
        </div>
      )}
    </div>
  );
};
