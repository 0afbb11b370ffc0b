// Splits long computations on the main thread into slices, so that other callers are served in between.
import { setImmediate } from 'node:timers/promises';

export const sliceMs = 10;

/** Lets waiting requests be served. One immediate is not enough: after an I/O callback it runs before the next poll. */
export const yieldToEventLoop = async (): Promise<void> => {
  await setImmediate();
  await setImmediate();
};

/** Returns a function to await between the steps of a loop. It yields whenever a slice is used up. */
export const createSlicer = (): (() => Promise<void>) => {
  let sliceEndMs = performance.now() + sliceMs;
  return async () => {
    if (performance.now() < sliceEndMs) return;
    await yieldToEventLoop();
    sliceEndMs = performance.now() + sliceMs;
  };
};

/** Prisma's queries have `then`, but are not instances of Promise. */
const isPromiseLike = <Value>(value: Value | Promise<Value>): value is Promise<Value> =>
  typeof (value as Partial<Promise<Value>> | null | undefined)?.then === 'function';

/**
 * Like `map`, but sequential. Awaiting alone is not enough, because promises settle without yielding to the
 * event loop.
 */
export const mapInSlices = async <Item, Result>(
  items: Iterable<Item>,
  transform: (item: Item) => Result | Promise<Result>,
): Promise<Result[]> => {
  const results: Result[] = [];
  let sliceEndMs = performance.now() + sliceMs;
  for (const item of items) {
    if (performance.now() >= sliceEndMs) {
      await setImmediate();
      sliceEndMs = performance.now() + sliceMs;
    }
    // An `await` of a plain value allocates promises, which costs more than many transforms.
    const result = transform(item);
    results.push(isPromiseLike(result) ? await result : result);
  }
  return results;
};

/** Like `Promise.all` over a `map`: the tasks run concurrently, but are started in slices. */
export const startInSlices = async <Item>(
  items: Iterable<Item>,
  run: (item: Item) => Promise<void>,
): Promise<void> => {
  const started: Promise<void>[] = [];
  await mapInSlices(items, (item) => {
    const running = run(item);
    // A task can fail before the last one has started. `Promise.all` reports that afterwards.
    running.catch(() => undefined);
    started.push(running);
  });
  await Promise.all(started);
};
