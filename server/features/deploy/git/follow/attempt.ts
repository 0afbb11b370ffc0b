// Runs one attempt of a sync as an ordinary deployStack. The attempt is stored first, and a restarted server finds
// its operation by the idempotency key.
import { shortenCommitId } from '../../../../../shared/git-wording.ts';
import { isFinal } from '../../../../../shared/operation-states.ts';
import type { Operation } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { ConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { failpoint } from '../../../../platform/failpoints.ts';
import {
  catchFailure,
  Failure,
  ignoreFailure,
  interrupted,
  toFailureInfo,
} from '../../../../platform/failure.ts';
import { uuidv7 } from '../../../../platform/ids.ts';
import { isStuck } from '../../../../swarm/services/rollout/stuck.ts';
import { listStackQueue } from '../../stacks/queue.ts';
import { withoutMessage } from '../inputs/commit-changes.ts';
import { findUnconfirmedRestore } from './after-restore.ts';
import { type BlockerDeps, findBlocker, findMissingPermission, hashApprovals } from './blockers.ts';
import type { HeadInputs, HeadInputsCache } from './head-inputs.ts';
import { type AttemptIssue, closeAttempt, findOperationIssue, toAttemptIssue } from './outcome.ts';
import { toSourceActor } from './rights.ts';
import type { GitSource, SyncAttempt } from './source.ts';
import type { GitSources } from './store.ts';
import type { SyncMonitor } from './sync-monitor.ts';
import { hasNewInputs, isSyncDue } from './sync-state.ts';

export type AttemptDeps = BlockerDeps & {
  gitSources: GitSources;
  headInputs: HeadInputsCache;
  monitor: Pick<SyncMonitor, 'compare' | 'observe'>;
  operations: () => Operations;
  limitPlanning: ConcurrencyLimit;
  stopping: AbortSignal;
};

const maxReasonLength = 1_000;
const [planningPollMs, rolloutPollMs] = [20, 1_000];

const formatReason = ({ id, author, subject }: SyncAttempt['commit']): string =>
  subject === '' ? `commit ${shortenCommitId(id)}` : `${shortenCommitId(id)} by ${author}: ${subject}`;

/** @param attempt null for a dry run. */
export const requestDeployment = async (
  deps: AttemptDeps,
  source: GitSource,
  { input, lastChange }: HeadInputs,
  attempt: SyncAttempt | null,
): Promise<Operation> => {
  const commit = attempt?.commit ?? lastChange;
  const requestId = attempt?.idempotencyKey ?? uuidv7();
  const requester = { actor: toSourceActor(deps, source), requestId, sourceAddress: null };
  const { operation } = await deps.operations().perform(requester, 'deployStack', {
    ...input,
    ...(attempt ? { idempotencyKey: attempt.idempotencyKey } : { dryRun: true }),
    ...(attempt?.pull && { resolveImage: 'ALWAYS' }),
    ...(attempt?.isRepeated && { rerunJobs: false }),
    ...(attempt?.isRequested && attempt.overridesProtection && { override: ['PROTECTED_DATA'] }),
    cluster: source.clusterId,
    stack: source.stack,
    commit,
    reason: formatReason(commit).slice(0, maxReasonLength),
    queue: true,
    waitSeconds: 0,
  });
  return operation;
};

const findOpen = (deps: AttemptDeps, id: string): Operation | undefined =>
  deps
    .operations()
    .listOpen()
    .find((operation) => operation.id === id);

/** An operation that waits behind another one of its stack does not hold up the other stacks. */
const waitForValidation = async (deps: AttemptDeps, source: GitSource, id: string): Promise<void> => {
  const isValidating = (): boolean => {
    const [first] = listStackQueue(deps, source.clusterId, source.stack);
    return first?.id === id && first.state === 'QUEUED';
  };
  while (isValidating() && !deps.stopping.aborted) await deps.clock.delay(planningPollMs, deps.stopping);
};

/**
 * A stalled rollout must not block its fix until the deadline. It is cancelled only for inputs that pass a dry
 * run, because a cancelled deployment is not rolled back.
 */
const createSupersedeCheck = (deps: AttemptDeps, sourceId: string, operationId: string) => {
  let checkedHash: string | undefined;
  return async (): Promise<void> => {
    const [source, inputs] = [deps.gitSources.get(sourceId), deps.headInputs.get(sourceId)];
    const operation = findOpen(deps, operationId);
    if (!source || !inputs || !operation || inputs.hash === checkedHash) return;
    if (!hasNewInputs(source.status) || !isSyncDue(source) || !isStuck(deps)(operation)) return;
    checkedHash = inputs.hash;
    const trial = await requestDeployment(deps, source, inputs, null).catch(ignoreFailure);
    if (trial?.state !== 'SUCCEEDED' || findMissingPermission(deps, source, inputs)) return;
    await deps.gitSources.updateStatus(sourceId, ({ attempt }) => ({
      attempt: attempt && { ...attempt, isSuperseded: true },
    }));
    await deps.operations().cancel(operationId).catch(ignoreFailure);
  };
};

/** @returns null if the server stops first. */
const waitForEnd = async (
  deps: AttemptDeps,
  sourceId: string,
  started: Operation,
): Promise<Operation | null> => {
  const operations = deps.operations();
  const ended = new AbortController();
  void operations.waitForRequest(started.requestId).then(() => ended.abort());
  const signal = AbortSignal.any([ended.signal, deps.stopping]);
  const supersedeIfStuck = createSupersedeCheck(deps, sourceId, started.id);
  while (!signal.aborted) {
    await supersedeIfStuck();
    await deps.clock.delay(rolloutPollMs, signal);
  }
  if (deps.stopping.aborted) return null;
  const operation = await operations.find(started.id);
  if (operation && isFinal(operation.state)) return operation;
  throw new Error(`operation ${started.id} stopped without an outcome`);
};

const close = async (deps: AttemptDeps, { id }: GitSource, issue: AttemptIssue | null): Promise<void> => {
  await failpoint('sync.beforeResult');
  const source = deps.gitSources.get(id);
  if (source && !issue) await deps.monitor.compare(source);
  await deps.gitSources.update(id, (current) => {
    const status = { ...current.status, ...closeAttempt(current.status, issue, deps.clock.now()) };
    return deps.monitor.observe({ ...current, status });
  });
};

/** @param inputs is missing after a restart. */
const finishAttempt = async (
  deps: AttemptDeps,
  source: GitSource,
  started: Operation,
  inputs: HeadInputs | null,
): Promise<void> => {
  const operation = await waitForEnd(deps, source.id, started);
  const attempt = deps.gitSources.get(source.id)?.status.attempt;
  if (!operation || !attempt) return;
  if (attempt.isSuperseded && operation.state !== 'SUCCEEDED')
    return deps.gitSources.updateStatus(source.id, () => ({
      // The same inputs must deploy again if the branch returns to them.
      attempt: { ...attempt, isOpen: false, inputHash: '' },
    }));
  const issue = findOperationIssue(operation, attempt);
  if (issue?.kind !== 'FAILED' || operation.state !== 'REFUSED') return close(deps, source, issue);
  // A refusal has changed nothing, so a new attempt can find out what it waits for.
  const blocker = inputs
    ? await findBlocker(deps, source, inputs, issue.failure).catch(catchFailure)
    : interrupted('the server restarted during this sync');
  return close(
    deps,
    source,
    blocker instanceof Failure ? toAttemptIssue(toFailureInfo(blocker), attempt) : (blocker ?? issue),
  );
};

const saveOperationId = (deps: AttemptDeps, source: GitSource, { id }: Operation): Promise<void> =>
  deps.gitSources.updateStatus(source.id, ({ attempt }) => ({
    attempt: attempt && { ...attempt, operationId: id },
  }));

/** Continues the open attempt of an earlier process. */
export const resumeAttempt = async (
  deps: AttemptDeps,
  source: GitSource,
  attempt: SyncAttempt,
): Promise<void> => {
  const operation = await deps.operations().findByKey(source.id, 'deployStack', attempt.idempotencyKey);
  if (operation) {
    await saveOperationId(deps, source, operation);
    return finishAttempt(deps, source, operation, null);
  }
  const failure = toFailureInfo(interrupted('the server restarted before this sync began'));
  return close(deps, source, toAttemptIssue(failure, attempt));
};

/** A pipeline waits for the commit that it has synced, even if that commit belongs to another stack. */
const toRequestedCommit = ({ commit, lastChange }: HeadInputs): SyncAttempt['commit'] =>
  lastChange.id === commit.id ? lastChange : withoutMessage(commit);

const openAttempt = async (
  deps: AttemptDeps,
  source: GitSource,
  inputs: HeadInputs,
): Promise<SyncAttempt> => {
  const { attempt: previous, request } = source.status;
  const isRetry = !request?.isPending && previous?.inputHash === inputs.hash;
  const attempt: SyncAttempt = {
    idempotencyKey: uuidv7(),
    operationId: null,
    inputHash: inputs.hash,
    commit: request?.isPending ? toRequestedCommit(inputs) : isRetry ? previous.commit : inputs.lastChange,
    services: inputs.services,
    pull: request?.isPending ? request.pull : isRetry && previous.pull,
    // A user's consent outlasts a transient failure, but not a wait, during which new risks can arise.
    isRequested: request?.isPending
      ? !request.waitOnDataRisk
      : isRetry && previous.isRequested && previous.retryAt !== null,
    overridesProtection: request?.isPending
      ? request.overridesProtection && request.commitId === inputs.commit.id
      : isRetry && previous.overridesProtection,
    isRepeated: isRetry && (previous.isRepeated || previous.hasBegun === true),
    retries: isRetry && previous.retryAt !== null ? previous.retries + 1 : 0,
    approvalsHash: hashApprovals(deps, source),
    hasUnsentFiles: true,
    isOpen: true,
    issue: previous?.issue ?? null,
    retryAt: null,
  };
  await failpoint('sync.beforeAttempt');
  await deps.gitSources.updateStatus(source.id, (status) => ({
    attempt: { ...attempt, hasUnsentFiles: status.unsentFiles === source.status.unsentFiles },
    isOverridden: false,
    differences: [],
    ...(request?.isPending && { isRestored: false }),
    request:
      status.request && status.request.operationId === request?.operationId
        ? { ...status.request, isPending: false }
        : status.request,
  }));
  await failpoint('sync.attemptWritten');
  return attempt;
};

/** Deploys the newest inputs of a source, and resolves when that has ended. */
export const runAttempt = async (
  deps: AttemptDeps,
  sourceId: string,
  selectInputs: (source: GitSource) => HeadInputs | null,
): Promise<void> => {
  const started = await deps.limitPlanning(async () => {
    // The source and its branch may have changed while it waited for its turn.
    const source = deps.stopping.aborted ? null : deps.gitSources.get(sourceId);
    const inputs = source && selectInputs(source);
    if (!source || !inputs) return null;
    const attempt = await openAttempt(deps, source, inputs);
    const blocker = findUnconfirmedRestore(deps, source) ?? findMissingPermission(deps, source, inputs);
    if (blocker) return close(deps, source, blocker);
    const operation = await requestDeployment(deps, source, inputs, attempt).catch(catchFailure);
    if (operation instanceof Failure)
      return close(deps, source, toAttemptIssue(toFailureInfo(operation), attempt));
    await failpoint('sync.requested');
    await saveOperationId(deps, source, operation);
    await waitForValidation(deps, source, operation.id);
    return { source, operation, inputs };
  });
  if (started) await finishAttempt(deps, started.source, started.operation, started.inputs);
};
