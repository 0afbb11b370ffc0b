// Coalesces concurrent reads of the same key. Every caller gets the result of a read that started after its
// call.
import { AsyncResource } from 'node:async_hooks';

type KeyState = { running: number; next: { result: Promise<unknown>; start(): void } | null };

/** Runs the read, or returns the result of the next read of this key that starts. */
export type ReadCoalescer = <T>(key: string, read: () => Promise<T>) => Promise<T>;

/** @param maxConcurrent limits the concurrent reads of one key. Further callers share the next read. */
export const createReadCoalescer = (maxConcurrent: number): ReadCoalescer => {
  const states = new Map<string, KeyState>();
  return <T>(key: string, read: () => Promise<T>): Promise<T> => {
    const state = states.get(key) ?? { running: 0, next: null };
    states.set(key, state);
    if (state.next) return state.next.result as Promise<T>;
    const onSettled = (): void => {
      state.running -= 1;
      if (state.next) state.next.start();
      else if (state.running === 0) states.delete(key);
    };
    const run = (): Promise<T> => {
      state.running += 1;
      const result = read();
      result.then(onSettled, onSettled);
      return result;
    };
    if (state.running < maxConcurrent) return run();
    let start = (): void => undefined;
    const result = new Promise<T>((resolve) => {
      // In traces, the read belongs to the caller that requested it, not to the previous read.
      start = AsyncResource.bind(() => {
        state.next = null;
        resolve(run());
      });
    });
    state.next = { result, start };
    return result;
  };
};
