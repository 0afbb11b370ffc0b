// The time range of a filter.

/** A range that ends before it starts is empty and no error, because the clock of a poller may be ahead. */
export type TimeRange = { since?: Date | null | undefined; until?: Date | null | undefined };
