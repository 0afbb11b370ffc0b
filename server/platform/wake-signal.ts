// A wake signal notifies all waiters that there may be new work. It carries no data, so nothing can pile up
// in it.
import { type Clock, createClock } from '../../shared/clock.ts';

export type WakeSignal = ReturnType<typeof createWakeSignal>;

const systemClock = createClock();

/**
 * @param clock measures the timeouts.
 * @default real time
 */
export const createWakeSignal = (clock: Pick<Clock, 'after'> = systemClock) => {
  const waiting = new Set<() => void>();
  return {
    wake: (): void => {
      for (const wakeWaiter of [...waiting]) wakeWaiter();
    },
    /** Resolves at the next `wake`, after `timeoutMs`, or when the signal is aborted; never rejects. */
    wait: (timeoutMs: number, signal?: AbortSignal): Promise<'woken' | 'silent'> =>
      new Promise((resolve) => {
        const end = (result: 'woken' | 'silent'): void => {
          cancel();
          signal?.removeEventListener('abort', onTimeout);
          waiting.delete(onWake);
          resolve(result);
        };
        const onWake = (): void => end('woken');
        const onTimeout = (): void => end('silent');
        const cancel = clock.after(timeoutMs, onTimeout);
        if (signal?.aborted) {
          onTimeout();
          return;
        }
        signal?.addEventListener('abort', onTimeout, { once: true });
        waiting.add(onWake);
      }),
  };
};
