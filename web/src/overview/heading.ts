// Formats the overview's heading: the problem counts and the current time.
import type { ProblemSummary } from '../frame/situation.tsx';
import { plural } from '../ui/format.ts';

/**
 * Returns text such as `2 problems, 1 warning`, or an empty string if there are none. Advice is not counted.
 */
export const formatProblemCounts = (problems: readonly ProblemSummary[]): string => {
  const count = (level: string) => problems.filter(({ severity }) => severity === level).length;
  const [errors, warnings] = [count('ERROR'), count('WARNING')];
  return [errors > 0 && plural(errors, 'problem'), warnings > 0 && plural(warnings, 'warning')]
    .filter(Boolean)
    .join(', ');
};

/** Returns text such as `Saturday 03:12`. */
export const formatCurrentTime = (): string => {
  const now = new Date();
  const day = now.toLocaleDateString('en-GB', { weekday: 'long' });
  return `${day} ${now.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })}`;
};
