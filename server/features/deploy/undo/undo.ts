// The undoOperation action: reverts an operation's changes with the regular mutations, each as a child
// operation.

import * as z from 'zod';
import { isFinal } from '../../../../shared/operation-states.ts';
import type { Run } from '../../../operations/action.ts';
import { defineAction } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { requireOperation } from '../../../operations/require-operation.ts';
import { writesThroughChildren } from '../../../operations/writes.ts';
import { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { describeBlocker } from '../../../platform/remedies.ts';
import type { PlannedStep } from '../../../swarm/child-operations/step.ts';
import { type StepValidationDeps, validateSteps } from '../../../swarm/child-operations/validate-steps.ts';
import { createUndoPlanner, type UndoDeps } from './plan.ts';
import type { UndoStep, UndoSteps } from './undo-steps.ts';

const permission = 'operation:undo';

/** The warnings that report that a step leaves something unchanged. */
const notRestoredCodes: ReadonlySet<string> = new Set(['NOT_RESTORED', 'JOB_NOT_ROLLED_BACK']);

export type UndoPlan = UndoSteps & {
  /** The id of the operation that is undone. */
  id: string;
  clusterId: string | null;
};

const createNothingToRestore = (id: string, reasons: readonly string[]): Failure =>
  new Failure(
    'NOT_UNDOABLE',
    `operation ${id} has nothing to restore${reasons.length === 0 ? '' : `: ${reasons.join('; ')}`}`,
  );

const toPlannedStep = (restore: UndoStep, index: number): PlannedStep => ({
  ...restore,
  key: String(index),
  // All steps share one stage, so that all are validated against the current state.
  stage: 0,
  name: restore.things.map(({ name }) => name).join(', '),
  ready: true,
});

const executeStep = async (run: Run, restore: UndoStep, index: number): Promise<void> => {
  const target = restore.things.length === 1 ? restore.things[0]?.id : null;
  const child = await run.child(String(index), async () => restore, { name: restore.mutation, target });
  if (child?.observedAt) run.observed(child.observedAt);
};

export const undoOperationMutation = defineMutation(
  'undoOperation',
  permission,
  z.object({ id: referenceSchema }),
);

export const undoOperationAction = (deps: UndoDeps & StepValidationDeps) => {
  const { operations } = deps;
  const planUndo = createUndoPlanner(deps);

  return defineAction({
    ...undoOperationMutation,
    traits: { stackAccess: 'self', outOfService: null, waitsForTasks: 'never' },
    namedTargets: ({ id }) => [{ kind: 'OPERATION', name: id }],
    resolve: async ({ id }, requester) => {
      const operation = await requireOperation(deps, requester, permission, id);
      if (!isFinal(operation.state))
        throw new Failure(
          'BUSY',
          `operation ${id} has not ended`,
          'wait for it, or cancel it: skep op cancel',
          describeBlocker(id, 'the operation has not ended'),
        );
      const planned = await planUndo(operation, operations().listChildren, requester.actor);
      if (planned.restores.length === 0) throw createNothingToRestore(id, planned.left);
      const plan: UndoPlan = { id, clusterId: operation.clusterId, ...planned };
      return {
        clusterId: operation.clusterId,
        stacks: operation.stacks,
        plan,
        targets: planned.restores.flatMap(({ kind, things }) =>
          things.map((object) => ({ kind, ...object })),
        ),
        locks: [`undo:${id}`],
      };
    },
    isReachable: async ({ clusterId }) => clusterId === null || deps.change.isReachable(clusterId),
    writes: writesThroughChildren,
    validate: async (plan, operation) => {
      const { id, clusterId, restores } = plan;
      const undone = await operations().find(id);
      const { since } = undone
        ? await planUndo(undone, operations().listChildren, operation.actor)
        : { since: [] };
      const steps = restores.map(toPlannedStep);
      // A refusal names its object already, and the user did not ask for the step's mutation.
      const result = await validateSteps(deps, { clusterId, steps }, operation, {
        namesStep: false,
        checksPermissions: false,
      });
      const unchanged = result.warnings.filter(({ code }) => code === 'NOTHING_CHANGED');
      if (unchanged.length === restores.length)
        throw createNothingToRestore(
          id,
          result.warnings.map(({ message }) => message),
        );
      const leftBySteps = result.warnings.filter(({ code }) => notRestoredCodes.has(code));
      plan.left = [...new Set([...plan.left, ...leftBySteps.map(({ message }) => message)])];
      return {
        ...result,
        guards: [...since.map((message) => ({ guard: 'CHANGED_SINCE' as const, message })), ...result.guards],
        warnings: [
          ...plan.left.map((message) => ({ code: 'NOT_RESTORED' as const, message, target: null })),
          ...result.warnings.filter((warning) => !leftBySteps.includes(warning)),
        ],
      };
    },
    execute: async (run, plan) => {
      const targets = [...run.operation.targets];
      for (const [index, restore] of plan.restores.entries()) {
        let work: Promise<void> | undefined;
        const executeOnce = (): Promise<void> => {
          work ??= executeStep(run, restore, index);
          return work;
        };
        await Promise.all(
          targets.splice(0, restore.things.length).map((target) => run.runTarget(target, executeOnce)),
        );
      }
    },
  });
};
