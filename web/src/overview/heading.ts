// Formats the overview's heading: the problem counts and the current time.

import type { ClusterSummary, ProblemSummary } from '../frame/situation.tsx';
import type { StackRow } from '../stacks/columns.tsx';
import { formatNamesOrCount, plural } from '../ui/format.ts';
import { getUsageState } from '../ui/state.tsx';
import type { Load } from './node-load.ts';

/**
 * Returns text such as `2 problems, 1 warning`, or an empty string if there are none. Advice is not counted,
 * nor is what a maintenance explains.
 */
export const formatProblemCounts = (problems: readonly ProblemSummary[]): string => {
  const count = (level: string) =>
    problems.filter(({ severity, isPlanned }) => severity === level && !isPlanned).length;
  const [errors, warnings] = [count('ERROR'), count('WARNING')];
  if (errors + warnings === 0 && problems.some(({ isPlanned }) => isPlanned))
    return 'Maintenance in progress';
  return [errors > 0 && plural(errors, 'problem'), warnings > 0 && plural(warnings, 'warning')]
    .filter(Boolean)
    .join(', ');
};

/**
 * Describes a failure that the numbers already show. Problems are reported only after a grace period.
 * @returns null if there is none.
 */
export const describeOutage = (
  { staleSince, servicesStaleSince, counts }: ClusterSummary,
  unreachableManagers = 0,
): string | null => {
  if (staleSince) return 'State unknown';
  if (servicesStaleSince) return 'State of services unknown';
  if (!counts) return null;
  if (counts.ready < counts.nodes) return `${plural(counts.nodes - counts.ready, 'node')} not ready`;
  return unreachableManagers > 0 ? `${plural(unreachableManagers, 'manager')} unreachable` : null;
};

const listFailedStacks = (stacks: readonly StackRow[]): string[] =>
  stacks.flatMap(({ id, failedDeployment, rolledBackAt }) => (failedDeployment || rolledBackAt ? id : []));

const isHigh = (load: Load | undefined): load is Load =>
  load !== undefined && getUsageState(load.percent) !== 'ok';

/** The heading while there is no problem and no outage. It never denies what the page shows in red. */
export const describeWithoutProblems = (stacks: readonly StackRow[], load?: Load): string => {
  const failedCount = listFailedStacks(stacks).length;
  if (failedCount > 0) return plural(failedCount, 'failed deployment');
  return isHigh(load)
    ? `High ${load.resource === 'CPU' ? 'CPU' : load.resource.toLowerCase()} usage`
    : 'No problems';
};

/** The sentence below the heading. It never denies an outage or a high load that is not a problem yet. */
export const describeRest = (
  cluster: string,
  hasProblems: boolean,
  outage: string | null,
  load: Load | undefined,
  stacks: readonly StackRow[],
): string => {
  if (outage !== null) return hasProblems ? outage : 'The cause is not known yet';
  if (isHigh(load)) return `${load.resource} is at ${load.percent}% on ${load.hostname}`;
  const failed = listFailedStacks(stacks);
  if (failed.length > 0) return `The last deployment of ${formatNamesOrCount(failed, 'stack')} failed`;
  return hasProblems ? `Nothing else needs attention in ${cluster}` : `All nodes of ${cluster} are up`;
};

/** Returns text such as `Saturday 03:12`. */
export const formatCurrentTime = (): string => {
  const now = new Date();
  const day = now.toLocaleDateString('en-GB', { weekday: 'long' });
  return `${day} ${now.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })}`;
};
