// Why a task was killed: the managers do not know of its memory and its health checks, the engine that ran it does.
import { redactText } from '../../../shared/redact.ts';
import type { HostDeps } from '../../hosts/parts.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import type { Task } from './tasks.ts';

/** The tasks, with the reason of the engine behind their errors: lack of memory, or what the health check said. Never rejects. */
export type ExplainKills = (tasks: Task[]) => Promise<Task[]>;

/** Tasks that have ended: whether they lacked memory. */
export type Kills = ReturnType<typeof createKills>;

export const createKills = () => {
  const known = new Map<string, { lacked: boolean; health?: string | undefined }>();
  return {
    lackedMemory: (task: string): boolean | undefined => known.get(task)?.lacked,
    health: (task: string): string | undefined => known.get(task)?.health,
    /** @param health what its last health check said */
    note: (task: string, lacked: boolean, health?: string): void => {
      known.set(task, { lacked, health });
      if (known.size > maxKept) known.delete(known.keys().next().value ?? '');
    },
  };
};

const askMs = 3_000;
const maxAtOnce = 20;
const maxKept = 5_000;

const isKilled = ({ error }: Task): boolean => /non-zero exit \(137\)$/.test(error ?? '');
const isUnhealthy = ({ error }: Task): boolean => /unhealthy container$/.test(error ?? '');

export const createExplainKills = ({
  hosts,
  links,
  commands,
  kills,
}: Pick<HostDeps, 'hosts' | 'links' | 'commands'> & {
  /** What agents told by themselves already; more is added. */
  kills: Kills;
}): ExplainKills => {
  const ask = async (nodeId: string, tasks: readonly string[]): Promise<void> => {
    const host = hosts.findByNode(nodeId);
    if (!host || !links.get(host.id)) return;
    const said = await commands
      .read(host.id, { kind: 'ReadContainers', endedTasks: tasks }, askMs)
      .catch(ignoreFailure);
    if (said === null) return;
    const { outOfMemory = [], health = [] } = said;
    for (const id of tasks) {
      const output = health.find(({ task }) => task === id)?.output;
      // A program may print a password when it fails.
      kills.note(id, outOfMemory.includes(id), output && redactText(output));
    }
  };

  return async (tasks) => {
    const killed = tasks.filter((task) => isKilled(task) || isUnhealthy(task));
    if (killed.length === 0) return tasks;
    const open = killed.filter(({ id }) => kills.lackedMemory(id) === undefined);
    const nodes = new Set(open.flatMap(({ nodeId }) => nodeId ?? []));
    await Promise.all(
      [...nodes].map((nodeId) => {
        const own = open.filter((task) => task.nodeId === nodeId).map(({ id }) => id);
        return ask(nodeId, own.slice(0, maxAtOnce));
      }),
    );
    return tasks.map((task) => {
      if (kills.lackedMemory(task.id) && isKilled(task))
        return {
          ...task,
          outOfMemory: true,
          endedByOomKill: true,
          error: `${task.error}: killed for lack of memory`,
        };
      const health = kills.health(task.id);
      return health && isUnhealthy(task) ? { ...task, error: `${task.error}: ${health}` } : task;
    });
  };
};
