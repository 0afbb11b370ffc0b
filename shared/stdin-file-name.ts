// The name under which `skep` sends a stack file that it has read from standard input.

/** The server recognizes this name, and released versions of `skep` send it, so it must not change. */
export const stdinFileName = 'standard input';
