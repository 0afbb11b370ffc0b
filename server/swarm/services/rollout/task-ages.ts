// Measures how long tasks have been in their current state while an operation watches them.
import type { Clock } from '../../../../shared/clock.ts';
import type { Task } from '../../tasks/tasks.ts';
import type { ServiceRead } from '../read.ts';
import { groupTasksBySlot } from './rollout-status.ts';

/** How far the server's clock may be ahead of the cluster's without hiding a crash loop. */
const maxClockDifferenceMs = 300_000;

export type TaskAges = {
  record(read: ServiceRead): void;
  /** Returns a lower bound of the time that a task of the last read has been in its state. */
  getAgeMs(taskId: string): number;
};

/**
 * A task's timestamp comes from its node's clock, so it only accounts for the time before the first read.
 * @param predatesWatch whether the task may have run before the operation.
 */
export const createTaskAges = (clock: Clock, predatesWatch: (task: Task) => boolean): TaskAges => {
  let entries: Map<string, { state: string; sinceMs: number }> | null = null;
  let readAtMs = 0;

  const getInitialAges = ({ service, tasks, upToDate, startedAt }: ServiceRead): Map<string, number> => {
    const ages = new Map<string, number>();
    for (const slotTasks of groupTasksBySlot(service, tasks).values()) {
      const hasCrashed = slotTasks.some(
        ({ id, state }) => upToDate.has(id) && (state === 'FAILED' || state === 'COMPLETE'),
      );
      for (const task of slotTasks.filter(predatesWatch)) {
        const ageMs = startedAt.getTime() - Date.parse(task.stateAt);
        ages.set(task.id, Math.max(0, ageMs - (hasCrashed ? maxClockDifferenceMs : 0)) || 0);
      }
    }
    return ages;
  };

  return {
    record: (read) => {
      const nowMs = clock.monotonicMs();
      // A slow read may show a state that ended just after the read began.
      readAtMs = nowMs - Math.max(0, clock.now().getTime() - read.startedAt.getTime());
      const previous = entries;
      const initialAges = previous ? null : getInitialAges(read);
      entries = new Map(
        read.tasks.map(({ id, state }) => {
          const known = previous?.get(id);
          const initialAgeMs = initialAges?.get(id);
          const sinceMs = initialAgeMs ? readAtMs - initialAgeMs : nowMs;
          return [id, known?.state === state ? known : { state, sinceMs }];
        }),
      );
    },
    getAgeMs: (taskId) => Math.max(0, readAtMs - (entries?.get(taskId)?.sinceMs ?? readAtMs)),
  };
};
