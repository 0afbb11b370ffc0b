// Runs an operation: acquires its locks, validates it, then executes it.

import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../shared/clock.ts';
import { hasRedactedValues } from '../../shared/redact.ts';
import { failpoint } from '../platform/failpoints.ts';
import { Failure, optionsLost, toFailureInfo } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { Attributes, Trace } from '../platform/trace.ts';
import type { AnyAction, Run } from './action.ts';
import { type ActiveOperation, cancelActiveOperation } from './active-operation.ts';
import { toVisibleBlocker, warnOfLockOwners } from './blockers.ts';
import type { ChildDeps } from './child.ts';
import { interruptBlockers } from './interrupt.ts';
import { createLocks } from './locks.ts';
import type { createMergeObservedChanges } from './observed-changes.ts';
import { type Cancellation, lacksIntent, type Operation, type Warning } from './operation.ts';
import { findForbiddenPlace, type OperationPrincipals } from './operation-access.ts';
import { computeOutcome, type OperationOutcome } from './outcome.ts';
import { createRun, OperationStoppedError, toReportedFailure } from './run.ts';
import { createOperationSaving } from './save-operation.ts';
import type { OperationStore } from './store.ts';
import { permissionLost, validateOperation } from './validation.ts';
import { waitFor } from './wait.ts';
import { waitForTurn } from './wait-for-turn.ts';

/** `waitMs` is how long the operation may wait for its locks. `Run` and `ResolvedAction` document the rest. */
export type RunOptions = {
  recorded: Promise<void>;
  waitMs: number;
  recovered: boolean;
  resumed: boolean;
  secrets: Run['secrets'];
  transient: object;
};

/** Checks that the targets are still those that the actor was authorized for. @returns the refusal, or null. */
export type RecheckTargets = (action: AnyAction, operation: Operation) => Promise<Failure | null>;

export type OperationRunner = ReturnType<typeof createOperationRunner>;

/**
 * The lock timeout of an operation that is queued again after a restart. Its caller is gone, so this is the
 * maximum that a caller can request.
 */
const requeuedWaitMs = 120_000;
/**
 * An operation that had already started waits for its locks almost indefinitely, because refusing it would
 * deny the changes it has made.
 */
const startedWaitMs = 7 * 24 * 3_600_000;
/** The time allowed for recording an outcome. It is enough unless the database is locked. */
const outcomeGraceMs = 1_000;
/** How long a recovered operation waits for its resources to become reachable again. */
const reachableWaitMs = 120_000;

const toSpanAttributes = ({ id, clusterId }: Operation, { resumed }: RunOptions): Attributes => ({
  'skep.operation': id,
  ...(clusterId === null ? {} : { 'skep.cluster': clusterId }),
  ...(resumed ? { 'skep.operation.resumed': true } : {}),
});

