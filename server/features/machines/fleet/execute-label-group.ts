// Executes the steps that make the same change of labels with one child operation, and gives each step its outcome.

import type { Run } from '../../../operations/action.ts';
import { toChildFailure, wasCancelledWithParent } from '../../../operations/child.ts';
import type { Operation, Target } from '../../../operations/operation.ts';
import { markCancelled } from './execute-step.ts';
import type { FleetPlan } from './fleet-plan.ts';
import { groupLabelSteps, type LabelStep, mergeLabelSteps } from './label-groups.ts';

/** The prefix differs from that of a step, whose own child may follow. */
const toGroupKey = (firstKey: string): string => `group:${firstKey}`;

const recordOutcome = async (run: Run, key: string, target: Target, child: Operation): Promise<void> => {
  const isDone = child.targets.some(({ id, state }) => id === target.id && state === 'SUCCEEDED');
  const failure = isDone ? null : toChildFailure(child);
  await run.step(key, target.id, async (updateStep) => {
    updateStep(`operation ${child.id}`, { childOperationId: child.id });
    if (failure && !wasCancelledWithParent(child, run)) throw failure;
  });
  if (failure) markCancelled(target, failure);
};

/**
 * A step that no longer makes the same change as the others is not finished here, and then runs by itself.
 * @param members the targets of the group's steps, by key.
 */
export const executeLabelGroup = async (
  run: Run,
  { getPlan, shouldContinue }: { getPlan(): Promise<FleetPlan>; shouldContinue(): boolean },
  members: ReadonlyMap<string, Target>,
): Promise<void> => {
  const [firstKey = ''] = members.keys();
  const planGroup = async (): Promise<LabelStep | null> => {
    if (!shouldContinue()) return null;
    const steps = (await getPlan()).steps.filter(({ key, id }) => members.get(key)?.id === id);
    const [group] = groupLabelSteps(steps);
    return group ? mergeLabelSteps(group) : null;
  };
  const child = await run.child(toGroupKey(firstKey), planGroup, { name: 'labels', tolerates: () => true });
  if (!child) return;
  const nodeIds = new Set(child.targets.map(({ id }) => id));
  for (const [key, target] of members) {
    // A child that was refused before it resolved its nodes has none.
    if (!nodeIds.has(target.id)) continue;
    // A target that has not started would be skipped after a cancellation, although its node may have changed.
    if (target.state === 'PENDING') target.state = 'RUNNING';
    await run.runTarget(target, () => recordOutcome(run, key, target, child));
  }
};
