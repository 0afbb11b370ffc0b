// `skep repo plan`: shows what a branch would change in the stacks that follow a repository.

import type { Command } from 'commander';
import { formatCommit } from '../../shared/git-wording.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { plural } from '../../shared/wording.ts';
import { notFoundError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { PlanRepositoryDocument, type PlanRepositoryQuery } from '../generated/documents.ts';
import { formatHint } from '../output/format-finding.ts';
import { formatStackPlan, formatStackWarnings } from '../output/format-stack-plan.ts';
import { resolveCluster } from '../resolve-names.ts';

type RepositoryPlan = NonNullable<PlanRepositoryQuery['planRepository']>;
type SourcePlan = RepositoryPlan['stacks'][number];

const differs = ({ hasChanges, problems }: SourcePlan): boolean => hasChanges || problems.length > 0;

const hasExtraServices = ({ clusterWarnings }: SourcePlan): boolean =>
  clusterWarnings.some(({ code }) => code === 'SERVICES_EXTRA');

const formatWarnings = (plan: SourcePlan): string[] => [
  ...formatStackWarnings(plan),
  ...plan.clusterWarnings.map(({ message }) => toSingleLine(`Warning: ${message}`)),
];

const formatSourcePlan = (plan: SourcePlan): string => {
  const steps = plan.steps.filter(({ action, restarts }) => action !== 'KEEP' || restarts > 0);
  return [
    `Stack ${plan.stack}`,
    ...(steps.length > 0
      ? [formatStackPlan({ steps: steps.map((step) => ({ ...step, problems: [] })) })]
      : []),
    ...formatWarnings(plan),
    ...[
      ...plan.problems.map((problem) => `Error: ${problem}`),
      ...(plan.hint ? formatHint(plan.hint) : []),
    ].map(toSingleLine),
  ].join('\n');
};

const formatSummary = (stacks: readonly SourcePlan[]): string => {
  const blocked = stacks.filter(({ problems }) => problems.length > 0);
  const changed = stacks.filter((plan) => plan.hasChanges && !blocked.includes(plan));
  const restarts = changed.reduce((sum, plan) => sum + plan.restarts, 0);
  const withExtra = stacks.filter((plan) => !differs(plan) && hasExtraServices(plan));
  const parts = [
    `${changed.length} to change`,
    ...(blocked.length > 0 ? [`${blocked.length} blocked`] : []),
    ...(withExtra.length > 0 ? [`${withExtra.length} with leftover services`] : []),
    `${stacks.length - changed.length - blocked.length - withExtra.length} unchanged`,
  ];
  return `${plural(stacks.length, 'stack')}: ${parts.join(', ')}. ${plural(restarts, 'task')} to restart or end.`;
};

const isListed = (plan: SourcePlan): boolean =>
  differs(plan) || hasExtraServices(plan) || plan.warnings.length > 0;

const formatRepositoryPlan = ({ commit, stacks }: RepositoryPlan): string =>
  [
    toSingleLine(`Commit ${formatCommit(commit)}`),
    ...stacks.filter(isListed).map(formatSourcePlan),
    formatSummary(stacks),
  ].join('\n\n');

export const addRepoPlan = (runtime: CliRuntime, repo: Command): void => {
  addSubcommand<{ ref?: string }>(
    runtime,
    repo,
    'plan <repository>',
    {
      summary:
        'Show what a branch would change in the stacks that follow a repository; exits with 7 if anything',
      examples: ['repo plan infra --ref new-image', 'repo plan infra --ref refs/pull/7/merge --format json'],
    },
    (command) =>
      command.option('--ref <ref>', 'Branch, tag, full ref or commit (default: the followed branch)'),
    async (session, [repository = ''], { ref }) => {
      const { id: cluster } = await resolveCluster(session);
      const { planRepository: plan } = await session.request(PlanRepositoryDocument, {
        cluster,
        repository,
        ref,
      });
      if (!plan)
        throw notFoundError(
          `No stack that you may deploy follows a repository '${repository}'.`,
          'See which stacks follow git: skep stack ls',
        );
      if (session.format === 'json') session.out(JSON.stringify(plan, null, 2));
      else if (session.quiet) {
        for (const line of plan.stacks.filter(isListed).flatMap(formatWarnings)) session.err(line);
        for (const { stack } of plan.stacks.filter(differs)) session.out(stack);
      } else session.out(formatRepositoryPlan(plan));
      return plan.stacks.some(differs) ? 'differs' : 'succeeded';
    },
  );
};
