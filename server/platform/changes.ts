// Computes the differences between two values, property by property.

import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../shared/json.ts';
import type { Change } from './events/event.ts';

const toEntries = (value: unknown): [string, unknown][] | null =>
  isObject(value) ? Object.entries(value) : null;

/**
 * Returns each value that differs, by path: `role`, `labels.zone`, `status.state`. Arrays are compared as a
 * whole. A missing key counts as null. If one side is null, every value of the other side is a change.
 */
export const diffValues = (before: unknown, after: unknown, path = ''): Change[] => {
  if (isDeepStrictEqual(before, after)) return [];
  const oldEntries = toEntries(before ?? {});
  const newEntries = toEntries(after ?? {});
  if (oldEntries === null || newEntries === null) return [{ path, old: before ?? null, new: after ?? null }];
  const oldValues = new Map(oldEntries);
  const newValues = new Map(newEntries);
  if (
    path !== '' &&
    (before === null || after === null || oldValues.size === 0 || newValues.size === 0) &&
    oldValues.size + newValues.size === 0
  )
    return [{ path, old: before ?? null, new: after ?? null }];
  return [...new Set([...oldValues.keys(), ...newValues.keys()])].flatMap((key) =>
    diffValues(oldValues.get(key) ?? null, newValues.get(key) ?? null, path === '' ? key : `${path}.${key}`),
  );
};
