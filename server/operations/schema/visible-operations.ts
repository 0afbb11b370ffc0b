// Limits the operations in a response to those that the caller may see.
import type { Prisma } from '../../../prisma/generated/client.ts';
import { isInStackScope } from '../../../shared/grants.ts';
import type { Context } from '../../graphql/context.ts';
import type { Operation } from '../operation.ts';
import { canAccessOperation } from '../operation-access.ts';

type Where = Prisma.OperationWhereInput;

export const isOperationVisible = (
  { principals, scopeOf, requester }: Context,
  operation: Operation,
): boolean =>
  canAccessOperation(principals, requester.actor, 'operation:read', operation) &&
  (operation.clusterId === null || (scopeOf(requester)?.includes(operation.clusterId) ?? true));

export const findVisibleOperation = async (
  context: Context,
  id: string | null,
): Promise<Operation | null> => {
  const operation = id === null ? null : await context.operations.find(id);
  return operation && isOperationVisible(context, operation) ? operation : null;
};

const inClusters = (ids: readonly string[] | null): Where =>
  ids === null ? {} : { clusterId: { in: [...ids] } };

/** The SQL form of `isOperationVisible`. Patterns are expanded here, because LIKE differs between the databases. */
export const whereOperationVisible = async ({
  db,
  principals,
  scopeOf,
  requester,
}: Context): Promise<Where> => {
  const { actor } = requester;
  const inScope = inClusters(scopeOf(requester));
  if (!principals.isLimitedToStacks(actor)) return inScope;
  // Every role can read operations.
  const grants = principals.getGrants(actor);
  const stored = await db.read.operation.groupBy({ by: ['stack'], where: { stack: { not: null } } });
  const names = stored.flatMap(({ stack }) => stack ?? []);
  const byGrant = grants.map(({ clusters, stacks, hasLegacyStackLimits }): Where => {
    if (stacks === null) return inClusters(clusters);
    const visible = hasLegacyStackLimits ? [] : names.filter((name) => isInStackScope(stacks, name));
    return { ...inClusters(clusters), OR: [{ actorId: actor.id }, { stack: { in: visible } }] };
  });
  return { AND: [inScope, { OR: byGrant }] };
};
