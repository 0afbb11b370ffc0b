// Turns the problems and warnings of a plan into the refusal and warnings of an operation.

import type { Actor } from '../../../audit/actor.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import type { StacksDeps } from './checks.ts';
import type { StackPlan } from './plan-stack.ts';
import { withLocation } from './step.ts';
import { findAccessRefusal } from './step-access.ts';

export const findPlanRefusal = (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  { stack, steps, refusal }: StackPlan,
): Failure | null => {
  const accessRefusal = findAccessRefusal(deps, actor, { cluster: clusterId, stack: stack.name }, steps);
  if (accessRefusal) return accessRefusal;
  if (refusal) {
    const { code, message, hint, details } = refusal.failure;
    return new Failure(
      code,
      withLocation(refusal.step.place, message),
      hint,
      details.isPortTaken && { isPortTaken: true },
    );
  }
  const messages = steps.flatMap(({ place, problems }) => problems.map((text) => withLocation(place, text)));
  return messages.length > 0 ? new Failure('INVALID_ARGUMENT', messages.join('\n')) : null;
};

export const listPlanWarnings = ({ steps, warnings }: StackPlan): Warning[] => [
  ...steps.flatMap(({ name, place, waits }) =>
    waits ? [{ code: 'NO_NODE_FITS', message: withLocation(place, `${name}: ${waits}`), target: null }] : [],
  ),
  ...warnings,
];
