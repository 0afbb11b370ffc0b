// Executes one step of a fleet document: plans again, then starts a child operation unless the step is no
// longer needed.

import { describeAction } from '../../../../shared/activity/verbs.ts';
import type { Authorize, Run } from '../../../operations/action.ts';
import { getRequester, toChildFailure, wasCancelledWithParent } from '../../../operations/child.ts';
import type { Target } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { NodeUpdater } from '../../../swarm/nodes/change.ts';
import type { Declarations } from './declarations.ts';
import { describeDifferences } from './describe-differences.ts';
import type { Difference, FleetPlan, FleetPlanner, FleetStep, PlanOptions } from './fleet-plan.ts';
import { warnAboutSkippedHosts } from './skipped-hosts.ts';
import type { StackFiles } from './stack-files.ts';

export type ApplyFleetDeps = Pick<ClusterDeps, 'clusters' | 'hosts' | 'clock'> & {
  /** A getter, because the operations are created from their actions, including this one. */
  operations: () => Operations;
  authorize: Authorize;
  planFleet: FleetPlanner;
  declarations: Declarations;
  change: NodeUpdater;
};

export type ApplyPlan = {
  document: string;
  /** Null if the cluster does not exist yet. */
  clusterId: string | null;
  /** The keys of the steps, in the order of the targets. */
  keys: string[];
  /** The keys of the steps that share a child operation. Plans up to 0.5.0 have none. */
  labelGroups?: string[][];
};

export type StepDeps = Pick<ApplyFleetDeps, 'planFleet' | 'hosts' | 'clock'> & {
  /** Undefined after a restart, because stack files are not stored. */
  stackFiles: StackFiles | undefined;
};

/** How long a manager may be unresponsive, for example during a leader election after a role change. */
const readTimeoutMs = 30_000;
/** How long to wait for the cluster to reflect the changes that its managers and engines have accepted. */
const observeTimeoutMs = 20_000;
const pollIntervalMs = 500;

/**
 * Plans against the current state.
 * @throws Failure if the state cannot be read and retrying does not help.
 */
const planFromCurrentState = async (
  { planFleet, stackFiles }: StepDeps,
  run: Run,
  applyPlan: ApplyPlan,
  options: PlanOptions = {},
): Promise<FleetPlan> => {
  const parsed = await planFleet.parse(applyPlan.document);
  let lastError: unknown = null;
  const plan = await waitFor(
    run,
    () =>
      planFleet.plan(parsed, getRequester(run.operation), stackFiles, options).catch((error: unknown) => {
        if (!(error instanceof Failure) || !toFailureInfo(error).retryable) throw error;
        lastError = error;
        return null;
      }),
    { timeoutMs: readTimeoutMs, intervalMs: pollIntervalMs },
  );
  if (!plan) throw lastError;
  run.operation.clusterId ??= plan.clusterId;
  return plan;
};

/** Shares one plan between independent steps: the first step that needs it computes it. */
export const createSharedPlanner = (
  deps: StepDeps,
  run: Run,
  plan: ApplyPlan,
): (() => Promise<FleetPlan>) => {
  let cached: Promise<FleetPlan> | null = null;
  return () => {
    cached ??= planFromCurrentState(deps, run, plan);
    return cached;
  };
};

const planStep = async (
  deps: StepDeps,
  getPlan: () => Promise<FleetPlan>,
  key: string,
): Promise<FleetStep | null> => {
  if (key.startsWith('stack:') && deps.stackFiles === undefined)
    throw new Failure(
      'INTERRUPTED',
      'the server restarted before it deployed this stack, and does not store stack files',
      'apply the document again; finished steps are not repeated',
    );
  const step = (await getPlan()).steps.find((candidate) => candidate.key === key);
  if (!step) return null;
  if (!step.ready)
    throw new Failure(
      'NOT_OBSERVED',
      `${step.mutation} ${step.name} needs the result of earlier steps, which is not there`,
      remedies.planFleet,
      {
        title: `cannot ${describeAction(step.mutation, [step], 'base')}: the result of earlier steps is not there`,
      },
    );
  return step;
};

export const markCancelled = (target: Target, failure: Failure): void => {
  target.state = 'SKIPPED';
  target.failure = { ...toFailureInfo(failure), code: 'CANCELLED' };
};

export const executeStep = async (
  deps: StepDeps,
  run: Run,
  getPlan: () => Promise<FleetPlan>,
  key: string,
  target: Target,
): Promise<void> => {
  const options = { target: target.id, tolerates: wasCancelledWithParent };
  const child = await run.child(key, () => planStep(deps, getPlan, key), options);
  if (!child) return run.skip(key, target.id, 'nothing to do');
  const failure = toChildFailure(child);
  if (failure) markCancelled(target, failure);
};

/**
 * Polls until a plan shows only skipped differences; successful steps alone do not prove that.
 * @returns the cluster's id.
 * @throws Failure NOT_OBSERVED
 */
export const waitForConvergence = (deps: StepDeps, run: Run, plan: ApplyPlan): Promise<string> =>
  run.step('observe', null, async () => {
    let remaining: readonly Difference[] = [];
    const clusterId = await waitFor(
      run,
      async () => {
        const startedAt = deps.clock.now();
        // The steps have waited for their tasks, which a later drain may have stopped again.
        const lastPlan = await planFromCurrentState(deps, run, plan, { specsOnly: true });
        remaining = lastPlan.differences.filter(({ isSkipped }) => !isSkipped);
        if (remaining.length > 0 || lastPlan.clusterId === null) return null;
        // A machine may have stopped answering since the validation.
        for (const warning of warnAboutSkippedHosts(lastPlan, deps.hosts.list())) run.warn(warning);
        run.observed(startedAt);
        return lastPlan.clusterId;
      },
      { timeoutMs: observeTimeoutMs, intervalMs: pollIntervalMs },
    );
    if (clusterId !== null) return clusterId;
    throw new Failure(
      'NOT_OBSERVED',
      `the cluster still differs: ${describeDifferences(remaining)}`,
      remedies.planFleet,
    );
  });
