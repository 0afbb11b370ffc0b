// The settings that hint at a service's kind.

export const kindLabel = 'skep.kind';
/** Servers often have a shorter restart delay, as a backoff. */
export const minPeriodMs = 30_000;
