// The write queue. Queued writes share one transaction and one fsync, and each has its own savepoint.
import { setImmediate } from 'node:timers/promises';
import type { GroupTransaction } from './store.ts';

/** A group accepts no more writes once it has this many. */
export const maxWritesInGroup = 64;
/** Queries settle in microtasks, so the queue yields to sockets and timers this often, between two writes. */
const yieldIntervalMs = 1;

export type Write<T> = {
  run: () => Promise<T>;
  /** Called after the COMMIT and before the next write starts, so the group ends with this write. */
  onCommit: ((value: T) => void) | undefined;
  /** Called after the COMMIT, in write order. Later writes of the group have already run by then. */
  afterCommit: ((value: T) => void) | undefined;
  /** The write reads nothing that an `onCommit` changes, so it may join the group of a write that has one. */
  isIndependent?: boolean;
};

/** A queued write. Its result type is hidden in its closures. */
type QueuedWrite = {
  endsGroup: boolean;
  isIndependent: boolean;
  /** @returns whether the write succeeded. Never rejects. */
  run(): Promise<boolean>;
  runCallbacks(): void;
  settle(): void;
  reject(error: unknown): void;
};

/**
 * @param maxGroupMs a group accepts no more writes after this long, because its first write is waiting.
 * @param onCallbackError receives errors from `onCommit` and `afterCommit`. The write still succeeds.
 */
export const createWriteQueue = ({
  transaction,
  maxGroupMs,
  onCallbackError,
}: {
  transaction: GroupTransaction;
  maxGroupMs: number;
  onCallbackError: (error: unknown) => void;
}) => {
  const queue: QueuedWrite[] = [];
  let draining = false;
  let failureCount = 0;
  let idle: Promise<void> = Promise.resolve();

  const runNext = async (write: QueuedWrite): Promise<void> => {
    await transaction.savepoint();
    const succeeded = await write.run();
    const fault = transaction.fault();
    if (fault) throw fault; // Earlier writes of the group may be lost too.
    await (succeeded ? transaction.release() : transaction.undo());
  };

  const runGroup = async (): Promise<void> => {
    try {
      await transaction.begin();
    } catch (error) {
      failureCount += 1;
      // Reject only the first write. The lock may be gone by the time the next one has waited as long.
      queue.shift()?.reject(transaction.fault() ?? error);
      return;
    }
    const members: QueuedWrite[] = [];
    const startedMs = performance.now();
    let lastYieldMs = startedMs;
    let isEnding = false;
    let isLast = false;
    try {
      for (;;) {
        const [next] = queue;
        if (isEnding && next?.isIndependent === false) break;
        if (next) {
          queue.shift();
          members.push(next);
          await runNext(next);
          isEnding ||= next.endsGroup;
        } else if (isLast) break;
        const nowMs = performance.now();
        if (members.length === maxWritesInGroup || nowMs - startedMs >= maxGroupMs) break;
        // Yield once more to include writes that directly follow from these, because a commit costs more than
        // an event loop iteration.
        isLast = queue.length === 0;
        if (!isLast && nowMs - lastYieldMs < yieldIntervalMs) continue;
        await setImmediate();
        lastYieldMs = performance.now();
      }
      await transaction.commit();
    } catch (error) {
      failureCount += 1;
      await transaction.rollback();
      for (const write of members) write.reject(transaction.fault() ?? error);
      return;
    }
    for (const write of members) write.runCallbacks();
    for (const write of members) write.settle();
  };

  const drain = async (): Promise<void> => {
    draining = true;
    while (queue.length > 0) {
      await runGroup();
      await setImmediate();
    }
    draining = false;
  };

  const callSafely = (callback: () => void): void => {
    try {
      callback();
    } catch (error) {
      onCallbackError(error);
    }
  };

  return {
    /** Resolves when the write is durable. If it rejects, nothing was stored. */
    push: <T>({ run, onCommit, afterCommit, isIndependent = false }: Write<T>): Promise<T> =>
      new Promise<T>((resolve, reject) => {
        let settle: () => void;
        let completed = (): void => undefined;
        queue.push({
          endsGroup: onCommit !== undefined,
          isIndependent,
          run: async () => {
            try {
              const value = await run();
              settle = () => resolve(value);
              completed = () => {
                if (onCommit) callSafely(() => onCommit(value));
                if (afterCommit) callSafely(() => afterCommit(value));
              };
              return true;
            } catch (error) {
              settle = () => reject(error);
              return false;
            }
          },
          runCallbacks: () => completed(),
          settle: () => settle(),
          reject,
        });
        if (!draining) idle = drain();
      }),
    countFailures: (): number => failureCount,
    /** Resolves when no write is queued or running. */
    idle: (): Promise<void> => idle,
  };
};
