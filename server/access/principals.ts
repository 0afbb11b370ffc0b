// A principal is an API key or a signed-in user. Code that checks permissions need not know which.
import { sh } from '../../shared/shell-quote.ts';
import type { Actor } from '../audit/actor.ts';
import type { Authorize } from '../operations/action.ts';
import type { ExpiryNotifier } from './expiry-notifier.ts';
import { formatPermissionHint } from './permission-hint.ts';
import { type Permission, type RoleName, roles, stackPermissions } from './permissions.ts';

export type Principal = {
  kind: 'API_KEY' | 'PERSON';
  id: string;
  name: string;
  role: RoleName;
  /** Permissions in addition to those of the role. */
  permissions: readonly Permission[];
  /** The cluster ids that it is limited to. Null means all clusters, and objects that belong to none. */
  clusters: readonly string[] | null;
  /**
   * The stack names that it is limited to. Null or undefined means all stacks, and objects that belong to
   * none.
   */
  stacks?: readonly string[] | null;
  /** Null if it never expires. */
  expiresAt: Date | null;
};

/** A store of the principals of one kind. */
export type PrincipalStore = Pick<ExpiryNotifier, 'onEnd'> & {
  find(id: string): Principal | null;
  /**
   * Returns the principal if it is currently valid, and records the use. The caller must already be
   * authenticated.
   */
  use(id: string): Principal | null;
  /** Whether it is neither revoked nor expired. */
  isValid(id: string): boolean;
};

export type Principals = PrincipalStore & {
  authorize: Authorize;
  /** Returns the principal's permissions, regardless of cluster. */
  getPermissions(principal: Principal): readonly Permission[];
  /** Returns the clusters that the actor may see, or null for all. */
  getClusterScope(actor: Actor): readonly string[] | null;
  /** Returns the stacks that the actor may see, or null for all, including objects in no stack. */
  getStackScope(actor: Actor): readonly string[] | null;
  /** The server itself counts as an owner, because its local commands need access to the data folder. */
  isOwner(actor: Actor): boolean;
  /** Returns the hint for a refusal that says how the actor gets these permissions. */
  getPermissionHint(actor: Actor, permissions: readonly string[]): string;
  /** Returns the hint for a refusal of something that an owner can do. */
  getOwnerHint(): string;
};

/** The prefix of user ids. No key id has this form. */
export const userIdPrefix = 'person_';

export const toActor = ({ kind, id, name }: Principal): Actor => ({ kind, id, name });

export const createPrincipals = ({
  apiKeys,
  users,
  isAccount,
  hasOwner,
  dataDir,
}: {
  apiKeys: PrincipalStore;
  users: PrincipalStore;
  /** Whether a user signs in with a password rather than through OpenID Connect. */
  isAccount: (id: string) => boolean;
  /** Whether an owner exists. After an upgrade from 0.2.0 or earlier, none does. */
  hasOwner: () => boolean;
  dataDir: string;
}): Principals => {
  const getStore = (id: string): PrincipalStore => (id.startsWith(userIdPrefix) ? users : apiKeys);
  /** A principal that changes is a new object, so entries never go stale. */
  const permissionCache = new WeakMap<Principal, readonly Permission[]>();
  /** A principal with an empty cluster list has no permissions at all. */
  const getPermissions = (principal: Principal): readonly Permission[] => {
    const cached = permissionCache.get(principal);
    if (cached) return cached;
    const granted = [...new Set([...roles[principal.role], ...principal.permissions])];
    const applicable = principal.stacks
      ? granted.filter((permission) => stackPermissions.includes(permission))
      : granted;
    const effective = principal.clusters?.length === 0 ? [] : applicable;
    permissionCache.set(principal, effective);
    return effective;
  };
  const findPrincipal = ({ kind, id }: Actor): Principal | null => {
    const found = getStore(id).find(id);
    return found?.kind === kind ? found : null;
  };
  const findValidPrincipal = (actor: Actor): Principal | null =>
    getStore(actor.id).isValid(actor.id) ? findPrincipal(actor) : null;
  const signInCommand = sh`skep-server sign-in-link --data ${dataDir}`;
  const ownerSetupHint = `there is no owner yet. Run "${signInCommand}" on the server, open the link and create an owner’s key under Settings`;
  return {
    find: (id) => getStore(id).find(id),
    use: (id) => getStore(id).use(id),
    isValid: (id) => getStore(id).isValid(id),
    onEnd: (id, listener) => getStore(id).onEnd(id, listener),
    getPermissions,
    authorize: (actor, permission, clusterId) => {
      if (actor.kind === 'SYSTEM') return true;
      const principal = findValidPrincipal(actor);
      if (!principal) return false;
      if (!getPermissions(principal).some((held) => held === permission)) return false;
      if (clusterId === undefined || principal.clusters === null) return true;
      return clusterId !== null && principal.clusters.includes(clusterId);
    },
    getClusterScope: (actor) => {
      if (actor.kind === 'SYSTEM') return null;
      const principal = findPrincipal(actor);
      return principal ? principal.clusters : [];
    },
    getStackScope: (actor) => {
      if (actor.kind === 'SYSTEM') return null;
      const principal = findPrincipal(actor);
      return principal ? (principal.stacks ?? null) : [];
    },
    isOwner: (actor) => actor.kind === 'SYSTEM' || findValidPrincipal(actor)?.role === 'owner',
    getPermissionHint: (actor, permissions) => {
      const principal = findValidPrincipal(actor);
      if (!principal) return 'your access has ended; sign in again, or use another key';
      const userKind = isAccount(principal.id) ? 'account' : 'oidc';
      const kind = principal.kind === 'API_KEY' ? 'key' : userKind;
      return formatPermissionHint({ ...principal, kind }, permissions, hasOwner() ? null : ownerSetupHint);
    },
    getOwnerHint: () =>
      `${hasOwner() ? 'ask an owner' : 'there is no owner yet'}. To sign in as one, run on the server: ${signInCommand}`,
  };
};
