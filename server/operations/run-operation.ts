// Carrying operations out: locks, judgement and the act.
import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../shared/clock.ts';
import { hasRedactedValues } from '../../shared/redact.ts';
import { failpoint } from '../platform/failpoints.ts';
import { Failure, optionsLost, toFailureInfo } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import type { Attributes, Trace } from '../platform/trace.ts';
import type { AnyAction, Authorize, Run } from './action.ts';
import type { createAddSeen } from './add-seen.ts';
import { type Ending, endingOf } from './ending.ts';
import { interrupt } from './interrupt.ts';
import { cancelLive, type Live } from './live.ts';
import { createLocks } from './locks.ts';
import type { Operation } from './operation.ts';
import { createRun, honest, Stopped } from './run.ts';
import { createSaving } from './save-operation.ts';
import type { OperationStore } from './store.ts';
import { judged, rightsLost } from './verdict.ts';
import { waitFor } from './wait.ts';

/**
 * `recorded`: its intent is durable. `waitMs`: how long it may queue. `recovered`: of an earlier process. `resumed`: which
 * had begun it. `given`: secrets.
 */
type How = {
  recorded: Promise<void>;
  waitMs: number;
  recovered: boolean;
  resumed: boolean;
  given: Run['given'];
};

export type OperationRunner = ReturnType<typeof createOperationRunner>;

/** Queued again after a restart: the caller of then is gone, so the wait is the longest that it could have asked for. */
const resumedWaitMs = 120_000;
/** One that had begun waits for its locks as long as it takes: to refuse it would deny what it has already done. */
const begunWaitMs = 7 * 24 * 3_600_000;
/** How long an outcome takes to be recorded, unless the database is locked. */
const endingMs = 1_000;
/** How long a resumed operation waits for what it needs to be reachable again. */
const reachableWaitMs = 120_000;

const spanOf = ({ id, clusterId }: Operation, { resumed }: How): Attributes => ({
  'skep.operation': id,
  ...(clusterId === null ? {} : { 'skep.cluster': clusterId }),
  ...(resumed ? { 'skep.operation.resumed': true } : {}),
});

