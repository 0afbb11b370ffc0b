// Finds the new hosts that seem to replace one that is gone. A hostname only suggests that: nothing acts on it.
import { groupBy } from '../../shared/group-by.ts';
import { findOnlyAddress } from './addresses.ts';
import type { Host } from './host.ts';

export type LikelyReplacement = { old: Host; replacement: Host };

const hasOldAddress = ({ old: { report }, replacement }: LikelyReplacement): boolean => {
  const address = report && (report.swarm?.nodeAddress ?? findOnlyAddress(report));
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

export const listLikelyReplacements = (hosts: readonly Host[]): LikelyReplacement[] => {
  const getHostname = ({ report }: Host): string => report?.hostname.toLowerCase() ?? '';
  const gone = groupBy(
    hosts.filter(({ status, report }) => status !== 'CONNECTED' && report !== null),
    getHostname,
  );
  const pairs = hosts
    .filter(({ status, replaces }) => status === 'CONNECTED' && replaces.length === 0)
    .flatMap((replacement) =>
      (gone.get(getHostname(replacement)) ?? []).map((old) => ({ old, replacement })).filter(isPlausible),
    );
  return selectUnambiguous(selectUnambiguous(pairs, 'replacement'), 'old');
};
