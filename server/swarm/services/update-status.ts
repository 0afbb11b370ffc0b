// Tells whether Swarm is still updating a service. Any write of the spec would resume that update.

import { hasOtherOwnRestarts } from '../../../shared/own-restarts.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { Failure } from '../../platform/failure.ts';
import type { Task } from '../tasks/tasks.ts';
import { hasNotEnded } from '../tasks/tasks.ts';
import type { ServiceRead } from './read.ts';
import { canReplaceWaitingTasks } from './stranded-tasks.ts';

/** The update that replaces waiting tasks (requeue-waiting-tasks.ts) lasts until a node fits, and releases nothing. */
const isRequeueWaiting = (read: ServiceRead): boolean => {
  const { spec, previous } = read.stored;
  return previous !== null && hasOtherOwnRestarts(spec, previous) && canReplaceWaitingTasks(read);
};

export const isUpdateRunning = (read: ServiceRead): boolean =>
  ['updating', 'rollback_started'].includes(read.service.updateStatus?.state ?? '') &&
  !isRequeueWaiting(read);

export const isUpdatePaused = ({ service }: ServiceRead): boolean =>
  ['paused', 'rollback_paused'].includes(service.updateStatus?.state ?? '');

export const listOutdatedTasks = ({ tasks, upToDate }: ServiceRead): Task[] =>
  tasks.filter((task) => task.desiredState === 'RUNNING' && hasNotEnded(task) && !upToDate.has(task.id));

export const isUpdateUnfinished = (read: ServiceRead): boolean =>
  isUpdateRunning(read) || isUpdatePaused(read) || listOutdatedTasks(read).length > 0;

/** Returns null for a running update, which ends by itself. */
export const findUnfinishedUpdate = (read: ServiceRead): Failure | null => {
  const { name } = read.service;
  if (isUpdateRunning(read) || (!isUpdatePaused(read) && listOutdatedTasks(read).length === 0)) return null;
  return new Failure(
    isUpdatePaused(read) ? 'UPDATE_PAUSED' : 'BUSY',
    `${isUpdatePaused(read) ? `the update of ${name} is paused` : `${name} has outdated tasks`}, and moving its tasks would continue that update`,
    sh`update it again, or roll it back: skep service rollback ${name}`,
  );
};

export const updateInProgress = ({ service: { name } }: ServiceRead): Failure =>
  new Failure('BUSY', sh`${name} is still being updated`, sh`see its tasks: skep service ps ${name}`);
