// The actions that control a running maintenance: proceedMaintenance, pauseMaintenance and resumeMaintenance.
// Each is an audited operation that amends the plan of the maintenance.

import * as z from 'zod';
import { wholeCluster } from '../../../../shared/grants.ts';
import { isFinal } from '../../../../shared/operation-states.ts';
import type { Requester } from '../../../audit/actor.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import { defineMutation, type Mutation } from '../../../operations/mutation.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePlan, NodeMaintenance } from './plan.ts';

const permission = 'maintenance:run';

export type MaintenanceControlDeps = Pick<MaintenanceDeps, 'find' | 'authorize'> & {
  /** A getter, because the operations are created from their actions, including these. */
  operations: () => Operations;
};

/**
 * Returns the plan of a rolling maintenance. For an open operation, this is the same object that its
 * execution uses.
 */
export const getMaintenancePlan = ({
  action,
  plan,
}: Pick<Operation, 'action' | 'plan'>): MaintenancePlan | null =>
  action === 'rollMaintenance' && plan != null ? (plan as MaintenancePlan) : null;

const findMaintenance = async (
  { operations, authorize }: MaintenanceControlDeps,
  id: string,
  requester: Requester,
): Promise<Operation> => {
  const maintenance = await operations().find(id);
  if (
    maintenance?.action !== 'rollMaintenance' ||
    !authorize(requester.actor, permission, wholeCluster(maintenance.clusterId))
  )
    throw new Failure('NOT_FOUND', `no rolling maintenance ${id}`, remedies.listOperations);
  return maintenance;
};

