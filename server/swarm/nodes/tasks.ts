// A task as a manager told of it. Shapes: GET /tasks of the Docker API.
import * as z from 'zod';
import type { Json } from '../../../shared/json.ts';
import { findQuotedValues, redactText } from '../../../shared/redact.ts';

const text = z
  .string()
  .nullish()
  .transform((value) => value || null);

/** Docker's TaskSpec, as far as it says where a task may run: it has no environment, and no arguments. */
const taskSpec = z.looseObject({
  ContainerSpec: z.object({ Image: text, Mounts: z.array(z.looseObject({})).nullish() }).nullish(),
});

const port = z
  .object({ TargetPort: z.number(), PublishedPort: z.number().nullish(), Protocol: text, PublishMode: text })
  .transform(({ TargetPort, PublishedPort, Protocol, PublishMode }) => ({
    target: TargetPort,
    published: PublishedPort ?? null,
    protocol: Protocol ?? 'tcp',
    mode: PublishMode ?? 'host',
  }));
/** Docker names each twice: for IPv4 and for IPv6. */
const ports = z
  .array(port)
  .transform((all) => [
    ...new Map(all.map((one) => [`${one.published} ${one.target} ${one.protocol}`, one])).values(),
  ]);
/** Most tasks have none, and share it. */
const none: readonly z.output<typeof port>[] = [];

export const engineTask = z
  .object({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    ServiceID: text,
    NodeID: text,
    Slot: z.number().nullish(),
    DesiredState: z.string(),
    CreatedAt: z.string(),
    UpdatedAt: z.string(),
    Spec: taskSpec.nullish(),
    Status: z.object({
      State: z.string(),
      Timestamp: text,
      Message: text,
      Err: text,
      ContainerStatus: z.object({ ContainerID: text, ExitCode: z.number().nullish() }).nullish(),
      PortStatus: z.object({ Ports: ports.nullish() }).nullish(),
    }),
  })
  .transform((task) => ({
    id: task.ID,
    serviceId: task.ServiceID,
    nodeId: task.NodeID,
    slot: task.Slot ?? null,
    image: task.Spec?.ContainerSpec?.Image ?? null,
    /** What the task is, as observed. */
    state: task.Status.State.toUpperCase(),
    desiredState: task.DesiredState.toUpperCase(),
    message: task.Status.Message,
    /** A driver's error can quote its options, and viewers read this. */
    error:
      task.Status.Err &&
      redactText(task.Status.Err, findQuotedValues(task.Status.Err, { TaskTemplate: task.Spec })),
    /** Of its container. Null: it has none, or has not ended. With the state RUNNING it ended just now. */
    exitCode: hasNotEnded({ state: task.Status.State.toUpperCase() })
      ? null
      : (task.Status.ContainerStatus?.ExitCode ?? null),
    /** Its program was killed since it needed more memory than it may have. False also where that is not known. */
    outOfMemory: false,
    /** Its agent confirmed that this is why it ended. `outOfMemory` is also true when only a child process was killed. */
    endedByOomKill: false,
    /** Of its node, published with the mode `host`. */
    ports: task.Status.PortStatus?.Ports ?? none,
    containerId: task.Status.ContainerStatus?.ContainerID ?? null,
    /** Since when it is in its state. */
    stateAt: task.Status.Timestamp ?? task.UpdatedAt,
    spec: (task.Spec ?? {}) as Json,
    version: task.Version.Index,
    createdAt: task.CreatedAt,
    updatedAt: task.UpdatedAt,
  }));

export type Task = z.infer<typeof engineTask>;

export const parseTasks = (tasks: readonly Json[]): Task[] => tasks.map((task) => engineTask.parse(task));

/** Observed states that a task does not leave again (swarmkit api/types.proto, TaskState). */
const endedStates: ReadonlySet<string> = new Set([
  'COMPLETE',
  'SHUTDOWN',
  'FAILED',
  'REJECTED',
  'REMOVE',
  'ORPHANED',
]);

/** Whether it is, or may be, still running: what was observed counts, never what is wished for. */
export const hasNotEnded = ({ state }: { state: string }): boolean => !endedStates.has(state);
