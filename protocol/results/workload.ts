// Results of the commands that read what runs in a cluster or on a host.
import * as z from 'zod/mini';
import { dockerObject, strings } from './common.ts';

/** What a node reserves for a task, not what the task uses. */
const reservations = { nanoCpus: z.number(), memoryBytes: z.number() };

const workloadService = z.object({
  id: z.string(),
  name: z.string(),
  /** The keys of `Spec.Mode`: Replicated, Global, ReplicatedJob or GlobalJob. */
  modes: strings,
  constraints: strings,
  /** Per node; 0 means no limit. */
  maxReplicas: z.number(),
  platforms: z.array(z.object({ architecture: z.string(), os: z.string() })),
  ...reservations,
});
export type WorkloadService = z.infer<typeof workloadService>;

const workloadTask = z.object({
  id: z.string(),
  serviceId: z.nullable(z.string()),
  nodeId: z.nullable(z.string()),
  slot: z.nullable(z.number()),
  state: z.string(),
  ...reservations,
});

export const readWorkloadResult = z.object({
  services: z.array(workloadService),
  /** Only the tasks whose desired state is running. */
  tasks: z.array(workloadTask),
});

export const readTasksResult = z.object({ tasks: z.array(dockerObject) });

/** A running container of a task. `nodeId` is the node that started it, which the host may no longer be. */
const taskContainer = z.object({
  taskId: z.string(),
  nodeId: z.string(),
  serviceId: z.string(),
  serviceName: z.string(),
});
export type TaskContainer = z.infer<typeof taskContainer>;

export const readContainersResult = z.object({
  running: z.number(),
  /** How many of the running containers belong to no task. */
  standalone: z.number(),
  /** The names of the first standalone containers. */
  names: strings,
  /** Agents up to 0.5.0 omit it. */
  tasks: z.optional(z.array(taskContainer)),
  /** Those of `endedTasks` that were killed for lack of memory. Older agents omit it. */
  outOfMemory: z.optional(strings),
  /** The ended tasks that failed their health check. Older agents omit it. */
  unhealthy: z.optional(strings),
  /** The output of the last health check of each of `endedTasks`. Older agents omit it. */
  health: z.optional(z.array(z.object({ task: z.string(), output: z.string() }))),
});
