// Recognizes a crash loop whose tasks outlast the monitor time. All functions are pure.
import type { Task } from '../../nodes/tasks.ts';
import type { ServiceRead } from '../read.ts';
import { groupTasksBySlot } from './rollout-status.ts';

/** Tasks that lasted longer do not count as a loop, which bounds the extra wait. */
const maxLifetimeMs = 60_000;

const getLifetimeMs = ({ createdAt, stateAt }: Task): number => Date.parse(stateAt) - Date.parse(createdAt);

/**
 * Finds the tasks whose two predecessors had the same spec and failed soon after their start.
 * @returns by task id, how long the longer-lived of them lasted. A task is not stable before it has outlived them.
 */
export const findCrashLoopLifetimesMs = ({ service, tasks, upToDate }: ServiceRead): Map<string, number> =>
  new Map(
    [...groupTasksBySlot(service, tasks).values()].flatMap(([newest, ...earlier]) => {
      const lifetimesMs = earlier
        .slice(0, 2)
        .filter(({ id, state }) => upToDate.has(id) && state === 'FAILED')
        .map(getLifetimeMs)
        .filter((lifetimeMs) => lifetimeMs >= 0 && lifetimeMs <= maxLifetimeMs);
      return newest && lifetimesMs.length === 2 ? [[newest.id, Math.max(...lifetimesMs)] as const] : [];
    }),
  );
