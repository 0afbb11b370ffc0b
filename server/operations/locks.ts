// Named locks, granted in request order. They live in memory, because only one server is active per database
// and recovery reacquires them.
import type { Clock } from '../../shared/clock.ts';
import { Failure } from '../platform/failure.ts';

type Waiter = { owner: string; grant: () => void };
type Lock = { owner: string; waiting: Waiter[] };

export type Locks = {
  /**
   * Acquires all locks, in alphabetical order to prevent deadlocks.
   * @returns a function that releases them.
   * @throws Failure BUSY after `waitMs`, naming the blocking operation, or the signal's reason if it is
   * aborted.
   */
  acquire(names: readonly string[], owner: string, waitMs: number, signal: AbortSignal): Promise<() => void>;
  /** Releases those of the named locks that the owner holds, and ignores the others. */
  release(names: readonly string[], owner: string): void;
};

/** @param describeOwner describes the operation that holds a lock, for the waiter's error message. */
export const createLocks = (
  clock: Clock,
  describeOwner: (owner: string, waiter: string) => string,
): Locks => {
  const locks = new Map<string, Lock>();

  const release = (name: string): void => {
    const lock = locks.get(name);
    const next = lock?.waiting.shift();
    if (!lock || !next) {
      locks.delete(name);
      return;
    }
    lock.owner = next.owner;
    next.grant();
  };

  const acquireOne = (name: string, owner: string, waitMs: number, signal: AbortSignal): Promise<void> => {
    const lock = locks.get(name);
    if (!lock) {
      locks.set(name, { owner, waiting: [] });
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      const cleanUp = (): void => {
        cancelTimer();
        signal.removeEventListener('abort', onAbort);
      };
      const waiter: Waiter = {
        owner,
        grant: () => {
          cleanUp();
          resolve();
        },
      };
      const abandon = (error: unknown): void => {
        cleanUp();
        lock.waiting = lock.waiting.filter((other) => other !== waiter);
        reject(error);
      };
      const onAbort = (): void => abandon(signal.reason);
      const cancelTimer = clock.after(waitMs, () =>
        abandon(
          new Failure(
            'BUSY',
            `${describeOwner(lock.owner, owner)} is still running: operation ${lock.owner}`,
            `wait for it: skep op wait ${lock.owner}; or cancel it: skep op cancel ${lock.owner}`,
          ),
        ),
      );
      signal.addEventListener('abort', onAbort, { once: true });
      lock.waiting.push(waiter);
    });
  };

  /** Checks the owner, because a lock that was already released may belong to another operation by now. */
  const releaseOwned: Locks['release'] = (names, owner) =>
    names.filter((name) => locks.get(name)?.owner === owner).forEach(release);

  return {
    release: releaseOwned,
    acquire: async (names, owner, waitMs, signal) => {
      const held: string[] = [];
      const releaseAll = (): void => releaseOwned(held.splice(0), owner);
      // The lock's owner does real work, so the whole wait is real time, also on a fast test clock.
      const deadline = clock.monotonicMs() + clock.workTimeoutMs(waitMs, waitMs);
      try {
        for (const name of [...new Set(names)].sort()) {
          signal.throwIfAborted();
          await acquireOne(name, owner, Math.max(0, deadline - clock.monotonicMs()), signal);
          held.push(name);
        }
      } catch (error) {
        releaseAll();
        throw error;
      }
      return releaseAll;
    },
  };
};
