// Formats what `skep stack follow` would do: one table for all stacks, then the details.
import {
  countStepActions,
  getFollowAction,
  listFollowProblems,
  listNeededApprovals,
} from '../../shared/follow-plan.ts';
import { formatCommit } from '../../shared/git-wording.ts';
import { toSingleLine } from '../../shared/printable.ts';
import type { FollowPlanFieldsFragment } from '../generated/documents.ts';
import { translateLegacyText } from '../legacy-wording.ts';
import { formatHint } from '../output/format-finding.ts';
import { formatStackPlan, formatStackWarnings } from '../output/format-stack-plan.ts';
import { formatTable } from '../output/print.ts';

export type FollowPlan = FollowPlanFieldsFragment;
export type FollowPreview = FollowPlan['stacks'][number];

/** A stack with several variables or approvals continues on the next rows. */
const toRows = (preview: FollowPreview): string[][] => {
  const { stack, status, plan, newVariables, missingVariables } = preview;
  const variables = [...missingVariables.map((name) => `${name} (missing)`), ...newVariables];
  const approvals = listNeededApprovals(preview).map(
    ({ description, rootReason }) => `${description}${rootReason ? ', amounts to root' : ''}`,
  );
  const first = [
    getFollowAction(preview),
    stack,
    countStepActions(plan.steps),
    status === 'READY' ? String(plan.restarts) : '',
  ];
  return Array.from({ length: Math.max(1, variables.length, approvals.length) }, (_, index) => [
    ...first.map((cell) => (index === 0 ? cell : '')),
    variables[index] ?? '',
    approvals[index] ?? '',
  ]);
};

const formatUpdate = ({ plan }: FollowPreview): string =>
  formatStackPlan({
    steps: plan.steps
      .filter(({ action, restarts }) => action !== 'KEEP' || restarts > 0)
      .map((step) => ({ ...step, waits: null })),
  });

const formatMessages = (preview: FollowPreview): string[] => {
  const { stack, plan } = preview;
  const label = getFollowAction(preview) === 'wait' ? 'Warning' : 'Error';
  const warnings = [
    ...plan.clusterWarnings.map(({ message }) => translateLegacyText(message)),
    ...plan.steps.flatMap(({ name, waits }) => (waits === null ? [] : `${name}: ${waits}`)),
  ];
  return [
    ...formatStackWarnings(plan),
    ...warnings.map((message) => `Warning: ${stack}: ${message}`),
    ...listFollowProblems(preview).map((problem) => `${label}: ${stack}: ${translateLegacyText(problem)}`),
  ];
};

/** Returns the warnings of a plan that refuses no stack, for --quiet. */
export const formatFollowWarnings = ({ stacks }: FollowPlan): string[] =>
  stacks.flatMap(formatMessages).map(toSingleLine);

export const formatFollowPlan = ({ commit, stacks }: FollowPlan): string => {
  const hints = new Set(stacks.flatMap(({ plan }) => (plan.hint ? formatHint(plan.hint) : [])));
  return [
    toSingleLine(`Commit ${formatCommit(commit)}`),
    formatTable(['ACTION', 'STACK', 'CHANGES', 'RESTARTS', 'VARIABLES', 'APPROVALS'], stacks.flatMap(toRows)),
    ...stacks.filter((preview) => getFollowAction(preview) === 'update').map(formatUpdate),
    [...stacks.flatMap(formatMessages), ...hints].map(toSingleLine).join('\n'),
  ]
    .filter((part) => part !== '')
    .join('\n\n');
};
