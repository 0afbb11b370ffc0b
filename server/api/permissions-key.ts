// Serializes a caller's permissions as a cache key. Callers with the same key may share responses.
import type { Principal, Principals } from '../access/principals.ts';

/** The key covers every property of a caller that a field with shared results may depend on. */
export const createPermissionsKey = ({
  getPermissions,
}: Pick<Principals, 'getPermissions'>): ((viewer: Principal) => string) => {
  // Caching by object is safe, because a change of permissions creates a new principal object.
  const cache = new WeakMap<Principal, string>();
  return (viewer) => {
    const cached = cache.get(viewer);
    if (cached !== undefined) return cached;
    const { role, clusters, stacks } = viewer;
    const key = JSON.stringify([
      role,
      [...getPermissions(viewer)].sort(),
      clusters && [...clusters].sort(),
      stacks,
    ]);
    cache.set(viewer, key);
    return key;
  };
};
