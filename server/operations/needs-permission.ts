// The refusal for missing permissions.
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';

export type PermissionHintDeps = {
  principals: { getPermissionHint(actor: Actor, permissions: readonly string[]): string };
};

/** @param subject what requires the permissions. It starts the message. */
export const needsPermission = (
  { principals }: PermissionHintDeps,
  actor: Actor,
  subject: string,
  ...permissions: readonly string[]
): Failure =>
  new Failure(
    'FORBIDDEN',
    `${subject} requires the permission ${permissions.join(', ')}`,
    principals.getPermissionHint(actor, permissions),
  );
