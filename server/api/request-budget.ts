// Limits the bytes of all requests in progress. A request is first buffered, which costs its size in memory, and
// then executed, which costs many times that. Each stage has its own pool, so a slow sender delays no execution.
import type { Clock } from '../../shared/clock.ts';
import { maxUnbudgetedBytes } from '../../shared/request-size.ts';
import { createBytePool } from '../platform/byte-pool.ts';
import { Failure } from '../platform/failure.ts';
import { limitHeapGrowth } from '../platform/v8-flags.ts';
import { maxBodyBytes, maxValueBodyBytes } from './request-limits.ts';

/** With the default `waitSeconds`, the response still arrives within the minute that proxies allow. */
const maxWaitMs = 10_000;

export const createOverloadedFailure = (): Failure =>
  new Failure(
    'OVERLOADED',
    'the server is busy with other large requests, and did not start this one',
    'try again when they have ended; see: skep op ls --open',
    { retryAfterSeconds: 5 },
  );

/** The share of the budget that one request holds. */
export type Reservation = {
  /** Sets the size of the buffered request. Returns false, and holds nothing, if it does not fit. */
  resize(bytes: number): boolean;
  /**
   * Waits until the buffered request may be executed.
   * @param isAbandoned whether the client has gone. Its request must not start long after that.
   * @throws Failure OVERLOADED
   */
  activate(isAbandoned: () => boolean): Promise<void>;
  /** @param requestId delays the release until the operations of this request have ended. */
  release(requestId?: string): void;
};

export type RequestBudget = { createReservation(owner: string): Reservation };

const createPools = (maxBytes: number, maxOwnerBytes: number) => ({
  buffered: createBytePool({ maxBytes: 2 * maxBytes, maxOwnerBytes: maxBytes }),
  active: createBytePool({ maxBytes, maxOwnerBytes }),
});

/** @param maxBytes the limit for the large requests that are executed at once. */
export const createRequestBudget = ({
  maxBytes,
  waitForOperations,
  clock,
}: {
  maxBytes: number;
  waitForOperations: (requestId: string) => Promise<unknown>;
  clock: Clock;
}): RequestBudget => {
  // One caller may use all of this, because the deployment that replaces a stuck one runs beside it.
  const large = createPools(maxBytes, maxBytes);
  // Every caller may send these, including subscriptions that never end, so each gets only half.
  const ordinary = createPools(maxBytes / 3, maxBytes / 6);
  /** The waiting requests, oldest first. One that does not fit does not block smaller ones. */
  const waiters = new Set<() => void>();

  const waitForRoom = async (tryActivate: () => boolean): Promise<boolean> => {
    const activated = new AbortController();
    const retry = (): void => {
      if (!activated.signal.aborted && tryActivate()) activated.abort();
    };
    waiters.add(retry);
    await clock.delay(clock.workTimeoutMs(maxWaitMs), activated.signal);
    waiters.delete(retry);
    return activated.signal.aborted;
  };

  const createReservation = (owner: string): Reservation => {
    let bytes = 0;
    let releaseBuffered: (() => void) | null = null;
    let releaseActive: (() => void) | null = null;
    const getPools = () => (bytes > maxBodyBytes ? large : ordinary);
    const resize = (size: number): boolean => {
      releaseBuffered?.();
      releaseBuffered = null;
      bytes = size;
      if (bytes <= maxUnbudgetedBytes) return true;
      releaseBuffered = getPools().buffered.tryAcquire(owner, bytes);
      return releaseBuffered !== null;
    };
    const tryActivate = (): boolean => {
      releaseActive = getPools().active.tryAcquire(owner, bytes);
      if (releaseActive) resize(0);
      return releaseActive !== null;
    };
    const deactivate = (): void => {
      releaseActive?.();
      releaseActive = null;
      for (const retry of waiters) retry();
    };
    return {
      resize,
      activate: async (isAbandoned) => {
        if (bytes > maxValueBodyBytes) limitHeapGrowth();
        if (bytes <= maxUnbudgetedBytes || tryActivate()) return;
        if (!(await waitForRoom(tryActivate)) || isAbandoned()) throw createOverloadedFailure();
      },
      release: (requestId) => {
        resize(0);
        if (!releaseActive) return;
        if (requestId === undefined) deactivate();
        else void waitForOperations(requestId).then(deactivate);
      },
    };
  };
  return { createReservation };
};
