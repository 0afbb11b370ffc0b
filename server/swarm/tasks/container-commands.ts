// Builds the `docker` commands with which a user acts on the containers of tasks, on their host.

import { sh } from '../../../shared/shell-quote.ts';

/** Returns shell text that expands to the running containers with this label. */
const selectContainers = (label: string): string => `$(${sh`docker ps -q --filter ${`label=${label}`}`})`;

const selectTask = (taskId: string): string => selectContainers(`com.docker.swarm.task.id=${taskId}`);

export const formatKillTasks = (taskIds: readonly string[]): string =>
  `docker kill ${taskIds.map(selectTask).join(' ')}`;

export const formatUnpauseTask = (taskId: string): string => `docker unpause ${selectTask(taskId)}`;

export const formatStopTask = (taskId: string, graceSeconds: number): string =>
  `${sh`docker stop -t ${String(graceSeconds)}`} ${selectTask(taskId)}`;

/** @param nodeId null selects the tasks of every node that the host has been. */
export const formatStopNodeTasks = (nodeId: string | null, graceSeconds: number): string => {
  const label = nodeId === null ? 'com.docker.swarm.task.id' : `com.docker.swarm.node.id=${nodeId}`;
  return `${sh`docker stop -t ${String(graceSeconds)}`} ${selectContainers(label)}`;
};
