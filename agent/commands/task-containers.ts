// Lists and stops the containers of tasks on this host, whichever node started them.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { TaskContainer } from '../../protocol/results/workload.ts';
import type { Engine } from '../engine/engine.ts';

type Container = Awaited<ReturnType<Engine['containers']>>[number];

/**
 * Returns null if the container belongs to no task. The name is checked too, because an image that was committed from
 * a task passes the labels on to any container.
 */
export function toTaskContainer({ Names, Labels }: Container): TaskContainer | null {
  const getLabel = (name: string): string => Labels[`com.docker.swarm.${name}`] ?? '';
  if (getLabel('task.id') === '' || !Names?.includes(`/${getLabel('task.name')}`)) return null;
  return {
    taskId: getLabel('task.id'),
    nodeId: getLabel('node.id'),
    serviceId: getLabel('service.id'),
    serviceName: getLabel('service.name'),
  };
}

/** Stops the containers of these tasks in parallel. A task that no longer runs counts as stopped. */
export async function stopTaskContainers(
  engine: Engine,
  tasks: NonNullable<CommandBodyOf<'LeaveSwarm'>['stopTasks']>,
): Promise<void> {
  const stops = (await engine.containers()).map(async (container) => {
    const task = tasks.find(({ taskId }) => taskId === toTaskContainer(container)?.taskId);
    if (!task) return;
    await engine.stopContainer(container.Id, task.graceSeconds).catch(async (error: unknown) => {
      if ((await engine.containers()).some(({ Id }) => Id === container.Id)) throw error;
    });
  });
  await Promise.all(stops);
}
