// The verdict on a cluster: how many problems and warnings it has.
import type { ProblemSummary } from '../frame/situation.tsx';
import { plural } from '../ui/words.ts';

/** `2 problems, 1 warning`; empty if there is neither. Advice does not count. */
export const countText = (problems: readonly ProblemSummary[]): string => {
  const count = (wanted: string) => problems.filter(({ severity }) => severity === wanted).length;
  const [errors, warnings] = [count('ERROR'), count('WARNING')];
  return [errors > 0 && plural(errors, 'problem'), warnings > 0 && plural(warnings, 'warning')]
    .filter(Boolean)
    .join(', ');
};

/** `Saturday 03:12`. */
export const dateText = (): string => {
  const now = new Date();
  const day = now.toLocaleDateString('en-GB', { weekday: 'long' });
  return `${day} ${now.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })}`;
};
