// A principal is an API key, a signed-in user, a git source or an install command. Code that checks permissions need not
// know which.
import { coversPlace, type Place, type StackScope } from '../../shared/grants.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { Actor } from '../audit/actor.ts';
import type { Authorize } from '../operations/action.ts';
import type { ExpiryNotifier } from './expiry-notifier.ts';
import {
  type Grants,
  hasStackOnlyClusters,
  includesOwner,
  includesPermission,
  listGrantedClusters,
  listGrantedStacks,
  ownerGrants,
} from './grants.ts';
import { findWithheldHint, narrowGrants } from './oauth/token-limits.ts';
import { formatPermissionHint, type HintRecipient } from './permission-hint.ts';

export type Principal = {
  kind: 'API_KEY' | 'PERSON' | 'GIT_SOURCE' | 'INSTALL_LINE';
  id: string;
  name: string;
  /** Replaces the name in histories, if that could be mistaken for another actor's. */
  actorName?: string | undefined;
  grants: Grants;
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
  /** Returns the actor's current grants, also if it has expired. */
  getGrants(actor: Actor): Grants;
  /**
   * Returns the clusters in which the actor has the permission, or null for all.
   * @param includesStackGrants false leaves out the clusters in which it sees only some stacks.
   */
  getClusterScope(actor: Actor, permission: string, includesStackGrants?: boolean): readonly string[] | null;
  /** Returns the stacks of a cluster for which the actor has the permission. */
  getStackScope(actor: Actor, permission: string, clusterId: string | null): StackScope;
  /** Whether the actor sees only some stacks of any cluster. */
  isLimitedToStacks(actor: Actor): boolean;
  /** See the fields of `Grant` with these names. */
  hasLegacyStackLimits(actor: Actor): boolean;
  mayUseFormerObjects(actor: Actor, place: Place): boolean;
  /** The server itself counts as an owner, because its local commands need access to the data folder. */
  isOwner(actor: Actor): boolean;
  /** Whether any key, account or OpenID group gives lasting access as an owner. */
  hasOwner(): boolean;
  /** Returns the hint for a refusal that says how the actor gets these permissions. */
  getPermissionHint(actor: Actor, permissions: readonly string[], place: Place | 'anywhere'): string;
  /** Returns the hint for a refusal of something that an owner can do. */
  getOwnerHint(): string;
  /** Sets the lookup of git sources, whose slice is created after this one. */
  setGitSources(find: (id: string) => Principal | null): void;
  /** The same for install commands. */
  setInstallLines(find: (id: string) => Principal | null): void;
  /** Sets the lookup of whether an actor has an open operation that has left the queue. */
  setStartedOperations(has: (actorId: string) => boolean): void;
};

/** The prefix of user ids. No key id has this form. */
export const userIdPrefix = 'person_';

export const gitSourceIdPrefix = 'source_';

export const installLineIdPrefix = 'line_';

/** These principals have no credential, so no request can act as one. */
const createInternalStore = (find: (id: string) => Principal | null): PrincipalStore => ({
  find,
  use: () => null,
  isValid: (id) => find(id) !== null,
  onEnd: () => () => undefined,
});

export const toActor = ({ kind, id, name, actorName }: Principal): Actor => ({
  kind,
  id,
  name: actorName ?? name,
});

