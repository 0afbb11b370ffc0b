// By default, a sync that a user requests waits neither for a node nor when data is at risk, so that user must see
// the risks.

import { requiresConfirmation } from '../../../../../shared/confirmation.ts';
import { formatNames } from '../../../../../shared/format-names.ts';
import { flattenLines } from '../../../../../shared/printable.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Run, ValidationResult } from '../../../../operations/action.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { noImpact } from '../../../../operations/task-effect.ts';
import type { WarningCode } from '../../../../operations/warning-codes.ts';
import { Failure } from '../../../../platform/failure.ts';
import { stackSubject, withMessage } from '../../../../platform/finding.ts';
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { isServiceStep } from '../../stacks/plan/step.ts';
import { planRepository, type SourcePlan } from '../plan/plan-repository.ts';
import type { PreviewDeps } from '../plan/preview-stack.ts';
import type { FollowDeps } from './deps.ts';
import { waitsForObstacle } from './obstacle-checks.ts';
import type { GitSource } from './source.ts';
import { describeWait } from './sync-waits.ts';

const toWarning = (code: WarningCode, stack: string, title: string, ...nextSteps: NextStep[]): Warning =>
  withMessage({
    code,
    target: stack,
    title,
    subjects: [stackSubject(stack)],
    nextSteps,
  });

const isRisk = (warning: Warning): boolean => requiresConfirmation(warning) || warning.dataRisk !== undefined;

/** A service that would stop has a warning of its own. */
const warnOfUnplaced = ({ stack, servicesWithoutNode }: SourcePlan, risks: readonly Warning[]): Warning[] => {
  const stopping = risks.flatMap(({ code, subjects = [] }) => (code === 'SERVICE_STOPS' ? subjects : []));
  const names = servicesWithoutNode.filter((service) => !stopping.some(({ name }) => name === service));
  if (names.length === 0) return [];
  return [toWarning('NO_NODE_FITS', stack, `no node fits some or all tasks of ${formatNames(names, 3)}`)];
};

/** A user may have removed the stack or its services on purpose. */
const warnOfRecreated = ({ stack, steps }: SourcePlan, { status }: GitSource): Warning[] => {
  const services = steps.filter(isServiceStep);
  const created = services.filter(({ does }) => does === 'CREATE').map(({ name }) => name);
  if (status.synced === null || created.length === 0) return [];
  if (created.length === services.length) {
    const step = nextStep('To keep it removed, unfollow it', skep.unfollowStack(stack));
    return [
      toWarning('SERVICES_RECREATED', stack, `${stack} was removed, and the sync deploys it again`, step),
    ];
  }
  const synced = status.attempt?.issue === null ? (status.attempt.services ?? []) : [];
  const names = created.filter((name) => synced.includes(name));
  if (names.length === 0) return [];
  const title = `the sync deploys removed services of ${stack} again: ${formatNames(names, 3)}`;
  return [
    toWarning('SERVICES_RECREATED', stack, title, nextStep('To keep them removed, remove them from git')),
  ];
};

/**
 * A stack that waits is not changed, so its risks need no confirmation.
 * @param isHeadKnown whether the source's status is about the planned commit.
 */
const listRisks = (
  plan: SourcePlan,
  source: GitSource,
  { waitOnDataRisk, isHeadKnown }: { waitOnDataRisk: boolean; isHeadKnown: boolean },
): Warning[] => {
  const { stack, clusterWarnings, problems, hint, servicesWithoutNode } = plan;
  const wait = waitOnDataRisk ? describeWait(plan) : null;
  if (wait !== null) return [toWarning('SYNC_WAITS', stack, `${stack} will wait: ${wait}`)];
  const risks = clusterWarnings.filter(isRisk);
  if (problems.length > 0) {
    const title = `${stack} cannot be deployed: ${flattenLines(problems[0] ?? '')}${problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''}`;
    return [
      toWarning('SYNC_BLOCKED', stack, title, ...(hint ? [nextStep(flattenLines(hint))] : [])),
      ...risks,
    ];
  }
  // A plan asks no registry, so only the last attempt knows of a missing image.
  const isWaiting = isHeadKnown && servicesWithoutNode.length === 0 && waitsForObstacle(source);
  const obstacle = isWaiting ? source.status.attempt?.issue?.failure : undefined;
  return [
    ...risks,
    ...warnOfUnplaced(plan, risks),
    ...(obstacle
      ? [toWarning('SYNC_BLOCKED', stack, `${stack} could not run at the last check: ${obstacle.message}`)]
      : []),
    ...warnOfRecreated(plan, source),
  ];
};

/** Returns the warnings and the stops that `skep` and the console show before they send the sync. */
export const predictSyncRisks = async (
  deps: FollowDeps & PreviewDeps,
  caller: Actor,
  {
    repositoryId,
    ids,
    waitOnDataRisk,
  }: { repositoryId: string; ids: readonly string[]; waitOnDataRisk: boolean },
): Promise<Pick<ValidationResult, 'impact' | 'warnings'>> => {
  const repository = deps.repositories.get(repositoryId);
  const sources = ids.flatMap((id) => deps.gitSources.get(id) ?? []);
  if (!repository || sources.length === 0) return {};
  try {
    const { commit, stacks } = await planRepository(deps, caller, { repository, ref: null, sources });
    const isHeadKnown = commit.id === repository.head?.id;
    const warnings = stacks.flatMap((plan) => {
      const source = sources.find(({ stack }) => stack === plan.stack);
      return source ? listRisks(plan, source, { waitOnDataRisk, isHeadKnown }) : [];
    });
    const stoppedServices = stacks
      .filter((plan) => !waitOnDataRisk || describeWait(plan) === null)
      .flatMap((plan) => plan.stoppedServices);
    return { warnings, ...(stoppedServices.length > 0 && { impact: { ...noImpact, stoppedServices } }) };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const message = `Skep could not check whether this puts data at risk: ${error.message}`;
    return { warnings: [{ code: 'PREVIEW_INCOMPLETE', message, target: null }] };
  }
};

/** Repeats the risks of the finished deployments, because a script makes no dry run. */
export const reportSyncRisks = async (
  deps: FollowDeps,
  run: Run,
  isReported: (warning: Warning) => boolean = isRisk,
): Promise<void> => {
  for (const { childOperationId } of run.operation.steps) {
    const deployment = childOperationId ? await deps.operations().find(childOperationId) : null;
    for (const warning of deployment?.warnings.filter(isReported) ?? []) run.warn(warning);
  }
};
