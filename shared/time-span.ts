// Formats the length of a period for people.
import { plural } from './wording.ts';

/** Returns text such as `40 s`, `14 min`, `3 h` or `2 days`. */
export const formatTimeSpan = (ms: number): string => {
  const minutes = ms / 60_000;
  if (minutes < 1) return `${Math.round(ms / 1_000)} s`;
  if (minutes < 90) return `${Math.round(minutes)} min`;
  const hours = minutes / 60;
  return hours < 36 ? `${Math.round(hours)} h` : plural(Math.round(hours / 24), 'day');
};
