// Explains why a task was killed. Only the engine that ran it knows about its memory and health checks; the
// managers do not.
import { redactText } from '../../../shared/redact.ts';
import type { HostDeps } from '../../hosts/deps.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import type { Task } from './tasks.ts';

/**
 * Returns the tasks with the engine's reason appended to their errors: out of memory, or the health check's
 * output. Never rejects.
 */
export type ExplainKills = (tasks: Task[]) => Promise<Task[]>;

/** Caches for ended tasks whether they ran out of memory. */
export type KillCache = ReturnType<typeof createKillCache>;

export const createKillCache = () => {
  const entries = new Map<string, { lacked: boolean; health?: string | undefined; wasUnhealthy: boolean }>();
  return {
    wasOutOfMemory: (task: string): boolean | undefined => entries.get(task)?.lacked,
    health: (task: string): string | undefined => entries.get(task)?.health,
    wasUnhealthy: (task: string): boolean => entries.get(task)?.wasUnhealthy ?? false,
    /** @param health the output of the task's last health check. */
    record: (task: string, wasOutOfMemory: boolean, health?: string, wasUnhealthy = false): void => {
      entries.set(task, { lacked: wasOutOfMemory, health, wasUnhealthy });
      if (entries.size > maxCachedTasks) entries.delete(entries.keys().next().value ?? '');
    },
  };
};

const queryTimeoutMs = 3_000;
const maxTasksPerQuery = 20;
const maxCachedTasks = 5_000;

const isKilled = ({ error }: Task): boolean => /non-zero exit \(137\)$/.test(error ?? '');
const isUnhealthy = ({ error }: Task): boolean => /unhealthy container$/.test(error ?? '');
/** Swarm stops an unhealthy container. If its program then exits with code 0, the task completes without an error. */
const mayBeUnhealthy = ({ state }: Task): boolean => state === 'COMPLETE';

export const createExplainKills = ({
  hosts,
  agentConnections,
  commands,
  kills,
}: Pick<HostDeps, 'hosts' | 'agentConnections' | 'commands'> & {
  /** Holds what agents already reported on their own. Query results are added to it. */
  kills: KillCache;
}): ExplainKills => {
  const queryAgent = async (nodeId: string, tasks: readonly string[]): Promise<void> => {
    const host = hosts.findByNode(nodeId);
    if (!host || !agentConnections.get(host.id)) return;
    const result = await commands
      .read(host.id, { kind: 'ReadContainers', endedTasks: tasks }, queryTimeoutMs)
      .catch(ignoreFailure);
    if (result === null) return;
    const { outOfMemory = [], unhealthy = [], health = [] } = result;
    for (const id of tasks) {
      const output = health.find(({ task }) => task === id)?.output;
      // A program may print a password when it fails.
      kills.record(id, outOfMemory.includes(id), output && redactText(output), unhealthy.includes(id));
    }
  };

  return async (tasks) => {
    const killed = tasks.filter((task) => isKilled(task) || isUnhealthy(task) || mayBeUnhealthy(task));
    if (killed.length === 0) return tasks;
    const unexplained = killed.filter(({ id }) => kills.wasOutOfMemory(id) === undefined);
    const nodes = new Set(unexplained.flatMap(({ nodeId }) => nodeId ?? []));
    await Promise.all(
      [...nodes].map((nodeId) => {
        const taskIds = unexplained.filter((task) => task.nodeId === nodeId).map(({ id }) => id);
        return queryAgent(nodeId, taskIds.slice(0, maxTasksPerQuery));
      }),
    );
    return tasks.map((task) => {
      if (kills.wasOutOfMemory(task.id) && isKilled(task))
        return {
          ...task,
          outOfMemory: true,
          endedByOomKill: true,
          error: `${task.error}: killed for lack of memory`,
        };
      const health = kills.health(task.id);
      if (mayBeUnhealthy(task) && kills.wasUnhealthy(task.id))
        return { ...task, error: `task: exit (0): unhealthy container${health ? `: ${health}` : ''}` };
      return health && isUnhealthy(task) ? { ...task, error: `${task.error}: ${health}` } : task;
    });
  };
};
