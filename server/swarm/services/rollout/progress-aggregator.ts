// Combines the progress of several services.

/** @param onProgress receives the totals after each update. */
export const createProgressAggregator = (onProgress: (done: number, total: number) => void) => {
  const progressById = new Map<string, { done: number; total: number }>();
  const sum = { done: 0, total: 0 };
  return (id: string, done: number, total: number): void => {
    const before = progressById.get(id) ?? { done: 0, total: 0 };
    progressById.set(id, { done, total });
    sum.done += done - before.done;
    sum.total += total - before.total;
    onProgress(sum.done, sum.total);
  };
};
