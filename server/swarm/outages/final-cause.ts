// Chooses the cause that an outage keeps when it ends, if it has had several.
import { getElapsedMs, type Outage, type OutageCause } from './period.ts';

/** How long each cause has lasted, in the order of their first appearance, until `until`. */
export type EarlierCauses = { durationsMs: ReadonlyMap<OutageCause, number>; until: Date };

/** Counts the time of the outage's current cause. */
export const addEarlierCause = (
  earlier: EarlierCauses | undefined,
  { cause, startedAt }: Outage,
  until: Date,
): EarlierCauses => {
  const durationsMs = new Map(earlier?.durationsMs);
  durationsMs.set(cause, (durationsMs.get(cause) ?? 0) + getElapsedMs(earlier?.until ?? startedAt, until));
  return { durationsMs, until };
};

/**
 * The first cause stays, because the later ones usually follow from it. The exception is an engine that was back, but
 * locked or unable to start its node for even longer.
 */
export const chooseFinalCause = ({ durationsMs }: EarlierCauses): OutageCause =>
  [...durationsMs]
    .filter(([cause], index) => index === 0 || cause === 'SWARM_LOCKED' || cause === 'SWARM_ERROR')
    .reduce((longest, other) => (other[1] > longest[1] ? other : longest))[0];
