// Predicts what a new URL, branch or variable of a repository does to the stacks that follow it.
import { countStepActions } from '../../../../../shared/follow-plan.ts';
import { maxSubjects } from '../../../../../shared/max-subjects.ts';
import { plural } from '../../../../../shared/wording.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Operation, Warning } from '../../../../operations/operation.ts';
import { catchFailure, Failure, ignoreFailure } from '../../../../platform/failure.ts';
import { formatSubject, stackSubject, withMessage } from '../../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { GitSource } from '../follow/source.ts';
import type { GitSources } from '../follow/store.ts';
import { describeWait } from '../follow/sync-waits.ts';
import type { PendingUpdate } from '../repository/actions.ts';
import { FetchError } from '../repository/fetch-error.ts';
import type { RepositoryService } from '../repository/repositories.ts';
import { type PlanDeps, planSources, type SourcePlan } from './plan-repository.ts';

type Deps = PlanDeps & { repositories: RepositoryService; gitSources: GitSources };

/** The response to a real update may have the only copy of a webhook secret, so it gets less time. */
const [maxDryRunMs, maxUpdateMs] = [40_000, 10_000];

const changesBranch = ({ before, after }: PendingUpdate): boolean =>
  before.url !== after.url || before.branch !== after.branch;

const planUpdate = async (
  deps: Deps,
  caller: Actor,
  update: PendingUpdate,
  sources: readonly GitSource[],
): Promise<SourcePlan[]> => {
  const { before, after } = update;
  const { repositories } = deps;
  const reader = await (changesBranch(update)
    ? repositories.openBranch(after)
    : repositories.openHead(before.id));
  // The update may repair a repository that cannot be fetched. All stacks are compared with the cluster then.
  const head = before.status.head && (await repositories.openHead(before.id).catch(ignoreFailure));
  const { stacks } = await planSources(deps, caller, sources, {
    next: { reader, variables: after.secrets?.variables ?? {} },
    current: head && { reader: head, variables: before.secrets?.variables ?? {} },
  });
  return stacks;
};

/** Returns null if the stack stays as it is. */
const describeEffect = ({ isManual, pause }: GitSource, plan: SourcePlan): string | null => {
  const [problem] = plan.problems;
  if (problem !== undefined) return `will not be deployed: ${problem}`;
  if (!plan.hasChanges) return null;
  const changes = [
    countStepActions(plan.steps.map(({ does }) => ({ action: does }))),
    plan.restarts > 0 && `${plural(plan.restarts, 'task')} to restart or end`,
  ]
    .filter(Boolean)
    .join(', ');
  if (pause) return `will change once it is resumed: ${changes}`;
  if (isManual) return `will change with its next sync: ${changes}`;
  const wait = describeWait(plan);
  return wait === null ? `will be deployed: ${changes}` : `will wait: ${wait}`;
};

/** `skep repo plan` reads only from the saved URL, with the saved variables. */
const suggestPlan = ({ before, after }: PendingUpdate): NextStep[] =>
  before.url === after.url && after.branch !== null && after.branch !== before.branch
    ? [nextStep('See each change of the branch', skep.planRepository(after.name, after.branch))]
    : [];

const warnAboutStacks = (
  { after }: PendingUpdate,
  effects: readonly { stack: string; detail: string }[],
  nextSteps: readonly NextStep[],
): Warning[] => {
  if (effects.length === 0) return [];
  const title = `this change of ${after.name} affects ${plural(effects.length, 'stack')}`;
  const subjects = effects.slice(0, maxSubjects).map(({ stack, detail }) => stackSubject(stack, detail));
  return [
    withMessage(
      { code: 'STACKS_AFFECTED', target: after.id, title, subjects, nextSteps },
      `${title}: ${subjects.map(formatSubject).join('; ')}`,
    ),
  ];
};

const withTimeout = <Result>({ clock }: Deps, timeoutMs: number, work: Promise<Result>) => {
  const finished = new AbortController();
  const timeout = clock
    .delay(clock.workTimeoutMs(timeoutMs, timeoutMs), finished.signal)
    .then(() => new Failure('EXPIRED', `the check took more than ${timeoutMs / 1_000} s`));
  return Promise.race([work, timeout]).finally(() => finished.abort());
};

/** A failed prediction never refuses the update, which may be the repair of its cause. */
export const predictUpdateEffects = async (
  deps: Deps,
  { actor, dryRun }: Operation,
  update: PendingUpdate,
): Promise<Warning[]> => {
  const { id, clusterId } = update.before;
  const sources = deps.gitSources.list(clusterId).filter(({ repositoryId }) => repositoryId === id);
  if (sources.length === 0) return [];
  const planned = planUpdate(deps, actor, update, sources);
  const plans = await withTimeout(deps, dryRun ? maxDryRunMs : maxUpdateMs, planned).catch(catchFailure);
  if (!(plans instanceof Failure)) {
    const effects = plans.flatMap((plan) => {
      const source = sources.find(({ stack }) => stack === plan.stack);
      const detail = source && describeEffect(source, plan);
      return detail ? [{ stack: plan.stack, detail }] : [];
    });
    return warnAboutStacks(update, effects, dryRun ? suggestPlan(update) : []);
  }
  // The update itself reports a branch that it cannot fetch.
  if (plans instanceof FetchError && !dryRun) return [];
  const message = `Skep could not check what this does to the stacks: ${plans.message}`;
  const effects = sources.map(({ stack }) => ({ stack, detail: 'may change' }));
  return [{ code: 'PREVIEW_INCOMPLETE', message, target: id }, ...warnAboutStacks(update, effects, [])];
};
