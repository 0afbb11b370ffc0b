// Runs a step of an operation as a child operation. The child is started once, and is found again after a restart.

import { hash } from 'node:crypto';
import { isFinal } from '../../shared/operation-states.ts';
import { sh } from '../../shared/shell-quote.ts';
import type { Requester } from '../audit/actor.ts';
import { Failure, ignoreFailure } from '../platform/failure.ts';
import { type NextStep, repeatStep } from '../platform/next-step.ts';
import type { ChildOptions, ChildRequest, Run, UpdateStep } from './action.ts';
import type { ActionName } from './mutation.ts';
import type { Cancellation, Operation } from './operation.ts';
import { waitFor } from './wait.ts';

export type ChildDeps = {
  /** Resolves when the operation is recorded, or when a dry run has ended. */
  submit(requester: Requester, name: ActionName, input: Record<string, unknown>): Promise<Operation>;
  find(id: string): Promise<Operation | null>;
  findChild(parent: Operation, key: string): Promise<Operation | null>;
  cancel(id: string, cancellation?: Cancellation): Promise<unknown>;
};

const pollIntervalMs = 100;
/** The longest wait that a mutation allows, and therefore how long a child can queue behind another operation. */
const queueSeconds = 120;
const maxKeyLength = 200;
const maxReasonLength = 1_000;

/** Released programs read the parent from this prefix of a child's reason (shared/step-reason.ts). */
const reasonPrefixes: Partial<Record<ActionName, string>> = {
  undoOperation: 'undo',
  rebuildCluster: 'rebuild',
  replaceHost: 'replacement',
  decommissionNodes: 'decommission',
  revokeAccess: 'revocation',
};

export const getRequester = ({ actor, requestId, sourceAddress }: Operation): Requester => ({
  actor,
  requestId,
  sourceAddress,
});

export const toChildKey = ({ id }: Operation, key: string): string => {
  const fullKey = `${id}:${key}`;
  return fullKey.length <= maxKeyLength ? fullKey : `${id}:${hash('sha256', key)}`;
};

/** The child gets those of the parent's overrides that it needs. */
const startChild = async (
  deps: ChildDeps,
  run: Run,
  key: string,
  request: ChildRequest,
): Promise<Operation> => {
  const { mutation, input, overrides = [] } = request;
  const parent = run.operation;
  const requester = { ...getRequester(parent), parentId: parent.id };
  // A restarted server must know that the parent and its target have started.
  await run.persist();
  const { guards = [] } =
    parent.overrides.length > 0 ? await deps.submit(requester, mutation, { ...input, dryRun: true }) : {};
  const prefix = `${reasonPrefixes[parent.action] ?? 'fleet'} ${parent.id}`;
  return deps.submit(requester, mutation, {
    ...input,
    reason: (parent.reason === null ? prefix : `${prefix}: ${parent.reason}`).slice(0, maxReasonLength),
    idempotencyKey: toChildKey(parent, key),
    override: [
      ...overrides,
      ...parent.overrides.filter((name) => guards.some(({ guard }) => guard === name)),
    ],
    waitSeconds: queueSeconds,
  });
};

const getWaitReason = ({ steps, targets }: Operation): string | undefined => {
  const reasons = steps.flatMap(({ target, waitReason }) => {
    if (!waitReason) return [];
    const name = targets.find(({ id }) => id === target)?.name;
    return name ? `${name}: ${waitReason}` : waitReason;
  });
  return reasons.join('; ') || undefined;
};

/** Shows in the parent's step what the child waits for, and cancels the child if its parent is cancelled. */
const waitForChild = async (
  deps: ChildDeps,
  run: Run,
  id: string,
  updateStep: UpdateStep,
  { activity, onPoll }: ChildOptions,
): Promise<Operation> => {
  const report = (reason?: string): void =>
    updateStep(`operation ${id}`, {
      childOperationId: id,
      waitReason: [activity, reason].filter(Boolean).join(': ') || undefined,
    });
  report();
  let isCancelRequested = false;
  const poll = async (): Promise<Operation | null> => {
    const child = await deps.find(id);
    if (!child) throw new Failure('OUTCOME_UNKNOWN', `operation ${id} no longer exists`, 'check the cluster');
    if (isFinal(child.state)) return child;
    report(getWaitReason(child));
    onPoll?.(child);
    if (run.cancel.aborted && !isCancelRequested) {
      isCancelRequested = true;
      // If the child is already finishing, the next poll returns its outcome.
      await deps.cancel(id, run.operation.cancellation).catch(ignoreFailure);
    }
    return null;
  };
  return (await waitFor(run, poll, { timeoutMs: Infinity, intervalMs: pollIntervalMs })) as Operation;
};

/** The parent does not list the guards that refused its child, so clients cannot offer the override themselves. */
const listOverrideSteps = ({ state, guards, overrides }: Operation): NextStep[] => {
  if (state !== 'REFUSED' || guards.every(({ guard }) => overrides.includes(guard))) return [];
  const names = new Set(guards.map(({ guard }) => guard.toLowerCase().replaceAll('_', '-')));
  return [
    repeatStep(
      'To do it anyway, repeat it with an override and a reason',
      `${sh`--override ${[...names].join(',')}`} --reason '…'`,
    ),
  ];
};

/** Converts a child's outcome to the failure of its parent's target. Returns null if the child succeeded. */
export const toChildFailure = (child: Operation): Failure | null => {
  const { id, state, failure } = child;
  if (state === 'SUCCEEDED') return null;
  return new Failure(
    state === 'UNRESOLVED' ? 'OUTCOME_UNKNOWN' : (failure?.code ?? 'CANCELLED'),
    `operation ${id} is ${state}${failure ? `: ${failure.message}` : ''}`,
    failure?.hint ?? 'check that operation, then try again; finished steps are not repeated',
    failure
      ? {
          title: `${failure.title ?? failure.message} (operation ${id})`,
          isMultiline: failure.isMultiline,
          subjects: failure.subjects ?? [],
          nextSteps: [...(failure.nextSteps ?? []), ...listOverrideSteps(child)],
        }
      : {},
  );
};

export const wasCancelledWithParent = (child: Operation, { cancel }: Run): boolean =>
  cancel.aborted && child.state === 'CANCELLED';

/** Implements `Run.child`. */
export const runChild = async (
  deps: ChildDeps,
  run: Run,
  ...[key, plan, options = {}]: Parameters<Run['child']>
): Promise<Operation | null> => {
  const { name = key, target = null, limit = (work) => work(), tolerates } = options;
  const start = async (): Promise<Operation | null> => {
    const request = await plan();
    return request ? startChild(deps, run, key, request) : null;
  };
  const child = (await deps.findChild(run.operation, key)) ?? (await limit(start));
  if (!child) return null;
  return run.step(name, target, async (updateStep) => {
    const finished = await waitForChild(deps, run, child.id, updateStep, options);
    const failure = toChildFailure(finished);
    if (failure && !tolerates?.(finished, run)) throw failure;
    return finished;
  });
};
