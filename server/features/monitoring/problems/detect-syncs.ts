// Detects stacks whose sync failed or waits. What a bad commit does to its services is listed under that problem.

import { shortenCommitId } from '../../../../shared/git-wording.ts';
import { flattenLines } from '../../../../shared/printable.ts';
import { capitalize } from '../../../../shared/wording.ts';
import type { Operation } from '../../../operations/operation.ts';
import { type NextStep, nextStep, stepView, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { getStalledSinceMs } from '../../../swarm/services/rollout/stuck.ts';
import { createSyncStep } from '../../deploy/git/follow/blockers.ts';
import type { GitSource, SyncAttempt, SyncIssue } from '../../deploy/git/follow/source.ts';
import { getAttemptIssue, getDeploymentState, getIssue } from '../../deploy/git/follow/sync-state.ts';
import type { Repositories } from '../../deploy/git/repository/repository.ts';
import type { DeployPlan } from '../../deploy/stacks/deployment.ts';
import { isFailedTarget } from '../../deploy/stacks/rollout/execute-steps.ts';
import { type DetectedProblem, getProblemId } from './problem.ts';

type Deps = { repositories: Pick<Repositories, 'get'>; connectionGraceMs: number };
type Details = Pick<DetectedProblem, 'severity' | 'what' | 'since' | 'cause' | 'next' | 'graceMs'>;

/** Tasks may fail at first and then run. */
const stallGraceMs = 30_000;

const describeCommit = ({ commit }: Pick<SyncIssue, 'commit'>): string =>
  `commit ${shortenCommitId(commit.id)}`;

const suggestFix = (deps: Deps, source: GitSource, { kind, failure, command }: SyncIssue): NextStep => {
  if (command) {
    // An issue that 0.3.0 stored has no steps.
    const text = capitalize(failure.hint?.replace(`: ${command}`, '') ?? 'Follow it again');
    return { text, ...failure.nextSteps?.[0], command, mutation: null, view: stepView('STACK') };
  }
  if (failure.code === 'PROTECTED_DATA')
    return createSyncStep(deps, source, 'Pin the service or push a fix, then sync again');
  if (kind === 'CANNOT_RUN' && failure.nextSteps?.[0])
    return failure.subjects?.find((subject) => subject.nextStep)?.nextStep ?? failure.nextSteps[0];
  if (failure.hint && (source.status.inputIssue || kind === 'NEEDS_OBJECT' || kind === 'NEEDS_APPROVAL'))
    return nextStep(capitalize(flattenLines(failure.hint)));
  return createSyncStep(
    deps,
    source,
    kind === 'RETRYING' ? 'Wait for the next try, or sync now' : 'Push a fix, or try the same commit again',
  );
};

const describeIssue = (deps: Deps, source: GitSource, issue: SyncIssue): Details => {
  const { kind, failure, isRolledBack, commit } = issue;
  const outcome = isRolledBack ? 'failed and was rolled back' : 'failed';
  const origin = commit.subject === '' ? '' : `${JSON.stringify(commit.subject)} by ${commit.author}: `;
  return {
    severity: kind === 'FAILED' ? 'ERROR' : 'WARNING',
    what: `the sync of ${source.stack} to ${describeCommit(issue)} ${kind === 'FAILED' ? outcome : 'is waiting'}`,
    since: new Date(issue.since),
    cause: `${origin}${flattenLines(failure.message)}`,
    next: suggestFix(deps, source, issue),
    graceMs: kind === 'RETRYING' || kind === 'NEEDS_OBJECT' ? 4 * deps.connectionGraceMs : 0,
  };
};

/** Swarm pauses no update for a new service, so its problem appears while the deployment still waits. */
const findFailingNewService = (
  { plan }: Operation,
  others: readonly DetectedProblem[],
): DetectedProblem | undefined => {
  const created = new Set((plan as DeployPlan).done.flatMap(({ id, did }) => (did === 'CREATE' ? [id] : [])));
  const getDueMs = ({ since, graceMs }: DetectedProblem): number => (since?.getTime() ?? 0) + graceMs;
  const symptoms = others.filter(
    ({ kind, subject, causedBy, unavailableNodeIds }) =>
      (kind === 'TASKS_MISSING' || kind === 'CRASH_LOOP') &&
      created.has(subject.id) &&
      !causedBy &&
      !unavailableNodeIds?.length,
  );
  return symptoms.sort((a, b) => getDueMs(a) - getDueMs(b))[0];
};

/** Without this, the problem of a service would be sent first, and that of the sync after the deadline. */
const describeFailingSync = (
  { stack }: GitSource,
  attempt: SyncAttempt,
  operation: Operation,
  others: readonly DetectedProblem[],
): Details | null => {
  const stalledSinceMs = getStalledSinceMs(operation);
  const failure = operation.targets.find(isFailedTarget)?.failure;
  const hasFailed = failure && failure.code !== 'INTERRUPTED' && !failure.retryable;
  const symptom = hasFailed ? undefined : findFailingNewService(operation, others);
  if (!hasFailed && !symptom && stalledSinceMs === null) return null;
  const stalled = operation.steps.find(({ state, stalledSince }) => state === 'RUNNING' && stalledSince);
  return {
    severity: 'ERROR',
    what: `the sync of ${stack} to ${describeCommit(attempt)} is failing`,
    since: hasFailed ? null : new Date(stalledSinceMs ?? 0),
    cause: (hasFailed ? flattenLines(failure.message) : stalled?.detail) ?? 'its new tasks do not start',
    next: viewStep('Push a fix, or wait for the result', skep.waitForOperation(operation.id)),
    graceMs: hasFailed ? 0 : stallGraceMs,
    ...(symptom && { since: symptom.since, graceMs: symptom.graceMs, cause: symptom.what }),
  };
};

const findDetails = (
  deps: Deps,
  source: GitSource,
  operation: Operation | undefined,
  others: readonly DetectedProblem[],
): Details | null => {
  const { attempt, inputIssue } = source.status;
  const failing = attempt && operation && describeFailingSync(source, attempt, operation, others);
  // Nobody expects a manual stack to deploy the newest commit.
  const issue = source.isManual && inputIssue ? getAttemptIssue(source.status) : getIssue(source.status);
  return issue && !source.pause ? describeIssue(deps, source, issue) : (failing ?? null);
};

/** Returns the names of the services that an open sync wrote, or that a failed one left as it wrote them. */
const listSuspects = ({ status }: GitSource, operation: Operation | undefined): readonly string[] =>
  operation
    ? (operation.plan as DeployPlan).done.map(({ name }) => name)
    : (getAttemptIssue(status)?.services ?? []);

/** A failing sync can seem to progress for a moment, so its problem lasts until a sync has a result. */
export const isSyncUndecided = (source: GitSource | null): boolean =>
  source !== null && ['SYNCING', 'PENDING'].includes(getDeploymentState(source));

/** Adds the findings of the sources to the others, and links their symptoms. */
export const addSyncFindings = (
  deps: Deps,
  sources: readonly GitSource[],
  operations: readonly Operation[],
  others: readonly DetectedProblem[],
): DetectedProblem[] => {
  const causes = new Map<string, string>();
  const findings = sources.flatMap((source): DetectedProblem[] => {
    const { id, clusterId, stack, status } = source;
    const operation = operations.find((open) => open.id === status.attempt?.operationId);
    const details = findDetails(deps, source, operation, others);
    if (!details) return [];
    const subject = { kind: 'STACK', id, name: stack } as const;
    const finding: DetectedProblem = {
      ...details,
      kind: 'SYNC_FAILED',
      clusterId,
      stack,
      subject,
      ...(operation && { earliestOnset: operation.startedAt }),
    };
    for (const service of listSuspects(source, operation))
      causes.set(`${clusterId} ${service}`, getProblemId(finding));
    return [finding];
  });
  const withCause = (finding: DetectedProblem): DetectedProblem => {
    if (finding.subject.kind !== 'SERVICE') return finding;
    // A lost node explains a service better than its last commit does.
    const causedBy =
      finding.causedBy ??
      (finding.unavailableNodeIds?.length
        ? undefined
        : causes.get(`${finding.clusterId} ${finding.subject.name}`));
    return causedBy ? { ...finding, causedBy } : finding;
  };
  return [...others.map(withCause), ...findings];
};
