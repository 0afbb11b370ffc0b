// Combines the progress of several services.

/**
 * @param onProgress receives the totals after each update.
 * @param expectedTotals those that are known in advance, so that the sum does not grow with each first report.
 */
export const createProgressAggregator = (
  onProgress: (done: number, total: number) => void,
  expectedTotals: ReadonlyMap<string, number> = new Map(),
) => {
  const progressById = new Map([...expectedTotals].map(([id, total]) => [id, { done: 0, total }]));
  const sum = { done: 0, total: [...expectedTotals.values()].reduce((all, total) => all + total, 0) };
  return (id: string, done: number, total: number): void => {
    const before = progressById.get(id) ?? { done: 0, total: 0 };
    progressById.set(id, { done, total });
    sum.done += done - before.done;
    sum.total += total - before.total;
    onProgress(sum.done, sum.total);
  };
};
