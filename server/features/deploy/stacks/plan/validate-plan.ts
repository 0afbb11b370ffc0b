// Turns the problems and warnings of a plan into the refusal and warnings of an operation.

import { toSingleLine } from '../../../../../shared/printable.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { combineByCause, type ServiceWarning } from '../../../../operations/shared-cause.ts';
import { Failure, remedy } from '../../../../platform/failure.ts';
import { nextStep, repeatStep } from '../../../../platform/next-step.ts';
import type { StacksDeps } from './checks.ts';
import type { StackPlan } from './plan-stack.ts';
import { type StepSummary, withLocation } from './step.ts';
import { findAccessRefusal } from './step-access.ts';

const missingImageRemedy = remedy(
  'check the name and tag of the image, or skip this check with resolveImage: NEVER',
  nextStep('Check the name and tag of the image'),
  repeatStep('If the nodes can pull it anyway, do not ask the registry', '--resolve-image never'),
);

export const findPlanRefusal = (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  { stack, steps, refusal, volumeProblems = [] }: StackPlan,
): Failure | null => {
  // This comes first, because the other refusals would ask for an approval that cannot help.
  if (volumeProblems.length > 0)
    return new Failure('NAME_TAKEN', volumeProblems.map(toSingleLine).join('\n'), null, {
      isMultiline: true,
    });
  const accessRefusal = findAccessRefusal(deps, actor, { cluster: clusterId, stack: stack.name }, steps);
  if (accessRefusal) return accessRefusal;
  if (refusal) {
    const { code, message, hint, details } = refusal.failure;
    const { isPortTaken, orphanedService, isMultiline } = details;
    return new Failure(code, withLocation(refusal.step.place, message), hint, {
      isMultiline,
      ...(isPortTaken && { isPortTaken }),
      ...(orphanedService && { orphanedService }),
    });
  }
  const messages = steps.flatMap(({ place, problems }) => problems.map((text) => withLocation(place, text)));
  if (messages.length === 0) return null;
  const lacksOnlyImages = steps.filter(({ isImageMissing }) => isImageMissing).length === messages.length;
  return new Failure('INVALID_ARGUMENT', messages.join('\n'), lacksOnlyImages ? missingImageRemedy : null, {
    isMultiline: true,
    ...(lacksOnlyImages && { isImageMissing: true }),
  });
};

export const warnOfWaitingTasks = (steps: readonly StepSummary[]): Warning[] =>
  combineByCause(
    steps.flatMap(({ id, name, place, waits }): ServiceWarning[] => {
      if (!waits) return [];
      const message = withLocation(place, `${name}: ${waits}`);
      return [
        { code: 'NO_NODE_FITS', message, target: null, service: { serviceId: id, name }, cause: waits },
      ];
    }),
  );

export const listPlanWarnings = ({ steps, warnings }: StackPlan): Warning[] => [
  ...warnOfWaitingTasks(steps),
  ...warnings,
];
