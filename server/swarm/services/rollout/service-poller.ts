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
const quietMs = { incomplete: 1_000, reached: 10_000 };
/** A service that lacks tasks cannot converge through time alone, so its pause grows with the time without a change. */
const backoff = { ratio: 0.1, maxMs: 5_000 };

type PollerOptions = {
  clusterId: string;
  serviceId: string;
  deadline: Date;
  /** Time alone can end the wait before the deadline, so every check ends the pause. */
  hasTimeLimits: boolean;
};

export const createServicePoller = (
  services: Pick<ReadServices, 'one' | 'confirmUnchanged'>,
  { clock, signal, cancel }: Pick<Run, 'clock' | 'signal' | 'cancel'>,
  { clusterId, serviceId, deadline, hasTimeLimits }: PollerOptions,
) => {
  let last: { read: ServiceRead; changedAtMs: number; isReached: boolean } | null = null;
  let confirmedAt: Date | null = null;
  return {
    /** Like `ReadServices.one`. Call `pause` between two reads. */
    read: async (): Promise<ServiceRead | null> => {
      if (last && confirmedAt) return { ...last.read, startedAt: confirmedAt };
      const previous = last;
      last = null;
      const read = await services.one(clusterId, serviceId);
      if (!read) return null;
      const isUnchanged = previous !== null && isSameSnapshot(previous.read, read);
      const changedAtMs = isUnchanged ? previous.changedAtMs : clock.monotonicMs();
      last = { read, changedAtMs, isReached: getRolloutStatus(read).isReached };
      return read;
    },
    pause: async (): Promise<void> => {
      const startMs = clock.monotonicMs();
      if (!last || startMs - last.changedAtMs < (last.isReached ? quietMs.reached : quietMs.incomplete))
        return clock.delay(pollIntervalMs, signal);
      const { read, changedAtMs, isReached } = last;
      const remainingMs = deadline.getTime() - clock.now().getTime();
      const pauseMs =
        isReached || hasTimeLimits
          ? 0
          : Math.min(backoff.maxMs, (startMs - changedAtMs) * backoff.ratio, remainingMs);
      do confirmedAt = await services.confirmUnchanged(clusterId, read, signal);
      while (confirmedAt && !cancel.aborted && clock.monotonicMs() - startMs < pauseMs);
      // The quiet time starts again, so that a check which keeps failing cannot cause a busy loop.
      if (!confirmedAt) last = null;
    },
  };
};
