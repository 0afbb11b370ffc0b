// Defines how long a task may stay in a state before it is late. All functions are pure.

import { defaultStopGraceSeconds } from '../../../../shared/service-defaults.ts';
import { isUpdating } from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { wasRejectedForAddress } from '../../../swarm/tasks/task-cause.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';

const slowStartMs = 120_000;
const rejectionGraceMs = 60_000;

/** The task of a job has the desired state COMPLETE while it runs. */
export const isRunning = ({ state, desiredState }: Task): boolean =>
  state === 'RUNNING' && (desiredState === 'RUNNING' || desiredState === 'COMPLETE');

export const getStateAgeMs = ({ stateAt }: Task, now: Date): number => now.getTime() - Date.parse(stateAt);

export const getStartupGraceMs = (service: Service, { state }: Task): number => {
  if (state === 'STARTING') return Math.max(slowStartMs, service.healthCheck?.maxStartMs ?? 0);
  if (state === 'PREPARING') return slowStartMs;
  // During an update, a new task waits until its predecessor has stopped and freed its ports and reservations.
  const stopMs = isUpdating(service) ? (service.stopGraceSeconds ?? defaultStopGraceSeconds) * 1_000 : 0;
  return stopMs + (state === 'PENDING' ? 2_000 : 30_000);
};

/**
 * Docker can reject a task by mistake (rollout/rejected-start.ts). Its successor then needs time to start, and an
 * operation to resume the update. Any other failure, and a second one, is a problem at once.
 */
export const getFailureGraceMs = (failures: readonly Task[]): number =>
  failures.length === 1 && failures.every(wasRejectedForAddress) ? rejectionGraceMs : 0;
