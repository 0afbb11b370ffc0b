// Diagnoses one slot of a service, or one node of a global service, from its tasks. A failed task is a problem
// immediately; one that has not started yet gets a grace period.

import { wasRejectedByHold } from '../../../swarm/services/data/pins/hold-rejections.ts';
import { getRestartDelayMs } from '../../../swarm/services/kinds/service-kind.ts';
import {
  hasCrashed,
  hasExitedForGood,
  hasFailed,
  isPaused,
} from '../../../swarm/services/rollout/rollout-status.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { getLifetimeMs, isDelayed, type Task } from '../../../swarm/tasks/tasks.ts';
import { findRestartLoop, getRestartGraceMs, type RestartLoop } from './detect-restart-loops.ts';
import type { ProblemKind } from './problem.ts';
import { getFailureGraceMs, getStartupGraceMs, getStateAgeMs, isRunning } from './task-timing.ts';

const crashLoopThreshold = 3;
const crashWindowMs = 600_000;
/** A restarted task that has run this long no longer counts as being between crashes. */
const stableAfterMs = 30_000;
/** How long Docker gets to create the replacement of a task that has ended. */
const replacementDelayMs = 2_000;

export type SlotProblem = {
  tasks: readonly Task[];
  /** The task that shows the cause. */
  representative: Task;
  /** The slot's next attempt, while it has no node. */
  pending: Task | null;
  kind: ProblemKind;
  since: Date;
  graceMs: number;
  /** The slot is running between two crashes. */
  isRunningNow: boolean;
  loop: RestartLoop | null;
};

/** `tasks` and `failures` are sorted newest first. */
type Slot = {
  service: Service;
  tasks: readonly Task[];
  newest: Task;
  running: Task | undefined;
  failures: readonly Task[];
  loop: RestartLoop | null;
  now: Date;
};

const listRecentFailures = (service: Service, tasks: readonly Task[], now: Date): Task[] => {
  // Failures before the last update belong to an older spec.
  const updatedAtMs = service.updateStatus?.startedAt?.getTime() ?? 0;
  // A task that was stopped on purpose had recovered from the failures before it.
  const stoppedIndex = tasks.findIndex(
    ({ state, desiredState }) => desiredState === 'SHUTDOWN' && ['RUNNING', 'SHUTDOWN'].includes(state),
  );
  return (stoppedIndex === -1 ? tasks : tasks.slice(0, stoppedIndex)).filter(
    (task) =>
      hasFailed(task) &&
      !wasRejectedByHold({ service, tasks }, task) &&
      getStateAgeMs(task, now) < crashWindowMs &&
      Date.parse(task.stateAt) >= updatedAtMs,
  );
};

/** A rejected task never ran, so once its replacement runs, the obstacle is gone. */
const isBetweenCrashes = ({ running, failures: [lastFailure], now }: Slot): boolean =>
  running !== undefined &&
  lastFailure !== undefined &&
  lastFailure.state !== 'REJECTED' &&
  getStateAgeMs(running, now) < stableAfterMs;

const isCrashing = (slot: Slot): boolean =>
  slot.loop !== null ||
  (slot.failures.length >= crashLoopThreshold && (!slot.running || isBetweenCrashes(slot)));

const isHealthy = (slot: Slot): boolean => {
  if (!slot.running || isCrashing(slot)) return false;
  // After a failure has paused an update, a restart is no recovery yet. The severity would flap otherwise.
  return !(isBetweenCrashes(slot) && isPaused(slot.service));
};

const isRestartGivenUp = ({ service, newest, running, now }: Slot): boolean =>
  !running &&
  (hasFailed(newest) || hasExitedForGood(service, newest)) &&
  !isDelayed(newest) &&
  getStateAgeMs(newest, now) > replacementDelayMs;

/**
 * Prefers the last failure, because a task that waits for its restart does not show the cause. That a node no longer
 * fitted is an exception unless it keeps happening: the successor shows whether any node fits now.
 */
const selectRepresentative = (slot: Slot): Task => {
  const { service, newest, failures, loop } = slot;
  const [lastFailure] = failures;
  if (hasExitedForGood(service, newest)) return newest;
  return (
    loop?.lastEnded ?? (lastFailure && (hasCrashed(lastFailure) || isCrashing(slot)) ? lastFailure : newest)
  );
};

const classifySlot = (slot: Slot, representative: Task): ProblemKind => {
  if (representative.endedByOomKill) return 'OUT_OF_MEMORY';
  if (isCrashing(slot)) return 'CRASH_LOOP';
  return isRestartGivenUp(slot) ? 'RESTART_GIVEN_UP' : 'TASKS_MISSING';
};

const findOnset = ({ service, tasks, newest, failures, loop }: Slot, representative: Task): Date => {
  const first = representative === newest ? newest : (failures.at(-1) ?? loop?.lastEnded ?? newest);
  if (loop) return new Date(first.stateAt);
  // A task that ran steadily ended the outage of the failures before it.
  const steady = tasks.filter(
    (task) =>
      ['FAILED', 'COMPLETE'].includes(task.state) &&
      getLifetimeMs(task) > getRestartDelayMs(service) + stableAfterMs,
  );
  return new Date(Math.max(...[first, ...steady].map(({ stateAt }) => Date.parse(stateAt))));
};

const getSlotGraceMs = (slot: Slot, representative: Task, kind: ProblemKind): number => {
  const { service, tasks, failures, loop, now } = slot;
  if (loop || kind === 'RESTART_GIVEN_UP') return 0;
  if (hasFailed(representative)) return getFailureGraceMs(failures);
  return Math.max(getStartupGraceMs(service, representative), getRestartGraceMs(service, tasks, now));
};

/**
 * @param tasks the tasks of the slot, newest first.
 * @returns null if the slot is healthy or has no tasks.
 */
export const diagnoseSlot = (service: Service, tasks: readonly Task[], now: Date): SlotProblem | null => {
  const [newest] = tasks;
  if (!newest) return null;
  const slot: Slot = {
    service,
    tasks,
    newest,
    running: tasks.find(isRunning),
    failures: listRecentFailures(service, tasks, now),
    loop: findRestartLoop(service, tasks, now),
    now,
  };
  if (isHealthy(slot)) return null;
  const representative = selectRepresentative(slot);
  const kind = classifySlot(slot, representative);
  return {
    tasks,
    representative,
    pending: newest.state === 'PENDING' ? newest : null,
    kind,
    since: findOnset(slot, representative),
    graceMs: getSlotGraceMs(slot, representative, kind),
    loop: slot.loop,
    isRunningNow: slot.running !== undefined,
  };
};
