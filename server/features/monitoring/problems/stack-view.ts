// Shows a problem to a caller or a channel that is limited to stacks: without other stacks, and with steps that it can take.

import { formatNames } from '../../../../shared/format-names.ts';
import { isInStackScope, type StackScope } from '../../../../shared/grants.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { findWhomTeamsAsk, type GetHostAccessPermission, listCalls } from '../../../access/step-access.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { affectsAllStacks, type Explanation, type Problem } from './problem.ts';

/** A command for the cluster is left out, because only the problem of the whole cluster names its risks for other stacks. */
const toStackStep = (step: NextStep, getHostAccess: GetHostAccessPermission): NextStep => {
  const calls = listCalls(step);
  // A grant for stacks can change labels and mounts only through a stack file.
  const { label, fields } = calls[0] ?? {};
  if (label || fields?.includes('mounts'))
    return nextStep(
      `${step.text} in the stack file${label ? `, with ${quoteForShell(label)} under deploy.labels` : ''}, and deploy it`,
    );
  const ask = findWhomTeamsAsk(step, getHostAccess);
  if (ask === null || calls.every(({ concernsStack }) => concernsStack)) return step;
  // The step only shows a maintenance, for which the team can wait without asking.
  if (step.view?.kind === 'MAINTENANCE') return nextStep(step.text);
  return { ...nextStep(step.text), ask };
};

/** @param downHostnames the lost nodes that explain the problem, whose own problems the caller does not see. */
export const toStackExplanation = (
  { summary, cause, next, alternative }: Explanation,
  downHostnames: readonly string[],
  getHostAccess: GetHostAccessPermission,
): Explanation => {
  const outage = `${formatNames(downHostnames, 3)} ${downHostnames.length === 1 ? 'is' : 'are'} down`;
  return {
    ...(summary !== undefined && { summary }),
    cause: downHostnames.length === 0 || cause.includes(outage) ? cause : `${cause}; ${outage}`,
    next: toStackStep(next, getHostAccess),
    ...(alternative && { alternative: toStackStep(alternative, getHostAccess) }),
  };
};

export const askOperatorStep = nextStep('Ask an operator of the cluster');
export const unknownExplanation: Explanation = { cause: 'the cause is not known yet', next: askOperatorStep };

/** A team also learns that its cluster is down, because an empty list would say that all is well. */
export const isVisibleToStacks = (problem: Problem, stacks: StackScope): boolean =>
  problem.clusterId !== null &&
  (affectsAllStacks(problem) ||
    (problem.followers ?? [problem.stack ?? null]).some((stack) => isInStackScope(stacks, stack)));

/** Lists each field, so that a new one is hidden until it is added here. */
export const toStackView = (problem: Problem): Problem => {
  const { id, kind, severity, clusterId, subject, what, since, stack, isPlanned, silencedUntil } = problem;
  const common = { id, kind, severity, clusterId, subject, what, since, ...(isPlanned && { isPlanned }) };
  if (problem.followers) return { ...common, ...(problem.stackExplanation ?? unknownExplanation) };
  if (stack === undefined)
    return {
      ...common,
      cause: 'it affects the whole cluster, and can hide problems of your services',
      next: askOperatorStep,
    };
  return {
    ...common,
    stack,
    ...(silencedUntil && { silencedUntil }),
    // A problem that an earlier version published has no such explanation until it is detected again.
    ...(problem.stackExplanation ?? unknownExplanation),
  };
};
