// Detects task containers whose state differs from the managers' view: paused, or still running after their task ended
// or their host left the swarm.

import { getHostClusterId, getLastClusterId, type Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { nextStep } from '../../../platform/next-step.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { describeTasks, suggestStoppingTasks } from '../../../swarm/membership/leftover-tasks.ts';
import { findServiceOfTask } from '../../../swarm/services/data/old-task-reader.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import {
  formatKillTasks,
  formatStopTask,
  formatUnpauseTask,
} from '../../../swarm/tasks/container-commands.ts';
import {
  type OldTask,
  type OldTaskReader,
  suggestKillingOldWriters,
} from '../../../swarm/tasks/old-tasks.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import type { ReportedTask } from '../../inspect/usage/usage.ts';
import type { DetectedProblem } from './problem.ts';

type Sources = {
  state: SwarmState;
  oldTasks: OldTaskReader;
  clusters: Pick<Clusters, 'find'>;
  hosts: Hosts;
  /** It also allows for backups, which pause a container briefly. */
  connectionGraceMs: number;
};

/** The managers and the host learn that a container has ended at slightly different times. */
const leftRunningGraceMs = 15_000;

const activeTasksCache = new WeakMap<readonly Task[], ReadonlyMap<string, Task>>();
/** Returns the tasks that have not ended, by id. */
const getActiveTasks = (tasks: readonly Task[]): ReadonlyMap<string, Task> => {
  const active =
    activeTasksCache.get(tasks) ?? new Map(tasks.filter(hasNotEnded).map((task) => [task.id, task]));
  activeTasksCache.set(tasks, active);
  return active;
};

/** Returns why the task should not run on this member of a swarm, or null if it should or that is unknown. */
const explainOldTask = (sources: Sources, host: Host, task: OldTask): string | null => {
  const clusterId = getHostClusterId(host);
  if (clusterId === null || sources.clusters.find(clusterId)?.readError) return null;
  const service = findServiceOfTask(sources.state, clusterId, task);
  if (!service || !sources.state.knowsTasks(clusterId, service.id)) return null;
  const tasks = sources.state.tasks(clusterId, service.id);
  // Docker prunes old tasks, but not those that it is still stopping.
  const active = getActiveTasks(tasks).get(task.taskId);
  const nodeId = (active ?? tasks.find(({ id }) => id === task.taskId))?.nodeId;
  // The managers keep the last state that a node has reported, so the tasks of a former node still count as running.
  if (
    host.memberships.slice(1).some((former) => former.nodeId === nodeId) &&
    nodeId !== host.membership?.nodeId
  )
    return `${host.name} left the swarm without stopping the task, and has joined again`;
  if (active || tasks.length === 0) return null;
  // The task of a removed service may still be within its grace period, which matters only if it shares its data.
  if (service.id !== task.serviceId && sources.oldTasks.findContestedMount(host, task) === null) return null;
  return nodeId
    ? 'Docker counts the task as ended. This happens after docker restart or docker start'
    : 'Docker no longer lists the task. This happens after docker start, or if a host leaves and joins again';
};

/** Each task is a separate problem, because one may recover before the others. */
const toTaskProblem = (
  sources: Sources,
  host: Host,
  task: OldTask,
): Pick<DetectedProblem, 'topic' | 'clusterId' | 'subject' | 'since'> => {
  const clusterId = getLastClusterId(host);
  const id = findServiceOfTask(sources.state, clusterId ?? '', task)?.id ?? task.serviceId;
  const subject = { kind: 'SERVICE', id, name: task.serviceName } as const;
  return { topic: `container-${task.taskId}`, clusterId, subject, since: null };
};

