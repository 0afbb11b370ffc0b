// Checks whether a commit that cannot run still has to wait. It uses dry runs, which leave no records.
import { catchFailure, Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { type AttemptDeps, requestDeployment } from './attempt.ts';
import type { HeadInputs } from './head-inputs.ts';
import { isObstacle } from './outcome.ts';
import type { GitSource } from './source.ts';
import { hasNewInputs } from './sync-state.ts';

const intervalMs = 30_000;
/**
 * A pipeline often pushes an image soon after its commit, but registries limit their requests. The interval therefore
 * grows for an obstacle that only a registry shows.
 */
const registryBackoff = { factor: 1.5, maxMs: 600_000 };

export const waitsForObstacle = ({ pause, status }: GitSource): boolean =>
  status.attempt?.issue?.kind === 'CANNOT_RUN' && !status.attempt.isOpen && !pause && !hasNewInputs(status);

export const createObstacleChecks = (deps: AttemptDeps) => {
  const { clock, gitSources } = deps;
  /** By source id. An entry counts only for the attempt that it was made for. */
  const nextChecks = new Map<
    string,
    { attemptKey: string | undefined; atMs: number; registryIntervalMs: number }
  >();

  /** A check that fails for a passing fault shows nothing, so the commit keeps waiting. */
  const isBlocked = async (source: GitSource, inputs: HeadInputs): Promise<boolean> => {
    const trial = await requestDeployment(deps, source, inputs, null).catch(catchFailure);
    const failure = trial instanceof Failure ? toFailureInfo(trial) : trial.failure;
    return failure !== null && (failure.retryable || isObstacle(failure));
  };

  /** The attempt itself was the first check. */
  const getNextCheck = ({ id, status: { attempt } }: GitSource) => {
    const known = nextChecks.get(id);
    if (known && known.attemptKey === attempt?.idempotencyKey) return known;
    for (const other of nextChecks.keys()) if (!gitSources.get(other)) nextChecks.delete(other);
    const next = {
      attemptKey: attempt?.idempotencyKey,
      atMs: clock.monotonicMs() + intervalMs,
      registryIntervalMs: intervalMs,
    };
    nextChecks.set(id, next);
    return next;
  };

  return {
    /** Makes all checks due. */
    expire: (): void => {
      for (const next of nextChecks.values()) next.atMs = 0;
    },
    isDue: (source: GitSource): boolean => clock.monotonicMs() >= getNextCheck(source).atMs,
    /** @returns whether the obstacle is gone. */
    check: async (source: GitSource, inputs: HeadInputs): Promise<boolean> => {
      const next = getNextCheck(source);
      next.atMs = clock.monotonicMs() + intervalMs;
      const input = { ...inputs.input, resolveImage: 'NEVER', requireDigest: false } as const;
      if (await isBlocked(source, { ...inputs, input })) return false;
      // The next attempt inherits `pull`, so the check must ask about the same images.
      const pulling = { ...inputs, input: { ...inputs.input, resolveImage: 'ALWAYS' } } as const;
      if (!(await isBlocked(source, source.status.attempt?.pull ? pulling : inputs))) return true;
      if (next.atMs > 0) next.atMs = clock.monotonicMs() + next.registryIntervalMs;
      next.registryIntervalMs = Math.min(
        next.registryIntervalMs * registryBackoff.factor,
        registryBackoff.maxMs,
      );
      return false;
    },
  };
};
