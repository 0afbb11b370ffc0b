// Decides who may run, see, cancel and undo an operation.
import { type Place, type StackScope, wholeCluster } from '../../shared/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import type { AnyAction, Authorize } from './action.ts';
import { needsPermission, type PermissionHintDeps } from './needs-permission.ts';
import type { Operation } from './operation.ts';

/** What operations need to know about keys and users. access/principals.ts documents the methods. */
export type OperationPrincipals = PermissionHintDeps['principals'] & {
  authorize: Authorize;
  getClusterScope(actor: Actor, permission: string, includesStackGrants?: boolean): readonly string[] | null;
  getStackScope(actor: Actor, permission: string, clusterId: string | null): StackScope;
  getGrants(actor: Actor): readonly { stacks: StackScope }[];
  isLimitedToStacks(actor: Actor): boolean;
  hasLegacyStackLimits(actor: Actor): boolean;
};

type AccessDeps = Pick<OperationPrincipals, 'authorize' | 'getStackScope'>;

/** Whether the actor has the permission for the cluster, or for any of its stacks. */
const hasPermissionWithin = (
  principals: AccessDeps,
  actor: Actor,
  permission: string,
  clusterId: string | null,
): boolean =>
  principals.authorize(actor, permission, 'anywhere') &&
  principals.getStackScope(actor, permission, clusterId)?.length !== 0;

/** Returns a place of the operation at which the actor lacks the permission, or undefined. */
export const findForbiddenPlace = (
  principals: AccessDeps,
  actor: Actor,
  permission: string,
  { clusterId: cluster, stacks }: Pick<Operation, 'clusterId' | 'stacks'>,
): Place | undefined => {
  if (stacks.length === 0)
    return hasPermissionWithin(principals, actor, permission, cluster) ? undefined : wholeCluster(cluster);
  return stacks
    .map((stack) => ({ cluster, stack }))
    .find((place) => !principals.authorize(actor, permission, place));
};

/** The refusal for an actor that has the permission of an action nowhere. It names all that the actor lacks. */
export const refuseAction = (
  principals: OperationPrincipals,
  actor: Actor,
  { name, permission, stepPermissions = [] }: AnyAction,
): Failure => {
  const further = [...new Set(stepPermissions)].filter(
    (other) => other !== permission && !principals.authorize(actor, other, 'anywhere'),
  );
  const failure = needsPermission({ principals }, actor, 'anywhere', { mutation: name }, permission);
  if (further.length === 0) return failure;
  const addition = `, and its steps may require ${further.join(', ')}`;
  return new Failure(
    failure.code,
    `${failure.message}${addition}`,
    principals.getPermissionHint(actor, [permission, ...further], 'anywhere'),
    { title: `${failure.details.title}${addition}` },
  );
};

/** Without this refusal, a cluster that the actor can see but not change would be reported as missing. */
export const findClusterRefusal = (
  principals: OperationPrincipals,
  actor: Actor,
  { name, permission }: AnyAction,
  input: unknown,
): Failure | null => {
  const { cluster } = input as { cluster?: unknown };
  if (
    typeof cluster !== 'string' ||
    (principals.getClusterScope(actor, permission)?.includes(cluster) ?? true)
  )
    return null;
  const place = wholeCluster(cluster);
  return principals.authorize(actor, 'cluster:read', place)
    ? needsPermission({ principals }, actor, place, { mutation: name, where: 'in this cluster' }, permission)
    : null;
};

/** With a grant for stacks, an actor has access to its own operations and to those of its stacks. */
export const canAccessOperation = (
  principals: AccessDeps & Pick<OperationPrincipals, 'hasLegacyStackLimits'>,
  actor: Actor,
  permission: string,
  { clusterId: cluster, stack, actor: author }: Pick<Operation, 'clusterId' | 'stack' | 'actor'>,
): boolean =>
  principals.authorize(actor, permission, wholeCluster(cluster)) ||
  (author.id === actor.id
    ? hasPermissionWithin(principals, actor, permission, cluster)
    : !principals.hasLegacyStackLimits(actor) &&
      // Events of earlier versions have no stack.
      principals.authorize(actor, permission, { cluster, stack: stack ?? null }));
