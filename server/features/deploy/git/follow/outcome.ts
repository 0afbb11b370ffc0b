// Turns the outcome of a sync's operation into the status of its source.
import { computeRetryDelayMs } from '../../../../../shared/retry-delay.ts';
import type { Operation } from '../../../../operations/operation.ts';
import { Failure, type FailureCode, type FailureInfo, toFailureInfo } from '../../../../platform/failure.ts';
import type { DeployPlan } from '../../stacks/deployment.ts';
import { getStackReport } from '../../stacks/report.ts';
import { isFailedTarget } from '../../stacks/rollout/execute-steps.ts';
import type { SyncAttempt, SyncIssue, SyncStatus } from './source.ts';

/** A deployment compares before it writes, so repeating one whose result is unknown changes nothing twice. */
const transientCodes: ReadonlySet<FailureCode> = new Set([
  'INTERRUPTED',
  'OUTCOME_UNKNOWN',
  'RESTORED',
  'EXPIRED',
  'SWARM_LOCKED',
  'SYNC_PAUSED',
]);
/** For a registry that does not resolve a required digest. This many retries take about 20 minutes. */
const maxRegistryRetries = 9;
const retryDelays = { firstMs: 2_000, maxMs: 300_000 };

export type AttemptIssue = Omit<SyncIssue, 'commit' | 'since'> & Pick<SyncAttempt, 'hasBegun'>;

const isTransient = (failure: FailureInfo, retries: number): boolean =>
  failure.code === 'IMAGE_NOT_RESOLVED'
    ? retries < maxRegistryRetries
    : failure.retryable || transientCodes.has(failure.code);

/** Whether the refusal can end without a new commit. obstacle-checks.ts finds out when. */
export const isObstacle = (failure: FailureInfo): boolean =>
  failure.code === 'CANNOT_RUN' || failure.code === 'IMAGE_NOT_RESOLVED';

export const toAttemptIssue = (failure: FailureInfo, { retries }: SyncAttempt): AttemptIssue => ({
  kind: isTransient(failure, retries) ? 'RETRYING' : isObstacle(failure) ? 'CANNOT_RUN' : 'FAILED',
  failure,
});

/** Returns null if it succeeded. A single lasting failure prevents a retry, which would run a failed job again. */
export const findOperationIssue = (operation: Operation, attempt: SyncAttempt): AttemptIssue | null => {
  if (operation.state === 'SUCCEEDED') return null;
  const causes = operation.targets
    .filter(isFailedTarget)
    .flatMap(({ failure }) => (failure && failure.code !== 'NOT_BEGUN' ? [failure] : []));
  const cancelled = toFailureInfo(new Failure('CANCELLED', `operation ${operation.id} was cancelled`));
  const failure =
    causes.find((cause) => !isTransient(cause, attempt.retries)) ??
    causes[0] ??
    operation.failure ??
    cancelled;
  const isRolledBack = (getStackReport(operation)?.restoredVersion ?? null) !== null;
  const services = isRolledBack
    ? []
    : ((operation.plan as DeployPlan | null)?.done ?? []).map(({ name }) => name);
  return {
    ...toAttemptIssue(failure, attempt),
    isRolledBack,
    services,
    hasBegun: operation.state !== 'REFUSED',
  };
};

export const closeAttempt = (
  { attempt, unsentFiles }: SyncStatus,
  found: AttemptIssue | null,
  now: Date,
): Partial<SyncStatus> => {
  if (!attempt) return {};
  const { commit, retries } = attempt;
  const at = now.toISOString();
  const closed = { ...attempt, isOpen: false };
  if (!found)
    return {
      attempt: { ...closed, issue: null },
      synced: { commit, at },
      unsentFiles: attempt.hasUnsentFiles ? [] : unsentFiles,
    };
  const { hasBegun = false, ...issue } = found;
  const delayMs = computeRetryDelayMs(retryDelays, retries);
  return {
    attempt: {
      ...closed,
      hasBegun,
      issue: { ...issue, commit, since: attempt.issue?.since ?? at },
      retryAt: found.kind === 'RETRYING' ? new Date(now.getTime() + delayMs).toISOString() : null,
    },
  };
};
