// Adds up the usage of tasks and services.

/** Unknown amounts are left out. */
export const addAmounts = (left: number | null, right: number | null): number | null =>
  left === null ? right : right === null ? left : left + right;

/** If one part has no limit, the whole has none. */
export const addLimits = (left: number | null, right: number | null): number | null =>
  left === null || right === null ? null : left + right;
