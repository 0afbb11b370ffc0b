// When a service is as it was asked for: enough tasks of its present spec run, and its update has ended.
// As Docker's CLI does it: https://github.com/docker/cli/blob/master/cli/command/service/progress/progress.go

import type { Run, UpdateStep } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-rest.ts';
import { waitFor } from '../../operations/wait.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import { hasNotEnded, type Task } from '../nodes/tasks.ts';
import type { ReadServices, ServiceRead } from './read.ts';
import {
  getRolloutStatus,
  hasUnschedulableTask,
  keepsFailing,
  lacksImage,
  summarizeTaskErrors,
} from './standing.ts';
import type { Service } from './swarm-service.ts';

const everyMs = 250;
/** `Monitor` of an update that says nothing else (swarmkit api/defaults/service.go). */
const monitorMs = 5_000;
/** How long it must look as if nothing more came: a successor may be a moment late. */
const overMs = 2_000;

const saying = (service: Service, tasks: readonly Task[]): string => {
  const reasons = summarizeTaskErrors(service, tasks);
  return reasons.length > 0 ? `: ${reasons.join('; ')}` : '';
};

/** What ended before the change says nothing of it. */
const ofNow = ({ tasks }: ServiceRead, earlier: ReadonlySet<string>): Task[] =>
  tasks.filter((task) => !earlier.has(task.id) || hasNotEnded(task));

/** What the engine did with an update that failed. Null: nothing, or it still goes on. */
const endOf = (
  { service }: ServiceRead,
  tasks: readonly Task[],
  rollingBack: boolean,
  why: string | null,
): Failure | null => {
  const status = service.updateStatus;
  const told = `${why ?? status?.message ?? ''}${saying(service, tasks)}`;
  switch (status?.state) {
    case 'rollback_completed':
      return rollingBack
        ? null
        : new Failure(
            'ROLLED_BACK',
            `${service.name} was rolled back: ${told}`,
            `see its tasks: skep service ps ${service.name}`,
          );
    case 'paused':
      return new Failure(
        'UPDATE_PAUSED',
        `the update of ${service.name} is paused: ${told}`,
        `roll it back: skep service rollback ${service.name}; or update it again`,
      );
    case 'rollback_paused':
      return new Failure(
        'UPDATE_PAUSED',
        `the rollback of ${service.name} is paused: ${told}`,
        'update it again',
      );
    default:
      return null;
  }
};

/** What is expected of the service, and since when. */
export type Expected = {
  clusterId: string;
  serviceId: string;
  deadline: Date;
  /** Ids of tasks that ran before: only those that are new have to show that they stay. */
  known: ReadonlySet<string>;
  /** Ids of all tasks that there were before. */
  earlier: ReadonlySet<string>;
  /** It is a rollback that was asked for. */
  rollingBack?: boolean;
  /** Nothing was written: what the status tells is of an earlier change. */
  unchanged?: boolean;
  /** The first look is enough: Docker has it. */
  detach?: boolean;
};

/**
 * Waits until the service has converged, with live progress.
 * @param progress told of each read.
 * @returns what was read in the end; null: cancelled, and the target says so.
 * @throws Failure ROLLED_BACK, UPDATE_PAUSED, NOT_CONVERGED, SERVICE_NOT_FOUND
 */
export const converge = async (
  read: ReadServices,
  run: Run,
  target: Target,
  expected: Expected,
  tell: UpdateStep,
  progress: (done: number, total: number) => void,
): Promise<ServiceRead | null> => {
  const { clusterId, serviceId, deadline, known, earlier, rollingBack = false, unchanged = false } = expected;
  let last: ServiceRead | null = null;
  let why: string | null = null;
  let stableSince: { tasks: string; at: number } | null = null;
  let overSince: number | null = null;
  let nowhereSince: Date | null = null;
  /** How many tasks have run at most, and when another one began to. */
  let most = { running: 0, at: run.clock.now() };
  const look = async (): Promise<ServiceRead | 'cancelled' | 'gone' | null> => {
    if (run.cancel.aborted) return 'cancelled';
    const seen = await read.one(clusterId, serviceId).catch(catchFailure);
    if (seen instanceof Failure) return null;
    if (seen === null) return 'gone';
    last = seen;
    run.setUnknown(false);
    if (expected.detach) return seen;
    const status = unchanged ? null : seen.service.updateStatus;
    if (status?.state === 'rollback_started' && !rollingBack) why = status.message;
    const tasks = ofNow(seen, earlier);
    const { running, desired, isReached, isOver } = getRolloutStatus(seen);
    progress(running.length, desired);
    if (running.length > most.running) most = { running: running.length, at: run.clock.now() };
    nowhereSince = hasUnschedulableTask(seen.service, tasks) ? (nowhereSince ?? run.clock.now()) : null;
    const waitReason = isReached
      ? undefined
      : summarizeTaskErrors(seen.service, tasks).join('; ') || undefined;
    tell(
      `${running.length} of ${desired} tasks run${status ? `, ${status.state}` : ''}${waitReason ? `: ${waitReason}` : ''}`,
      {
        waitReason,
        stalledSince: isReached
          ? null
          : (nowhereSince ?? (keepsFailing(seen.service, tasks) ? most.at : null)),
      },
    );
    const end = unchanged ? null : endOf(seen, tasks, rollingBack, why);
    if (end) throw end;
    const now = run.clock.monotonicMs();
    overSince = isOver ? (overSince ?? now) : null;
    if (overSince !== null && now - overSince >= overMs)
      throw failed(target, seen, tasks, 'its tasks have ended and are not restarted');
    if (lacksImage({ ...seen, tasks })) throw failed(target, seen, tasks, 'its image could not be pulled');
    if (!isReached) {
      stableSince = null;
      return null;
    }
    // The managers have watched the new tasks for as long as the service says.
    if (status?.state === 'completed' || status?.state === 'rollback_completed') return seen;
    if (seen.service.mode.endsWith('_JOB') || running.every((id) => known.has(id))) return seen;
    const ids = running.toSorted().join();
    if (stableSince?.tasks !== ids) stableSince = { tasks: ids, at: now };
    const monitored = seen.service.updateConfig?.monitorSeconds;
    return now - stableSince.at >= (monitored ? monitored * 1_000 : monitorMs) ? seen : null;
  };
  const found = await waitFor(run, look, { deadline, intervalMs: everyMs });
  if (found === 'cancelled') {
    skipTarget(target, `${run.cancel.reason}; Docker continues with ${target.name}`);
    return null;
  }
  if (found === 'gone')
    throw new Failure(
      'SERVICE_NOT_FOUND',
      `the cluster no longer has the service ${target.name}`,
      'see: skep service ls',
    );
  if (found) {
    run.observed(found.startedAt);
    return found;
  }
  if (!last)
    throw new Failure(
      'OUTCOME_UNKNOWN',
      `${target.name} could not be read before the deadline`,
      `check it: skep service ps ${target.name}`,
    );
  throw failed(target, last, ofNow(last, earlier), 'the deadline has passed');
};

const failed = ({ name }: Target, read: ServiceRead, tasks: readonly Task[], why: string): Failure => {
  const { running, desired } = getRolloutStatus(read);
  const state = read.service.updateStatus?.state;
  return new Failure(
    'NOT_CONVERGED',
    `${running.length} of ${desired} tasks of ${name} run, but ${why}${state ? ` (${state})` : ''}${saying(read.service, tasks)}`,
    `see its tasks: skep service ps ${name}`,
  );
};
