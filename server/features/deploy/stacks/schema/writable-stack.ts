// Authorizes the queries that show the values of a stack.
import type { ClusterPlace } from '../../../../../shared/grants.ts';
import type { Context } from '../../../../graphql/context.ts';
import { needsPermission } from '../../../../operations/needs-permission.ts';

/**
 * @param activity starts the message of a refusal.
 * @returns null if the caller may not see the stack.
 * @throws Failure FORBIDDEN if the caller may only see it.
 */
export const findWritableStack = (
  context: Context,
  cluster: string,
  stack: string,
  activity: string,
): (ClusterPlace & { stack: string }) | null => {
  const {
    principals,
    requester: { actor },
  } = context;
  const place = { cluster, stack };
  if (principals.authorize(actor, 'service:write', place)) return place;
  if (!principals.authorize(actor, 'cluster:read', place)) return null;
  throw needsPermission(context, actor, place, `${activity} this stack`, 'service:write');
};
