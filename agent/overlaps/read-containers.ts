// Reads the task containers of this host that have writable mounts, and when they ran.
import { hasCode } from '../commands/failure.ts';
import { toTaskContainer } from '../commands/task-containers.ts';
import type { Engine } from '../engine/engine.ts';
import type { ContainerRun, TaskContainer } from './find-overlaps.ts';

/** An engine gives this exit code to a container that was gone when it started again (moby daemon/daemon.go, restore). */
const unknownExitCode = 255;

/**
 * Leaves out the containers that have not started, such as the successor of a task that is still stopping.
 * @param serviceName null lists all services.
 */
export async function listWriters(engine: Engine, serviceName: string | null): Promise<TaskContainer[]> {
  return (await engine.containersOfService(serviceName)).flatMap((container) => {
    const { Id: id, State: state, Labels: labels, Mounts } = container;
    const task = toTaskContainer(container);
    const mounts = (Mounts ?? []).flatMap(({ Type, Name, Source, RW }): TaskContainer['mounts'] => {
      const source = Type === 'volume' ? Name : Type === 'bind' ? Source : null;
      return source && RW !== false ? [{ kind: Type === 'volume' ? 'VOLUME' : 'BIND', source }] : [];
    });
    if (!task || state === 'created' || mounts.length === 0) return [];
    // The name of a task is SERVICE.SLOT.ID.
    const slot = labels['com.docker.swarm.task.name']?.split('.').at(-2) ?? '';
    const isRunning = state === 'running' || state === 'paused';
    return { id, serviceId: task.serviceId, serviceName: task.serviceName, slot, mounts, isRunning };
  });
}

/** Docker's value for a time that is not set is in the year 1. */
const parseTimeMs = (text: string | null): number | null => {
  const ms = Date.parse(text ?? '');
  return ms > 0 ? ms : null;
};

/** Returns null if the container has been removed, or has no times. */
export async function readRun(
  engine: Engine,
  container: TaskContainer,
  isFromEarlierBoot: boolean,
): Promise<ContainerRun | null> {
  const details = await engine.containerTimes(container.id).catch((error: unknown) => {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
  });
  if (!details) return null;
  const { Running, ExitCode, StartedAt, FinishedAt } = details.State;
  const isRunning = Running === true;
  const [startedAtMs, endedAtMs] = [parseTimeMs(StartedAt), isRunning ? null : parseTimeMs(FinishedAt)];
  if (startedAtMs === null || (!isRunning && endedAtMs === null)) return null;
  const isEndUnknown = !isRunning && ExitCode === unknownExitCode;
  return { ...container, isRunning, startedAtMs, endedAtMs, isEndUnknown, isFromEarlierBoot };
}