export const createPrincipals = ({
  apiKeys,
  users,
  isAccount,
  isKeyNameUnique,
  hasOwner,
  dataDir,
}: {
  apiKeys: PrincipalStore;
  users: PrincipalStore & { isRevoked(id: string): boolean };
  /** Whether a user signs in with a password rather than through OpenID Connect. */
  isAccount: (id: string) => boolean;
  isKeyNameUnique: (name: string) => boolean;
  /** Whether an owner exists. After an upgrade from 0.2.0 or earlier, none does. */
  hasOwner: () => boolean;
  dataDir: string;
}): Principals => {
  let gitSources = createInternalStore(() => null);
  let installLines = createInternalStore(() => null);
  let hasStartedOperation = (_actorId: string): boolean => false;
  const getStore = (id: string): PrincipalStore => {
    if (id.startsWith(gitSourceIdPrefix)) return gitSources;
    if (id.startsWith(installLineIdPrefix)) return installLines;
    return id.startsWith(userIdPrefix) ? users : apiKeys;
  };
  const findPrincipal = ({ kind, id }: Actor): Principal | null => {
    const found = getStore(id).find(id);
    return found?.kind === kind ? found : null;
  };
  /** A person's expiry ends their requests and streams. A started operation still needs their grants for its steps. */
  const isFinishingOperation = ({ kind, id }: Actor): boolean =>
    kind === 'PERSON' && !users.isRevoked(id) && hasStartedOperation(id);
  const findValidPrincipal = (actor: Actor): Principal | null =>
    getStore(actor.id).isValid(actor.id) || isFinishingOperation(actor) ? findPrincipal(actor) : null;
  const getGrants = (actor: Actor): Grants =>
    actor.kind === 'SYSTEM' ? ownerGrants : narrowGrants(findPrincipal(actor)?.grants ?? [], actor);
  const getValidGrants = (actor: Actor): Grants =>
    actor.kind === 'SYSTEM' ? ownerGrants : narrowGrants(findValidPrincipal(actor)?.grants ?? [], actor);
  const toHintRecipient = ({ kind, id, name, grants }: Principal): HintRecipient =>
    kind === 'API_KEY'
      ? { kind: 'key', name: isKeyNameUnique(name) ? name : id, grants }
      : { kind: isAccount(id) ? 'account' : 'oidc', name, grants };
  const signInCommand = sh`skep-server sign-in-link --data ${dataDir}`;
  const ownerSetupHint = `there is no owner yet. Run "${signInCommand}" on the server, open the link and create an owner’s key under Settings`;
  return {
    find: (id) => getStore(id).find(id),
    use: (id) => getStore(id).use(id),
    isValid: (id) => getStore(id).isValid(id),
    onEnd: (id, listener) => getStore(id).onEnd(id, listener),
    getGrants,
    authorize: (actor, permission, place) =>
      getValidGrants(actor).some(
        (grant) =>
          includesPermission(grant, permission) &&
          // A person's own sessions and password are in no cluster or stack.
          (place === 'anywhere' || permission === 'session:create' || coversPlace(grant, place)),
      ),
    getClusterScope: (actor, permission, includesStackGrants = true) => {
      const grants = getGrants(actor);
      const permitted = listGrantedClusters(grants.filter((grant) => includesPermission(grant, permission)));
      if (includesStackGrants || !hasStackOnlyClusters(grants)) return permitted;
      const whole = listGrantedClusters(grants.filter(({ stacks }) => stacks === null));
      return permitted?.filter((id) => whole?.includes(id) ?? true) ?? whole;
    },
    getStackScope: (actor, permission, clusterId) =>
      listGrantedStacks(getGrants(actor), permission, clusterId),
    isLimitedToStacks: (actor) => hasStackOnlyClusters(getGrants(actor)),
    hasLegacyStackLimits: (actor) => getGrants(actor).some((grant) => grant.hasLegacyStackLimits),
    mayUseFormerObjects: (actor, place) =>
      getGrants(actor).some((grant) => grant.mayUseFormerObjects && coversPlace(grant, place)),
    isOwner: (actor) => includesOwner(getValidGrants(actor)),
    hasOwner,
    getPermissionHint: (actor, permissions, place) => {
      const principal = findValidPrincipal(actor);
      if (!principal) return 'your access has ended; sign in again, or use another key';
      if (principal.kind === 'INSTALL_LINE') return 'create a new install command: skep host add --join';
      if (principal.kind === 'GIT_SOURCE')
        return `ask someone who has ${permissions.join(', ')} to follow the stack again`;
      return (
        findWithheldHint(actor, permissions) ??
        formatPermissionHint(
          toHintRecipient(principal),
          permissions,
          place,
          hasOwner() ? null : ownerSetupHint,
        )
      );
    },
    setGitSources: (find) => {
      gitSources = createInternalStore(find);
    },
    setInstallLines: (find) => {
      installLines = createInternalStore(find);
    },
    setStartedOperations: (has) => {
      hasStartedOperation = has;
    },
    getOwnerHint: () =>
      `${hasOwner() ? 'ask an owner' : 'there is no owner yet'}. To sign in as one, run on the server: ${signInCommand}`,
  };
};
