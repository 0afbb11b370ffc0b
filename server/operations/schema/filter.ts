// The `OperationFilter` input type and its predicate.

import { isOpen } from '../../../shared/operation-states.ts';
import { builder } from '../../graphql/builder.ts';
import type { Operation } from '../operation.ts';
import { OperationStateEnum } from './enums.ts';

export const OperationFilter = builder.inputType('OperationFilter', {
  description: 'All conditions must match.',
  fields: (t) => ({
    cluster: t.id(),
    actor: t.id(),
    action: t.string(),
    state: t.field({ type: [OperationStateEnum] }),
    open: t.boolean({ description: 'True: only open operations. False: only ended ones.' }),
  }),
});
type Filter = typeof OperationFilter.$inferInput;

export const operationMatches = (filter: Filter | null | undefined, operation: Operation): boolean =>
  !filter ||
  ((filter.cluster == null || operation.clusterId === filter.cluster) &&
    (filter.actor == null || operation.actor.id === filter.actor) &&
    (filter.action == null || operation.action === filter.action) &&
    (filter.state == null || filter.state.includes(operation.state)) &&
    (filter.open == null || isOpen(operation.state) === filter.open));
