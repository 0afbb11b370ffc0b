// The progress of several services as one.

/** @param told the sums, after each change of one of them. */
export const createSum = (told: (done: number, total: number) => void) => {
  const parts = new Map<string, { done: number; total: number }>();
  const sum = { done: 0, total: 0 };
  return (id: string, done: number, total: number): void => {
    const before = parts.get(id) ?? { done: 0, total: 0 };
    parts.set(id, { done, total });
    sum.done += done - before.done;
    sum.total += total - before.total;
    told(sum.done, sum.total);
  };
};
