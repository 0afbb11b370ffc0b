// Tracks when each agent last reported its engine as unreachable. An engine that restarts within a second
// leaves no other trace.
import { getEngineError } from '../../../hosts/engine-error.ts';
import type { Hosts } from '../../../hosts/registry.ts';

export type EngineOutages = {
  /** Whether the host's agent has reported its engine as unreachable since that time. */
  hasOutageSince(hostId: string, time: Date): boolean;
};

/** A disconnected agent does not count, because the server or the network may have been down instead. */
export const trackEngineOutages = (hosts: Hosts): EngineOutages => {
  const lastOutageAt = new Map<string, Date>();
  hosts.onChange(({ id, report, lastSeenAt }, before) => {
    // Only a new report counts: an agent that reconnects does not imply an engine outage.
    if (report === null || report === before?.report || !lastSeenAt) return;
    // An engine that only timed out was not stopped.
    if (getEngineError(report)?.code !== 'ENGINE_UNREACHABLE') return;
    lastOutageAt.set(id, lastSeenAt);
  });
  hosts.onRemove((id) => lastOutageAt.delete(id));
  return { hasOutageSince: (hostId, time) => (lastOutageAt.get(hostId)?.getTime() ?? 0) >= time.getTime() };
};
