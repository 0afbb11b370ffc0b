// Decides which objects of a response a cache may normalize.
//
// By default, caches merge all objects that have the same `id`. That is wrong for types whose `id` is that of another
// object, and for the past states in events.
import { entityTypes, pastStates } from '../generated/cache-types.ts';

export type ResponseObject = Readonly<Record<string, unknown>>;

export const isObject = (value: unknown): value is ResponseObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns null for an object that belongs within its parent. */
export const getEntityId = (typename: string, object: ResponseObject): string | null =>
  // `isReplay` is true for one response only, so it must not reach the operation that other views show.
  entityTypes.includes(typename) && typeof object.id === 'string' && object.isReplay !== true
    ? object.id
    : null;

/**
 * Returns `getEntityId` for a cache that identifies a parent before its children, and that shows only the response.
 * An alias hides which field an object came from, so only the one under `currentNode` and the like counts as current.
 */
export const createEntityIdReader = (): typeof getEntityId => {
  const pastTypes = new WeakMap<object, string>();
  return (typename, object) => {
    const past = pastStates[typename];
    if (past)
      for (const [key, child] of Object.entries(object))
        if (key !== past.currentField && isObject(child)) pastTypes.set(child, past.type);
    return pastTypes.get(object) === typename ? null : getEntityId(typename, object);
  };
};
