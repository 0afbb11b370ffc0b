// Chooses the colour of a state in a table.
import type { Style } from './style.ts';

/** Only these columns are coloured, because a name or a reason may also read `ready`. */
const stateColumns =
  /^(?:STATE|STATUS|AVAILABILITY|MANAGER STATUS|CURRENT STATE|OUTCOME|SEVERITY|SWARM|REPLICAS)$/;

const stylePatterns: readonly (readonly [Style, RegExp])[] = [
  ['green', /^(?:ready|active|leader|reachable|running|healthy|connected|succeeded|enabled|ok)\b/i],
  [
    'red',
    /^(?:down|unreachable|disconnected|failed|failing|rejected|refused|denied|error|no leader|quorum lost|split)\b/i,
  ],
  [
    'yellow',
    /^(?:drain|pause|pending|queued|unknown|not known|unresolved|locked|quarantined|disabled|degraded|has problems|warning)\b/i,
  ],
];

export const getStateStyle = (state: string): Style | undefined => {
  const [, running, desired] = /^(\d+)\/(\d+)(?:$| \(max)/.exec(state) ?? [];
  if (running === undefined) return stylePatterns.find(([, pattern]) => pattern.test(state))?.[0];
  if (desired === '0') return undefined;
  return running === desired ? 'green' : running === '0' ? 'red' : 'yellow';
};

export const getCellStyle = (heading: string, cell: string): Style | undefined =>
  stateColumns.test(heading) ? getStateStyle(cell) : undefined;
