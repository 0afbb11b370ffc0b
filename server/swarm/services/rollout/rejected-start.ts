// Recognizes an update that Docker paused by mistake. A node gets its address in an overlay network only after a task
// is assigned to it, and the task waits for that. If the managers update the task meanwhile, as they do when its
// predecessor has stopped, the engine rejects it with the same error as for a full subnet (moby
// daemon/cluster/executor/container, `waitNodeAttachments`; swarmkit agent/task.go). The hold of a pin also rejects a
// task that is not at fault. All functions are pure.

import type { Warning } from '../../../operations/operation.ts';
import { serviceSubject } from '../../../platform/finding.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { allocationGraceMs } from '../../tasks/allocation-wait.ts';
import { lateAddressText, wasRejectedForAddress } from '../../tasks/task-cause.ts';
import type { Task } from '../../tasks/tasks.ts';
import { wasRejectedByHold } from '../data/pins/hold-rejections.ts';
import { holdRejectionText } from '../data/pins/hold-wait.ts';
import { getRestartDelayMs, getServiceKind } from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import { hasDied } from './crash-loop.ts';
import { groupTasksBySlot } from './rollout-status.ts';
import type { ObservedRuns } from './runs.ts';
import type { TaskAges } from './task-ages.ts';

/** With a longer restart delay, it is better to fail than to wait for the next task. */
const maxRestartDelayMs = 60_000;

/**
 * RECOVERED: each rejected task has a successor that has stayed up for the monitor time. Only that proves the
 * rejection wrong, and makes it safe to replace further tasks.
 */
export type Recovery = 'PENDING' | 'RECOVERED';

/**
 * Returns null unless the only failures of the change are such rejections, at most one in each slot. With a full
 * subnet, the successor is rejected too, or gets no address.
 */
export const getRecovery = (
  { read, startedIds }: ObservedRuns,
  ages: TaskAges,
  monitorMs: number,
): Recovery | null => {
  const { service } = read;
  const started = read.tasks.filter(({ id }) => startedIds.has(id));
  const held = started.filter((task) => wasRejectedByHold(read, task));
  const failed = [...started.filter(hasDied), ...held];
  if (failed.length === 0 || !started.filter(hasDied).every(wasRejectedForAddress)) return null;
  const delayMs = getRestartDelayMs(service);
  const isRestarted = service.restartPolicy?.condition !== 'none' && delayMs <= maxRestartDelayMs;
  if (!isRestarted || getServiceKind(read).kind !== 'server') return null;
  const newest = [...groupTasksBySlot(service, started).values()].flatMap((tasks) =>
    tasks.some((task) => failed.includes(task)) ? tasks.slice(0, 1) : [],
  );
  const isStuck = ({ id, state, slot }: Task): boolean =>
    !held.some((task) => task.slot === slot) &&
    !['PREPARING', 'STARTING', 'RUNNING'].includes(state) &&
    ages.getAgeMs(id) >= delayMs + allocationGraceMs;
  if (newest.length < failed.length || newest.some(isStuck)) return null;
  const isStable = ({ id, state }: Task): boolean => state === 'RUNNING' && ages.getAgeMs(id) >= monitorMs;
  return newest.every(isStable) ? 'RECOVERED' : 'PENDING';
};

export const createResumedWarning = (read: ServiceRead): Warning => {
  const { id, name, updateStatus } = read.service;
  const wasHeld = read.tasks.some(
    (task) => updateStatus?.message?.includes(task.id) && wasRejectedByHold(read, task),
  );
  const reason = wasHeld ? holdRejectionText : lateAddressText;
  return {
    code: 'UPDATE_RESUMED',
    message: `Docker paused the update of ${name} after it rejected a task: ${reason}; the next task ran, so Skep resumed the update`,
    target: id,
    title: 'Skep resumed a paused update',
    subjects: [
      serviceSubject({ serviceId: id, name }, `had a task rejected, because ${reason}; the next one ran`),
    ],
    nextSteps: [viewStep('See its tasks', skep.listTasks(name))],
  };
};
