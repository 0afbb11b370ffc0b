// Interprets the results of a preflight check for each pair of hosts.
import type { OperationReadinessQuery } from '../../generated/documents.ts';

export type Readiness = NonNullable<NonNullable<OperationReadinessQuery['operation']>['readiness']>;
export type ReadinessLink = Readiness['links'][number];

/** Returns text such as `7946/udp` or `ESP`. */
export const formatLinkPort = ({ port, protocol }: ReadinessLink): string =>
  port === null ? protocol : `${port}/${protocol.toLowerCase()}`;

/** A host without an id is identified by its name. */
export const getHostKey = ({ id, name }: { id: string | null; name: string }): string => id ?? name;

const resultStates = { OPEN: 'ok', CLOSED: 'bad', FILTERED: 'bad', UNTESTABLE: 'off' } as const;

/** A closed port is not an error if only encrypted networks need it. */
export const getLinkState = ({ result, needed }: ReadinessLink): 'ok' | 'bad' | 'off' =>
  needed || result === 'OPEN' ? resultStates[result] : 'off';

/** Returns the worst state among the links of one pair of hosts. */
export const getWorstLinkState = (links: readonly ReadinessLink[]): 'ok' | 'bad' | 'off' => {
  const states = links.map(getLinkState);
  const neededStates = links.filter((link) => link.needed).map(getLinkState);
  if (states.includes('bad')) return 'bad';
  return neededStates.includes('off') ? 'off' : 'ok';
};

/** Groups links by the key `FROM TO`. */
export const groupLinksByPair = (
  links: readonly ReadinessLink[],
): ReadonlyMap<string, readonly ReadinessLink[]> => {
  const pairs = new Map<string, ReadinessLink[]>();
  for (const link of links) {
    const key = `${getHostKey(link.from)} ${getHostKey(link.to)}`;
    pairs.set(key, [...(pairs.get(key) ?? []), link]);
  }
  return pairs;
};
