// Implements --rollback-on-failure: restores the stack's previous state after a service failed to start.
import type { Run } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import type { StacksDeps } from './checks.ts';
import type { StackChangeLog } from './last-deployment.ts';
import { type AppliedChange, type RollbackOptions, revertChange } from './restore.ts';
import type { DeployedService } from './stack-state.ts';

const changedByOthers = new Failure(
  'CHANGED_SINCE',
  'others changed it during the deployment, and Docker keeps only the version before that change',
);

/**
 * Restores services first, because the other objects are in use until their tasks have ended. Anything that
 * cannot be restored becomes a warning.
 * @param removed the services before their removal; available only in the process that removed them.
 */
export const rollBackDeployment = async (
  deps: StacksDeps,
  run: Run,
  plan: RollbackOptions & StackChangeLog,
  removed: readonly DeployedService[] = [],
): Promise<void> => {
  const { targets } = run.operation;
  const failed = targets.find(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
  const restore = async (done: AppliedChange): Promise<void> => {
    const { kind, id, name } = done;
    const target = targets.find((item) => item.kind === kind && item.name === name);
    try {
      if (done.isChanged) throw changedByOthers;
      // Use a copy, because waiting updates the target's state and the real target already has its outcome.
      const targetCopy = { kind, id, name, state: 'RUNNING' as const, failure: null };
      await revertChange(deps, run, plan, done, targetCopy, { removed });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      run.warn({ code: 'NOT_RESTORED', message: `${name}: ${error.message}`, target: id });
      return;
    }
    if (target?.failure && target.state === 'FAILED')
      target.failure.hint = `${name} is as it was before; correct it and deploy the stack again`;
    if (target?.state !== 'SUCCEEDED') return;
    target.state = 'SKIPPED';
    const message = `is as it was before, because ${failed?.name} failed`;
    target.failure = { code: 'ROLLED_BACK', message, hint: null, retryable: false };
  };
  const isService = ({ kind }: AppliedChange): boolean => kind === 'SERVICE';
  const done = [...plan.done];
  await Promise.all(done.filter(isService).map(restore));
  for (const item of done.filter((change) => !isService(change)).reverse()) await restore(item);
  plan.restored = true;
};
