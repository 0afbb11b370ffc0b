// Normalizes specs, so that those that a swarm treats as the same compare equal.
import { isObject } from '../../../shared/json.ts';

/** The lists whose order is irrelevant. */
const unorderedKeys = new Set([
  'Env',
  'Ports',
  'Mounts',
  'Networks',
  'Secrets',
  'Configs',
  'Ulimits',
  'Constraints',
  'GenericResources',
  'Groups',
]);

/**
 * Drops empty values, sorts keys and unordered lists, and replaces the ids of this run with their objects'
 * names.
 */
export const normalizeSpec = (value: unknown, names: ReadonlyMap<string, string>, key = ''): unknown => {
  if (typeof value === 'string') return names.get(value) ?? (value || undefined);
  if (Array.isArray(value)) {
    const list = value.map((item) => normalizeSpec(item, names));
    if (unorderedKeys.has(key)) list.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    return list.length > 0 ? list : undefined;
  }
  if (!isObject(value)) return value || undefined;
  const entries = Object.entries(value)
    .filter(([name]) => name !== 'Created' && name !== 'Id')
    .map(([name, item]) => [name, normalizeSpec(item, names, name)] as const)
    .filter(([, item]) => item !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
};
