// undoOperation: puts back what an operation changed, by the mutations that anybody would use, each an operation of its own.
import * as z from 'zod';
import { isFinal } from '../../../shared/operation-states.ts';
import type { Authorize, Run } from '../../operations/action.ts';
import { defineAction } from '../../operations/action.ts';
import type { Operation } from '../../operations/operation.ts';
import type { Operations } from '../../operations/operations.ts';
import { Failure } from '../../platform/failure.ts';
import {
  type ChildRecord,
  findExistingChild,
  startChild,
  toChildFailure,
  waitForChild,
} from '../fleet/child.ts';
import type { FleetStep } from '../fleet/fleet-plan.ts';
import { validateSteps } from '../fleet/judge.ts';
import { createPlanUndo, type UndoDeps } from './plan.ts';
import type { Restore, Restoring } from './restore.ts';

const permission = 'operation:undo';

export type UndoPlan = Restoring & {
  /** Of what is undone. */
  id: string;
  clusterId: string | null;
  /** By the number of the restore: those that a child was asked for, or was about to be. */
  begun: Record<string, ChildRecord>;
};

const stepOf = ({ mutation, input, kind, things }: Restore, index: number): FleetStep => ({
  key: String(index),
  // All are judged on what is now.
  stage: 0,
  mutation,
  permission,
  input,
  kind,
  id: things[0]?.id ?? null,
  name: things.map(({ name }) => name).join(', '),
  ready: true,
  differences: [],
});

export const undoOperationAction = ({
  operations,
  authorize,
  ...parts
}: UndoDeps & {
  /** Late, for the door is built with its actions. */
  operations: () => Operations;
  authorize: Authorize;
}) => {
  const planUndo = createPlanUndo(parts);
  const find = (id: string): Promise<Operation | null> => operations().find(id);

  const carry = async (run: Run, plan: UndoPlan, index: number): Promise<void> => {
    const restore = plan.restores[index];
    if (!restore) return;
    const key = String(index);
    const earlier = plan.begun[key];
    let child = earlier ? await findExistingChild(operations(), run.operation, key, earlier) : null;
    if (!child) {
      plan.begun[key] = { mutation: restore.mutation, id: null };
      await run.persist();
      child = await startChild(operations(), run, stepOf(restore, index));
    }
    const { id } = child;
    plan.begun[key] = { mutation: restore.mutation, id };
    await run.step(
      restore.mutation,
      restore.things.length === 1 ? (restore.things[0]?.id ?? null) : null,
      async (tell) => {
        tell(`operation ${id}`, { childOperationId: id });
        const ended = await waitForChild(operations(), run, id);
        const failure = toChildFailure(ended);
        if (failure) throw failure;
        if (ended.observedAt) run.observed(ended.observedAt);
      },
    );
  };

  return defineAction({
    name: 'undoOperation',
    permission,
    input: z.object({ id: z.string().min(1) }),
    namedTargets: ({ id }) => [{ kind: 'OPERATION', name: id }],
    resolve: async ({ id }, { actor }) => {
      const operation = await find(id);
      if (!operation || !authorize(actor, permission, operation.clusterId))
        throw new Failure('NOT_FOUND', `no operation ${id}`, 'list operations');
      if (!isFinal(operation.state))
        throw new Failure(
          'BUSY',
          `operation ${id} has not ended`,
          'wait for it, or cancel it: skep op cancel',
        );
      const found = await planUndo(operation, find);
      if (found.restores.length === 0)
        throw new Failure(
          'NOT_UNDOABLE',
          `${operation.action} ${id} has nothing to restore${found.left.length === 0 ? '' : `: ${found.left.join('; ')}`}`,
        );
      const plan: UndoPlan = { id, clusterId: operation.clusterId, begun: {}, ...found };
      return {
        clusterId: operation.clusterId,
        plan,
        targets: found.restores.flatMap(({ kind, things }) => things.map((thing) => ({ kind, ...thing }))),
        locks: [`undo:${id}`],
      };
    },
    isReachable: async ({ clusterId }) => clusterId === null || parts.change.reachable(clusterId),
    validate: async ({ id, clusterId, restores, left }, operation) => {
      const undone = await find(id);
      const { since } = undone ? await planUndo(undone, find) : { since: [] };
      const steps = {
        clusterId,
        differences: [],
        steps: restores.map(stepOf),
        undeclared: [],
        unchangeable: [],
      };
      const verdict = await validateSteps(operations(), steps, operation);
      return {
        ...verdict,
        guards: [
          ...since.map((message) => ({ guard: 'CHANGED_SINCE' as const, message })),
          ...verdict.guards,
        ],
        warnings: [
          ...left.map((message) => ({ code: 'NOT_RESTORED', message, target: null })),
          ...verdict.warnings,
        ],
      };
    },
    execute: async (run, plan) => {
      const targets = [...run.operation.targets];
      for (const [index, { things }] of plan.restores.entries()) {
        let work: Promise<void> | undefined;
        const once = (): Promise<void> => {
          work ??= carry(run, plan, index);
          return work;
        };
        await Promise.all(targets.splice(0, things.length).map((target) => run.runTarget(target, once)));
      }
    },
  });
};
