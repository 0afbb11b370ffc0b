// Extracts events of this host's task containers from the engine's events. The managers learn of them only
// later.
import type * as z from 'zod/mini';
import type { ContainerEvent } from '../../protocol/messages.ts';
import type { eventSchema } from '../engine/engine-schemas.ts';

/** Returns null if the container belongs to no task, or the event does not affect the task's state. */
export function toContainerEvent({ Action, Actor }: z.infer<typeof eventSchema>): ContainerEvent | null {
  const task = Actor.Attributes['com.docker.swarm.task.id'];
  const service = Actor.Attributes['com.docker.swarm.service.id'];
  if (!task || !service || !/^(?:start|die|oom|health_status)/.test(Action)) return null;
  const code = Number(Actor.Attributes.exitCode);
  return {
    action: Action,
    task,
    service,
    exitCode: Action === 'die' && Number.isInteger(code) ? code : null,
  };
}
