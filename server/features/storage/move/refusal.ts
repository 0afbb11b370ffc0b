// The failure for a service whose data Skep cannot move.
import { Failure, remedyFromSteps } from '../../../platform/failure.ts';
import { serviceSubject } from '../../../platform/finding.ts';
import type { NextStep } from '../../../platform/next-step.ts';

type Named = { id: string; name: string };

/** @param detail continues a sentence that starts with the name of `culprit`, which may only share a volume. */
export const createNotMovable = (
  requested: Named,
  culprit: Named,
  detail: string,
  ...nextSteps: NextStep[]
): Failure => {
  const title = `${requested.name} cannot be moved`;
  const subject = culprit.id === requested.id ? 'it' : `${culprit.name} would have to move with it, but`;
  return new Failure(
    'NOT_MOVABLE',
    `${title}: ${subject} ${detail}`,
    nextSteps.length > 0 ? remedyFromSteps(nextSteps) : null,
    {
      title: culprit.id === requested.id ? title : `${title}, because ${culprit.name} would have to move too`,
      subjects: [serviceSubject({ serviceId: culprit.id, name: culprit.name }, detail)],
    },
  );
};
