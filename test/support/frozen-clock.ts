// Freezes a server's clock, so that a test can act before a deadline however slow the machine is.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Clock } from '../../shared/clock.ts';

/**
 * Runs `action` while the time that the server reads stands still, then lets it catch up. Meanwhile no key expires and no
 * deadline or grace period ends. Timers keep running, because requests depend on them.
 *
 * The date still gains a millisecond in each turn of the event loop that reads it: the server orders commands and reads by
 * their dates, and would take its own changes for external ones if all were equal. Durations lose these milliseconds
 * afterwards, or a wait for a deadline could end before that date.
 */
export type WithFrozenClock = <T>(action: () => Promise<T>) => Promise<T>;

/** For a server inside the test's process. */
export const createFreezableClock = (clock: Clock): { clock: Clock; withFrozenClock: WithFrozenClock } => {
  let frozen: { dateMs: number; monotonicMs: number } | null = null;
  let hasTicked = false;
  let lagMs = 0;
  const now = (): Date => {
    if (!frozen) return clock.now();
    if (!hasTicked) {
      frozen.dateMs = Math.min(frozen.dateMs + 1, clock.now().getTime());
      hasTicked = true;
      setImmediate(() => {
        hasTicked = false;
      });
    }
    return new Date(frozen.dateMs);
  };
  return {
    clock: {
      ...clock,
      now,
      monotonicMs: () => frozen?.monotonicMs ?? clock.monotonicMs() - lagMs,
    },
    withFrozenClock: async (action) => {
      const startMs = clock.now().getTime();
      const time = { dateMs: startMs, monotonicMs: clock.monotonicMs() - lagMs };
      frozen = time;
      try {
        return await action();
      } finally {
        lagMs = Math.min(lagMs + time.dateMs - startMs, clock.monotonicMs() - time.monotonicMs);
        frozen = null;
      }
    },
  };
};

/**
 * For a server that has a process of its own.
 * @param dir a folder that the test owns.
 * @returns `env`, which the server must be started with.
 */
export const createFreezableProcessClock = (
  dir: string,
): { env: NodeJS.ProcessEnv; withFrozenClock: WithFrozenClock } => {
  const file = join(dir, 'frozen-clock');
  const preload = fileURLToPath(new URL('./freezable-clock.cjs', import.meta.url));
  return {
    env: { NODE_OPTIONS: `--require "${preload}"`, TEST_FROZEN_CLOCK_FILE: file },
    withFrozenClock: async (action) => {
      writeFileSync(file, '');
      try {
        return await action();
      } finally {
        rmSync(file);
      }
    },
  };
};
