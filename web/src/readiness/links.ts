// The results of a check, by pair of hosts.
import type { OperationReadinessQuery } from '../../generated/documents.ts';

export type Readiness = NonNullable<NonNullable<OperationReadinessQuery['operation']>['readiness']>;
export type ReadinessLink = Readiness['links'][number];

/** `7946/udp`, `ESP`. */
export const portOf = ({ port, protocol }: ReadinessLink): string =>
  port === null ? protocol : `${port}/${protocol.toLowerCase()}`;

/** A host that has no id is known by its name only. */
export const keyOf = ({ id, name }: { id: string | null; name: string }): string => id ?? name;

const results = { OPEN: 'ok', CLOSED: 'bad', FILTERED: 'bad', UNTESTABLE: 'off' } as const;

/** A port that only encrypted networks need is no problem while it is closed. */
export const stateOf = ({ result, needed }: ReadinessLink): 'ok' | 'bad' | 'off' =>
  needed || result === 'OPEN' ? results[result] : 'off';

/** The worst of a pair. */
export const worstOf = (links: readonly ReadinessLink[]): 'ok' | 'bad' | 'off' => {
  const states = links.map(stateOf);
  const needed = links.filter((link) => link.needed).map(stateOf);
  if (states.includes('bad')) return 'bad';
  return needed.includes('off') ? 'off' : 'ok';
};

/** Links by `from to`. */
export const pairsOf = (links: readonly ReadinessLink[]): ReadonlyMap<string, readonly ReadinessLink[]> => {
  const pairs = new Map<string, ReadinessLink[]>();
  for (const link of links) {
    const key = `${keyOf(link.from)} ${keyOf(link.to)}`;
    pairs.set(key, [...(pairs.get(key) ?? []), link]);
  }
  return pairs;
};
