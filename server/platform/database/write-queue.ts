// The queue of writes. Those that wait share one transaction and its one fsync, each in a savepoint of its own.
import { setImmediate } from 'node:timers/promises';
import type { GroupTransaction } from './store.ts';

/** A group takes no further write once it has this many. */
export const maxWritesInGroup = 64;
/** Queries settle in microtasks alone: sockets and timers have their turn this often, between two writes. */
const turnMs = 1;

export type Write<T> = {
  run: () => Promise<T>;
  /** Called after the COMMIT and before the next write begins: its group ends with it. */
  committed: ((value: T) => void) | undefined;
  /** Called after the COMMIT, in the order of the writes; later ones of its group have run by then. */
  afterwards: ((value: T) => void) | undefined;
  /** It reads nothing that a `committed` changes, so it may be in the group of such a write. */
  joins?: boolean;
};

export type WriteQueue = ReturnType<typeof createWriteQueue>;

/** A write in the queue; what it makes is known to itself alone. */
type Waiting = {
  endsGroup: boolean;
  joins: boolean;
  /** @returns whether it is to be kept; never rejects. */
  run(): Promise<boolean>;
  completed(): void;
  settle(): void;
  reject(error: unknown): void;
};

/**
 * @param mostGroupMs a group takes no further write once it has run for this long, for its first one waits.
 * @param onCallbackError hears what `committed` and `afterwards` threw; the write is done all the same.
 */
export const createWriteQueue = ({
  transaction,
  mostGroupMs,
  onCallbackError,
}: {
  transaction: GroupTransaction;
  mostGroupMs: number;
  onCallbackError: (error: unknown) => void;
}) => {
  const waiting: Waiting[] = [];
  let draining = false;
  let idle: Promise<void> = Promise.resolve();

  const runNext = async (write: Waiting): Promise<void> => {
    await transaction.savepoint();
    const keep = await write.run();
    const fault = transaction.fault();
    if (fault) throw fault; // what was before it in the group may be gone as well
    await (keep ? transaction.release() : transaction.undo());
  };

  const runGroup = async (): Promise<void> => {
    try {
      await transaction.begin();
    } catch (error) {
      // The first alone: by the time that the next one has waited as long, the lock may be gone.
      waiting.shift()?.reject(transaction.fault() ?? error);
      return;
    }
    const members: Waiting[] = [];
    const startedMs = performance.now();
    let turnedMs = startedMs;
    let isEnding = false;
    let isLast = false;
    try {
      for (;;) {
        const [next] = waiting;
        if (isEnding && next?.joins === false) break;
        if (next) {
          waiting.shift();
          members.push(next);
          await runNext(next);
          isEnding ||= next.endsGroup;
        } else if (isLast) break;
        const nowMs = performance.now();
        if (members.length === maxWritesInGroup || nowMs - startedMs >= mostGroupMs) break;
        // What follows from these writes without a wait comes along: a commit costs more than a turn.
        isLast = waiting.length === 0;
        if (!isLast && nowMs - turnedMs < turnMs) continue;
        await setImmediate();
        turnedMs = performance.now();
      }
      await transaction.commit();
    } catch (error) {
      await transaction.rollback();
      for (const write of members) write.reject(transaction.fault() ?? error);
      return;
    }
    for (const write of members) write.completed();
    for (const write of members) write.settle();
  };

  const drain = async (): Promise<void> => {
    draining = true;
    while (waiting.length > 0) {
      await runGroup();
      await setImmediate();
    }
    draining = false;
  };

  const call = (callback: () => void): void => {
    try {
      callback();
    } catch (error) {
      onCallbackError(error);
    }
  };

  return {
    /** Resolves when the write is durable; when it rejects, nothing of it was kept. */
    push: <T>({ run, committed, afterwards, joins = false }: Write<T>): Promise<T> =>
      new Promise<T>((resolve, reject) => {
        let settle: () => void;
        let completed = (): void => undefined;
        waiting.push({
          endsGroup: committed !== undefined,
          joins,
          run: async () => {
            try {
              const value = await run();
              settle = () => resolve(value);
              completed = () => {
                if (committed) call(() => committed(value));
                if (afterwards) call(() => afterwards(value));
              };
              return true;
            } catch (error) {
              settle = () => reject(error);
              return false;
            }
          },
          completed: () => completed(),
          settle: () => settle(),
          reject,
        });
        if (!draining) idle = drain();
      }),
    /** Resolves when no write waits or runs. */
    idle: (): Promise<void> => idle,
  };
};
