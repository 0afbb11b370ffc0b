// The planned moves of a decommission, as a field of its operation.
import { builder, withPermission } from '../../../../graphql/builder.ts';
import { OperationRef } from '../../../../operations/schema/operation.ts';
import { ServiceMoveRef } from '../../../storage/move/schema/service-move.ts';
import type { RetirementPlan } from '../plan.ts';

builder.objectField(OperationRef, 'dataMoves', (t) =>
  t.field({
    type: [ServiceMoveRef],
    ...withPermission(
      'operation:read',
      'The moves that `decommissionNodes` plans with `moveData`, in order, also in a dry run. After NOT_MOVABLE, the moves that would be possible. Empty for other operations, and in `OperationEvent.operation`.',
    ),
    resolve: ({ action, plan }) =>
      action === 'decommissionNodes' ? ((plan as RetirementPlan | null | undefined)?.dataMoves ?? []) : [],
  }),
);
