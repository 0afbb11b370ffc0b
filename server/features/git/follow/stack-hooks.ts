// Connects the actions of stacks with their sources, so that a sync and a user never revert each other.
import { sh } from '../../../../shared/shell-quote.ts';
import type { AnyAction, ValidationWithEffect } from '../../../operations/action.ts';
import type { Operation } from '../../../operations/operation.ts';
import { createPausedFailure, pauseSource } from './pause.ts';
import type { GitSource } from './source.ts';
import type { GitSources } from './store.ts';

type Deps = { gitSources: GitSources };

const listSources = ({ gitSources }: Deps, { clusterId, stacks }: Operation): GitSource[] =>
  stacks.flatMap((stack) => (clusterId && stack && gitSources.find(clusterId, stack)) || []);

/**
 * Makes a rollback or removal pause its stack before its first change. An undo runs them as its steps.
 * @param reason is shown with the pause.
 */
export const withPause = (deps: Deps, action: AnyAction, reason: string): AnyAction =>
  ({
    ...action,
    validate: async (plan, operation) => {
      const validation = await action.validate?.(plan, operation);
      const warnings = listSources(deps, operation)
        .filter(({ pause }) => pause === null)
        .map(({ stack }) => ({
          code: 'SYNC_PAUSED',
          message: `${stack} follows git, and this pauses its syncs; to resume them: ${sh`skep stack resume ${stack}`}`,
          target: stack,
        }));
      return { ...validation, warnings: [...(validation?.warnings ?? []), ...warnings] };
    },
    execute: async (run, plan) => {
      for (const { id } of listSources(deps, run.operation)) {
        await run.recorded;
        await pauseSource(
          deps.gitSources,
          id,
          run,
          [reason, run.operation.reason].filter(Boolean).join(': '),
        );
        await deps.gitSources.updateStatus(id, () => ({ isOverridden: true }));
      }
      return action.execute(run, plan);
    },
  }) as AnyAction;

/** Refuses a sync whose stack was paused while it waited for its turn, for example by the rollback before it. */
export const withPauseCheck = ({ gitSources }: Deps, deployAction: AnyAction): AnyAction =>
  ({
    ...deployAction,
    validate: async (plan, operation) => {
      const source = gitSources.get(operation.actor.id);
      if (source?.pause) throw createPausedFailure(source.stack);
      return (await deployAction.validate?.(plan, operation)) as ValidationWithEffect;
    },
  }) as AnyAction;
