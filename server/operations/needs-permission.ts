// The refusal for missing permissions.

import type { Place } from '../../shared/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import type { Authorize } from './action.ts';

export type PermissionHintDeps = {
  principals: {
    getPermissionHint(actor: Actor, permissions: readonly string[], place: Place | 'anywhere'): string;
  };
};

/** @param subject what requires the permissions. It starts the message. */
export const needsPermission = (
  { principals }: PermissionHintDeps,
  actor: Actor,
  place: Place | 'anywhere',
  subject: string,
  ...permissions: readonly string[]
): Failure =>
  new Failure(
    'FORBIDDEN',
    `${subject} requires the permission ${permissions.join(', ')}`,
    principals.getPermissionHint(actor, permissions, place),
  );

/** The failure is the same for objects that do not exist and objects that the requester may not see. */
export const notFoundOrHidden = (): Failure =>
  new Failure(
    'NOT_FOUND',
    'the object does not exist, or you may not see it',
    'check its name, and your grants: skep whoami',
  );

/** The refusal for an actor that lacks the permission at this place. It names only what the actor may see. */
export const refuseAt = (
  deps: PermissionHintDeps & { authorize: Authorize },
  actor: Actor,
  place: Place,
  subject: string,
  permission: string,
): Failure =>
  place.cluster !== null && deps.authorize(actor, 'cluster:read', place)
    ? needsPermission(
        deps,
        actor,
        place,
        place.stack === null ? subject : `${subject} in the stack ${place.stack}`,
        permission,
      )
    : notFoundOrHidden();
