// Detects task containers whose state differs from the managers' view: paused, or still running after their
// task ended.

import { sh } from '../../../../shared/shell-quote.ts';
import { getHostClusterId, type Host } from '../../../hosts/host.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import type { ReportedTask } from '../../inspect/usage/usage.ts';
import type { DetectedProblem, ProblemKind } from './problem.ts';

/** The managers and the host learn that a container has ended at slightly different times. */
const leftRunningGraceMs = 15_000;

const activeIdsCache = new WeakMap<readonly Task[], ReadonlySet<string>>();
/** Returns the ids of the tasks that have not ended. */
const getActiveTaskIds = (tasks: readonly Task[]): ReadonlySet<string> => {
  const ids = activeIdsCache.get(tasks) ?? new Set(tasks.filter(hasNotEnded).map(({ id }) => id));
  activeIdsCache.set(tasks, ids);
  return ids;
};

/**
 * @param reportedTasks the tasks that the host's agent reports, by id.
 * @param getServiceTasks returns a service's tasks as the managers list them, or null if they are unknown.
 * @param pauseGraceMs allows for backups, which pause a container briefly.
 */
export const detectContainerProblems = (
  host: Host,
  reportedTasks: ReadonlyMap<string, ReportedTask>,
  getServiceTasks: (clusterId: string, serviceId: string) => readonly Task[] | null,
  pauseGraceMs: number,
): DetectedProblem[] =>
  [...reportedTasks].flatMap(([id, { service, serviceName, isPaused }]) => {
    const clusterId = getHostClusterId(host);
    const tasks = clusterId === null ? null : getServiceTasks(clusterId, service);
    // Docker prunes old tasks, but not those that it is still stopping.
    const isLeftRunning = tasks !== null && tasks.length > 0 && !getActiveTaskIds(tasks).has(id);
    if (!isLeftRunning && !isPaused) return [];
    const container = `$(${sh`docker ps -q --filter ${`label=com.docker.swarm.task.id=${id}`}`})`;
    const toFindings = (
      kind: ProblemKind,
      task: string,
      state: string,
      cause: string,
      next: NextStep,
      graceMs: number,
    ): DetectedProblem[] => [
      {
        // Each task is a separate problem, because one may recover before the others.
        topic: `container-${id}`,
        severity: 'WARNING',
        clusterId,
        subject: { kind: 'SERVICE', id: service, name: serviceName },
        since: null,
        kind,
        what: `${task} of ${serviceName} ${state}`,
        summary: `${task} ${state}`,
        cause,
        next,
        graceMs,
      },
    ];
    return isLeftRunning
      ? toFindings(
          'TASK_LEFT_RUNNING',
          'an old task',
          `still runs on ${host.name}`,
          'Docker counts the task as ended. This happens after docker restart or docker start',
          nextStep(`Stop it on ${host.name}`, `docker stop ${container}`),
          leftRunningGraceMs + pauseGraceMs,
        )
      : toFindings(
          'TASK_PAUSED',
          'a task',
          `is paused on ${host.name}`,
          'someone ran docker pause there. Docker counts the task as running, but it answers nothing',
          nextStep(`Let it go on, on ${host.name}`, `docker unpause ${container}`),
          pauseGraceMs,
        );
  });
