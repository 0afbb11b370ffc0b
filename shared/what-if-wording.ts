// Describes the result of a what-if question, for `skep` and the console.
import { formatNames } from './format-names.ts';

type Quorum = { managers: number; reachable: number; needed: number; tolerates: number };

export const describeQuorumAfter = ({ managers, reachable, needed, tolerates }: Quorum): string =>
  tolerates < 0
    ? `Quorum is lost: ${reachable} of ${managers} managers remain, ${needed} needed. Docker replaces no tasks.`
    : `Quorum holds: ${reachable} of ${managers} managers remain, and ${tolerates || 'no'} more can fail.`;

const harms = [
  ['LEAVES_DATA', 'leaves local data'],
  ['UNPLACEABLE', 'cannot be placed'],
  ['INTERRUPTED', 'interrupted'],
  ['DEGRADED', 'degraded'],
] as const;
const maxNames = 3;

/** Returns a text such as `leaves local data: db; degraded: api, web`. */
export const summarizeHarm = (services: readonly { name: string; fate: string }[]): string =>
  harms
    .flatMap(([fate, label]) => {
      const names = services.filter((service) => service.fate === fate).map(({ name }) => name);
      return names.length === 0 ? [] : [`${label}: ${formatNames(names, maxNames)}`];
    })
    .join('; ') || 'none affected';
