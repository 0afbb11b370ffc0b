// Shows a problem to a caller whose grant is limited to clusters, and who therefore sees no host outside them.
import { nextStep } from '../../../platform/next-step.ts';
import type { Problem } from './problem.ts';

/** Leaves out the name of the likely replacement, and the step with it. */
export const hideOutsideHost = (problem: Problem): Problem => {
  const { namesOutsideHost: _, alternative, ...rest } = problem;
  if (problem.kind !== 'HOST_REPLACED') return rest;
  return {
    ...rest,
    what: `${problem.subject.name} is gone, and a new host seems to be its replacement`,
    next: nextStep('Ask someone with access to all clusters to check the new host'),
    ...(alternative && { alternative }),
  };
};
