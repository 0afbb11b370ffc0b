// Named locks, granted in request order. They live in memory, because only one server is active per database
// and recovery reacquires them.

import { describeAction } from '../../shared/activity/verbs.ts';
import type { Clock } from '../../shared/clock.ts';
import { sh } from '../../shared/shell-quote.ts';
import { Failure } from '../platform/failure.ts';
import { type FindingDetails, withMessage } from '../platform/finding.ts';
import { nextStep } from '../platform/next-step.ts';
import { describeBlocker } from '../platform/remedies.ts';
import type { Operation, Warning } from './operation.ts';

type LockOwner = Pick<Operation, 'action' | 'targets' | 'traits'>;
type Waiter = { owner: string; grant: () => void };
type Lock = { owner: string; waiting: Waiter[] };

export type Locks = {
  /**
   * Acquires all locks, in a fixed order to prevent deadlocks.
   * @param startMs the monotonic time from which `waitMs` counts. The default is now.
   * @returns a function that releases them.
   * @throws Failure BUSY after `waitMs`, naming the blocking operation, or the signal's reason if it is
   * aborted.
   */
  acquire(
    names: readonly string[],
    owner: string,
    waitMs: number,
    signal: AbortSignal,
    startMs?: number,
  ): Promise<() => void>;
  /** Releases those of the named locks that the owner holds, and ignores the others. */
  release(names: readonly string[], owner: string): void;
  /** Returns the owners of those of the named locks that are held. */
  listOwners(names: readonly string[]): string[];
};

/**
 * The lock of a stack comes before those of its members. Otherwise operations with different members would overtake
 * each other, and one that waits could hold a member that the running one needs later.
 */
const sortLockNames = (names: readonly string[]): string[] =>
  [...new Set(names)].sort().sort((a, b) => Number(b.startsWith('stack:')) - Number(a.startsWith('stack:')));

const describeOwner = (id: string, owner: LockOwner | null): FindingDetails =>
  owner
    ? describeBlocker(
        id,
        `another operation is still ${describeAction(owner.action, owner.targets, 'doing')}`,
        owner.traits?.outOfService?.isSequential,
      )
    : { title: 'another change is still running', nextSteps: [nextStep('Try again when it has ended')] };

const createBusyFailure = (id: string, owner: LockOwner | null): Failure =>
  new Failure(
    'BUSY',
    `${owner ? `${owner.action} of ${owner.targets.map(({ name }) => name).join(', ')}` : 'another change'} is still running: operation ${id}`,
    sh`wait for it: skep op wait ${id}; or cancel it: skep op cancel ${id}`,
    describeOwner(id, owner),
  );

/** The warning of a dry run, which takes no locks. */
export const createWaitWarning = (id: string, owner: LockOwner | null): Warning => {
  const details = describeOwner(id, owner);
  const title = `this change would wait, because ${details.title}`;
  return withMessage({ code: 'WAITS_FOR_OPERATION', target: null, ...details, title });
};

/** @param findOwner returns the operation that holds a lock, or null if the waiter may not see it. */
export const createLocks = (
  clock: Clock,
  findOwner: (owner: string, waiter: string) => LockOwner | null,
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

  const waitForTurn = (lock: Lock, owner: string, waitMs: number, signal: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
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
        abandon(createBusyFailure(lock.owner, findOwner(lock.owner, owner))),
      );
      signal.addEventListener('abort', onAbort, { once: true });
      lock.waiting.push(waiter);
    });

  /** Checks the owner, because a lock that was already released may belong to another operation by now. */
  const releaseOwned: Locks['release'] = (names, owner) =>
    names.filter((name) => locks.get(name)?.owner === owner).forEach(release);

  return {
    release: releaseOwned,
    listOwners: (names) => sortLockNames(names).flatMap((name) => locks.get(name)?.owner ?? []),
    acquire: async (names, owner, waitMs, signal, startMs = clock.monotonicMs()) => {
      const held: string[] = [];
      const releaseAll = (): void => releaseOwned(held.splice(0), owner);
      // The lock's owner does real work, so the whole wait is real time, also on a fast test clock.
      const deadline = startMs + clock.workTimeoutMs(waitMs, waitMs);
      try {
        for (const name of sortLockNames(names)) {
          signal.throwIfAborted();
          const lock = locks.get(name);
          // Free locks are taken without yielding, so that recovered operations get theirs back in order.
          if (lock) await waitForTurn(lock, owner, Math.max(0, deadline - clock.monotonicMs()), signal);
          else locks.set(name, { owner, waiting: [] });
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
