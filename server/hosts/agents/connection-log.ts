// Logs agents that connect or disconnect: one line each, or one line per 100 ms during a burst.
import type { Log } from '../../platform/log.ts';

const batchWindowMs = 100;
const maxHostsPerLine = 200;

type HostEntry = { host: string; name: string };

/**
 * @returns a function that logs one host. The first is written at once, and those that follow shortly are
 * batched.
 */
export const createConnectionLog = (
  log: Log,
  singularMessage: string,
  pluralMessage: string,
): ((entry: HostEntry) => void) => {
  /** Null if no batch window is open. */
  let pending: HostEntry[] | null = null;
  const flush = (next: HostEntry[] | null): void => {
    const entries = pending ?? [];
    pending = next;
    if (entries.length === 1) log.info(entries[0], singularMessage);
    else if (entries.length > 1) log.info({ count: entries.length, hosts: entries }, pluralMessage);
  };
  return (entry) => {
    if (pending !== null) {
      pending.push(entry);
      if (pending.length === maxHostsPerLine) flush([]);
      return;
    }
    log.info(entry, singularMessage);
    pending = [];
    setTimeout(flush, batchWindowMs, null);
  };
};
