// Limits the memory of rollbacks. Their requests are small, but they load stored versions, which cost as much as the
// deployments that sent them. They have their own budget, so that no stuck deployment can keep one waiting.
import type { Clock } from '../../../../../shared/clock.ts';
import type { Operation } from '../../../../operations/operation.ts';
import { waitFor } from '../../../../operations/wait.ts';
import { createBytePool } from '../../../../platform/byte-pool.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { VersionStore } from '../../../../swarm/versions/store.ts';
import type { RollbackPlan } from '../deployment.ts';

/** The rollback of a stack whose versions are no larger never waits. */
const maxUnbudgetedBytes = 262_144;
/** The caller of a dry run waits for the response. */
const maxDryRunWaitMs = 10_000;
const pollIntervalMs = 250;

export type RollbackBudget = ReturnType<typeof createRollbackBudget>;

export const createRollbackBudget = ({
  maxBytes,
  versions,
  clock,
}: {
  maxBytes: number;
  versions: Pick<VersionStore, 'measureLargest'>;
  clock: Clock;
}) => {
  // One caller gets only half, so that its stuck rollbacks leave room for others.
  const createPool = () => createBytePool({ maxBytes, maxOwnerBytes: maxBytes / 2 });
  // A dry run precedes the rollback that replaces a stuck one, so it must not wait for that.
  const pools = { dryRuns: createPool(), rollbacks: createPool() };
  return {
    /**
     * Waits until the stack's versions fit.
     * @returns a function that releases them, or null if they are too small to count.
     * @throws Failure OVERLOADED
     */
    reserve: async (
      { clusterId, stack, deadlineSeconds }: RollbackPlan,
      { actor, dryRun }: Operation,
      signal?: AbortSignal,
    ): Promise<(() => void) | null> => {
      const bytes = await versions.measureLargest({ clusterId, kind: 'STACK', name: stack });
      if (bytes <= maxUnbudgetedBytes) return null;
      const pool = dryRun ? pools.dryRuns : pools.rollbacks;
      const release = await waitFor({ clock, signal }, async () => pool.tryAcquire(actor.id, bytes), {
        timeoutMs: dryRun ? maxDryRunWaitMs : deadlineSeconds * 1_000,
        intervalMs: pollIntervalMs,
      });
      if (release) return release;
      throw new Failure(
        'OVERLOADED',
        `the server is busy with other large rollbacks, and did not start that of ${stack}`,
        'try again when they have ended; see: skep op ls --open',
        { retryAfterSeconds: 5 },
      );
    },
  };
};
