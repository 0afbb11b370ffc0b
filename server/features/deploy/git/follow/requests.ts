// Requests the syncs of followStack and syncRepository, waits for them, and reports each as a target.
import { shortenCommitId } from '../../../../../shared/git-wording.ts';
import type { Run, UpdateStep } from '../../../../operations/action.ts';
import type { Operation } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import { markOverridden, mergeGuards, overridesProtection } from '../../../../operations/validation.ts';
import { waitFor } from '../../../../operations/wait.ts';
import {
  Failure,
  type FailureCode,
  type FailureInfo,
  ignoreFailure,
  toFailureInfo,
} from '../../../../platform/failure.ts';
import { pickFindingDetails } from '../../../../platform/finding.ts';
import { createPausedFailure } from './pause.ts';
import type { RightsDeps } from './rights.ts';
import { dropRequest, type GitSource, type SyncIssue, type SyncRequest } from './source.ts';
import { listDifferenceWarnings } from './state-warnings.ts';
import type { GitSources } from './store.ts';

type Deps = Pick<RightsDeps, 'repositories'> & { gitSources: GitSources; operations: () => Operations };

/** How long an interrupted sync may take to begin again. Agents have reconnected by then. */
const maxRetryWaitMs = 120_000;

export const createHeadMovedFailure = (expectedId: string, headId: string): Failure =>
  new Failure(
    'OUTDATED_VERSION',
    `the branch is at ${shortenCommitId(headId)} now, not at ${shortenCommitId(expectedId)}`,
    'review the new commit, then run the command again',
  );

/** @throws Failure OUTDATED_VERSION */
export const assertHead = (expectedId: string | null, headId: string): void => {
  if (expectedId !== null && !headId.startsWith(expectedId.toLowerCase()))
    throw createHeadMovedFailure(expectedId, headId);
};

/** @param pausedFailure ends the request if the source is paused. */
export const withRequest = (
  source: GitSource,
  request: Omit<SyncRequest, 'isPending'>,
  pausedFailure?: Failure,
): GitSource => {
  const failure = source.pause && toFailureInfo(pausedFailure ?? createPausedFailure(source.stack));
  return {
    ...source,
    status: { ...source.status, request: { ...request, isPending: !failure, ...(failure && { failure }) } },
  };
};

const isInterrupted = (issue: SyncIssue | null): boolean =>
  issue?.kind === 'RETRYING' && ['INTERRUPTED', 'OUTCOME_UNKNOWN'].includes(issue.failure.code);

const isSettled = (
  { pause, status: { request, attempt, inputIssue } }: GitSource,
  nowMs: number,
): boolean => {
  if (request?.failure) return true;
  if (request?.isPending || !attempt || attempt.isOpen) return false;
  const continues =
    (attempt.isSuperseded && attempt.inputHash === '') ||
    (isInterrupted(attempt.issue) && nowMs < Date.parse(attempt.retryAt ?? '') + maxRetryWaitMs);
  return !continues || pause !== null || inputIssue !== null;
};

const findFailure = ({ stack, status: { request, attempt } }: GitSource): FailureInfo | null =>
  request?.failure ??
  (attempt?.inputHash === ''
    ? toFailureInfo(new Failure('CANCELLED', `the sync of ${stack} gave way to a newer commit`))
    : (attempt?.issue?.failure ?? null));

const findDeployment = async (deps: Deps, { status }: GitSource): Promise<Operation | null> => {
  const operationId = status.request?.failure ? null : status.attempt?.operationId;
  return operationId ? deps.operations().find(operationId) : null;
};

/** The issue of a sync that waits has the code FORBIDDEN, from which a script could not tell that data is at risk. */
const toTargetCode = ({ code }: FailureInfo, deployment: Operation | null): FailureCode =>
  code === 'FORBIDDEN' && deployment?.failure?.code === 'LOCAL_DATA' ? 'LOCAL_DATA' : code;

const cancelSync = async (deps: Deps, { id, status }: GitSource): Promise<void> => {
  const failure = toFailureInfo(new Failure('CANCELLED', 'the sync was cancelled'));
  if (status.request?.isPending) await deps.gitSources.updateStatus(id, (now) => dropRequest(now, failure));
  else if (status.attempt?.isOpen && status.attempt.operationId)
    await deps.operations().cancel(status.attempt.operationId).catch(ignoreFailure);
};

const waitForSync = async (deps: Deps, run: Run, stack: string, updateStep: UpdateStep): Promise<void> => {
  const poll = async (): Promise<GitSource | null> => {
    const source = deps.gitSources.find(run.operation.clusterId ?? '', stack);
    if (!source) throw new Failure('NOT_FOUND', `${stack} no longer follows a repository`);
    const { request, attempt } = source.status;
    const childOperationId = request?.isPending || request?.failure ? null : attempt?.operationId;
    if (childOperationId) updateStep(`operation ${childOperationId}`, { childOperationId });
    if (isSettled(source, run.clock.now().getTime())) return source;
    if (run.cancel.aborted) await cancelSync(deps, source);
    return null;
  };
  const source = await waitFor(run, poll, { timeoutMs: Infinity });
  const failure = source && findFailure(source);
  const deployment = source && (await findDeployment(deps, source));
  // The actor of the deployment is the git source, so only this operation says who overrode its check.
  if (deployment && deployment.startedAt >= run.operation.startedAt && overridesProtection(run.operation))
    markOverridden(run.operation, deployment.overriddenChecks ?? []);
  if (failure) {
    const guards = deployment?.guards.filter(({ guard }) => guard === failure.code) ?? [];
    run.operation.guards = mergeGuards([...run.operation.guards, ...guards]);
    throw new Failure(toTargetCode(failure, deployment), failure.message, failure.hint, {
      ...pickFindingDetails(failure),
      ...(failure.task && { task: failure.task }),
    });
  }
  for (const warning of source ? listDifferenceWarnings(deps, source) : []) run.warn(warning);
};

/** A target succeeds once the files of its stack run. */
export const waitForSyncs = async (deps: Deps, run: Run): Promise<void> => {
  await run.forEachTarget(
    ({ name }) => run.step('deployStack', name, (updateStep) => waitForSync(deps, run, name, updateStep)),
    { parallel: true },
  );
  run.observed(run.clock.now());
};
