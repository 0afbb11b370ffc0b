// proceedMaintenance, pauseMaintenance, resumeMaintenance: what is said to a rolling maintenance while it runs. Each is an
// operation of its own, on record; what it says is kept in the plan of the one that it is said to.
import * as z from 'zod';
import { isFinal } from '../../../shared/operation-states.ts';
import type { Requester } from '../../audit/actor.ts';
import { defineAction } from '../../operations/action.ts';
import type { Operation } from '../../operations/operation.ts';
import type { Operations } from '../../operations/operations.ts';
import { Failure } from '../../platform/failure.ts';
import type { MaintenanceDeps } from './parts.ts';
import type { MaintenancePlan, NodeMaintenance } from './plan.ts';

const permission = 'maintenance:run';

export type SteerDeps = Pick<MaintenanceDeps, 'find' | 'clock' | 'authorize'> & {
  /** Late, for the door is built with its actions. */
  operations: () => Operations;
};

/** The plan of a rolling maintenance; of one that is open, the very one that its act goes by. */
export const planOf = ({ action, plan }: Pick<Operation, 'action' | 'plan'>): MaintenancePlan | null =>
  action === 'rollMaintenance' && plan != null ? (plan as MaintenancePlan) : null;

const findMaintenance = async (
  { operations, authorize }: SteerDeps,
  id: string,
  requester: Requester,
): Promise<Operation> => {
  const found = await operations().find(id);
  if (found?.action !== 'rollMaintenance' || !authorize(requester.actor, permission, found.clusterId))
    throw new Failure('NOT_FOUND', `no rolling maintenance ${id}`, 'list operations');
  return found;
};

/** @throws Failure NOT_CANCELLABLE when it has ended. */
const openMaintenance = async ({ operations }: SteerDeps, id: string): Promise<Operation | null> => {
  const found = await operations().find(id);
  if (found && isFinal(found.state))
    throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended: ${found.state}`);
  return found;
};

const waits = ({ proceed, works }: MaintenancePlan, id: string): boolean =>
  (proceed === 'GO_AHEAD' || proceed === 'RESTART') &&
  works[id]?.phase === 'GO_AHEAD' &&
  works[id]?.wentOn === null;

const target = ({ id }: Operation) => ({ kind: 'OPERATION', id, name: 'rollMaintenance' });

const steerInput = z.object({ operation: z.string().min(1) });

/** @param change what is said, to the plan. */
const steerAction = (
  name: string,
  deps: SteerDeps,
  change: (plan: MaintenancePlan, said: { at: string; by: string }) => void,
) =>
  defineAction({
    name,
    permission,
    writesServerData: true,
    input: steerInput,
    namedTargets: ({ operation }) => [{ kind: 'OPERATION', name: operation }],
    resolve: async ({ operation }, requester) => {
      const found = await findMaintenance(deps, operation, requester);
      return {
        clusterId: found.clusterId,
        plan: { id: found.id },
        targets: [target(found)],
        locks: [],
      };
    },
    validate: async ({ id }) => void (await openMaintenance(deps, id)),
    execute: (run, { id }) =>
      run.forEachTarget(async () => {
        const by = run.operation.actor.name ?? run.operation.actor.id ?? 'somebody';
        await deps
          .operations()
          .amend(id, (plan) => change(plan as MaintenancePlan, { at: deps.clock.now().toISOString(), by }));
      }),
  });

/** Nodes in work are carried through; no further one is begun. Paused twice is paused. */
export const pauseMaintenanceAction = (deps: SteerDeps) =>
  steerAction('pauseMaintenance', deps, (plan, said) => {
    plan.paused ??= said;
  });

export const resumeMaintenanceAction = (deps: SteerDeps) =>
  steerAction('resumeMaintenance', deps, (plan) => {
    plan.paused = null;
  });

const proceedInput = steerInput.extend({
  nodes: z.array(z.string().trim().min(1)).min(1, 'must name at least one node').max(1_000).nullish(),
});

const letGoOn = (work: NodeMaintenance | undefined, said: { at: string; by: string }): void => {
  if (work?.phase === 'GO_AHEAD') work.wentOn ??= { at: said.at, why: `${said.by} gave the go-ahead` };
};

export const proceedMaintenanceAction = (deps: SteerDeps) =>
  defineAction({
    name: 'proceedMaintenance',
    permission,
    writesServerData: true,
    input: proceedInput,
    namedTargets: ({ operation, nodes }) => [
      { kind: 'OPERATION', name: operation },
      ...(nodes ?? []).map((name) => ({ kind: 'NODE', name })),
    ],
    resolve: async ({ operation, nodes }, requester) => {
      const found = await findMaintenance(deps, operation, requester);
      const plan = planOf(found);
      const named = nodes
        ? deps.find.all(nodes, found.clusterId, requester).nodes
        : found.targets.flatMap(({ id, name }) =>
            plan && id !== null && waits(plan, id) ? [{ id, hostname: name }] : [],
          );
      const stranger = named.find(({ id }) => !found.targets.some((one) => one.id === id));
      if (stranger)
        throw new Failure('NOT_FOUND', `node ${stranger.hostname} is not part of operation ${found.id}`);
      return {
        clusterId: found.clusterId,
        plan: { id: found.id, nodeIds: named.map(({ id }) => id) },
        targets:
          named.length > 0
            ? named.map(({ id, hostname }) => ({ kind: 'NODE', id, name: hostname }))
            : [target(found)],
        locks: [],
      };
    },
    validate: async ({ id, nodeIds }) => {
      const found = await openMaintenance(deps, id);
      const plan = found && planOf(found);
      const not = nodeIds.find((nodeId) => !plan || !waits(plan, nodeId));
      if (nodeIds.length > 0 && not === undefined) return;
      const name = found?.targets.find((one) => one.id === not)?.name;
      throw new Failure(
        'NOT_WAITING',
        name ? `${name} does not wait for a go-ahead` : `no node of operation ${id} waits for a go-ahead`,
        'see its steps for what each node waits for',
      );
    },
    execute: (run, { id, nodeIds }) =>
      run.forEachTarget(async ({ id: nodeId }) => {
        if (nodeId === null || !nodeIds.includes(nodeId)) return;
        const by = run.operation.actor.name ?? run.operation.actor.id ?? 'somebody';
        await deps
          .operations()
          .amend(id, (plan) =>
            letGoOn((plan as MaintenancePlan).works[nodeId], { at: deps.clock.now().toISOString(), by }),
          );
      }),
  });
