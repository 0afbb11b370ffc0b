// Repeats the write of a temporary change under the lock of its service, until a fresh read shows it.

import type { TemporaryChange } from '../../../../shared/temporary-changes.ts';
import type { Run } from '../../../operations/action.ts';
import { computeDeadline, waitFor } from '../../../operations/wait.ts';
import { catchFailure, Failure, toFailureInfo } from '../../../platform/failure.ts';
import type { ServicesDeps } from '../deps.ts';
import { getServiceLock } from '../deps.ts';
import type { ServiceRead } from '../read.ts';

export type TemporaryWrite = {
  clusterId: string;
  serviceId: string;
  change: TemporaryChange;
  /** How long to wait for other changes of the service. Defaults to ten minutes. */
  deadline?: Date;
};

/** WRITTEN is verified by the next read. A failure is the reason why the write has to wait. */
export type WriteResult = 'DONE' | 'WRITTEN' | Failure;

const pollIntervalMs = 500;
const defaultWaitSeconds = 600;
/** After this timeout, cancellation and the deadline are checked again. */
const lockTimeoutMs = 1_000;

/** The operation resumes with the locks that it held. The service locks would otherwise stay until it ends. */
export const releaseServiceLocks = async (run: Run): Promise<void> => {
  const held = run.operation.locks.filter((name) => name.startsWith(getServiceLock('')));
  (await run.acquireLocks(held, lockTimeoutMs))();
};

/** Calls `advance` with fresh reads until it returns DONE. */
export const repeatUntilDone = async (
  deps: ServicesDeps,
  run: Run,
  { clusterId, serviceId, deadline }: TemporaryWrite,
  advance: (read: ServiceRead) => Promise<WriteResult>,
  shouldStop: () => boolean,
): Promise<void> => {
  const lock = getServiceLock(serviceId);
  let obstacle = new Failure('NOT_OBSERVED', `the change of service ${serviceId} did not appear`);
  const attempt = async (): Promise<true | null> => {
    const release = run.operation.locks.includes(lock)
      ? () => undefined
      : await run.acquireLocks([lock], lockTimeoutMs);
    try {
      // A removal takes up to three writes.
      for (let reads = 0; reads < 4; reads += 1) {
        const read = await deps.services.one(clusterId, serviceId);
        run.setUnknown(false);
        const result = read ? await advance(read) : 'DONE';
        if (result === 'DONE') return true;
        if (result === 'WRITTEN') continue;
        obstacle = result;
        break;
      }
      return null;
    } finally {
      release();
    }
  };
  const poll = async (): Promise<true | null> => {
    if (shouldStop()) return true;
    const result = await attempt().catch(catchFailure);
    if (!(result instanceof Failure)) return result;
    if (result.code === 'SERVICE_NOT_FOUND') return true;
    if (!toFailureInfo(result).retryable) throw result;
    obstacle = result;
    return null;
  };
  const until = deadline ?? computeDeadline(run.clock, run.clock.now(), defaultWaitSeconds);
  if (!(await waitFor(run, poll, { deadline: until, intervalMs: pollIntervalMs }))) throw obstacle;
};
