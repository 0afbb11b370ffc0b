// The size of requests that a server accepts under any load.

/**
 * Requests up to this size never get OVERLOADED, so users can always read, roll back and cancel. Headers can be as
 * large, and the limits on connections bound both.
 */
export const maxUnbudgetedBytes = 16_384;
