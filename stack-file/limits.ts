// The limits on stack files and fleet documents, and the budget that counts against them. docs/reference/stack-files.md lists them.

const mebibyte = 1_048_576;

export const stackLimits = {
  /** The limit for one stack file or env file. */
  fileCharacters: mebibyte,
  /** The limit for all files of a stack together. */
  totalFileCharacters: 2 * mebibyte,
  /** The limit for one stack file before expansion. The YAML parser needs about 10 µs and 1 kB per value. */
  writtenValues: 200_000,
  /** Values, characters and ports are counted for the whole stack, after expansion. */
  values: 500_000,
  characters: 16 * mebibyte,
  ports: 32_768,
  /** Services, networks, secrets and configs together. */
  objects: 5_000,
  /**
   * The limit for one object as JSON. Agents accept messages of 2 MiB, and the managers store less than that.
   */
  specBytes: 2_000_000,
  /** The limit for all specs together. It is above `characters`, because JSON adds keys and quotes. */
  totalSpecBytes: 24 * mebibyte,
  /** The limit for all configs, secrets and env files together. */
  referencedBytes: 16 * mebibyte,
} as const;

export const fleetLimits = {
  /** A document that lists a thousand hosts has about 60,000 characters. */
  fileCharacters: 131_072,
  /** Values and characters are counted after expansion. */
  values: 100_000,
  characters: 4 * mebibyte,
} as const;

/** The maximum nesting of lists and mappings, including through aliases. */
export const maxDepth = 100;

/** The message names the limit. `offset` is the position in the text, where it is known. */
export class LimitError extends Error {
  readonly offset: number;

  constructor(message: string, offset = 0) {
    super(message);
    this.name = 'LimitError';
    this.offset = offset;
  }
}

export type Budget<Unit extends string = 'values' | 'characters' | 'ports'> = {
  /** @throws LimitError */
  spend(unit: Unit, amount: number, offset?: number): void;
  /** Returns the first limit that was exceeded, in case the thrown error was caught along the way. */
  exceeded(): LimitError | null;
};

const createBudget = <Unit extends string>(
  limits: Readonly<Record<Unit, number>>,
  describe: (unit: Unit, limit: number) => string,
): Budget<Unit> => {
  const spent = new Map<Unit, number>();
  let exceeded: LimitError | null = null;
  return {
    spend: (unit, amount, offset) => {
      const total = (spent.get(unit) ?? 0) + amount;
      spent.set(unit, total);
      if (total > limits[unit]) exceeded ??= new LimitError(describe(unit, limits[unit]), offset);
      if (exceeded) throw exceeded;
    },
    exceeded: () => exceeded,
  };
};

export const createStackBudget = (): Budget =>
  createBudget<'values' | 'characters' | 'ports'>(stackLimits, (unit, limit) =>
    unit === 'ports'
      ? `the stack exceeds the limit of ${limit} ports; publish smaller ranges, or use the host network`
      : `the stack exceeds the limit of ${limit} ${unit} once aliases, merges, variables and env files are expanded; repeat less, or split the stack`,
  );

export const createFleetBudget = (): Budget<'values' | 'characters'> =>
  createBudget<'values' | 'characters'>(
    fleetLimits,
    (unit, limit) => `it has too many aliases: expanded, it exceeds the limit of ${limit} ${unit}`,
  );

export type FileSize = readonly [name: string, size: number];

export const totalSize = (files: readonly FileSize[]): number =>
  files.reduce((sum, [, size]) => sum + size, 0);

/** Lists the three largest files, such as `a.json (900000 bytes), b.json (1200 bytes)`. */
export const formatLargestFiles = (files: readonly FileSize[], unit = 'bytes'): string =>
  files
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, 3)
    .map(([name, size]) => `${name} (${size} ${unit})`)
    .join(', ');

/**
 * Returns an error message if these configs, secrets and env files are too large together, otherwise null.
 */
export const checkReferencedSize = (files: readonly FileSize[]): string | null => {
  const total = totalSize(files);
  return total > stackLimits.referencedBytes
    ? `configs, secrets and env files have ${total} bytes together; the limit is ${stackLimits.referencedBytes}. The largest are ${formatLargestFiles(files)}. Create some with skep config create, and declare them as external`
    : null;
};
