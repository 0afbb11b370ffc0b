// The configuration of Apollo Client's cache.
import { embeddedFields, pastStates, possibleTypes } from '../generated/cache-types.ts';
import { hasChanged, mergeSelections } from './embedded.ts';
import { getEntityId, type ResponseObject } from './identity.ts';

type HasSelection = { selectionSet?: object | undefined };
type MergeOptions = { cache: { evict(options: { id: string }): unknown } };
type FieldPolicy = {
  keyArgs?: (args: unknown, context: { field: HasSelection | null }) => false;
  merge?: (existing: unknown, incoming: unknown, options: MergeOptions) => unknown;
};

export type ApolloCacheConfig = {
  possibleTypes: Record<string, string[]>;
  dataIdFromObject(object: ResponseObject, context: HasSelection): string | undefined;
  typePolicies: Record<string, { fields: Record<string, FieldPolicy> }>;
};

/** A new value replaces the old one as a whole, and Apollo refetches the queries that then lack a field. */
const merge: NonNullable<FieldPolicy['merge']> = (existing, incoming, { cache }) => {
  if (!hasChanged(existing, incoming)) return mergeSelections(existing, incoming);
  // Apollo stops updating a query that lacks the same fields twice in a row, unless `evict` was called in between.
  cache.evict({ id: 'skep:nothing' });
  return incoming;
};

const toTypePolicy = (fields: readonly string[], getPolicy: (field: string) => FieldPolicy) => ({
  fields: Object.fromEntries(fields.map((field) => [field, getPolicy(field)])),
});

/**
 * Returns the options for `new InMemoryCache()`. Apollo identifies an object without knowing its parent, but calls
 * `keyArgs` of each field on the way down to it. Those calls mark the selections that are past states.
 */
export const createApolloCacheConfig = (): ApolloCacheConfig => {
  const pastSelections = new WeakSet<object>();
  const markSelection = (isPast: boolean): FieldPolicy => ({
    keyArgs: (_, { field }) => {
      if (field?.selectionSet) pastSelections[isPast ? 'add' : 'delete'](field.selectionSet);
      return false;
    },
  });
  // A fragment on `Event` uses one selection for all events, but its `operation` is a past state in only one of them.
  const pastFields = Object.values(pastStates).flatMap((past) => past?.field ?? []);
  return {
    possibleTypes,
    dataIdFromObject: (object, { selectionSet }) => {
      const typename = String(object.__typename);
      const id = selectionSet && pastSelections.has(selectionSet) ? null : getEntityId(typename, object);
      return id === null ? undefined : `${typename}:${id}`;
    },
    typePolicies: Object.fromEntries([
      ...Object.entries(embeddedFields).map(([type, fields]) => [
        type,
        toTypePolicy(fields, () => ({ merge })),
      ]),
      ...Object.entries(pastStates).map(([event, past]) => [
        event,
        toTypePolicy(pastFields, (field) => markSelection(field === past?.field)),
      ]),
    ]),
  };
};
