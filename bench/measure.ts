// Defines the types of a measure (a benchmark). Each measure is a file in bench/measures/ and is listed in
// bench/measures.ts.

/**
 * The result of one round, in the row's unit. Skep (`ours`) and the reference do the same work in close
 * succession.
 */
export type Sample = {
  ours: number;
  /** The baseline. With `compare: 'ours'` it is only displayed, and is 0 if there is none. */
  reference: number;
};

/** One row of the results table. */
export type MeasureRow = {
  /** A unique camelCase id, as accepted by `--only`. */
  id: string;
  /** Describes the comparison in one line of at most 120 characters, for a reader who knows Skep. */
  what: string;
  /** The unit of `ours` and `reference`, such as `µs CPU/request`, `ms` or `kB`. */
  unit: string;
  /**
   * The value that is checked against the goal.
   * - `ratio`: ours ÷ reference. "At least 4 times less" is a goal of 0.25.
   * - `difference`: ours − reference.
   * - `ours`: ours alone.
   */
  compare: 'ratio' | 'difference' | 'ours';
  /** The maximum allowed value, or null for a row that only informs. */
  goal: number | null;
};

/** The settings and helpers that a measure receives. */
export type MeasureContext = {
  /** The number of samples to take for each row. It is 1 if `short` is set. */
  rounds: number;
  /**
   * Requests a smoke test: the smallest sizes that still cover every code path, a few seconds in total. Goals
   * are not checked.
   */
  short: boolean;
  log(line: string): void;
  /**
   * Starts a resource and disposes of it when the measure ends, even if it fails. Resources are disposed of
   * in reverse order.
   */
  manage<T>(start: () => Promise<T>, dispose: (resource: T) => Promise<void> | void): Promise<T>;
};

/** A benchmark setup and the rows that are measured on it. Most setups have a single row. */
export type Measure = {
  rows: readonly MeasureRow[];
  /** Limits the rounds of a measure that would otherwise take more than a minute. */
  maxRounds?: number;
  /**
   * Runs the measure.
   * @returns the samples by row id, one per round.
   * @throws Error if the measurement fails. The error is reported and the other measures still run.
   */
  run(context: MeasureContext): Promise<Readonly<Record<string, readonly Sample[]>>>;
};
