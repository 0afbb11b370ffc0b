// Formats numbers, times and enum values for display.

import { scaleBytes } from '../../../shared/format-bytes.ts';
import { capitalize, formatNamesOrCount } from '../../../shared/wording.ts';

export { formatTimeSpan } from '../../../shared/time-span.ts';
export { capitalize, formatEnum, formatList, formatNamesOrCount, plural } from '../../../shared/wording.ts';

/** Like `formatNamesOrCount`, for objects that have a name. */
export const formatItemNames = (items: readonly { name: string }[], noun: string): string =>
  formatNamesOrCount(
    items.map(({ name }) => name),
    noun,
  );

/** Keeps the decimal of `2.0 GiB`, unlike the command line, so that the numbers of a column line up. */
export const formatBytes = (bytes: number): string => {
  const { value, unit } = scaleBytes(bytes);
  return `${value >= 100 || unit === 'B' ? Math.round(value) : value.toFixed(1)} ${unit}`;
};

/** CPU usage is always written in cores. A percentage is a share of a node's capacity, as it is for memory. */
export const formatCores = (cores: number): string => `${cores.toFixed(2)} cores`;

/** Formats `setNodeAvailability` as `Set node availability`. */
const formatActionName = (action: string): string => {
  const text = action.replace(
    /([a-z])([A-Z])/g,
    (_, before: string, after: string) => `${before} ${after.toLowerCase()}`,
  );
  return capitalize(text);
};

/**
 * Splits the name of an operation's target. In `applyFleet`, it starts with the mutation: `updateNodeLabels
 * web-2`.
 * @returns the name, and the formatted action or null if there is none.
 */
export const parseTargetName = (action: string, name: string): { action: string | null; name: string } => {
  const [mutation = '', ...rest] = action === 'applyFleet' ? name.split(' ') : [];
  return rest.length === 0
    ? { action: null, name }
    : { action: formatActionName(mutation), name: rest.join(' ') };
};

// The formatter is created once, because creating one costs more than a hundred uses.
const dateTimeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' });

/** Formats a time to the second, in the viewer's time zone. */
export const formatDateTime = (at: string | number): string => dateTimeFormat.format(new Date(at));

export const formatDuration = (ms: number): string =>
  ms < 1_000
    ? `${Math.round(ms)} ms`
    : ms < 120_000
      ? `${(ms / 1_000).toFixed(1)} s`
      : `${Math.round(ms / 60_000)} min`;
