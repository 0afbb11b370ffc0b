// Reads a service repeatedly for an operation that waits for it. While the service does not change, a check that all
// waiting services share renews the last read instead.
import type { Run } from '../../../operations/action.ts';
import type { ReadServices, ServiceRead } from '../read.ts';
import { isSameSnapshot } from '../unchanged-check.ts';
import { getRolloutStatus } from './rollout-status.ts';

const pollIntervalMs = 250;
/**
 * How long a service must be unchanged before it joins the shared check, which runs less often for many services. Tasks
 * that all run usually only wait out the monitor time, whose end should be noticed at once.
 */
const quietMs = { incomplete: 1_000, complete: 10_000 };

export const createServicePoller = (
  services: Pick<ReadServices, 'one' | 'confirmUnchanged'>,
  { clock, signal }: Pick<Run, 'clock' | 'signal'>,
  clusterId: string,
  serviceId: string,
) => {
  let last: { read: ServiceRead; quietAtMs: number } | null = null;
  let confirmedAt: Date | null = null;
  return {
    /** Like `ReadServices.one`. Call `pause` between two reads. */
    read: async (): Promise<ServiceRead | null> => {
      if (last && confirmedAt) return { ...last.read, startedAt: confirmedAt };
      const previous = last;
      last = null;
      const read = await services.one(clusterId, serviceId);
      if (!read) return null;
      const quietAtMs =
        previous && isSameSnapshot(previous.read, read)
          ? previous.quietAtMs
          : clock.monotonicMs() + (getRolloutStatus(read).isReached ? quietMs.complete : quietMs.incomplete);
      last = { read, quietAtMs };
      return read;
    },
    pause: async (): Promise<void> => {
      if (!last || clock.monotonicMs() < last.quietAtMs) return clock.delay(pollIntervalMs, signal);
      confirmedAt = await services.confirmUnchanged(clusterId, last.read, signal);
      // The quiet time starts again, so that a check which keeps failing cannot cause a busy loop.
      if (!confirmedAt) last = null;
    },
  };
};
