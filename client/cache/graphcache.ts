// The configuration of Graphcache, the normalized cache of urql.
import {
  embeddedFields,
  embeddedTypes,
  entityTypes,
  possibleTypes,
  subscriptionFields,
} from '../generated/cache-types.ts';
import { hasChanged, mergeSelections } from './embedded.ts';
import { createEntityIdReader, isObject, type ResponseObject } from './identity.ts';

/** The methods of Graphcache's `Cache` that are used here. */
type Cache = {
  resolve(key: string, field: string, args?: Record<string, string>): unknown;
  link(key: string, field: string, args: Record<string, string>, link: string): void;
  inspectFields(key: string): { fieldKey: string; fieldName: string }[];
  invalidate(key: string, field: string): void;
};
type FieldInfo = { parentKey: string; parentFieldKey: string; fieldName: string };
type Updater = (parent: Record<string, unknown>, args: unknown, cache: Cache, info: FieldInfo) => void;

export type GraphcacheConfig = {
  possibleTypes: Record<string, string[]>;
  keys: Record<string, (object: ResponseObject) => string | null>;
  updates: Record<string, Record<string, Updater>>;
};

/** Removes the fields that `value` lacks from the embedded records that `link` leads to. */
const removeOtherFields = (cache: Cache, link: unknown, value: unknown): void => {
  if (Array.isArray(link) && Array.isArray(value))
    for (const [index, item] of value.entries()) removeOtherFields(cache, link[index], item);
  if (typeof link !== 'string' || !isObject(value)) return;
  if (link === `${value.__typename}:${value.id}`) return;
  const fields = cache.inspectFields(link);
  // An alias hides which of the fields the response has written.
  if (Object.keys(value).some((key) => !fields.some(({ fieldName }) => fieldName === key))) return;
  for (const { fieldKey, fieldName } of fields)
    if (fieldName in value) removeOtherFields(cache, cache.resolve(link, fieldKey), value[fieldName]);
    else cache.invalidate(link, fieldKey);
};

/**
 * Graphcache writes a new value over the fields of the old one. Updaters run after that write, so they compare it with
 * a copy, which is stored in the cache and ends with its parent.
 *
 * @returns a function that removes the remaining old fields, or null if the value has not changed.
 */
const trackValue = (
  cache: Cache,
  { parentKey, parentFieldKey }: FieldInfo,
  incoming: unknown,
): (() => void) | null => {
  const args = { field: parentFieldKey };
  const saveCopy = (value: unknown): void => cache.link(parentKey, '__copy', args, JSON.stringify(value));
  const copy = cache.resolve(parentKey, '__copy', args);
  const existing: unknown = typeof copy === 'string' ? JSON.parse(copy) : undefined;
  if (!hasChanged(existing, incoming)) {
    saveCopy(mergeSelections(existing, incoming));
    return null;
  }
  // Until the old fields are removed, the copy must differ from every value.
  saveCopy('mixed');
  return () => {
    removeOtherFields(cache, cache.resolve(parentKey, parentFieldKey), incoming);
    saveCopy(incoming);
  };
};

/** Returns the options for `cacheExchange()`. An updater of your own should call the one that it replaces. */
export const createGraphcacheConfig = (): GraphcacheConfig => {
  const readEntityId = createEntityIdReader();
  const originals = new WeakMap<object, ResponseObject>();
  const createKeyReader = (type: string) => (object: ResponseObject) => {
    if (embeddedFields[type]) originals.set(object, { ...object });
    return readEntityId(type, object);
  };
  /** A change within an entity does not make the object that refers to it another value. */
  const reduceEntities = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(reduceEntities);
    if (!isObject(value)) return value;
    const { __typename, id } = value;
    if (readEntityId(String(__typename), value) !== null) return { __typename, id };
    return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, reduceEntities(child)]));
  };
  /** The key is the `info` that all updaters of one response share. */
  const cleanups = new WeakMap<object, (() => void)[]>();
  const updateField: Updater = (parent, _, cache, info) => {
    const { fieldName } = info;
    const cleanup = trackValue(cache, info, reduceEntities(parent[fieldName]));
    if (cleanup) cleanups.set(info, [...(cleanups.get(info) ?? []), cleanup]);
    // For an updater, Graphcache copies an aliased value to the field's own name, which another selection may use.
    const original = originals.get(parent);
    if (!original) return;
    if (fieldName in original) parent[fieldName] = original[fieldName];
    else delete parent[fieldName];
  };
  // Only events remove old fields. Graphcache does not refetch a query that has lost a field to another query, so its
  // view would stop updating.
  const finishEvent: Updater = (_parent, _args, _cache, info) => {
    for (const cleanup of cleanups.get(info) ?? []) cleanup();
  };
  const toUpdaters = (fields: readonly string[], updater: Updater) =>
    Object.fromEntries(fields.map((field) => [field, updater]));
  return {
    possibleTypes,
    keys: Object.fromEntries([...entityTypes, ...embeddedTypes].map((type) => [type, createKeyReader(type)])),
    updates: Object.fromEntries([
      ...Object.entries(embeddedFields)
        // The root of a response has no key, so it could not be restored.
        .filter(([type]) => type !== 'Query')
        .map(([type, fields]) => [type, toUpdaters(fields, updateField)]),
      ['Subscription', toUpdaters(subscriptionFields, finishEvent)],
    ]),
  };
};
