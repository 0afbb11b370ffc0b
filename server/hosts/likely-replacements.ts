// Finds the new hosts that seem to replace one that is gone. A hostname only suggests that: nothing acts on it.
import { groupBy } from '../../shared/group-by.ts';
import { findOnlyAddress } from './addresses.ts';
import type { Host } from './host.ts';

export type LikelyReplacement = { old: Host; replacement: Host };

const getHostname = ({ report }: Host): string => report?.hostname.toLowerCase() ?? '';
const getOldAddress = ({ report }: Host): string | null | undefined =>
  report && (report.swarm?.nodeAddress ?? findOnlyAddress(report));

const hasOldAddress = ({ old, replacement }: LikelyReplacement): boolean => {
  const address = getOldAddress(old);
  return replacement.report?.addresses.some((other) => other.address === address) ?? false;
};

/** Machines that were connected at the same time only share a name, unless the address has passed to the new one. */
const isPlausible = (pair: LikelyReplacement): boolean => {
  const { old, replacement } = pair;
  return (
    replacement.enrolledAt > old.enrolledAt &&
    (replacement.enrolledAt >= (old.lastSeenAt ?? old.enrolledAt) || hasOldAddress(pair))
  );
};

const preferences: readonly ((pair: LikelyReplacement) => boolean)[] = [
  hasOldAddress,
  ({ old }) => old.retiredAt === null,
];

/** Keeps one pair for each host on this side, and none if several fit equally well. */
const selectUnambiguous = (
  pairs: readonly LikelyReplacement[],
  side: keyof LikelyReplacement,
): LikelyReplacement[] =>
  [...groupBy(pairs, (pair) => pair[side].id).values()].flatMap((group) => {
    const best = preferences.reduce((rest, test) => (rest.some(test) ? rest.filter(test) : rest), group);
    return best.length === 1 ? best : [];
  });

/**
 * Keeps the two earliest retired hosts of each group, and the two earliest others. A later one is plausible only if
 * they are, and two already make a pair ambiguous. So thousands of hosts can share a hostname.
 */
const indexEarliest = (
  hosts: readonly Host[],
  getKey: (host: Host) => string,
  getTime: (host: Host) => Date,
): Map<string, Host[]> => {
  const sorted = hosts.toSorted((a, b) => getTime(a).getTime() - getTime(b).getTime());
  const pickEarliest = (group: readonly Host[]): Host[] =>
    [...groupBy(group, ({ retiredAt }) => retiredAt === null).values()].flatMap((part) => part.slice(0, 2));
  return new Map([...groupBy(sorted, getKey)].map(([key, group]) => [key, pickEarliest(group)]));
};

export const listLikelyReplacements = (hosts: readonly Host[]): LikelyReplacement[] => {
  const gone = hosts.filter(({ status, report }) => status !== 'CONNECTED' && report !== null);
  const byHostname = indexEarliest(gone, getHostname, (old) => old.lastSeenAt ?? old.enrolledAt);
  const byAddress = indexEarliest(
    gone,
    (old) => `${getHostname(old)} ${getOldAddress(old)}`,
    (old) => old.enrolledAt,
  );
  const listCandidates = (replacement: Host): Host[] => {
    const hostname = getHostname(replacement);
    const namesakes = byHostname.get(hostname);
    if (!namesakes) return [];
    const withAddress = (replacement.report?.addresses ?? []).flatMap(
      ({ address }) => byAddress.get(`${hostname} ${address}`) ?? [],
    );
    return [...new Set([...namesakes, ...withAddress])];
  };
  const pairs = hosts
    .filter(({ status, replaces }) => status === 'CONNECTED' && replaces.length === 0)
    .flatMap((replacement) =>
      listCandidates(replacement)
        .map((old) => ({ old, replacement }))
        .filter(isPlausible),
    );
  return selectUnambiguous(selectUnambiguous(pairs, 'replacement'), 'old');
};
