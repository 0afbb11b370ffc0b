// Limits how many tasks run at a time. The others wait in FIFO order.

export type ConcurrencyLimit = <Result>(task: () => Promise<Result>) => Promise<Result>;

export const createConcurrencyLimit = (maxRunning: number): ConcurrencyLimit => {
  const waiting: (() => void)[] = [];
  let running = 0;
  return async (task) => {
    if (running < maxRunning) running += 1;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    try {
      return await task();
    } finally {
      // The slot passes directly to the next task, so that a new task cannot take it.
      const next = waiting.shift();
      if (next) next();
      else running -= 1;
    }
  };
};
