// Connects the actions of stacks with their sources, so that a sync and a user never revert each other.

import { sh } from '../../../../../shared/shell-quote.ts';
import type { AnyAction, ValidationWithEffect } from '../../../../operations/action.ts';
import type { Operation, Warning } from '../../../../operations/operation.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { Failure } from '../../../../platform/failure.ts';
import { stackSubject, withMessage } from '../../../../platform/finding.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { protectsData } from '../../../../swarm/clusters/cluster.ts';
import type { Clusters } from '../../../../swarm/clusters/registry.ts';
import type { DeployTransient } from '../../stacks/deploy.ts';
import type { DeployPlan } from '../../stacks/deployment.ts';
import { removeStackMutation } from '../../stacks/remove.ts';
import { type CannotRunDeps, findPlacementObstacle, toSyncRefusal } from './cannot-run.ts';
import { createPausedFailure, pauseSource } from './pause.ts';
import type { GitSource } from './source.ts';
import type { GitSources } from './store.ts';
import { isDataRisk } from './sync-waits.ts';

type Deps = { gitSources: GitSources };

const listSources = ({ gitSources }: Deps, { clusterId, stacks }: Operation): GitSource[] =>
  stacks.flatMap((stack) => (clusterId && stack && gitSources.find(clusterId, stack)) || []);

const withWarnings = (action: AnyAction, listWarnings: (operation: Operation) => Warning[]): AnyAction =>
  ({
    ...action,
    validate: async (plan, operation, transient) => {
      const validation = await action.validate?.(plan, operation, transient);
      return { ...validation, warnings: [...(validation?.warnings ?? []), ...listWarnings(operation)] };
    },
  }) as AnyAction;

const warnAboutRemoval = (sources: readonly GitSource[]): Warning[] =>
  sources.map(({ stack, pause }) =>
    withMessage({
      code: 'SYNC_PAUSED',
      target: stack,
      title: `${stack} follows git, and ${pause ? 'its syncs stay paused' : 'this pauses its syncs'}`,
      subjects: [stackSubject(stack)],
      nextSteps: [
        nextStep('To remove it for good, also unfollow it', skep.unfollowStack(stack)),
        nextStep('Or let a commit to its files deploy it again', skep.resumeStack(stack)),
      ],
    }),
  );

const warnAboutPause = (sources: readonly GitSource[]): Warning[] =>
  sources
    .filter(({ pause }) => pause === null)
    .map(({ stack }) => ({
      code: 'SYNC_PAUSED',
      message: `${stack} follows git, and this pauses its syncs; to resume them: ${sh`skep stack resume ${stack}`}`,
      target: stack,
      title: `${stack} follows git, and this pauses its syncs`,
      subjects: [stackSubject(stack)],
      nextSteps: [nextStep('Resume them afterwards', skep.resumeStack(stack))],
    }));

/**
 * Makes a rollback or removal pause its stack before its first change. An undo runs them as its steps.
 * @param reason is shown with the pause.
 */
export const withPause = (deps: Deps, action: AnyAction, reason: string): AnyAction => ({
  ...withWarnings(action, (operation) =>
    (action.name === removeStackMutation.name ? warnAboutRemoval : warnAboutPause)(
      listSources(deps, operation),
    ),
  ),
  execute: async (run, plan, transient) => {
    for (const { id } of listSources(deps, run.operation)) {
      await run.recorded;
      await pauseSource(deps.gitSources, id, run, [reason, run.operation.reason].filter(Boolean).join(': '));
      await deps.gitSources.updateStatus(id, () => ({ isOverridden: true }));
    }
    return action.execute(run, plan, transient);
  },
});

const warnAboutRevert = (sources: readonly GitSource[], noun: string): Warning[] =>
  sources
    .filter(({ pause, isManual }) => pause === null && !isManual)
    .map(({ stack }) => ({
      code: 'STACK_FILE_OUTDATED',
      message: `${stack} follows git, so its next commit reverts this ${noun}; to prevent that: ${sh`skep stack pause ${stack}`}`,
      target: stack,
      title: `${stack} follows git, so its next commit reverts this ${noun}`,
      subjects: [stackSubject(stack)],
      nextSteps: [nextStep('To prevent that, pause its syncs', skep.pauseStack(stack))],
    }));

/** Warns that a change to a service of a followed stack does not last. */
export const createDriftRule = (deps: Deps): Rule => ({
  validate: async (operation, { services }) => ({
    warnings: services?.isEdit ? warnAboutRevert(listSources(deps, operation), 'change') : [],
  }),
});

const isRequested = ({ status: { attempt } }: GitSource, operation: Operation): boolean =>
  attempt?.isRequested === true && attempt.idempotencyKey === operation.idempotencyKey;

/** @throws Failure LOCAL_DATA */
const assertDataIsSafe = ({ effect }: ValidationWithEffect): void => {
  const risks = effect.warnings.filter(isDataRisk);
  if (risks.length > 0) throw new Failure('LOCAL_DATA', risks.map(({ message }) => message).join('; '));
};

/**
 * Refuses an automatic sync that cannot run or puts data at risk, and any sync whose stack was paused while it waited
 * for its turn, for example by the rollback before it. A user's deployment of a followed stack gets a warning.
 */
export const withSyncChecks = (
  deps: Deps & CannotRunDeps & { clusters: Clusters },
  deployAction: AnyAction,
): AnyAction => {
  const listOverridden = (operation: Operation): GitSource[] =>
    listSources(deps, operation).filter(({ id }) => id !== operation.actor.id);
  const checkedAction = {
    ...deployAction,
    // A required digest is looked up here.
    resolve: (input, requester) =>
      deployAction.resolve(input, requester).catch((error: unknown) => {
        const source = deps.gitSources.get(requester.actor.id);
        throw source ? toSyncRefusal(deps, source, error) : error;
      }),
    validate: async (plan, operation, transient) => {
      const source = deps.gitSources.get(operation.actor.id);
      if (source?.pause) throw createPausedFailure(source.stack);
      const validate = async () =>
        (await deployAction.validate?.(plan, operation, transient)) as ValidationWithEffect;
      if (!source) return validate();
      const validation = await validate().catch((error: unknown) => {
        throw toSyncRefusal(deps, source, error);
      });
      if (isRequested(source, operation)) return validation;
      const steps = (transient as Partial<DeployTransient>).validated?.planned.steps ?? [];
      const obstacle = findPlacementObstacle(deps, source, steps, validation.effect, plan as DeployPlan);
      if (obstacle) throw obstacle;
      // The shared rule refuses it then, and a requested sync needs the override too.
      const isProtected =
        protectsData(deps.clusters.find(source.clusterId)) &&
        validation.effect.warnings.some(({ dataRisk }) => dataRisk);
      if (!isProtected) assertDataIsSafe(validation);
      return validation;
    },
    execute: async (run, plan, transient) => {
      for (const { id } of listOverridden(run.operation)) {
        await run.recorded;
        await deps.gitSources.updateStatus(id, () => ({ isOverridden: true }));
      }
      return deployAction.execute(run, plan, transient);
    },
  } as AnyAction;
  return withWarnings(checkedAction, (operation) => warnAboutRevert(listOverridden(operation), 'deployment'));
};
