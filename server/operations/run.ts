// Creates the `Run` context of an executing operation, which tracks and saves its targets and steps.

import type { Clock } from '../../shared/clock.ts';
import { Failure, toFailureInfo } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { Attributes, Trace } from '../platform/trace.ts';
import type { AnyAction, Run, UpdateStep } from './action.ts';
import { type ChildDeps, runChild } from './child.ts';
import type { Operation, Step, Target } from './operation.ts';
import { toStepStatus } from './step-status.ts';

/**
 * Ends a run without an outcome. Either the server is stopping and the next start resumes the operation, or
 * the intent was not recorded.
 */
export class OperationStoppedError extends Error {
  constructor() {
    super('the server is stopping, or could not record the operation');
    this.name = 'Stopped';
  }
}

/**
 * These failures mean only that the state cannot be read now. They do not reveal what an earlier process did.
 */
const unobservableCodes: ReadonlySet<string> = new Set([
  'CLUSTER_UNREACHABLE',
  'HOST_OFFLINE',
  'NO_LEADER',
  'SWARM_LOCKED',
  'ENGINE_UNREACHABLE',
  'ENGINE_TIMEOUT',
  'DATABASE_UNAVAILABLE',
]);

/**
 * Turns an error into OUTCOME_UNKNOWN if a plain failure would wrongly imply that nothing changed: when a
 * resumed operation cannot read the state, or when a bug interrupted work that had started (promise 3 in
 * docs/architecture.md).
 * @param resumed true if an earlier process started the operation.
 */
export const toReportedFailure = (
  error: unknown,
  { resumed, steps }: { resumed: boolean; steps: readonly unknown[] },
): unknown => {
  if (!(error instanceof Failure))
    return resumed || steps.length > 0
      ? new Failure(
          'OUTCOME_UNKNOWN',
          'an error in Skep interrupted this operation',
          'see the server’s log and check the result',
        )
      : error;
  return resumed && unobservableCodes.has(error.code)
    ? new Failure(
        'OUTCOME_UNKNOWN',
        `the server restarted during this operation, and its result could not be checked: ${error.message}`,
        'check the result, then decide',
      )
    : error;
};

const finishedStates: ReadonlySet<string> = new Set(['SUCCEEDED', 'FAILED', 'SKIPPED', 'UNKNOWN']);

const toTargetAttributes = (target: string | null): Attributes =>
  target === null ? {} : { 'skep.target': target };

/**
 * @param save writes the current state of the operation, if that has changed. It is called after each report that
 * subscribers may see.
 */
export const createRun = ({
  action,
  children,
  operation,
  resumed,
  recovered,
  recorded,
  signal,
  cancel,
  save,
  acquireLocks,
  persist,
  recordSecretRead,
  secrets,
  trace,
  clock,
  log,
}: {
  action: AnyAction;
  children: ChildDeps;
  operation: Operation;
  resumed: boolean;
  recovered: boolean;
  recorded: Promise<void>;
  signal: AbortSignal;
  cancel: AbortSignal;
  save: () => void;
  acquireLocks: Run['acquireLocks'];
  persist: Run['persist'];
  recordSecretRead: () => Promise<void>;
  secrets: Run['secrets'];
  trace: Trace;
  clock: Clock;
  log: Log;
}): Run => {
  const runTarget = async (target: Target, work: (target: Target) => Promise<void>): Promise<void> => {
    if (finishedStates.has(target.state)) return;
    signal.throwIfAborted();
    // A target that started before a restart continues, and its work handles the cancellation itself.
    if (cancel.aborted && target.state !== 'RUNNING') {
      target.state = 'SKIPPED';
      return;
    }
    target.state = 'RUNNING';
    save();
    try {
      await trace(`target ${target.kind}`, toTargetAttributes(target.id), () => work(target));
      if (target.state === 'RUNNING') target.state = 'SUCCEEDED';
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (error instanceof OperationStoppedError) throw error;
      if (!(error instanceof Failure))
        log.error({ err: error, operation: operation.id }, 'a target failed unexpectedly');
      target.failure = toFailureInfo(toReportedFailure(error, { resumed, steps: operation.steps }));
      target.state = target.failure.code === 'OUTCOME_UNKNOWN' ? 'UNKNOWN' : 'FAILED';
    }
    save();
  };

  const run: Run = {
    action,
    operation,
    resumed,
    recovered,
    recorded,
    signal,
    cancel,
    clock,
    forEachTarget: async (work, { parallel = false } = {}) => {
      if (parallel) await Promise.all(operation.targets.map((target) => runTarget(target, work)));
      else for (const target of operation.targets) await runTarget(target, work);
    },
    runTarget,
    acquireLocks,
    persist,
    step: async (name, target, work, detail) => {
      const startedAt = clock.now().toISOString();
      const step: Step = { name, target, state: 'RUNNING', detail: null, startedAt, endedAt: null };
      operation.steps.push(step);
      save();
      const updateStep: UpdateStep = (report, { stalledSince, waitReason, childOperationId } = {}) => {
        if (step.endedAt !== null) return;
        const { detail: text, summary, awaitedAction } = toStepStatus(report);
        step.stalledSince = stalledSince?.toISOString();
        step.waitReason = waitReason;
        step.summary = summary;
        step.awaitedAction = awaitedAction;
        step.childOperationId = childOperationId;
        step.detail = text;
        save();
      };
      try {
        const value = await trace(`step ${name}`, toTargetAttributes(target), () => work(updateStep));
        step.state = 'SUCCEEDED';
        step.detail = detail?.(value) ?? step.detail;
        return value;
      } catch (error) {
        step.state = 'FAILED';
        step.detail = error instanceof Failure ? error.message : null;
        throw error;
      } finally {
        step.waitReason = undefined;
        step.summary = undefined;
        step.awaitedAction = undefined;
        step.endedAt = clock.now().toISOString();
        save();
      }
    },
    child: (...args) => runChild(children, run, ...args),
    skip: (name, target, reason) => {
      // Record the skip only once, even if the action runs again from the top.
      if (
        operation.steps.some((step) => step.name === name && step.target === target && step.detail === reason)
      )
        return;
      const now = clock.now().toISOString();
      operation.steps.push({ name, target, state: 'SKIPPED', detail: reason, startedAt: now, endedAt: now });
      save();
    },
    warn: (warning) => {
      const isDuplicate = operation.warnings.some(
        ({ code, target }) => code === warning.code && target === warning.target,
      );
      if (!isDuplicate) operation.warnings.push(warning);
    },
    progress: (progress) => {
      operation.progress = progress;
      save();
    },
    setUnknown: (isUnknown) => {
      const state = isUnknown ? 'UNKNOWN' : 'RUNNING';
      if (operation.state === 'CANCELLING' || operation.state === state) return;
      operation.state = state;
      save();
    },
    changed: (subject, changes) => {
      operation.changes.push(...changes.map((change) => ({ ...change, path: `${subject}.${change.path}` })));
    },
    report: (report) => {
      operation.report = report;
    },
    observed: (at) => {
      operation.observedAt = at;
    },
    recordSecretRead,
    secrets,
  };
  return run;
};
