// Describes why the tasks of a service do not run, for an operation's progress and its failure.

import type { FailedTask } from '../../../platform/failure.ts';
import { explainAllocationWait } from '../../tasks/allocation-wait.ts';
import {
  describeMemoryLimitExceeded,
  lateAddressText,
  wasRejectedForAddress,
} from '../../tasks/task-cause.ts';
import { hasCompleted, type Task } from '../../tasks/tasks.ts';
import { wasRejectedByHold } from '../data/pins/hold-rejections.ts';
import { type HoldWait, holdRejectionText } from '../data/pins/hold-wait.ts';
import { mayBeStranded } from '../stranded-tasks.ts';
import type { Service } from '../swarm-service.ts';
import { groupTasksBySlot, hasFailed, isFinishedRun } from './rollout-status.ts';

const maxReportedErrors = 3;
export const earlyExitReason = 'its program ended with exit code 0, although it should keep running';

/** Names the service's network that has no free address, or returns null if none is known. */
export type DescribeFullSubnet = () => string | null;

/** `read` has all tasks of the service, also the old one for which a pin was held. */
type HoldEvidence = { hold?: HoldWait | null; read: { service: Service; tasks: readonly Task[] } };

/** Whether the program exited with code 0 although it is meant to keep running. */
const hasExitedEarly = (service: Service, tasks: readonly Task[], task: Task): boolean =>
  hasCompleted(task) && !isFinishedRun({ service, tasks }, task);

/** Returns the engine's error for a failed task, with the cause where the engine's text hides it. */
const describeTaskError = (
  service: Service,
  tasks: readonly Task[],
  task: Task,
  describeFullSubnet: DescribeFullSubnet,
): string | null => {
  if (hasExitedEarly(service, tasks, task)) return earlyExitReason;
  if (!task.error) return null;
  if (mayBeStranded(service, task))
    return `${task.error} at Docker’s last attempt, and it may make no other because the service was changed since (see: skep problems)`;
  if (wasRejectedForAddress(task)) return describeFullSubnet() ?? lateAddressText;
  const unhealthy = /unhealthy container(:.*)?$/s.exec(task.error);
  if (unhealthy) return `its health check failed${unhealthy[1]?.trimEnd() ?? ''}`;
  const { memoryLimitBytes } = service.resources;
  return memoryLimitBytes && (task.endedByOomKill || /non-zero exit \(137\)(?:: [^:]*)?$/.test(task.error))
    ? `${task.error}: ${task.endedByOomKill ? '' : 'killed, most likely because '}${describeMemoryLimitExceeded(memoryLimitBytes)}`
    : task.error;
};

const describeWait = (
  service: Service,
  { state }: Task,
  describeFullSubnet: DescribeFullSubnet,
): string | null => {
  if (state === 'STARTING')
    return 'waits for its container to start, or for its first successful health check';
  if (state !== 'NEW') return null;
  const fullSubnet = describeFullSubnet();
  return fullSubnet === null
    ? explainAllocationWait(service).text
    : `waits for an IP address, but ${fullSubnet}`;
};

/**
 * Lists the newest error of each slot or node, with the number of tasks that share it.
 * @param isOverdue whether a task has been in its state for unusually long. Every task is briefly NEW and
 * STARTING, so only then does the state indicate a cause.
 */
export const summarizeTaskErrors = (
  service: Service,
  tasks: readonly Task[],
  isOverdue: (task: Task) => boolean,
  describeFullSubnet: DescribeFullSubnet = () => null,
  { hold, read }: HoldEvidence = { read: { service, tasks } },
): string[] => {
  // The lookup counts the addresses of the whole cluster, so all tasks share one.
  let fullSubnet: string | null | undefined;
  const describeOnce: DescribeFullSubnet = () => {
    if (fullSubnet === undefined) fullSubnet = describeFullSubnet();
    return fullSubnet;
  };
  const counts = new Map<string, number>();
  for (const slotTasks of groupTasksBySlot(service, tasks).values()) {
    const [newest] = slotTasks;
    if (!newest || (newest.state === 'COMPLETE' && !newest.error && !hasExitedEarly(service, tasks, newest)))
      continue;
    const reason =
      (hold && (newest.state === 'PENDING' || newest.state === 'REJECTED') ? hold.text : null) ??
      slotTasks
        .map((task) =>
          wasRejectedByHold(read, task)
            ? holdRejectionText
            : describeTaskError(service, tasks, task, describeOnce),
        )
        .find((text) => text) ??
      (isOverdue(newest) ? describeWait(service, newest, describeOnce) : null);
    if (reason) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  return [...counts]
    .slice(0, maxReportedErrors)
    .map(([reason, count]) => (count > 1 ? `${reason} (${count} tasks)` : reason));
};

/** Returns the task that failed last. Its log is the most likely to still exist. */
export const findFailedTask = (service: Service, tasks: readonly Task[]): FailedTask | undefined => {
  const [task] = tasks
    .filter((candidate) => hasFailed(candidate) || hasExitedEarly(service, tasks, candidate))
    .sort((a, b) => Date.parse(b.stateAt) - Date.parse(a.stateAt));
  return (
    task && {
      id: task.id,
      serviceId: service.id,
      serviceName: service.name,
      exitCode: task.state === 'REJECTED' || !task.containerId ? null : task.exitCode,
    }
  );
};
