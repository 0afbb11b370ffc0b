// What runs in a cluster and what may run where, read live: tasks through a manager, plain containers through the host.
import type { WorkloadService } from '../../../protocol/results/workload.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import type { HostDeps } from '../../hosts/parts.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import type { ExplainKills } from './out-of-memory.ts';
import { parseTasks, type Task } from './tasks.ts';

export type Service = WorkloadService;
/** The states of the tasks are in upper case. */
export type Workload = ResultOf<'ReadWorkload'>;
/** Running containers of a host that belong to no task: how many, and the names of some. */
export type Standalone = Pick<ResultOf<'ReadContainers'>, 'running' | 'standalone' | 'names'>;

export type ReadWorkload = ReturnType<typeof createReadWorkload>;

/** A preview that takes longer is worth less than the drain that waits for it. */
const previewMs = 10_000;
const containersMs = 3_000;

export const createReadWorkload = ({
  hosts,
  agentConnections,
  explainKills,
  ...parts
}: ManagerDeps &
  Pick<HostDeps, 'hosts' | 'agentConnections'> & {
    explainKills: ExplainKills;
  }) => {
  return {
    /** @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's. */
    ofCluster: async (clusterId: string): Promise<Workload> => {
      const { services, tasks } = await queryManager(parts, clusterId, { kind: 'ReadWorkload' }, previewMs);
      return { services, tasks: tasks.map((task) => ({ ...task, state: task.state.toUpperCase() })) };
    },
    /** All tasks that the managers know of the node, ended ones too. @throws Failure as above. */
    ofNode: async (clusterId: string, node: string): Promise<Task[]> => {
      const { tasks } = await queryManager(parts, clusterId, { kind: 'ReadTasks', node });
      return explainKills(parseTasks(tasks));
    },
    /** Null: the node has no connected agent, or its agent may not or could not tell. */
    standalone: async (nodeId: string): Promise<Standalone | null> => {
      const host = hosts.findByNode(nodeId);
      if (!host || !agentConnections.get(host.id)) return null;
      return parts.commands
        .read(host.id, { kind: 'ReadContainers' }, containersMs)
        .then(({ running, standalone, names }) => ({ running, standalone, names }))
        .catch(ignoreFailure);
    },
  };
};
