// The refusal for missing permissions.

import { isInStackScope, type Place } from '../../shared/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import type { Authorize } from './action.ts';

export type PermissionHintDeps = {
  principals: {
    getPermissionHint(actor: Actor, permissions: readonly string[], place: Place | 'anywhere'): string;
  };
};

/**
 * What requires a permission: an activity in plain words, or a mutation. The title leaves out the mutation, because
 * each client has its own name for it.
 */
type PermissionSubject = string | { mutation: string; isAdditional?: boolean; where?: string };

/** @param subject what requires the permissions. It starts the message. */
export const needsPermission = (
  { principals }: PermissionHintDeps,
  actor: Actor,
  place: Place | 'anywhere',
  subject: PermissionSubject,
  ...permissions: readonly string[]
): Failure => {
  const requirement = `requires the permission ${permissions.join(', ')}`;
  const hint = principals.getPermissionHint(actor, permissions, place);
  if (typeof subject === 'string') return new Failure('FORBIDDEN', `${subject} ${requirement}`, hint);
  const { mutation, isAdditional, where } = subject;
  const join = (...words: (string | false | undefined)[]): string => words.filter(Boolean).join(' ');
  return new Failure('FORBIDDEN', join(mutation, isAdditional && 'also', where, requirement), hint, {
    title: join('this', isAdditional && 'also', requirement, where),
  });
};

/** The title of a refusal for a caller that has only grants for stacks. */
export const describeStackLimit = (permission: string): string =>
  `this requires the permission ${permission} for a whole cluster, but your grants cover only stacks`;

/** The failure is the same for objects that do not exist and objects that the requester may not see. */
export const notFoundOrHidden = (): Failure =>
  new Failure(
    'NOT_FOUND',
    'the object does not exist, or you may not see it',
    'check its name, and your grants: skep whoami',
  );

/**
 * The NOT_FOUND for a requester that is limited to stacks. It depends only on the grants and the input, so it reveals
 * nothing about the cluster.
 */
export const notFoundForStackGrants = (
  grants: readonly { stacks: readonly string[] | null }[],
  named: readonly { kind: string; name: string }[],
): Failure =>
  named.some(
    ({ kind, name }) => kind === 'STACK' && !grants.some(({ stacks }) => isInStackScope(stacks, name)),
  )
    ? new Failure('NOT_FOUND', 'your grants do not include this stack', 'see them: skep whoami')
    : notFoundOrHidden();

/** The refusal for an actor that lacks the permission at this place. It names only what the actor may see. */
export const refuseAt = (
  deps: PermissionHintDeps & { authorize: Authorize },
  actor: Actor,
  place: Place,
  subject: Exclude<PermissionSubject, string>,
  permission: string,
): Failure =>
  place.cluster !== null && deps.authorize(actor, 'cluster:read', place)
    ? needsPermission(
        deps,
        actor,
        place,
        place.stack === null ? subject : { ...subject, where: `in the stack ${place.stack}` },
        permission,
      )
    : notFoundOrHidden();
