// What happens to the containers of tasks on this host, from the engine's events: the managers hear of it later.
import type * as z from 'zod/mini';
import type { ContainerEvent } from '../../protocol/messages.ts';
import type { eventSchema } from '../engine/engine-shapes.ts';

/** Null: not of a task, or it says nothing of how the task is. */
export function taskEventOf({ Action, Actor }: z.infer<typeof eventSchema>): ContainerEvent | null {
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