/** @throws Failure NOT_CANCELLABLE if the maintenance has ended. */
const findOpenMaintenance = async (
  { operations }: MaintenanceControlDeps,
  id: string,
): Promise<Operation | null> => {
  const maintenance = await operations().find(id);
  if (maintenance && isFinal(maintenance.state))
    throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended: ${maintenance.state}`);
  return maintenance;
};

const isWaitingForGoAhead = ({ proceed, works }: MaintenancePlan, id: string): boolean =>
  (proceed === 'GO_AHEAD' || proceed === 'RESTART') &&
  works[id]?.phase === 'GO_AHEAD' &&
  works[id]?.wentOn === null;

const isWaitingForServices = ({ targets }: Operation, { works }: MaintenancePlan, id: string): boolean =>
  works[id]?.phase === 'WORKLOAD' && targets.some((target) => target.id === id && target.state === 'RUNNING');

const toTarget = ({ id }: Operation) => ({ kind: 'OPERATION', id, name: 'rollMaintenance' });

type ControlRequest = { at: string; by: string };

const toControlRequest = ({ clock, operation: { actor } }: Run): ControlRequest => ({
  at: clock.now().toISOString(),
  by: actor.name ?? actor.id ?? 'an unknown user',
});

const controlInputSchema = z.object({ operation: referenceSchema });

/** @param change applies the request to the plan. */
const defineControlAction = (
  mutation: Mutation<typeof controlInputSchema>,
  deps: MaintenanceControlDeps,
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
        targets: [toTarget(maintenance)],
        locks: [],
      };
    },
    validate: async ({ id }) => void (await findOpenMaintenance(deps, id)),
    execute: (run, { id }) =>
      run.forEachTarget(async () => {
        await deps.operations().amend(id, (plan) => change(plan as MaintenancePlan, toControlRequest(run)));
      }),
  });

export const pauseMaintenanceMutation = defineMutation('pauseMaintenance', permission, controlInputSchema);

/** Nodes in progress are finished, but no further node starts. Pausing is idempotent. */
export const pauseMaintenanceAction = (deps: MaintenanceControlDeps) =>
  defineControlAction(pauseMaintenanceMutation, deps, (plan, request) => {
    plan.paused ??= request;
  });

export const resumeMaintenanceMutation = defineMutation('resumeMaintenance', permission, controlInputSchema);

export const resumeMaintenanceAction = (deps: MaintenanceControlDeps) =>
  defineControlAction(resumeMaintenanceMutation, deps, (plan) => {
    plan.paused = null;
  });

const proceedInputSchema = controlInputSchema.extend({
  nodes: z.array(referenceSchema).min(1, 'must name at least one node').max(1_000).nullish(),
});

const grantGoAhead = (
  work: NodeMaintenance | undefined,
  request: ControlRequest,
  endsWait: boolean,
): void => {
  if (work?.phase === 'GO_AHEAD') work.wentOn ??= { at: request.at, why: `${request.by} gave the go-ahead` };
  if (work?.phase === 'WORKLOAD' && endsWait) work.waitEndedBy ??= request.by;
};

export const proceedMaintenanceMutation = defineMutation(
  'proceedMaintenance',
  permission,
  proceedInputSchema,
);

export const proceedMaintenanceAction = (deps: MaintenanceControlDeps) =>
  defineAction({
    ...proceedMaintenanceMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ operation, nodes }) => [
      { kind: 'OPERATION', name: operation },
      ...(nodes ?? []).map((name) => ({ kind: 'NODE', name })),
    ],
    resolve: async ({ operation, nodes }, requester) => {
      const maintenance = await findMaintenance(deps, operation, requester);
      const plan = getMaintenancePlan(maintenance);
      const selected = nodes
        ? deps.find.all(nodes, maintenance.clusterId, requester).nodes
        : maintenance.targets.flatMap(({ id, name }) =>
            plan && id !== null && isWaitingForGoAhead(plan, id) ? [{ id, hostname: name }] : [],
          );
      const unrelated = selected.find(
        ({ id }) => !maintenance.targets.some((candidate) => candidate.id === id),
      );
      if (unrelated)
        throw new Failure(
          'NOT_FOUND',
          `node ${unrelated.hostname} is not part of operation ${maintenance.id}`,
        );
      return {
        clusterId: maintenance.clusterId,
        plan: { id: maintenance.id, nodeIds: selected.map(({ id }) => id) },
        targets:
          selected.length > 0
            ? selected.map(({ id, hostname }) => ({ kind: 'NODE', id, name: hostname }))
            : [toTarget(maintenance)],
        locks: [],
      };
    },
    validate: async ({ id, nodeIds }) => {
      const maintenance = await findOpenMaintenance(deps, id);
      const plan = maintenance && getMaintenancePlan(maintenance);
      const getName = (nodeId: string | undefined): string | undefined =>
        maintenance?.targets.find((candidate) => candidate.id === nodeId)?.name;
      const incompleteIds = nodeIds.filter(
        (nodeId) => plan && isWaitingForServices(maintenance, plan, nodeId),
      );
      const notWaitingId = nodeIds.find(
        (nodeId) => !incompleteIds.includes(nodeId) && !(plan && isWaitingForGoAhead(plan, nodeId)),
      );
      if (nodeIds.length > 0 && notWaitingId === undefined)
        return {
          guards: incompleteIds.map((nodeId) => ({
            guard: 'WORKLOAD_INCOMPLETE' as const,
            message: `the services of ${getName(nodeId)} are not as complete as before`,
          })),
        };
      const name = getName(notWaitingId);
      throw new Failure(
        'NOT_WAITING',
        name ? `${name} does not wait for a go-ahead` : `no node of operation ${id} waits for a go-ahead`,
        'see its steps for what each node waits for',
      );
    },
    execute: (run, { id, nodeIds }) =>
      run.forEachTarget(async ({ id: nodeId }) => {
        if (nodeId === null || !nodeIds.includes(nodeId)) return;
        await deps
          .operations()
          .amend(id, (plan) =>
            grantGoAhead(
              (plan as MaintenancePlan).works[nodeId],
              toControlRequest(run),
              run.operation.overrides.includes('WORKLOAD_INCOMPLETE'),
            ),
          );
      }),
  });
