// Recognizes a crash loop whose tasks outlast the monitor time. All functions are pure.
import { getLifetimeMs, hasCompleted, type Task } from '../../tasks/tasks.ts';
import type { ServiceRead } from '../read.ts';
import { groupTasksBySlot, hasCrashed } from './rollout-status.ts';

/** Tasks that lasted longer do not count as a loop, which bounds the extra wait. */
const maxLifetimeMs = 60_000;

/** Whether a server's task ended although Swarm did not stop it. */
export const hasDied = (task: Task): boolean => hasCompleted(task) || hasCrashed(task);

const isShort = (lifetimeMs: number): boolean => lifetimeMs >= 0 && lifetimeMs <= maxLifetimeMs;

/**
 * Finds the tasks whose two predecessors had the same spec and failed soon after their start.
 * @param lateCrashes tasks that died during the change. One of them suffices, and two count however long they lasted.
 * @returns by task id, how long its predecessors lasted. A task is not stable before it has outlived them.
 */
export const findCrashLoopLifetimesMs = (
  { service, tasks, upToDate }: ServiceRead,
  lateCrashes: readonly Task[] = [],
): Map<string, number> => {
  const lateIds = new Set(lateCrashes.map(({ id }) => id));
  return new Map(
    [...groupTasksBySlot(service, tasks).values()].flatMap(([newest, ...earlier]) => {
      const loopMs = earlier
        .slice(0, 2)
        .filter(({ id, state }) => upToDate.has(id) && state === 'FAILED')
        .map(getLifetimeMs)
        .filter(isShort);
      const lateMs = earlier.filter(({ id }) => lateIds.has(id)).map(getLifetimeMs);
      const lifetimesMs = [
        ...(loopMs.length === 2 ? loopMs : []),
        ...(lateMs.length > 1 ? lateMs.slice(0, 1) : lateMs.filter(isShort)),
      ];
      return newest && lifetimesMs.length > 0 ? [[newest.id, Math.max(...lifetimesMs)] as const] : [];
    }),
  );
};
