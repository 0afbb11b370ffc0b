// Compares and merges objects without an id, of which two queries may select different fields.
import { isObject, type ResponseObject } from './identity.ts';

/** A JSON scalar and Apollo's reference to an entity have no `__typename`, and are always complete. */
const isSelection = (value: unknown): value is ResponseObject => isObject(value) && '__typename' in value;

/** Whether a field that both have differs. They are then two values, and their other fields must not be mixed. */
export const hasChanged = (existing: unknown, incoming: unknown): boolean => {
  if (existing === undefined) return false;
  if (Array.isArray(existing) && Array.isArray(incoming))
    return (
      existing.length !== incoming.length || incoming.some((item, index) => hasChanged(existing[index], item))
    );
  if (isObject(existing) && isObject(incoming) && (isSelection(existing) || isSelection(incoming)))
    return Object.entries(incoming).some(([key, value]) => hasChanged(existing[key], value));
  return JSON.stringify(existing) !== JSON.stringify(incoming);
};

/** Combines two selections of a value that has not changed. */
export const mergeSelections = (existing: unknown, incoming: unknown): unknown => {
  if (Array.isArray(existing) && Array.isArray(incoming))
    return incoming.map((item, index) => mergeSelections(existing[index], item));
  if (!isSelection(existing) || !isSelection(incoming)) return incoming;
  const merged = Object.entries(incoming).map(([key, value]) => [key, mergeSelections(existing[key], value)]);
  return { ...existing, ...Object.fromEntries(merged) };
};
