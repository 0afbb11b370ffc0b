// Formats the ways out for a cluster that has lost managers.

import { toSingleLine } from '../../shared/printable.ts';
import { capitalize } from '../../shared/wording.ts';
import type { AdviceFieldsFragment, ClusterAdviceQuery } from '../generated/documents.ts';
import { formatTimeAgo } from './print.ts';

type RecoveryPlan = NonNullable<NonNullable<ClusterAdviceQuery['cluster']>['recoveryPlan']>;

export const formatSteps = (heading: string, steps: RecoveryPlan['restoreSteps']): string[] =>
  steps.length === 0
    ? []
    : [
        '',
        heading,
        ...steps.flatMap(({ text, command }, index) => [
          `  ${index + 1}. ${toSingleLine(text)}${command === null ? '.' : ':'}`,
          ...(command === null ? [] : [`       ${command}`]),
        ]),
      ];

export const formatAdvice = (
  cause: string,
  { adviceSteps = [], adviceAlternatives = [] }: AdviceFieldsFragment,
): string =>
  [
    `${capitalize(cause)}.`,
    ...formatSteps('To repair it:', adviceSteps),
    ...adviceAlternatives.flatMap(({ text, command }) =>
      command === null ? ['', `${text}.`] : ['', `${text}:`, `       ${command}`],
    ),
  ].join('\n');

export const formatRecoveryPlan = (plan: RecoveryPlan): string => {
  const { observedAt, exportSteps, restoreSteps, rebuildSteps } = plan;
  // A server of 0.2.0 has no rebuild, and its steps deploy the exported stacks.
  const losses = plan.rebuildLosses ?? plan.losses;
  return [
    ...(observedAt === null
      ? ['', 'Skep does not know the services of this cluster, so it cannot export them.']
      : formatSteps(`First save what is known (last read: ${formatTimeAgo(observedAt)}):`, exportSteps)),
    ...formatSteps('If you have a copy of /var/lib/docker/swarm, restore it:', restoreSteps),
    ...formatSteps(
      `${restoreSteps.length > 0 ? 'Otherwise' : 'You can'} rebuild it in a new swarm:`,
      rebuildSteps,
    ),
    ...(losses.length > 0 ? ['', 'What cannot be restored in a new swarm:'] : []),
    ...losses.map(({ text, names }) => `  ${text}: ${toSingleLine(names.join(', '))}`),
  ].join('\n');
};
