// The actions pauseMaintenance and resumeMaintenance, and what they share with proceedMaintenance. Each is an audited
// operation that amends the plan of the maintenance.

import * as z from 'zod';
import { wholeCluster } from '../../../../shared/grants.ts';
import { isFinal } from '../../../../shared/operation-states.ts';
import type { Requester } from '../../../audit/actor.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import { defineMutation, type Mutation } from '../../../operations/mutation.ts';
import type { Operation } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePlan } from './plan.ts';

export const controlPermission = 'maintenance:run';

export const findMaintenance = async (
  { operations, authorize }: MaintenanceDeps,
  id: string,
  requester: Requester,
): Promise<Operation> => {
  const maintenance = await operations().find(id);
  if (
    maintenance?.action !== 'rollMaintenance' ||
    !authorize(requester.actor, controlPermission, wholeCluster(maintenance.clusterId))
  )
    throw new Failure('NOT_FOUND', `no rolling maintenance ${id}`, remedies.listOperations);
  return maintenance;
};

/** @throws Failure NOT_CANCELLABLE if the maintenance has ended. */
export const findOpenMaintenance = async (
  { operations }: MaintenanceDeps,
  id: string,
): Promise<Operation | null> => {
  const maintenance = await operations().find(id);
  if (maintenance && isFinal(maintenance.state))
    throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended: ${maintenance.state}`);
  return maintenance;
};

export const toMaintenanceTarget = ({ id }: Operation) => ({
  kind: 'OPERATION',
  id,
  name: 'rollMaintenance',
});

export type ControlRequest = { at: string; by: string };

export const toControlRequest = ({ clock, operation: { actor } }: Run): ControlRequest => ({
  at: clock.now().toISOString(),
  by: actor.name ?? actor.id ?? 'an unknown user',
});

export const controlInputSchema = z.object({ operation: referenceSchema });

/** @param change applies the request to the plan. */
const defineControlAction = (
  mutation: Mutation<typeof controlInputSchema>,
  deps: MaintenanceDeps,
  change: (plan: MaintenancePlan, request: ControlRequest) => void,
) =>
  defineAction({
    ...mutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ operation }) => [{ kind: 'OPERATION', name: operation }],
    resolve: async ({ operation }, requester) => {
      const maintenance = await findMaintenance(deps, operation, requester);
      return {
        clusterId: maintenance.clusterId,
        plan: { id: maintenance.id },
        targets: [toMaintenanceTarget(maintenance)],
        locks: [],
      };
    },
    validate: async ({ id }) => void (await findOpenMaintenance(deps, id)),
    execute: (run, { id }) =>
      run.forEachTarget(async () => {
        await deps.operations().amend(id, (plan) => change(plan as MaintenancePlan, toControlRequest(run)));
      }),
  });

export const pauseMaintenanceMutation = defineMutation(
  'pauseMaintenance',
  controlPermission,
  controlInputSchema,
);

/** Nodes in progress are finished, but no further node starts. Pausing is idempotent. */
export const pauseMaintenanceAction = (deps: MaintenanceDeps) =>
  defineControlAction(pauseMaintenanceMutation, deps, (plan, request) => {
    plan.paused ??= request;
  });

export const resumeMaintenanceMutation = defineMutation(
  'resumeMaintenance',
  controlPermission,
  controlInputSchema,
);

export const resumeMaintenanceAction = (deps: MaintenanceDeps) =>
  defineControlAction(resumeMaintenanceMutation, deps, (plan) => {
    plan.paused = null;
  });