export const createOperationRunner = ({
  store,
  authorize,
  isLimited,
  addSeen,
  trace,
  clock,
  log,
}: {
  store: OperationStore;
  authorize: Authorize;
  /** Whether the caller of an operation may see only its own operations. */
  isLimited: (operation: Operation) => boolean;
  addSeen: ReturnType<typeof createAddSeen>;
  trace: Trace;
  clock: Clock;
  log: Log;
}) => {
  const lives = new Map<string, Live>();
  const locks = createLocks(clock, (owner, waiter) => {
    const operation = lives.get(owner)?.operation;
    const waiting = lives.get(waiter)?.operation;
    if (!operation || (waiting && isLimited(waiting) && waiting.actor.id !== operation.actor.id))
      return 'another change';
    return `${operation.action} of ${operation.targets.map(({ name }) => name).join(', ')}`;
  });
  const stopping = new AbortController();
  // Every wait of every operation listens to it.
  setMaxListeners(0, stopping.signal);
  const runs = new Set<Promise<unknown>>();

  const { createSaver, keep } = createSaving({ store, stopping: stopping.signal, clock, log });

  const hold = async ({ operation }: Live, names: readonly string[], waitMs: number): Promise<() => void> => {
    const [held, requested] = [new Set(operation.locks), new Set(names)];
    const more = names.filter((name) => !held.has(name));
    await locks.acquire(more, operation.id, waitMs, stopping.signal);
    operation.locks.push(...more);
    return () => {
      operation.locks = operation.locks.filter((name) => !requested.has(name));
      locks.release(names, operation.id);
    };
  };

  const refusalOf = (action: AnyAction, operation: Operation): Promise<Failure | null> =>
    authorize(operation.actor, action.permission, operation.clusterId)
      ? judged(trace, action, operation)
      : Promise.resolve(rightsLost());

  /** @returns what stops it. */
  const interruptFor = (action: AnyAction, live: Live, { recovered }: How): (() => Promise<void>) => {
    const { operation, leaveQueue } = live;
    const { interrupts } = action;
    if (!interrupts) return async () => undefined;
    const isInTheWay = ({ operation: other, ending }: Live): boolean =>
      !ending &&
      other.state !== 'CANCELLING' &&
      other.locks.some((name) => operation.locks.includes(name)) &&
      interrupts(other);
    return interrupt({
      inTheWay: () => {
        const all = [...lives.values()];
        return all.slice(0, all.indexOf(live)).filter(isInTheWay);
      },
      end: (other) => void cancelLive(other, `replaced by operation ${operation.id}`),
      canValidate: async () => !recovered || ((await action.reachable?.(operation.plan)) ?? true),
      validate: () => refusalOf(action, operation),
      refuse: (refusal) => leaveQueue.abort(refusal),
      clock,
      log,
    });
  };

  const carryOut = async (
    action: AnyAction,
    live: Live,
    how: How,
  ): Promise<{ secret: unknown; ending: Ending }> => {
    const { operation, cancel, leaveQueue } = live;
    // Validation would take the masks for the caller's values.
    if (how.recovered && operation.state === 'QUEUED' && hasRedactedValues(operation.plan))
      throw optionsLost();
    if (how.recovered && action.reachable) {
      const ask = async (): Promise<true | null> =>
        (await action.reachable?.(operation.plan)) ? true : null;
      await waitFor({ clock, signal: leaveQueue.signal }, ask, {
        timeoutMs: reachableWaitMs,
        intervalMs: 250,
      });
    }
    let { recorded } = live;
    if (operation.state === 'QUEUED') {
      const refusal = await refusalOf(action, operation);
      // It was cancelled while it was being judged, which takes as long as a manager's engine does.
      leaveQueue.signal.throwIfAborted();
      if (refusal) return { secret: null, ending: { state: 'REFUSED', failure: toFailureInfo(refusal) } };
      operation.state = 'RUNNING';
      // What was judged is on record before the first command is sent: a restart goes on with it.
      const { plan, targets } = live.durable;
      if (action.ownData) await keep(live);
      else if (!isDeepStrictEqual([plan, targets], [operation.plan, operation.targets])) {
        recorded = keep(live);
        recorded.catch(() => undefined);
      } else void live.save();
    }
    if (operation.state === 'CANCELLING') cancel.abort('cancelled');
    if (operation.state === 'UNKNOWN') operation.state = 'RUNNING';
    const run = createRun({
      operation,
      resumed: how.resumed,
      recovered: how.recovered,
      recorded,
      signal: stopping.signal,
      cancel: cancel.signal,
      save: () => void live.save(),
      hold: (names, waitMs) => hold(live, names, waitMs),
      keep: () => keep(live),
      secretRead: () => store.record(operation, { phase: 'SECRET_READ' }),
      given: how.given,
      trace,
      clock,
      log,
    });
    await failpoint('operation.judged');
    const secret = await action.execute(run, operation.plan);
    await failpoint('operation.observed');
    return { secret: secret ?? null, ending: endingOf(operation, cancel.signal.aborted) };
  };

  const failWith = (operation: Operation, error: unknown, resumed: boolean): Ending => {
    if (!(error instanceof Failure))
      log.error({ err: error, operation: operation.id }, 'an operation failed unexpectedly');
    const failure = toFailureInfo(honest(error, { resumed, steps: operation.steps }));
    if (operation.state === 'QUEUED')
      return { state: failure.code === 'CANCELLED' ? 'CANCELLED' : 'REFUSED', failure };
    for (const target of operation.targets) {
      if (target.state !== 'PENDING' && target.state !== 'RUNNING') continue;
      target.state = failure.code === 'OUTCOME_UNKNOWN' ? 'UNKNOWN' : 'FAILED';
      target.failure = failure;
    }
    const ending = endingOf(operation, false);
    if (ending.state !== 'SUCCEEDED') return ending;
    return { state: failure.code === 'OUTCOME_UNKNOWN' ? 'UNRESOLVED' : 'FAILED', failure };
  };

  /** Holds its locks until its outcome is on record. */
  const runOperation = async (
    action: AnyAction,
    live: Live,
    close: (ending: Ending) => Promise<void>,
    how: How,
  ): Promise<unknown> => {
    const { operation, leaveQueue } = live;
    let release = (): void => undefined;
    try {
      const { secret, ending } = await (async () => {
        if (!action.onlyCommands) await live.recorded;
        const stop = interruptFor(action, live, how);
        const taken = locks.acquire(operation.locks, operation.id, how.waitMs, leaveQueue.signal);
        release = await taken.finally(stop);
        await failpoint('operation.lockTaken');
        return carryOut(action, live, how);
      })().catch((error: unknown) => {
        if (stopping.signal.aborted || error instanceof Stopped) throw new Stopped();
        return { secret: null, ending: failWith(operation, error, how.resumed) };
      });
      if (how.resumed) await addSeen(operation);
      await close(ending);
      return secret;
    } finally {
      release();
      locks.release(operation.locks, operation.id);
      lives.delete(operation.id);
    }
  };

  const start = async (action: AnyAction, operation: Operation, how: How): Promise<unknown> => {
    let end = (): void => undefined;
    const live: Live = {
      operation,
      durable: structuredClone(operation),
      cancel: new AbortController(),
      leaveQueue: new AbortController(),
      recorded: how.recorded.catch(() => {
        throw new Stopped();
      }),
      save: (now) => saver.save(now),
      ending: false,
      ended: new Promise((resolve) => {
        end = resolve;
      }),
    };
    live.recorded.catch((error: unknown) => live.leaveQueue.abort(error));
    const saver = createSaver(live);
    lives.set(operation.id, live);
    const running = trace(operation.action, spanOf(operation, how), async (span) => {
      const secret = await runOperation(action, live, saver.close, how);
      span.set({ 'skep.operation.state': operation.state });
      if (operation.failure) span.fail(operation.failure.code);
      return secret;
    })
      .catch((error: unknown) => {
        if (!(error instanceof Stopped))
          log.error({ err: error, operation: operation.id }, 'an operation was lost');
        return null;
      })
      .finally(end);
    runs.add(running);
    return running.finally(() => runs.delete(running));
  };

  return {
    /** Carries the operation out. @returns its secret, when there is one. */
    start,
    /** Goes on with an operation of an earlier process. */
    resume: (action: AnyAction, operation: Operation): void => {
      void start(action, operation, {
        recorded: Promise.resolve(),
        waitMs: operation.state === 'QUEUED' ? resumedWaitMs : begunWaitMs,
        recovered: true,
        resumed: operation.state !== 'QUEUED',
        given: {},
      });
    },
    cancel: async (id: string): Promise<Operation> => {
      const live = lives.get(id);
      if (!live || live.ending)
        throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended`, 'check its state');
      await cancelLive(live, 'cancelled');
      return live.durable;
    },
    /** Changes the plan of an open operation. @throws Failure NOT_CANCELLABLE when it has ended, DATABASE_UNAVAILABLE */
    amend: async (id: string, change: (plan: unknown) => void): Promise<void> => {
      const live = lives.get(id);
      if (!live || live.ending)
        throw new Failure('NOT_CANCELLABLE', `operation ${id} has already ended`, 'check its state');
      change(live.operation.plan);
      await keep(live);
    },
    /** All that are not ended, in the order in which they came: as they are, not as they were saved last. */
    open: (): readonly Operation[] => [...lives.values()].map(({ operation }) => operation),
    live: (id: string): Operation | undefined => lives.get(id)?.durable,
    /** The operation when it is final, or as it stands when the time is over. */
    settled: async (operation: Operation, waitMs: number): Promise<Operation> => {
      const live = lives.get(operation.id);
      if (!live) return operation;
      const within = async (ms: number): Promise<void> => {
        let timer: NodeJS.Timeout | undefined;
        const late = new Promise<void>((resolve) => {
          timer = setTimeout(resolve, ms);
        });
        await Promise.race([live.ended, late]);
        clearTimeout(timer);
      };
      await within(waitMs);
      // It queues as long as its caller waits: its refusal is about to be recorded, and the caller is told of it.
      if (waitMs > 0 && live.durable.state === 'QUEUED') await within(endingMs);
      return live.durable;
    },
    stop: async (): Promise<void> => {
      stopping.abort(new Stopped());
      for (const { leaveQueue } of lives.values()) leaveQueue.abort(new Stopped());
      await Promise.allSettled(runs);
    },
  };
};
