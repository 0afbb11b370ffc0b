// What runs: services and tasks of the cluster as far as placement goes, and the containers of this host's own engine.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import type { Engine } from '../engine/engine.ts';

/** Named in an answer; all are counted. */
const namedContainers = 20;
/** Two calls of the engine each. */
const maxEndedTasks = 20;
const maxHealthCharacters = 300;

/** The label that the engine gives to each container of a task. */
const taskLabel = 'com.docker.swarm.task.id';

/** GET /services and GET /tasks, without anything that a container is given. */
export async function readWorkload(engine: Engine): Promise<ResultOf<'ReadWorkload'>> {
  const services = await engine.services();
  // Tasks are of services: where there are none the second call is spared.
  const tasks = services.length === 0 ? [] : await engine.runningTasks();
  return {
    services: services.map(({ ID: id, Spec: { Name: name, Mode: mode, TaskTemplate: template } }) => ({
      id,
      name,
      modes: Object.keys(mode ?? {}),
      constraints: template.Placement?.Constraints ?? [],
      maxReplicas: template.Placement?.MaxReplicas ?? 0,
      platforms: (template.Placement?.Platforms ?? []).map(({ Architecture, OS }) => ({
        architecture: Architecture ?? '',
        os: OS ?? '',
      })),
      ...reserved(template.Resources),
    })),
    tasks: tasks.map(({ ID, ServiceID, NodeID, Slot, Status, Spec }) => ({
      id: ID,
      serviceId: ServiceID || null,
      nodeId: NodeID || null,
      slot: Slot ?? null,
      state: Status.State,
      ...reserved(Spec?.Resources),
    })),
  };
}

/** What the engine knows of the end of a task's container; nothing of one that is gone. */
async function endOf(engine: Engine, task: string): Promise<{ outOfMemory: boolean; health: string | null }> {
  for (const { Id } of await engine.containersOfTask(task)) {
    const ended = await engine.container(Id).catch(() => null);
    const health = ended?.State.Health?.Log?.at(-1)?.Output?.trim().slice(0, maxHealthCharacters) || null;
    if (ended) return { outOfMemory: ended.State.OOMKilled === true, health };
  }
  return { outOfMemory: false, health: null };
}

/**
 * GET /containers/json: the running containers that no task has, which a drain leaves where they are; and which of the
 * tasks that ended had too little memory.
 */
export async function readContainers(
  engine: Engine,
  body: CommandBodyOf<'ReadContainers'>,
): Promise<Required<ResultOf<'ReadContainers'>>> {
  const running = await engine.containers();
  const outOfMemory: string[] = [];
  const health: { task: string; output: string }[] = [];
  for (const task of (body.endedTasks ?? []).slice(0, maxEndedTasks)) {
    const end = await endOf(engine, task);
    if (end.outOfMemory) outOfMemory.push(task);
    if (end.health !== null) health.push({ task, output: end.health });
  }
  const standalone = running.filter(({ Labels }) => !Object.hasOwn(Labels, taskLabel));
  return {
    running: running.length,
    standalone: standalone.length,
    names: standalone
      .slice(0, namedContainers)
      .map(({ Id, Names }) => (Names?.[0] ?? Id.slice(0, 12)).replace(/^\//, '')),
    outOfMemory,
    health,
  };
}

function reserved(
  resources:
    | { Reservations?: { NanoCPUs?: number | null; MemoryBytes?: number | null } | null }
    | null
    | undefined,
): { nanoCpus: number; memoryBytes: number } {
  const { NanoCPUs, MemoryBytes } = resources?.Reservations ?? {};
  return { nanoCpus: NanoCPUs ?? 0, memoryBytes: MemoryBytes ?? 0 };
}
