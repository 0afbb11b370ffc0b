// The shape that warnings, failed safety checks and failures share.
import type { StepPartsFragment, SubjectPartsFragment } from '../../generated/documents.ts';

export type FindingStep = StepPartsFragment;
export type FindingSubject = SubjectPartsFragment;

/** Errors that arise in the browser have only a message. */
export type Finding = {
  message: string;
  title?: string;
  subjects?: readonly FindingSubject[];
  nextSteps?: readonly FindingStep[];
};

/** Whether the viewer can take the step in the console. */
export const canRunStep = ({ ask, mutation, view }: FindingStep): boolean =>
  !ask && Boolean(mutation ?? view);

export const uniqueSteps = (steps: readonly FindingStep[]): FindingStep[] => [
  ...new Map(steps.map((step) => [step.command ?? step.text, step])).values(),
];
