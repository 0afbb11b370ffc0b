// A background loop: runs a function repeatedly, one run at a time, until it is stopped.
import type { Clock } from '../../shared/clock.ts';
import { createWakeSignal } from './wake-signal.ts';

export type Loop = ReturnType<typeof createLoop>;

/** The milliseconds until the next run, or nothing for the loop's `intervalMs`. */
// biome-ignore lint/suspicious/noConfusingVoidType: most callbacks have no return value.
type NextInterval = number | void;

type LoopOptions = {
  /** The time from the end of a run to the next one, unless `run` or `onError` returns another. */
  intervalMs: number;
  /** Measures the interval from the start of a run instead. */
  isFixedRate?: boolean;
  /** The pause after each run that `wake` does not shorten. */
  minIntervalMs?: number;
  /** The delay between a wake-up and its run, so that one run covers a burst. */
  debounceMs?: number;
  /** Logs the error of a run and must not throw. It is not called after `stop`, which makes runs fail. */
  onError: (error: unknown) => NextInterval | Promise<NextInterval>;
  clock: Clock;
};

export const createLoop = ({
  intervalMs,
  isFixedRate = false,
  minIntervalMs = 0,
  debounceMs = 0,
  onError,
  clock,
}: LoopOptions) => {
  const stopping = new AbortController();
  const { signal } = stopping;
  const wakeSignal = createWakeSignal(clock);
  let isWoken = false;
  let running = Promise.resolve();

  const wait = async (ms: number): Promise<void> => {
    if (minIntervalMs > 0) await clock.delay(minIntervalMs, signal);
    if (!isWoken) await wakeSignal.wait(Math.max(0, ms - minIntervalMs), signal);
    if (isWoken && debounceMs > 0) await clock.delay(debounceMs, signal);
  };

  const repeat = async (run: () => NextInterval | Promise<NextInterval>, delayMs: number): Promise<void> => {
    if (delayMs > 0) await wait(delayMs);
    while (!signal.aborted) {
      isWoken = false;
      const startMs = clock.monotonicMs();
      let nextMs: NextInterval;
      try {
        nextMs = await run();
      } catch (error) {
        if (signal.aborted) return;
        nextMs = await onError(error);
      }
      await wait((nextMs ?? intervalMs) - (isFixedRate ? clock.monotonicMs() - startMs : 0));
    }
  };

  return {
    /** Aborted by `stop`. */
    signal,
    /** Call it once. Without `delayMs`, the first run starts synchronously. */
    start: (run: () => NextInterval | Promise<NextInterval>, { delayMs = 0 } = {}): void => {
      running = repeat(run, delayMs);
    },
    /** Ends the wait for the next run. Any number of calls during a run cause one more. */
    wake: (): void => {
      isWoken = true;
      wakeSignal.wake();
    },
    /** Resolves when the current run has finished, so a run that stops its own loop must not await it. */
    stop: (): Promise<void> => {
      stopping.abort();
      return running;
    },
  };
};
