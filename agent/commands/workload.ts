// Reads what is running: the placement-related fields of the cluster's services and tasks, and the containers
// of this host.

import type { CommandBodyOf } from '../../protocol/commands.ts';
import type { ResultOf } from '../../protocol/results.ts';
import { findQuotedValues, redactText } from '../../shared/redact.ts';
import type { Engine } from '../engine/engine.ts';
import { toTaskContainer } from './task-containers.ts';

/** A result names at most this many containers, but counts all of them. */
const maxNamedContainers = 20;
/** Each ended task costs two engine calls. */
const maxEndedTasks = 20;
const maxHealthCharacters = 300;

/** GET /services and GET /tasks, without any container configuration. */
export async function readWorkload(engine: Engine): Promise<ResultOf<'ReadWorkload'>> {
  const services = await engine.services();
  // Without services there are no tasks, so the second call is skipped.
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
      ...toReservations(template.Resources),
    })),
    tasks: tasks.map(({ ID, ServiceID, NodeID, Slot, Status, Spec }) => ({
      id: ID,
      serviceId: ServiceID || null,
      nodeId: NodeID || null,
      slot: Slot ?? null,
      state: Status.State,
      ...toReservations(Spec?.Resources),
    })),
  };
}

const defaultHealthRetries = 3;

/** Reads why a task's container exited. A container that is gone yields no information. */
async function readTaskExit(
  engine: Engine,
  task: string,
): Promise<{ outOfMemory: boolean; isUnhealthy: boolean; health: string | null }> {
  for (const { Id } of await engine.containersOfTask(task)) {
    const container = await engine.container(Id).catch(() => null);
    if (!container) continue;
    const output = container.State.Health?.Log?.at(-1)?.Output?.trim() ?? '';
    // Viewers and notifications get this output, which can quote a variable such as a database URL.
    const values = findQuotedValues(output, { ContainerSpec: { Env: container.Config?.Env ?? [] } });
    const health = redactText(output, values).slice(0, maxHealthCharacters) || null;
    // The engine calls every stopped container unhealthy, so only failed checks are evidence.
    const retries = container.Config?.Healthcheck?.Retries || defaultHealthRetries;
    const isUnhealthy = (container.State.Health?.FailingStreak ?? 0) >= retries;
    return { outOfMemory: container.State.OOMKilled === true, isUnhealthy, health };
  }
  return { outOfMemory: false, isUnhealthy: false, health: null };
}

/**
 * GET /containers/json. Reports the running tasks, the containers that belong to no task, which a drain does not move,
 * and which of the ended tasks ran out of memory or failed their health check.
 */
export async function readContainers(
  engine: Engine,
  body: CommandBodyOf<'ReadContainers'>,
): Promise<Required<ResultOf<'ReadContainers'>>> {
  const running = await engine.containers();
  const outOfMemory: string[] = [];
  const unhealthy: string[] = [];
  const health: { task: string; output: string }[] = [];
  for (const task of (body.endedTasks ?? []).slice(0, maxEndedTasks)) {
    const exit = await readTaskExit(engine, task);
    if (exit.outOfMemory) outOfMemory.push(task);
    if (exit.isUnhealthy) unhealthy.push(task);
    if (exit.health !== null) health.push({ task, output: exit.health });
  }
  const standalone = running.filter((container) => toTaskContainer(container) === null);
  return {
    running: running.length,
    standalone: standalone.length,
    names: standalone
      .slice(0, maxNamedContainers)
      .map(({ Id, Names }) => (Names?.[0] ?? Id.slice(0, 12)).replace(/^\//, '')),
    tasks: running.flatMap((container) => toTaskContainer(container) ?? []),
    outOfMemory,
    unhealthy,
    health,
  };
}

function toReservations(
  resources:
    | { Reservations?: { NanoCPUs?: number | null; MemoryBytes?: number | null } | null }
    | null
    | undefined,
): { nanoCpus: number; memoryBytes: number } {
  const { NanoCPUs, MemoryBytes } = resources?.Reservations ?? {};
  return { nanoCpus: NanoCPUs ?? 0, memoryBytes: MemoryBytes ?? 0 };
}
