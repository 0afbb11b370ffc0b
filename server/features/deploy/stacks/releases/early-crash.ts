// Distinguishes a release that has crashed from its start from one that has a later outage. All functions are pure.

import { getServiceKind } from '../../../../swarm/services/kinds/service-kind.ts';
import type { ServiceRead } from '../../../../swarm/services/read.ts';
import { groupTasksBySlot, hasFailed } from '../../../../swarm/services/rollout/rollout-status.ts';
import { getLifetimeMs, hasNotEnded, type Task } from '../../../../swarm/tasks/tasks.ts';

/** A release has proven itself once one of its tasks has lasted this long. */
const provenAfterMs = 120_000;

type Evidence = Pick<ServiceRead, 'service' | 'tasks' | 'upToDate' | 'startedAt'>;

/** @param releasedAt when the service got its current release. */
export const crashesFromStart = (read: Evidence, releasedAt: Date): boolean => {
  if (getServiceKind(read).kind !== 'server') return false;
  const tasks = read.tasks.filter(({ id }) => read.upToDate.has(id));
  const getAgeMs = (task: Task): number =>
    hasNotEnded(task) ? read.startedAt.getTime() - Date.parse(task.createdAt) : getLifetimeMs(task);
  // Docker keeps few ended tasks. Unless the rest reaches back to the release, a forgotten one may have lasted long.
  const isComplete = tasks.some(
    ({ createdAt }) => Date.parse(createdAt) - releasedAt.getTime() < provenAfterMs,
  );
  if (!isComplete || tasks.some((task) => getAgeMs(task) >= provenAfterMs)) return false;
  return [...groupTasksBySlot(read.service, tasks).values()].every((slotTasks) => {
    const lifetimesMs = slotTasks.filter(hasFailed).map(getLifetimeMs);
    const successor = slotTasks.find(
      ({ desiredState }) => desiredState === 'READY' || desiredState === 'RUNNING',
    );
    // A task that outlives its predecessors may only have waited for another service.
    return successor
      ? lifetimesMs.length >= 2 && getAgeMs(successor) <= Math.max(...lifetimesMs)
      : lifetimesMs.length > 0;
  });
};
