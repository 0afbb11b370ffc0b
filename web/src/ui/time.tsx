// Components that show a time span or a time of day. The exact time appears on hover.
import { useSyncExternalStore } from 'react';
import { formatDateTime, formatTimeSpan } from './format.ts';

/** How often all time spans are re-rendered. */
const refreshMs = 10_000;
const listeners = new Set<() => void>();
let now = Date.now();
let timer: ReturnType<typeof setInterval> | undefined;

/** All subscribers share one timer, instead of one per table row. */
const subscribe = (listener: () => void): (() => void) => {
  timer ??= setInterval(() => {
    now = Date.now();
    for (const notify of listeners) notify();
  }, refreshMs);
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
};

/** Returns the current time, up to ten seconds stale. */
const useNow = (): number =>
  useSyncExternalStore(subscribe, () => {
    if (Date.now() - now > refreshMs) now = Date.now();
    return now;
  });

/** Renders the time since or until `at`, such as `14 min`. */
export const TimeSpan = ({ at }: { at: string | number }) => {
  const now = useNow();
  return (
    <time dateTime={new Date(at).toISOString()} title={formatDateTime(at)}>
      {formatTimeSpan(Math.abs(now - new Date(at).getTime()))}
    </time>
  );
};

const timeFormat = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });

/** Returns `03:10` for today, or `18 Dec` for another day. */
export const formatTimeOrDate = (at: string | number): string => {
  const date = new Date(at);
  return (date.toDateString() === new Date().toDateString() ? timeFormat : dayFormat).format(date);
};

/** Returns `03:10` for today, or `03:10 on 18 Dec` for another day. */
export const formatTimeWithDay = (at: string): string =>
  [...new Set([timeFormat.format(new Date(at)), formatTimeOrDate(at)])].join(' on ');

export const Timestamp = ({ at }: { at: string | number }) => (
  <time dateTime={new Date(at).toISOString()} title={formatDateTime(at)}>
    {formatTimeOrDate(at)}
  </time>
);
