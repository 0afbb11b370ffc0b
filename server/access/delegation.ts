// Who may see and manage keys, accounts and sessions, and which grants they may give.
import { listPlaces } from '../../shared/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import {
  type Grant,
  type Grants,
  includesOwner,
  isWithinScope,
  listGrantedClusters,
  listGrantPermissions,
} from './grants.ts';
import type { Principals } from './principals.ts';

/** Whether the actor has key:admin on all clusters of these grants. */
export const canAdminister = (principals: Principals, actor: Actor, grants: Grants): boolean =>
  isWithinScope(listGrantedClusters(grants), principals.getClusterScope(actor, 'key:admin'));

/** The cluster under which a change of these grants is recorded, so that an actor limited to clusters can see it. */
export const getRecordedCluster = (principals: Principals, actor: Actor, grants: Grants): string | null =>
  principals.getClusterScope(actor, 'key:admin') === null ? null : (listGrantedClusters(grants)?.[0] ?? null);

/** The cluster under which an actor's change of its own sessions or password is recorded. */
export const getOwnCluster = (principals: Principals, actor: Actor): string | null =>
  principals.getClusterScope(actor, 'session:create')?.[0] ?? null;

/**
 * Only owners manage owners, regardless of the permissions that others have.
 * @param target the grants of the affected key, account or user.
 * @param activity completes the message "only an owner can".
 * @throws Failure FORBIDDEN
 */
export const assertCanManage = (
  principals: Principals,
  actor: Actor,
  target: Grants,
  activity: string,
): void => {
  if (includesOwner(target) && !principals.isOwner(actor))
    throw new Failure('FORBIDDEN', `only an owner can ${activity}`, principals.getOwnerHint());
};

/** Whether the actor has the permission wherever the grant applies. */
export const hasPermissionThroughout = (
  principals: Principals,
  actor: Actor,
  permission: string,
  grant: Grant,
): boolean => listPlaces(grant).every((place) => principals.authorize(actor, permission, place));

const findExcess = (principals: Principals, actor: Actor, grant: Grant): string | undefined => {
  const permissions = listGrantPermissions({ ...grant, clusters: null });
  return (
    permissions.find((permission) => !principals.authorize(actor, permission, 'anywhere')) ??
    (hasPermissionThroughout(principals, actor, 'key:admin', grant) ? undefined : 'clusters') ??
    permissions.find((permission) => !hasPermissionThroughout(principals, actor, permission, grant))
  );
};

/**
 * An actor cannot grant more than it has.
 * @param subject describes the recipient, for the message.
 * @throws Failure FORBIDDEN
 */
export const assertCanGrant = (
  principals: Principals,
  actor: Actor,
  grants: Grants,
  subject: string,
): void => {
  assertCanManage(principals, actor, grants, 'grant the role owner');
  for (const grant of grants) {
    const excess = findExcess(principals, actor, grant);
    if (excess)
      throw new Failure(
        'FORBIDDEN',
        `${subject} cannot have more rights than you have (${excess})`,
        principals.getOwnerHint(),
      );
  }
};
