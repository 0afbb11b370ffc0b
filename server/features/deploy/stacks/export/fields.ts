// Reads the fields of Docker specs, and builds the mappings of a stack file from them.
import { isObject, type Json } from '../../../../../shared/json.ts';
import { namespaceLabel, omitEmptyMap } from '../../../../../stack-file/conversion.ts';

/** Drops absent values and empty strings and lists. Zero, false and empty mappings stay: they can be settings. */
export const compact = (values: Json): Json =>
  Object.fromEntries(
    Object.entries(values).filter(
      ([, value]) => value != null && value !== '' && !(Array.isArray(value) && value.length === 0),
    ),
  );

/** Returns the labels without those that a deployment adds by itself. */
export const toUserLabels = (labels: unknown, ...automatic: string[]): Json | undefined =>
  omitEmptyMap(
    Object.fromEntries(
      Object.entries(isObject(labels) ? labels : {}).filter(
        ([key]) => key !== namespaceLabel && !automatic.includes(key),
      ),
    ),
  );

/** Uses the largest unit that loses nothing. */
export const formatSize = (bytes: number): string => {
  const power = [3, 2, 1].find((candidate) => bytes % 1_024 ** candidate === 0);
  return power === undefined ? String(bytes) : `${bytes / 1_024 ** power}${' KMG'[power]}`;
};
