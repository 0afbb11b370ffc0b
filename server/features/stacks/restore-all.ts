// --rollback-on-failure: after a service did not start, the stack becomes what it was.
import type { Run } from '../../operations/action.ts';
import { Failure } from '../../platform/failure.ts';
import type { StacksDeps } from './checks.ts';
import type { Taken } from './last-deployment.ts';
import type { PresentService } from './present.ts';
import { type Done, type Restoring, restoreOne } from './restore.ts';

const changedByOthers = new Failure(
  'CHANGED_SINCE',
  'others changed it during the deployment, and Docker keeps only the version before that change',
);

/**
 * Services first: the rest is free when their tasks have ended. What cannot be restored is a warning.
 * @param removed services as they were, while the process lives that removed them.
 */
export const restoreAll = async (
  deps: StacksDeps,
  run: Run,
  plan: Restoring & Taken,
  removed: readonly PresentService[] = [],
): Promise<void> => {
  const { targets } = run.operation;
  const failed = targets.find(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
  const restore = async (done: Done): Promise<void> => {
    const { kind, id, name } = done;
    const target = targets.find((each) => each.kind === kind && each.name === name);
    try {
      if (done.isChanged) throw changedByOthers;
      // A copy: the waits for it say how it stands, and this one has its outcome.
      const one = { kind, id, name, state: 'RUNNING' as const, failure: null };
      await restoreOne(deps, run, plan, done, one, { removed });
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
  const isService = ({ kind }: Done): boolean => kind === 'SERVICE';
  const done = [...plan.done];
  await Promise.all(done.filter(isService).map(restore));
  for (const each of done.filter((one) => !isService(one)).reverse()) await restore(each);
  plan.restored = true;
};
