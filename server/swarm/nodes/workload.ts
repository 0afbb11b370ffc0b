// What runs in a cluster and what may run where, read live: tasks through a manager, plain containers through the host.
import * as z from 'zod';
import type { HostParts } from '../../hosts/parts.ts';
import { failureIsNull } from '../../platform/failure.ts';
import { askManager, type ManagerParts } from '../clusters/managers/query-manager.ts';
import type { ExplainKills } from './out-of-memory.ts';
import { type Task, tasksAnswer } from './tasks.ts';

/** What is set aside on a node for a task: reservations, never what it uses. */
const reserved = { nanoCpus: z.number(), memoryBytes: z.number() };

const service = z.object({
  id: z.string(),
  name: z.string(),
  /** Keys of `Spec.Mode`: Replicated, Global, ReplicatedJob or GlobalJob. */
  modes: z.array(z.string()),
  constraints: z.array(z.string()),
  /** Of one node; 0: any number. */
  maxReplicas: z.number(),
  platforms: z.array(z.object({ architecture: z.string(), os: z.string() })),
  ...reserved,
});
/** Of those that are meant to run. */
const task = z.object({
  id: z.string(),
  serviceId: z.string().nullable(),
  nodeId: z.string().nullable(),
  slot: z.number().nullable(),
  state: z.string().transform((state) => state.toUpperCase()),
  ...reserved,
});
const workload = z.object({ services: z.array(service), tasks: z.array(task) });
const containers = z.object({ running: z.number(), standalone: z.number(), names: z.array(z.string()) });

export type Service = z.infer<typeof service>;
export type Workload = z.infer<typeof workload>;
/** Running containers of a host that belong to no task: how many, and the names of some. */
export type Standalone = z.infer<typeof containers>;

export type ReadWorkload = ReturnType<typeof createReadWorkload>;

/** A preview that takes longer is worth less than the drain that waits for it. */
const previewMs = 10_000;
const containersMs = 3_000;

export const createReadWorkload = ({
  hosts,
  links,
  explainKills,
  ...parts
}: ManagerParts &
  Pick<HostParts, 'hosts' | 'links'> & {
    explainKills: ExplainKills;
  }) => {
  return {
    /** @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's. */
    ofCluster: async (clusterId: string): Promise<Workload> =>
      workload.parse(await askManager(parts, clusterId, { kind: 'ReadWorkload' }, previewMs)),
    /** All tasks that the managers know of the node, ended ones too. @throws Failure as above. */
    ofNode: async (clusterId: string, node: string): Promise<Task[]> => {
      const { tasks } = tasksAnswer.parse(await askManager(parts, clusterId, { kind: 'ReadTasks', node }));
      return explainKills(tasks);
    },
    /** Null: the node has no connected agent, or its agent may not or could not tell. */
    standalone: async (nodeId: string): Promise<Standalone | null> => {
      const host = hosts.ofNode(nodeId);
      if (!host || !links.of(host.id)) return null;
      return parts.commands
        .read(host.id, { kind: 'ReadContainers' }, containersMs)
        .then((answer) => containers.parse(answer))
        .catch(failureIsNull);
    },
  };
};
