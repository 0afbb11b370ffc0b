// Decides under which stack an event or audit record is stored.

/** PostgreSQL limits the size of an index entry. Docker's names are far shorter. */
const maxLength = 255;

/** A stack is the value of a label, which can be any text. One that a database cannot index counts as none. */
export const toIndexedStack = (stack: string | null | undefined): string | null =>
  stack && stack.length <= maxLength && !/\p{Surrogate}|\0/u.test(stack) ? stack : null;

/** A change that moves its subject shows values of both stacks, so it belongs to neither. */
export const findCommonStack = (stacks: readonly (string | null | undefined)[]): string | null =>
  new Set(stacks).size === 1 ? (stacks[0] ?? null) : null;
