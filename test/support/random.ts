// A small seeded random generator, for reproducible tests that print their seed.

export type Random = {
  seed: number;
  /** Returns a number in [0, 1). */
  next(): number;
  /** Returns an integer in [0, limit). */
  below(limit: number): number;
  /** @throws Error if the list is empty. */
  pick<T>(items: readonly T[]): T;
};

/** Fixed, so that each run of the tests makes the same choices. SKEP_TEST_SEED explores others. */
export const testSeed: number = Number(process.env.SKEP_TEST_SEED ?? 17);

export const createRandom = (seed = testSeed): Random => {
  let state = seed >>> 0;
  // mulberry32: https://gist.github.com/tommyettinger/46a874533244883189143505d203312c
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
  const below = (limit: number): number => Math.floor(next() * limit);
  return {
    seed,
    next,
    below,
    pick: (items) => {
      const item = items[below(items.length)];
      if (item === undefined) throw new Error('nothing to pick from');
      return item;
    },
  };
};
