// Finds the operation that a cancellation or an undo refers to.
import type { Requester } from '../audit/actor.ts';
import { Failure } from '../platform/failure.ts';
import { remedies } from '../platform/remedies.ts';
import { needsPermission } from './needs-permission.ts';
import type { Operation } from './operation.ts';
import { canAccessOperation, type OperationPrincipals } from './operation-access.ts';
import type { Operations } from './operations.ts';

/** @throws Failure FORBIDDEN if the actor may only see the operation, or NOT_FOUND. */
export const requireOperation = async (
  { operations, principals }: { operations: () => Pick<Operations, 'find'>; principals: OperationPrincipals },
  { actor, scope }: Requester,
  permission: string,
  id: string,
): Promise<Operation> => {
  const found = await operations().find(id);
  const clusters = principals.getClusterScope(actor, 'operation:read', scope?.includesStackGrants);
  const operation = found?.clusterId == null || (clusters?.includes(found.clusterId) ?? true) ? found : null;
  // A team sees some operations that need a grant for the whole cluster, such as a move of its service.
  const stack = !operation || operation.stacks.includes(null) ? null : operation.stack;
  if (operation && canAccessOperation(principals, actor, permission, { ...operation, stack }))
    return operation;
  if (!operation || !canAccessOperation(principals, actor, 'operation:read', operation))
    throw new Failure('NOT_FOUND', `no operation ${id}`, remedies.listOperations);
  const place = { cluster: operation.clusterId, stack };
  throw needsPermission({ principals }, actor, place, 'this operation', permission);
};
