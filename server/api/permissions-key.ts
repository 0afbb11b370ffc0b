// Serializes a caller's permissions as a cache key. Callers with the same key may share responses.
import { type Grants, serializeGrants } from '../access/grants.ts';
import type { Principals } from '../access/principals.ts';
import type { Actor } from '../audit/actor.ts';

/** The key covers every property of a caller that a field with shared results may depend on. */
export const createPermissionsKey = ({
  getGrants,
}: Pick<Principals, 'getGrants'>): ((actor: Actor) => string) => {
  // Caching by object is safe, because a change of grants creates a new list.
  const cache = new WeakMap<Grants, string>();
  return (actor) => {
    const grants = getGrants(actor);
    const key = cache.get(grants) ?? serializeGrants(grants);
    cache.set(grants, key);
    return key;
  };
};
