// Prints progress for long tasks that have no output of their own.

/** Runs `work` and prints the elapsed time every 15 seconds. */
export const withProgress = async <T>(print: (line: string) => void, work: () => Promise<T>): Promise<T> => {
  const startedAt = performance.now();
  const ticker = setInterval(
    () => print(`  … still running, ${Math.round((performance.now() - startedAt) / 1_000)} s`),
    15_000,
  );
  try {
    return await work();
  } finally {
    clearInterval(ticker);
  }
};
