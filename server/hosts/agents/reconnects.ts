// After a restart or takeover, the server is ready seconds before its agents are back. Requests can wait for them here.
import type { Clock } from '../../../shared/clock.ts';
import type { Host } from '../host.ts';
import type { Hosts } from '../registry.ts';
import type { Links } from './agent-connections.ts';

/** An agent pauses for at most 10 seconds between two attempts. */
const gracePeriodMs = 12_000;

export type Reconnects = ReturnType<typeof createReconnects>;

export const createReconnects = ({ hosts, links, clock }: { hosts: Hosts; links: Links; clock: Clock }) => {
  /** Ids of the hosts that have connected before, but not to this process. Empty after the grace period. */
  const pending = new Set(hosts.list().flatMap(({ id, status }) => (status === 'DISCONNECTED' ? id : [])));
  const waiters: (() => void)[] = [];
  const wakeWaiters = (): void => {
    for (const wake of waiters.splice(0)) wake();
  };
  const stop = (): void => {
    pending.clear();
    wakeWaiters();
  };
  clock.after(gracePeriodMs, stop);
  links.onOpen(({ hostId }) => {
    if (pending.delete(hostId)) wakeWaiters();
  });

  const isPending = (isNeeded: (host: Host) => boolean): boolean => {
    for (const id of pending) {
      const host = hosts.find(id);
      if (host && !host.revokedAt && isNeeded(host)) return true;
    }
    return false;
  };

  return {
    /** Whether the agent of such a host is still expected back. */
    isPending,
    /** Resolves when no such agent is expected any more, or earlier when `isEnough` says so. */
    waitFor: async (isNeeded: (host: Host) => boolean, isEnough = (): boolean => false): Promise<void> => {
      while (isPending(isNeeded) && !isEnough()) await new Promise<void>((wake) => waiters.push(wake));
    },
    /** Ends the grace period. */
    stop,
  };
};