const detectSecondWriter = (
  sources: Sources,
  host: Host,
  task: OldTask,
  cause: string,
): DetectedProblem | null => {
  const mount = sources.oldTasks.findContestedMount(host, task);
  if (mount === null) return null;
  return {
    ...toTaskProblem(sources, host, task),
    kind: 'TWO_WRITERS',
    severity: 'ERROR',
    what: `an old task of ${task.serviceName} on ${host.name} shares its data with a new task`,
    summary: `an old task on ${host.name} shares its data with a new task`,
    cause: `${cause}. Both tasks have used the ${mount}, which can corrupt a database`,
    next: suggestKillingOldWriters(task.serviceName, host.name, formatKillTasks([task.taskId])),
    graceMs: leftRunningGraceMs + sources.connectionGraceMs,
  };
};

const detectOnFormerMember = (sources: Sources, host: Host, tasks: readonly OldTask[]): DetectedProblem[] => {
  const cause = `${host.name} left the swarm without stopping the task`;
  const writers = tasks.flatMap((task) => detectSecondWriter(sources, host, task, cause) ?? []);
  // The step for all tasks is offered only when it can harm none of them.
  if (writers.length > 0) return writers;
  return [
    {
      topic: 'leftover-tasks',
      kind: 'TASK_LEFT_RUNNING',
      severity: 'WARNING',
      clusterId: null,
      subject: { kind: 'HOST', id: host.id, name: host.name },
      since: null,
      what: `${host.name} has left its swarm, but still runs ${describeTasks(tasks.length, tasks)}`,
      cause:
        'its engine left without stopping its tasks. If the host joins again with docker, they run twice',
      next: suggestStoppingTasks(sources, host),
      graceMs: leftRunningGraceMs + sources.connectionGraceMs,
    },
  ];
};

const detectOnMember = (
  sources: Sources,
  host: Host,
  task: OldTask & { isPaused: boolean },
): DetectedProblem | null => {
  const cause = explainOldTask(sources, host, task);
  if (cause !== null)
    return (
      detectSecondWriter(sources, host, task, cause) ?? {
        ...toTaskProblem(sources, host, task),
        kind: 'TASK_LEFT_RUNNING',
        severity: 'WARNING',
        what: `an old task of ${task.serviceName} still runs on ${host.name}`,
        summary: `an old task still runs on ${host.name}`,
        cause,
        next: nextStep(
          `Stop it on ${host.name}`,
          formatStopTask(task.taskId, sources.oldTasks.getGraceSeconds(host, task)),
        ),
        graceMs: leftRunningGraceMs + sources.connectionGraceMs,
      }
    );
  if (!task.isPaused) return null;
  return {
    ...toTaskProblem(sources, host, task),
    kind: 'TASK_PAUSED',
    severity: 'WARNING',
    what: `a task of ${task.serviceName} is paused on ${host.name}`,
    summary: `a task is paused on ${host.name}`,
    cause: 'someone ran docker pause there. Docker counts the task as running, but it answers nothing',
    next: nextStep(`Let it go on, on ${host.name}`, formatUnpauseTask(task.taskId)),
    graceMs: sources.connectionGraceMs,
  };
};

export const listReportedContainers = (
  reportedTasks: ReadonlyMap<string, ReportedTask>,
): (OldTask & { isPaused: boolean })[] =>
  [...reportedTasks].map(([taskId, { service, serviceName, isPaused }]) => ({
    taskId,
    serviceId: service,
    serviceName,
    isPaused,
  }));

/** @param reportedTasks the tasks that the host's agent reports, by id. */
export const detectContainerProblems = (
  sources: Sources,
  host: Host,
  reportedTasks: ReadonlyMap<string, ReportedTask>,
): DetectedProblem[] => {
  const tasks = listReportedContainers(reportedTasks);
  if (host.report?.swarm?.localState !== 'INACTIVE')
    return tasks.flatMap((task) => detectOnMember(sources, host, task) ?? []);
  // The last report of a host that was switched off right after its leave can still have its tasks.
  return tasks.length > 0 && host.status === 'CONNECTED' ? detectOnFormerMember(sources, host, tasks) : [];
};
