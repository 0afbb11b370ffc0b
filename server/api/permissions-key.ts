// A caller's permissions as a string. Answers may be shared between callers with the same one.
import type { Principal, Principals } from '../access/holders.ts';

/** Everything of a caller that fields may depend on, if their results are shared. */
export const createPermissionsKey = ({
  getPermissions,
}: Pick<Principals, 'getPermissions'>): ((viewer: Principal) => string) => {
  // A change of the permissions makes a new object.
  const known = new WeakMap<Principal, string>();
  return (viewer) => {
    const found = known.get(viewer);
    if (found !== undefined) return found;
    const { role, clusters, stacks } = viewer;
    const key = JSON.stringify([
      role,
      [...getPermissions(viewer)].sort(),
      clusters && [...clusters].sort(),
      stacks,
    ]);
    known.set(viewer, key);
    return key;
  };
};
