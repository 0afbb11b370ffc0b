// Reads the tasks that the command ReadWorkload leaves out, because their desired state is not running.
import type { ReadServiceTasks } from '../nodes/workload.ts';
import { hasNotEnded, isActiveJobTask, isDelayed, isEnding } from '../tasks/tasks.ts';
import { getServiceKind } from './kinds/service-kind.ts';
import type { ReadChanges } from './read-changes.ts';
import type { SwarmState } from './state.ts';
import { toPlacedTask } from './task-explainer.ts';

type Deps = { state: SwarmState; changes: ReadChanges };

/** Docker keeps many finished tasks, so the agent sends only the tasks that changed. */
const refreshTasks = async (
  { state, changes }: Deps,
  clusterId: string,
  serviceIds: readonly string[],
  timeoutMs: number,
): Promise<void> => {
  // The cache drops the tasks of a service that it does not have yet.
  const uncachedIds = serviceIds.filter((id) => !state.hasService(clusterId, id));
  if (uncachedIds.length > 0) await changes.services(clusterId, uncachedIds);
  await changes.tasks(clusterId, serviceIds, timeoutMs);
};

/** Reads the unfinished tasks of jobs, which hold their reservations. */
export const createReadJobTasks =
  (deps: Deps): ReadServiceTasks =>
  async (clusterId, jobIds, timeoutMs) => {
    await refreshTasks(deps, clusterId, jobIds, timeoutMs);
    return jobIds.flatMap((id) => deps.state.tasks(clusterId, id).filter(isActiveJobTask).map(toPlacedTask));
  };

/**
 * Reads the tasks of all replicas, including those that wait for their restart delay or for their predecessor to stop.
 * A periodic task that rests on its node is left out, because a graceful drain must not wait for its next run.
 */
export const createReadReplicaTasks =
  (deps: Deps): ReadServiceTasks =>
  async (clusterId, serviceIds, timeoutMs) => {
    await refreshTasks(deps, clusterId, serviceIds, timeoutMs);
    return serviceIds.flatMap((id) => {
      const [service, tasks] = [deps.state.service(clusterId, id), deps.state.tasks(clusterId, id)];
      const classification = service && getServiceKind({ service, tasks });
      // A long restart delay alone may also belong to a database that has crashed.
      const isPeriodic = classification?.kind === 'periodic' && classification.isCertain;
      return tasks
        .filter((task) => hasNotEnded(task) && !isEnding(task))
        .filter((task) => !(isPeriodic && isDelayed(task) && task.nodeId !== null))
        .map(toPlacedTask);
    });
  };
