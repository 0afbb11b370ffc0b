// Containers of tasks that are not as the managers believe: paused, or still running after their task ended.

import { sh } from '../../../shared/shell-word.ts';
import { clusterOf, type Host } from '../../hosts/host.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import { hasNotEnded, type Task } from '../../swarm/nodes/tasks.ts';
import type { ToldTask } from '../usage/usage.ts';
import type { Fact, ProblemKind } from './problem.ts';

/** The managers hear that a container ended a moment before or after its host does. */
const leftMs = 15_000;

const running = new WeakMap<readonly Task[], ReadonlySet<string>>();
/** Ids of those that have not ended. */
const runningOf = (tasks: readonly Task[]): ReadonlySet<string> => {
  const found = running.get(tasks) ?? new Set(tasks.filter(hasNotEnded).map(({ id }) => id));
  running.set(tasks, found);
  return found;
};

/**
 * @param told by id, as the host's agent tells of them
 * @param tasksOf the tasks of a service, as the managers list them; null: not known
 * @param shortMs backups pause a container for a moment
 */
export const factsOfContainers = (
  host: Host,
  told: ReadonlyMap<string, ToldTask>,
  tasksOf: (clusterId: string, serviceId: string) => readonly Task[] | null,
  shortMs: number,
): Fact[] =>
  [...told].flatMap(([id, { service, serviceName, isPaused }]) => {
    const clusterId = clusterOf(host);
    const tasks = clusterId === null ? null : tasksOf(clusterId, service);
    // Docker forgets old tasks, but not those that it still stops.
    const isLeft = tasks !== null && tasks.length > 0 && !runningOf(tasks).has(id);
    if (!isLeft && !isPaused) return [];
    const container = `$(${sh`docker ps -q --filter ${`label=com.docker.swarm.task.id=${id}`}`})`;
    const fact = (
      kind: ProblemKind,
      task: string,
      state: string,
      cause: string,
      next: NextStep,
      graceMs: number,
    ): Fact[] => [
      {
        // Each task on its own: one can go on before the others.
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
    return isLeft
      ? fact(
          'TASK_LEFT_RUNNING',
          'an old task',
          `still runs on ${host.name}`,
          'Docker counts the task as ended. This happens after docker restart or docker start',
          nextStep(`Stop it on ${host.name}`, `docker stop ${container}`),
          leftMs + shortMs,
        )
      : fact(
          'TASK_PAUSED',
          'a task',
          `is paused on ${host.name}`,
          'someone ran docker pause there. Docker counts the task as running, but it answers nothing',
          nextStep(`Let it go on, on ${host.name}`, `docker unpause ${container}`),
          shortMs,
        );
  });
