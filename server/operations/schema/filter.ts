// The `OperationFilter` input type and its predicate.

import { isOpen } from '../../../shared/operation-states.ts';
import { getActionEnum } from '../../audit/schema/actions.ts';
import { getAuditScope } from '../../audit/schema/visible-records.ts';
import { builder } from '../../graphql/builder.ts';
import type { Context } from '../../graphql/context.ts';
import type { Operation } from '../operation.ts';
import { OperationStateEnum } from './enums.ts';

export const OperationFilter = builder.inputType('OperationFilter', {
  description: 'All conditions must match.',
  fields: (t) => ({
    cluster: t.id(),
    stack: t.string(),
    actor: t.id({ description: 'Id or name of a key or user.' }),
    action: t.string({ description: 'The name of a mutation.' }),
    actions: t.field({ type: [getActionEnum()], description: 'Any of these mutations.' }),
    state: t.field({ type: [OperationStateEnum] }),
    open: t.boolean({ description: 'True: only open operations. False: only ended ones.' }),
  }),
});
type Filter = typeof OperationFilter.$inferInput;

/** Every operation has audit records, so its names are resolved as those of the audit log. */
export const resolveOperationFilter = async (
  context: Context,
  filter: Filter | null | undefined,
): Promise<Filter | null | undefined> => {
  if (!filter) return filter;
  const { resolveAuditFilter, scopeOf, requester, principals } = context;
  const { actor } = requester;
  if (!principals.isLimitedToStacks(actor)) return resolveAuditFilter(filter, scopeOf(requester));
  // Its own refused operations belong to no stack, so the records of its stacks may not have its name.
  if (filter.actor === actor.name || filter.actor === actor.id) return { ...filter, actor: actor.id };
  return principals.hasLegacyStackLimits(actor)
    ? filter
    : resolveAuditFilter(filter, getAuditScope(context, 'operation:read'));
};

export const operationMatches = (filter: Filter | null | undefined, operation: Operation): boolean =>
  !filter ||
  ((filter.cluster == null || operation.clusterId === filter.cluster) &&
    (filter.stack == null || operation.stack === filter.stack) &&
    (filter.actor == null || operation.actor.id === filter.actor) &&
    (filter.action == null || operation.action === filter.action) &&
    (filter.actions == null || filter.actions.includes(operation.action)) &&
    (filter.state == null || filter.state.includes(operation.state)) &&
    (filter.open == null || isOpen(operation.state) === filter.open));
