// After a restart or takeover, the server is ready seconds before its agents are back. Requests can wait for them here.
import { heartbeatSeconds, maxReconnectDelayMs, maxSilentHeartbeats } from '../../../protocol/timing.ts';
import type { Clock } from '../../../shared/clock.ts';
import type { Host } from '../host.ts';
import type { Hosts } from '../registry.ts';

const attachMs = 2_000;
/** A server that stops closes its connections, so agents notice at once. */
export const restartGraceMs = maxReconnectDelayMs + attachMs;
/** An agent checks for silence only at each heartbeat, so it can notice it one heartbeat late. */
const heartbeatTimeoutMs = (maxSilentHeartbeats + 1) * heartbeatSeconds * 1_000;
/**
 * A frozen server leaves its connections open until the agents' heartbeats time out. The sum must stay below the
 * timeouts of callers: 60 seconds by default in nginx, 180 in the client.
 */
const takeoverGraceMs = heartbeatTimeoutMs + restartGraceMs;

export type Reconnects = ReturnType<typeof createReconnects>;

/** @param isTakeover this server was a standby before it became active. */
export const createReconnects = ({
  hosts,
  isTakeover,
  clock,
}: {
  hosts: Hosts;
  isTakeover: boolean;
  clock: Clock;
}) => {
  /** Ids of the hosts that have connected before, but not to this process. Empty after the grace period. */
  const pending = new Set(hosts.list().flatMap(({ id, status }) => (status === 'DISCONNECTED' ? id : [])));
  const waiters = new Map<() => void, (host: Host) => boolean>();
  /** A woken waiter checks all pending hosts, so the connection of a host wakes only those that need it. */
  const wakeWaiters = (connected: Host | null = null): void => {
    for (const [wake, isNeeded] of waiters) {
      if (connected && !isNeeded(connected)) continue;
      waiters.delete(wake);
      wake();
    }
  };
  const stop = (): void => {
    pending.clear();
    wakeWaiters();
  };
  clock.after(isTakeover ? takeoverGraceMs : restartGraceMs, stop);
  // The status changes a moment after the connection has opened, and validations read both.
  hosts.onChange((host) => {
    if (host.status === 'CONNECTED' && pending.delete(host.id)) wakeWaiters(host);
  });

  const isPending = (isNeeded: (host: Host) => boolean): boolean => {
    for (const id of pending) {
      const host = hosts.find(id);
      if (host && !host.revokedAt && isNeeded(host)) return true;
    }
    return false;
  };

  return {
    /** Whether the agent of a matching host is still expected to reconnect. */
    isPending,
    /** Resolves when no matching agent is expected any more, or earlier if `isEnough` returns true. */
    waitFor: async (isNeeded: (host: Host) => boolean, isEnough = (): boolean => false): Promise<void> => {
      while (isPending(isNeeded) && !isEnough())
        await new Promise<void>((wake) => waiters.set(wake, isNeeded));
    },
    /** Ends the grace period. */
    stop,
  };
};