export const createOperationRunner = ({
  store,
  children,
  principals,
  recheckTargets,
  mergeObservedChanges,
  trace,
  clock,
  log,
}: {
  store: OperationStore;
  children: ChildDeps;
  principals: OperationPrincipals;
  recheckTargets: RecheckTargets;
  mergeObservedChanges: ReturnType<typeof createMergeObservedChanges>;
  trace: Trace;
  clock: Clock;
  log: Log;
}) => {
  const activeOperations = new Map<string, ActiveOperation>();
  const locks = createLocks(clock, (owner, waiter) =>
    toVisibleBlocker(
      principals,
      activeOperations.get(owner)?.operation,
      activeOperations.get(waiter)?.operation,
    ),
  );
  const stopping = new AbortController();
  // Every wait of every operation listens to this signal.
  setMaxListeners(0, stopping.signal);
  const runs = new Set<Promise<unknown>>();

  const { createSaver, persist } = createOperationSaving({ store, stopping: stopping.signal, clock, log });

  const acquireLocks = async (
    { operation }: ActiveOperation,
    names: readonly string[],
    waitMs: number,
  ): Promise<() => void> => {
    const [held, requested] = [new Set(operation.locks), new Set(names)];
    const missing = names.filter((name) => !held.has(name));
    await locks.acquire(missing, operation.id, waitMs, stopping.signal);
    operation.locks.push(...missing);
    return () => {
      operation.locks = operation.locks.filter((name) => !requested.has(name));
      locks.release(names, operation.id);
    };
  };

  const findRefusal = async (
    action: AnyAction,
    operation: Operation,
    transient: object,
  ): Promise<Failure | null> =>
    findForbiddenPlace(principals, operation.actor, action.permission, operation)
      ? permissionLost()
      : ((await recheckTargets(action, operation)) ?? validateOperation(trace, action, operation, transient));

  /**
   * Cancels the earlier operations that this action interrupts.
   * @returns a function that stops doing so.
   */
  const startInterrupting = (
    action: AnyAction,
    active: ActiveOperation,
    { recovered, transient }: RunOptions,
  ): (() => Promise<void>) => {
    const { operation, queueAbort } = active;
    const { interrupts } = action;
    if (!interrupts) return async () => undefined;
    const isBlocker = ({ operation: other, isFinishing }: ActiveOperation): boolean =>
      !isFinishing &&
      other.state !== 'CANCELLING' &&
      other.locks.some((name) => operation.locks.includes(name)) &&
      interrupts(other);
    return interruptBlockers({
      listBlockers: () => {
        const all = [...activeOperations.values()];
        return all.slice(0, all.indexOf(active)).filter(isBlocker);
      },
      recordIntent: async () => {
        if (!lacksIntent(active.lastSaved)) return;
        operation.isIntentDeferred = undefined;
        await persist(active);
      },
      cancelBlocker: (other) => void cancelActiveOperation(other, `replaced by operation ${operation.id}`),
      canValidate: async () => !recovered || ((await action.isReachable?.(operation.plan)) ?? true),
      validate: () => findRefusal(action, operation, transient),
      refuse: (refusal) => queueAbort.abort(refusal),
      clock,
      log,
    });
  };

  const validateAndExecute = async (
    action: AnyAction,
    active: ActiveOperation,
    options: RunOptions,
  ): Promise<{ secret: unknown; outcome: OperationOutcome }> => {
    const { operation, cancel, queueAbort } = active;
    // Validation would mistake the masks for the caller's values.
    if (options.recovered && operation.state === 'QUEUED' && hasRedactedValues(operation.plan))
      throw optionsLost();
    if (options.recovered && action.isReachable) {
      const pollReachable = async (): Promise<true | null> =>
        (await action.isReachable?.(operation.plan)) ? true : null;
      await waitFor({ clock, signal: queueAbort.signal }, pollReachable, {
        timeoutMs: reachableWaitMs,
        intervalMs: 250,
      });
    }
    let { recorded } = active;
    if (operation.state === 'QUEUED') {
      const refusal = await findRefusal(action, operation, options.transient);
      // The operation may have been cancelled during validation, which waits for a manager's engine.
      queueAbort.signal.throwIfAborted();
      if (refusal) return { secret: null, outcome: { state: 'REFUSED', failure: toFailureInfo(refusal) } };
      operation.state = 'RUNNING';
      // The validated plan and targets must be stored before the first command is sent, because a restart
      // resumes from them. So must warnings and overrides, because a resumed operation is not validated again.
      const { plan, targets } = active.lastSaved;
      // A deferred intent is appended by the same write.
      if (action.writesServerData || lacksIntent(active.lastSaved)) await persist(active);
      else if (
        !isDeepStrictEqual([plan, targets], [operation.plan, operation.targets]) ||
        operation.warnings.length > 0 ||
        operation.overriddenChecks
      ) {
        recorded = persist(active);
        recorded.catch(() => undefined);
      } else void active.save();
    }
    if (operation.state === 'CANCELLING') cancel.abort('cancelled');
    if (operation.state === 'UNKNOWN') operation.state = 'RUNNING';
    const run = createRun({
      action,
      children,
      operation,
      resumed: options.resumed,
      recovered: options.recovered,
      recorded,
      signal: stopping.signal,
      cancel: cancel.signal,
      save: () => void active.save(),
      acquireLocks: (names, waitMs) => acquireLocks(active, names, waitMs),
      persist: () => persist(active),
      recordSecretRead: () => store.record(operation, { phase: 'SECRET_READ' }),
      secrets: options.secrets,
      trace,
      clock,
      log,
    });
    await failpoint('operation.judged');
    const secret = await action.execute(run, operation.plan, options.transient);
    await failpoint('operation.observed');
    return { secret: secret ?? null, outcome: computeOutcome(operation, cancel.signal.aborted) };
  };

  const toFailureOutcome = (operation: Operation, error: unknown, resumed: boolean): OperationOutcome => {
    if (!(error instanceof Failure))
      log.error({ err: error, operation: operation.id }, 'an operation failed unexpectedly');
    const failure = toFailureInfo(toReportedFailure(error, { resumed, steps: operation.steps }));
    if (operation.state === 'QUEUED') {
      // A restart has only lost the input, which the caller can send again.
      failure.retryable ||= failure.code === 'INTERRUPTED';
      return { state: failure.code === 'CANCELLED' ? 'CANCELLED' : 'REFUSED', failure };
    }
    for (const target of operation.targets) {
      if (target.state !== 'PENDING' && target.state !== 'RUNNING') continue;
      target.state = failure.code === 'OUTCOME_UNKNOWN' ? 'UNKNOWN' : 'FAILED';
      target.failure = failure;
    }
    const outcome = computeOutcome(operation, false);
    if (outcome.state !== 'SUCCEEDED') return outcome;
    return { state: failure.code === 'OUTCOME_UNKNOWN' ? 'UNRESOLVED' : 'FAILED', failure };
  };

  /** Runs the operation, holding its locks until the outcome is recorded. */
  const runOperation = async (
    action: AnyAction,
    active: ActiveOperation,
    close: (outcome: OperationOutcome) => Promise<void>,
    options: RunOptions,
  ): Promise<unknown> => {
    const { operation, queueAbort } = active;
    let release = (): void => undefined;
    let releaseReserved: (() => void) | null | undefined;
    try {
      const { secret, outcome } = await (async () => {
        if (!action.onlyCommands) await active.recorded;
        if (options.recovered && !options.resumed && action.createLostInputFailure)
          throw action.createLostInputFailure();
        const queueTimeoutMs = options.resumed ? undefined : action.getQueueTimeoutMs?.(operation.plan);
        const waitMs = queueTimeoutMs ?? options.waitMs;
        const stop = startInterrupting(action, active, options);
        const acquired = waitForTurn({ locks, clock }, action, active, { ...options, waitMs });
        release = await acquired.finally(stop);
        if (action.reserve && !options.resumed)
          releaseReserved = await action.reserve(operation.plan, operation, queueAbort.signal);
        await failpoint('operation.lockTaken');
        return validateAndExecute(action, active, options);
      })().catch((error: unknown) => {
        if (stopping.signal.aborted || error instanceof OperationStoppedError)
          throw new OperationStoppedError();
        return { secret: null, outcome: toFailureOutcome(operation, error, options.resumed) };
      });
      if (options.resumed) await mergeObservedChanges(operation);
      await close(outcome);
      return secret;
    } finally {
      releaseReserved?.();
      release();
      locks.release(operation.locks, operation.id);
      activeOperations.delete(operation.id);
    }
  };

  const start = async (action: AnyAction, operation: Operation, options: RunOptions): Promise<unknown> => {
    let resolveEnded = (): void => undefined;
    const active: ActiveOperation = {
      operation,
      lastSaved: structuredClone(operation),
      cancel: new AbortController(),
      queueAbort: new AbortController(),
      recorded: options.recorded.catch(() => {
        throw new OperationStoppedError();
      }),
      save: (now) => saver.save(now),
      isFinishing: false,
      ended: new Promise((resolve) => {
        resolveEnded = resolve;
      }),
    };
    active.recorded.catch((error: unknown) => active.queueAbort.abort(error));
    const saver = createSaver(active);
    activeOperations.set(operation.id, active);
    const running = trace(operation.action, toSpanAttributes(operation, options), async (span) => {
      const secret = await runOperation(action, active, saver.close, options);
      span.set({ 'skep.operation.state': operation.state });
      if (operation.failure) span.fail(operation.failure.code);
      return secret;
    })
      .catch((error: unknown) => {
        if (!(error instanceof OperationStoppedError))
          log.error({ err: error, operation: operation.id }, 'an operation was lost');
        return null;
      })
      .finally(resolveEnded);
    runs.add(running);
    return running.finally(() => runs.delete(running));
  };

  return {
    /**
     * Runs the operation.
     * @returns its secret, if it has one.
     */
    start,
    /** Resumes an operation of an earlier process. */
    resume: (action: AnyAction, operation: Operation): void => {
      operation.traits = action.traits;
      void start(action, operation, {
        recorded: Promise.resolve(),
        waitMs: operation.state === 'QUEUED' ? requeuedWaitMs : startedWaitMs,
        recovered: true,
        resumed: operation.state !== 'QUEUED',
        secrets: {},
        transient: {},
      });
    },
    cancel: async (id: string, cancellation?: Cancellation): Promise<Operation> => {
      const active = activeOperations.get(id);
      if (!active || active.isFinishing)
        throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended`, 'check its state');
      await cancelActiveOperation(active, 'cancelled', cancellation);
      return active.lastSaved;
    },
    /**
     * Changes the plan of an open operation, whose action reads it while running. Resolves once the plan is stored.
     * @throws Failure NOT_CANCELLABLE if it has ended, or DATABASE_UNAVAILABLE.
     */
    amend: async (id: string, change: (plan: unknown) => void): Promise<void> => {
      const active = activeOperations.get(id);
      if (!active || active.isFinishing)
        throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended`, 'check its state');
      change(active.operation.plan);
      await persist(active);
    },
    /**
     * Returns the unfinished operations in order of arrival, in their current rather than their last saved
     * state.
     */
    listOpen: (): readonly Operation[] => [...activeOperations.values()].map(({ operation }) => operation),
    /** Names the operation that a dry run would wait for. */
    warnOfBlocker: (action: AnyAction, operation: Operation): Warning[] =>
      warnOfLockOwners(
        principals,
        action,
        operation,
        locks.listOwners(operation.locks).flatMap((id) => activeOperations.get(id) ?? []),
      ),
    findActive: (id: string): Operation | undefined => activeOperations.get(id)?.lastSaved,
    waitForRequest: (requestId: string): Promise<unknown> =>
      Promise.all(
        [...activeOperations.values()]
          .filter(({ operation }) => operation.requestId === requestId)
          .map(({ ended }) => ended),
      ),
    /** Waits up to `waitMs` for the operation to end, then returns its last saved state. */
    waitUntilSettled: async (operation: Operation, waitMs: number): Promise<Operation> => {
      const active = activeOperations.get(operation.id);
      if (!active) return operation;
      const waitForEnd = async (ms: number): Promise<void> => {
        let timer: NodeJS.Timeout | undefined;
        const timeout = new Promise<void>((resolve) => {
          timer = setTimeout(resolve, ms);
        });
        await Promise.race([active.ended, timeout]);
        clearTimeout(timer);
      };
      await waitForEnd(waitMs);
      // The lock timeout usually equals the caller's wait, so the refusal is about to be recorded. Wait for it,
      // so that the caller receives it.
      if (waitMs > 0 && active.lastSaved.state === 'QUEUED') await waitForEnd(outcomeGraceMs);
      return active.lastSaved;
    },
    stop: async (): Promise<void> => {
      stopping.abort(new OperationStoppedError());
      for (const { queueAbort } of activeOperations.values()) queueAbort.abort(new OperationStoppedError());
      await Promise.allSettled(runs);
    },
  };
};
