// The proceedMaintenance action: gives nodes the go-ahead, or reports on a client's command (report-command.ts).

import * as z from 'zod';
import { defineAction, type ValidationResult } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Operation } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { commandEvents, type ProceedPlan } from './commands.ts';
import {
  type ControlRequest,
  controlInputSchema,
  controlPermission,
  findMaintenance,
  findOpenMaintenance,
  toControlRequest,
  toMaintenanceTarget,
} from './control.ts';
import type { MaintenanceDeps } from './deps.ts';
import { getMaintenancePlan, type MaintenancePlan, type NodeMaintenance } from './plan.ts';
import { executeCommandEvent, validateCommandEvent } from './report-command.ts';
import { checkRunningCommands } from './running-commands.ts';

const proceedInputSchema = controlInputSchema
  .extend({
    nodes: z.array(referenceSchema).min(1, 'must name at least one node').max(1_000).nullish(),
    command: z.enum(commandEvents).nullish(),
  })
  .refine(({ command, nodes }) => !command || nodes?.length === 1 || (command === 'START' && !nodes), {
    message: 'must name the one node that the command is for',
    path: ['nodes'],
  });

/** A START replaces an earlier one, whose client may be dead. That takes no longer than one poll. */
const queueTimeoutMs = 60_000;

const isWaitingForGoAhead = ({ proceed, works }: MaintenancePlan, id: string): boolean => {
  const work = works[id];
  const isAutomatic = proceed === 'HOOK' || (proceed === 'NONE' && !work?.command);
  return !isAutomatic && work?.phase === 'GO_AHEAD' && work.wentOn === null;
};

const isWaitingForServices = ({ targets }: Operation, { works }: MaintenancePlan, id: string): boolean =>
  works[id]?.phase === 'WORKLOAD' && targets.some((target) => target.id === id && target.state === 'RUNNING');

/** Whether a node that does not wait for a go-ahead will do so. */
const willWait = ({ targets }: Operation, { proceed, works }: MaintenancePlan, nodeId?: string): boolean =>
  proceed !== 'HOOK' &&
  proceed !== 'NONE' &&
  targets.some(
    ({ id, state }) =>
      id === (nodeId ?? id) &&
      (state === 'PENDING' || (state === 'RUNNING' && works[id ?? '']?.phase === 'DRAIN')),
  );

const validateGoAhead = async (
  deps: MaintenanceDeps,
  { id, nodeIds }: ProceedPlan,
): Promise<ValidationResult> => {
  const maintenance = await findOpenMaintenance(deps, id);
  const plan = maintenance && getMaintenancePlan(maintenance);
  const getName = (nodeId: string | undefined): string | undefined =>
    maintenance?.targets.find((candidate) => candidate.id === nodeId)?.name;
  const incompleteIds = nodeIds.filter((nodeId) => plan && isWaitingForServices(maintenance, plan, nodeId));
  const notWaitingId = nodeIds.find(
    (nodeId) => !incompleteIds.includes(nodeId) && !(plan && isWaitingForGoAhead(plan, nodeId)),
  );
  if (plan && nodeIds.length > 0 && notWaitingId === undefined)
    return {
      guards: [
        ...checkRunningCommands(maintenance, plan, nodeIds),
        ...incompleteIds.map((nodeId) => ({
          guard: 'WORKLOAD_INCOMPLETE' as const,
          message: `the services of ${getName(nodeId)} are not as complete as before`,
        })),
      ],
    };
  const name = getName(notWaitingId);
  throw new Failure(
    'NOT_WAITING',
    name ? `${name} does not wait for a go-ahead` : `no node of operation ${id} waits for a go-ahead`,
    'see its steps for what each node waits for',
    { isRetryable: Boolean(plan && willWait(maintenance, plan, notWaitingId)) },
  );
};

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
  controlPermission,
  proceedInputSchema,
);

export const proceedMaintenanceAction = (deps: MaintenanceDeps) =>
  defineAction({
    ...proceedMaintenanceMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ operation, nodes }) => [
      { kind: 'OPERATION', name: operation },
      ...(nodes ?? []).map((name) => ({ kind: 'NODE', name })),
    ],
    resolve: async ({ operation, nodes, command }, requester) => {
      const maintenance = await findMaintenance(deps, operation, requester);
      const plan = getMaintenancePlan(maintenance);
      const selected = nodes
        ? deps.find.all(nodes, maintenance.clusterId, requester).nodes
        : maintenance.targets.flatMap(({ id, name }) =>
            !command && plan && id !== null && isWaitingForGoAhead(plan, id) ? [{ id, hostname: name }] : [],
          );
      const unrelated = selected.find(
        ({ id }) => !maintenance.targets.some((candidate) => candidate.id === id),
      );
      if (unrelated)
        throw new Failure(
          'NOT_FOUND',
          `node ${unrelated.hostname} is not part of operation ${maintenance.id}`,
        );
      const nodeIds = selected.map(({ id }) => id);
      return {
        clusterId: maintenance.clusterId,
        plan: { id: maintenance.id, nodeIds, ...(command && { command }) } satisfies ProceedPlan,
        targets:
          selected.length > 0
            ? selected.map(({ id, hostname }) => ({ kind: 'NODE', id, name: hostname }))
            : [toMaintenanceTarget(maintenance)],
        locks: command === 'START' ? [`maintenance:${maintenance.id}`] : [],
      };
    },
    interrupts: () => true,
    getQueueTimeoutMs: () => queueTimeoutMs,
    validate: (plan) => (plan.command ? validateCommandEvent(deps, plan) : validateGoAhead(deps, plan)),
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const nodeId = target.id;
        if (plan.command) return executeCommandEvent(deps, run, plan, target);
        if (nodeId === null || !plan.nodeIds.includes(nodeId)) return;
        await deps
          .operations()
          .amend(plan.id, (maintenance) =>
            grantGoAhead(
              (maintenance as MaintenancePlan).works[nodeId],
              toControlRequest(run),
              run.operation.overrides.includes('WORKLOAD_INCOMPLETE'),
            ),
          );
      }),
  });
