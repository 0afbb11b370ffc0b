// Reads a cluster's workload live: services and tasks through a manager, standalone containers through their
// host.
import type { WorkloadService } from '../../../protocol/results/workload.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import type { HostDeps } from '../../hosts/deps.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import type { ExplainKills } from './out-of-memory.ts';
import { parseTasks, type Task } from './tasks.ts';

export type Service = WorkloadService;
/** The states of the tasks are in upper case. */
export type Workload = ResultOf<'ReadWorkload'>;
/** The running containers of a host that belong to no task: their count and some of their names. */
export type StandaloneContainers = Pick<ResultOf<'ReadContainers'>, 'running' | 'standalone' | 'names'>;

export type WorkloadReader = ReturnType<typeof createWorkloadReader>;

/** A slower preview is not worth delaying the drain that waits for it. */
const previewTimeoutMs = 10_000;
const containersTimeoutMs = 3_000;

export const createWorkloadReader = ({
  hosts,
  agentConnections,
  explainKills,
  ...deps
}: ManagerDeps &
  Pick<HostDeps, 'hosts' | 'agentConnections'> & {
    explainKills: ExplainKills;
  }) => {
  return {
    /**
     * Reads the cluster's services and tasks.
     * @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's error.
     */
    ofCluster: async (clusterId: string): Promise<Workload> => {
      const { services, tasks } = await queryManager(
        deps,
        clusterId,
        { kind: 'ReadWorkload' },
        previewTimeoutMs,
      );
      return { services, tasks: tasks.map((task) => ({ ...task, state: task.state.toUpperCase() })) };
    },
    /**
     * Reads all tasks of the node, including ended ones.
     * @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's error.
     */
    ofNode: async (clusterId: string, node: string): Promise<Task[]> => {
      const { tasks } = await queryManager(deps, clusterId, { kind: 'ReadTasks', node });
      return explainKills(parseTasks(tasks));
    },
    /** Returns null if the node has no connected agent, or if the agent refuses or fails the request. */
    standalone: async (nodeId: string): Promise<StandaloneContainers | null> => {
      const host = hosts.findByNode(nodeId);
      if (!host || !agentConnections.get(host.id)) return null;
      return deps.commands
        .read(host.id, { kind: 'ReadContainers' }, containersTimeoutMs)
        .then(({ running, standalone, names }) => ({ running, standalone, names }))
        .catch(ignoreFailure);
    },
  };
};
