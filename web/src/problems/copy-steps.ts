// Recognizes the problems of a service that has two copies of its data, and says which step leads to which copy.
import type { ProblemSummary } from '../frame/situation.tsx';
import type { ProblemStep } from './step-link.ts';

export type CopySteps = {
  /** Accepts the copy on which the service runs now. */
  acceptance: NonNullable<ProblemStep['mutation']>;
  /** Leads back to the copy that the service has left. */
  returnStep: ProblemStep;
};

/** Either step can be the first one, depending on which copy Skep thinks is the current one. */
export const findCopySteps = ({ kind, nextStep, alternativeStep }: ProblemSummary): CopySteps | null => {
  if ((kind !== 'DATA_LEFT_BEHIND' && kind !== 'STALE_DATA') || !alternativeStep) return null;
  if (nextStep.mutation?.name === 'acceptDataMove')
    return { acceptance: nextStep.mutation, returnStep: alternativeStep };
  return alternativeStep.mutation?.name === 'acceptDataMove'
    ? { acceptance: alternativeStep.mutation, returnStep: nextStep }
    : null;
};
