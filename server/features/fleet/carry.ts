// Carrying out one step of a fleet document: planned afresh, then a child operation, or nothing where it is so already.

import type { Authorize, Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import type { Operations } from '../../operations/operations.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure, toFailureInfo } from '../../platform/failure.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import type { ChangeNode } from '../../swarm/nodes/change.ts';
import { awaitChild, type Begun, beginChild, earlierChild, failureOfChild, requesterOf } from './child.ts';
import type { Declarations } from './declarations.ts';
import type { FleetPlan, PlanFleet } from './fleet-plan.ts';
import { describeAll } from './judge.ts';
import type { StackFiles } from './stack-files.ts';

export type ApplyFleetDeps = Pick<ClusterDeps, 'clusters' | 'clock'> & {
  /** Late, for the door is built with its actions. */
  operations: () => Operations;
  authorize: Authorize;
  planFleet: PlanFleet;
  declarations: Declarations;
  change: ChangeNode;
};

export type ApplyPlan = {
  document: string;
  /** Null: there is no such cluster yet. */
  clusterId: string | null;
  /** Of the steps, in the order of the targets. */
  keys: string[];
  /** By key: those that a child was asked for, or was about to be. */
  begun: Record<string, Begun>;
};

/** In memory alone, as long as the operation lives in this process. */
export const filesOf = new WeakMap<ApplyPlan, StackFiles>();

type Deps = Pick<ApplyFleetDeps, 'operations' | 'planFleet' | 'clock'>;

/** How long a manager may not answer: as after a change of roles, while another leader is elected. */
const readMs = 30_000;
/** How long the cluster has to show what its managers and engines have said yes to. */
const observeMs = 20_000;
const lookEveryMs = 500;

/** A plan of what is now. @throws Failure why it cannot be read, when that does not pass. */
export const planNow = async ({ planFleet }: Deps, run: Run, applied: ApplyPlan): Promise<FleetPlan> => {
  const parsed = await planFleet.parse(applied.document);
  let why: unknown = null;
  const plan = await waitFor(
    run,
    () =>
      planFleet.plan(parsed, requesterOf(run.operation), filesOf.get(applied)).catch((error: unknown) => {
        if (!(error instanceof Failure) || !toFailureInfo(error).retryable) throw error;
        why = error;
        return null;
      }),
    { timeoutMs: readMs, intervalMs: lookEveryMs },
  );
  if (!plan) throw why;
  run.operation.clusterId ??= plan.clusterId;
  return plan;
};

/** For steps that do not rest on each other: the first that needs a plan makes it for all. */
export const planOnce = (deps: Deps, run: Run, plan: ApplyPlan): (() => Promise<FleetPlan>) => {
  let made: Promise<FleetPlan> | null = null;
  return () => {
    made ??= planNow(deps, run, plan);
    return made;
  };
};

/** Kept before anything is asked for: after a restart its child is looked for. */
const begin = async (
  deps: Deps,
  run: Run,
  plan: ApplyPlan,
  planned: () => Promise<FleetPlan>,
  key: string,
): Promise<{ begun: Begun; id: string } | null> => {
  const operations = deps.operations();
  const earlier = plan.begun[key];
  const found = earlier ? await earlierChild(operations, run.operation, key, earlier) : null;
  if (earlier && found) return { begun: earlier, id: found.id };
  if (key.startsWith('stack:') && !filesOf.has(plan))
    throw new Failure(
      'INTERRUPTED',
      'the server restarted before it deployed this stack, and does not store stack files',
      'apply the document again; finished steps are not repeated',
    );
  const step = (await planned()).steps.find((one) => one.key === key);
  if (!step) return null;
  if (!step.ready)
    throw new Failure(
      'NOT_OBSERVED',
      `${step.mutation} ${step.name} needs the result of earlier steps, which is not there`,
      'check planFleet, then apply the document again',
    );
  const begun: Begun = { mutation: step.mutation, id: null };
  plan.begun[key] = begun;
  await run.persist();
  return { begun, id: (await beginChild(operations, run, step)).id };
};

export const carryStep = async (
  deps: Deps,
  run: Run,
  plan: ApplyPlan,
  planned: () => Promise<FleetPlan>,
  key: string,
  target: Target,
): Promise<void> => {
  const child = await begin(deps, run, plan, planned, key);
  if (!child) {
    run.skip(key, target.id, 'nothing to do');
    return;
  }
  child.begun.id = child.id;
  await run.step(key, target.id, async (tell) => {
    tell(`operation ${child.id}`, { childOperationId: child.id });
    const ended = await awaitChild(deps.operations(), run, child.id);
    const failure = failureOfChild(ended);
    if (!failure) return;
    if (run.cancel.aborted && ended.state === 'CANCELLED') {
      target.state = 'SKIPPED';
      target.failure = { ...toFailureInfo(failure), code: 'CANCELLED' };
      return;
    }
    throw failure;
  });
};

/**
 * Until a read shows no difference: that all steps succeeded is not enough to say so.
 * @returns the cluster's id. @throws Failure NOT_OBSERVED
 */
export const observeAll = (deps: Deps, run: Run, plan: ApplyPlan): Promise<string> =>
  run.step('observe', null, async () => {
    let last: FleetPlan | null = null;
    const clusterId = await waitFor(
      run,
      async () => {
        const began = deps.clock.now();
        last = await planNow(deps, run, plan);
        if (last.differences.length > 0 || last.clusterId === null) return null;
        run.observed(began);
        return last.clusterId;
      },
      { timeoutMs: observeMs, intervalMs: lookEveryMs },
    );
    if (clusterId !== null) return clusterId;
    const left = (last as FleetPlan | null)?.differences ?? [];
    throw new Failure(
      'NOT_OBSERVED',
      `the cluster still differs: ${describeAll(left)}`,
      'check planFleet, then apply the document again',
    );
  });
