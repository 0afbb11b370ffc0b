// Specifications as they are compared: what a swarm takes for the same is the same.
import { isObject } from '../../../shared/json.ts';

/** Lists whose order means nothing. */
const unordered = new Set([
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

/** Ids of this run by the names of what has them. */
export const meaningOf = (value: unknown, names: ReadonlyMap<string, string>, key = ''): unknown => {
  if (typeof value === 'string') return names.get(value) ?? (value || undefined);
  if (Array.isArray(value)) {
    const list = value.map((one) => meaningOf(one, names));
    if (unordered.has(key)) list.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    return list.length > 0 ? list : undefined;
  }
  if (!isObject(value)) return value || undefined;
  const entries = Object.entries(value)
    .filter(([name]) => name !== 'Created' && name !== 'Id')
    .map(([name, one]) => [name, meaningOf(one, names, name)] as const)
    .filter(([, one]) => one !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
};
