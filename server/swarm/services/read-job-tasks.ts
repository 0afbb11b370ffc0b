// Reads the unfinished tasks of jobs. They hold their reservations, but their desired state is not running.
import type { ReadJobTasks } from '../nodes/workload.ts';
import { isActiveJobTask } from '../tasks/tasks.ts';
import type { ReadChanges } from './read-changes.ts';
import type { SwarmState } from './state.ts';
import { toPlacedTask } from './task-explainer.ts';

/** Docker keeps a finished task for each completion of a job, so the agent sends only the tasks that changed. */
export const createReadJobTasks =
  ({ state, changes }: { state: SwarmState; changes: ReadChanges }): ReadJobTasks =>
  async (clusterId, jobIds, timeoutMs) => {
    // The cache drops the tasks of a service that it does not have yet.
    const uncachedIds = jobIds.filter((id) => !state.hasService(clusterId, id));
    if (uncachedIds.length > 0) await changes.services(clusterId, uncachedIds);
    await changes.tasks(clusterId, jobIds, timeoutMs);
    return jobIds.flatMap((id) => state.tasks(clusterId, id).filter(isActiveJobTask).map(toPlacedTask));
  };
