// Runs tasks with the same key one after another, in FIFO order.

export type KeyedMutex = <Result>(key: string, task: () => Promise<Result>) => Promise<Result>;

export const createKeyedMutex = (): KeyedMutex => {
  const lastTasks = new Map<string, Promise<unknown>>();
  return async (key, task) => {
    const result = (lastTasks.get(key) ?? Promise.resolve()).then(task, task);
    lastTasks.set(key, result);
    try {
      return await result;
    } finally {
      if (lastTasks.get(key) === result) lastTasks.delete(key);
    }
  };
};
