// Parses the tasks that a manager returns. The schemas follow GET /tasks of the Docker API.
import * as z from 'zod';
import type { Json } from '../../../shared/json.ts';
import { findQuotedValues, redactText } from '../../../shared/redact.ts';

const textSchema = z
  .string()
  .nullish()
  .transform((value) => value || null);

/**
 * The part of Docker's TaskSpec that determines where a task may run. It has no environment and no arguments.
 */
const taskSpecSchema = z.looseObject({
  ContainerSpec: z.object({ Image: textSchema, Mounts: z.array(z.looseObject({})).nullish() }).nullish(),
});

const portSchema = z
  .object({
    TargetPort: z.number(),
    PublishedPort: z.number().nullish(),
    Protocol: textSchema,
    PublishMode: textSchema,
  })
  .transform(({ TargetPort, PublishedPort, Protocol, PublishMode }) => ({
    target: TargetPort,
    published: PublishedPort ?? null,
    protocol: Protocol ?? 'tcp',
    mode: PublishMode ?? 'host',
  }));
/** Docker lists each port twice, for IPv4 and for IPv6. */
const portsSchema = z
  .array(portSchema)
  .transform((ports) => [
    ...new Map(ports.map((port) => [`${port.published} ${port.target} ${port.protocol}`, port])).values(),
  ]);
/** Most tasks have no ports and share this array. */
const noPorts: readonly z.output<typeof portSchema>[] = [];

export const engineTaskSchema = z
  .object({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    ServiceID: textSchema,
    NodeID: textSchema,
    Slot: z.number().nullish(),
    DesiredState: z.string(),
    CreatedAt: z.string(),
    UpdatedAt: z.string(),
    Spec: taskSpecSchema.nullish(),
    Status: z.object({
      State: z.string(),
      Timestamp: textSchema,
      Message: textSchema,
      Err: textSchema,
      ContainerStatus: z.object({ ContainerID: textSchema, ExitCode: z.number().nullish() }).nullish(),
      PortStatus: z.object({ Ports: portsSchema.nullish() }).nullish(),
    }),
  })
  .transform((task) => ({
    id: task.ID,
    serviceId: task.ServiceID,
    nodeId: task.NodeID,
    slot: task.Slot ?? null,
    image: task.Spec?.ContainerSpec?.Image ?? null,
    /** The observed state. */
    state: task.Status.State.toUpperCase(),
    desiredState: task.DesiredState.toUpperCase(),
    message: task.Status.Message,
    /** A driver's error can quote its options, and viewers read this. */
    error:
      task.Status.Err &&
      redactText(task.Status.Err, findQuotedValues(task.Status.Err, { TaskTemplate: task.Spec })),
    /** The container's exit code, or null if the task has no container or has not ended. */
    exitCode: hasNotEnded({ state: task.Status.State.toUpperCase() })
      ? null
      : (task.Status.ContainerStatus?.ExitCode ?? null),
    /** Whether its program was killed for exceeding the available memory. Also false if that is unknown. */
    outOfMemory: false,
    /** Its agent confirmed that this is why it ended. `outOfMemory` is also true when only a child process was killed. */
    endedByOomKill: false,
    /** The ports that are published on its node, in `host` mode. */
    ports: task.Status.PortStatus?.Ports ?? noPorts,
    containerId: task.Status.ContainerStatus?.ContainerID ?? null,
    /** When the task entered its current state. */
    stateAt: task.Status.Timestamp ?? task.UpdatedAt,
    spec: (task.Spec ?? {}) as Json,
    version: task.Version.Index,
    createdAt: task.CreatedAt,
    updatedAt: task.UpdatedAt,
  }));

export type Task = z.infer<typeof engineTaskSchema> & {
  /** When the task started, if an earlier read found it running. */
  startedAt?: string;
  /** Its engine restarted shortly after it ended. */
  endedBeforeRestart?: true;
};

export const parseTasks = (tasks: readonly Json[]): Task[] =>
  tasks.map((task) => engineTaskSchema.parse(task));

/** The terminal observed states (swarmkit api/types.proto, TaskState). */
const endedStates: ReadonlySet<string> = new Set([
  'COMPLETE',
  'SHUTDOWN',
  'FAILED',
  'REJECTED',
  'REMOVE',
  'ORPHANED',
]);

/** Whether the task is, or may be, still running. Only the observed state counts, never the desired state. */
export const hasNotEnded = ({ state }: { state: string }): boolean => !endedStates.has(state);

/** Whether the task runs, and Swarm wants it to. */
export const isRunning = ({ state, desiredState }: Task): boolean =>
  state === 'RUNNING' && desiredState === 'RUNNING';

/** Swarmkit counts a task as a replica until its desired state is past COMPLETE. */
export const isEnding = ({ desiredState }: Task): boolean =>
  desiredState === 'SHUTDOWN' || desiredState === 'REMOVE';

/** Whether the task's program exited with code 0. One that was stopped for its health check has an error. */
export const hasCompleted = (task: Task | undefined): boolean => task?.state === 'COMPLETE' && !task.error;

/** Whether the task waits out its restart delay, or waits for its predecessor to stop. Its program has not started. */
export const isDelayed = ({ desiredState }: Task): boolean => desiredState === 'READY';

/** The time from the task's creation to its current state, including any restart delay. */
export const getLifetimeMs = ({ createdAt, stateAt }: Task): number =>
  Date.parse(stateAt) - Date.parse(createdAt);

/** Only the tasks of jobs have the desired state COMPLETE. A drain does not stop them. */
export const isActiveJobTask = (task: Task): boolean => task.desiredState === 'COMPLETE' && hasNotEnded(task);
