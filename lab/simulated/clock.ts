// The clock of the simulation, whose timers can be cancelled all at once.
import type { Clock } from '../../shared/clock.ts';

/**
 * The simulation's clock. All durations are in model milliseconds, which is what a real engine would take
 * before the speed-up.
 */
export type WorldClock = Pick<Clock, 'now' | 'after'> & {
  /** Returns the model milliseconds since the simulation started. */
  nowMs(): number;
  wait(durationMs: number): Promise<void>;
  /** Cancels all pending timers. */
  stop(): void;
};

export const createWorldClock = (clock: Clock): WorldClock => {
  const startedAtMs = clock.monotonicMs();
  const pendingTimers = new Set<() => void>();
  const after: WorldClock['after'] = (durationMs, callback) => {
    const cancelTimer = (): void => {
      pendingTimers.delete(cancelTimer);
      cancel();
    };
    const cancel = clock.after(durationMs, () => {
      pendingTimers.delete(cancelTimer);
      callback();
    });
    pendingTimers.add(cancelTimer);
    return cancelTimer;
  };
  return {
    now: clock.now,
    after,
    nowMs: () => clock.monotonicMs() - startedAtMs,
    wait: (durationMs) =>
      new Promise((resolve) => {
        after(durationMs, resolve);
      }),
    stop: () => {
      for (const cancelTimer of pendingTimers) cancelTimer();
    },
  };
};
