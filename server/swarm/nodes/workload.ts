// Reads a cluster's workload live: services and tasks through a manager, standalone containers through their
// host.

import type { WorkloadService } from '../../../protocol/results/workload.ts';
import type { ResultOf } from '../../../protocol/results.ts';
import { groupBy } from '../../../shared/group-by.ts';
import type { Json } from '../../../shared/json.ts';
import type { HostDeps } from '../../hosts/deps.ts';
import type { Host } from '../../hosts/host.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { catchFailure, Failure, ignoreFailure } from '../../platform/failure.ts';
import { createReadCoalescer } from '../../platform/read-coalescer.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import type { ExplainKills } from '../tasks/out-of-memory.ts';
import { hasNotEnded, parseTasks, type Task } from '../tasks/tasks.ts';
import type { ClusterModel } from './impact/cluster-model.ts';
import { readHostResources } from './impact/read-resources.ts';
import {
  type ImpactService,
  type ImpactState,
  type ImpactTask,
  toImpactService,
  toPartialImpactService,
} from './impact/state.ts';

export type Service = WorkloadService;
/** The states of the tasks are in upper case. */
export type Workload = ResultOf<'ReadWorkload'>;
/** The running containers of a host that belong to no task: their count and some of their names. */
export type StandaloneContainers = Pick<ResultOf<'ReadContainers'>, 'running' | 'standalone' | 'names'>;

/** @throws Failure from `queryManager`; also NOT_ALLOWED for agents that may not read services. */
export type ReadServiceTasks = (
  clusterId: string,
  serviceIds: readonly string[],
  timeoutMs: number,
) => Promise<ImpactTask[]>;

export type WorkloadReader = ReturnType<typeof createWorkloadReader>;

/** A slower preview is not worth delaying the drain that waits for it. */
const previewTimeoutMs = 10_000;
const containersTimeoutMs = 3_000;

/** The installer gives the agent's container this name. It has to stay on its host. */
const agentContainerName = 'skep-agent';

const omitAgentContainer = ({ running, standalone, names }: StandaloneContainers): StandaloneContainers => ({
  running,
  standalone: standalone - Number(names.includes(agentContainerName)),
  names: names.filter((name) => name !== agentContainerName),
});

export const createWorkloadReader = ({
  hosts,
  agentConnections,
  explainKills,
  getLastObserved,
  readJobTasks,
  readReplicaTasks,
  readAnonymousData,
  checkWaitingTasks,
  checkHold,
  findPinHosts,
  ...deps
}: ManagerDeps &
  Pick<HostDeps, 'hosts' | 'agentConnections'> & {
    explainKills: ExplainKills;
    getLastObserved: (cluster: Cluster) => Promise<ImpactState>;
    readJobTasks: ReadServiceTasks;
    readReplicaTasks: ReadServiceTasks;
    readAnonymousData(
      clusterId: string,
      nodes: readonly NodeObservation[],
    ): Promise<NonNullable<ImpactState['anonymousData']>>;
    findPinHosts(clusterId: string, serviceId: string): string[] | null;
    /** Returns the guard against the activation of a node that a replacement holds back. */
    checkHold(clusterId: string, node: NodeObservation, host?: Host): Guard | null;
    /** Warns about the waiting tasks that `changed` lets start away from their data. */
    checkWaitingTasks(
      clusterId: string,
      model: ClusterModel,
      changed: readonly NodeObservation[],
    ): Promise<Warning[]>;
  }) => {
  const ofCluster = async (clusterId: string): Promise<Workload> => {
    const { services, tasks } = await queryManager(
      deps,
      clusterId,
      { kind: 'ReadWorkload' },
      previewTimeoutMs,
    );
    return { services, tasks: tasks.map((task) => ({ ...task, state: task.state.toUpperCase() })) };
  };
  const coalesce = createReadCoalescer(1);
  const readSpecs = async (clusterId: string) => {
    const body = { kind: 'ReadServices', ofService: null } as const;
    const { services } = await queryManager(deps, clusterId, body, previewTimeoutMs);
    const parsed = await mapInSlices(services, ({ ID, Spec }) => toImpactService(String(ID), Spec as Json));
    return new Map(parsed.map((service) => [service.id, service]));
  };
  const ofJobs = (clusterId: string, services: readonly Service[]): Promise<ImpactTask[]> =>
    readJobTasks(
      clusterId,
      services.filter(({ modes }) => modes.some((mode) => mode.endsWith('Job'))).map(({ id }) => id),
      previewTimeoutMs,
    );
  /** A replica between two tasks is not in the workload, but a change of nodes can still take it from its data. */
  const addDelayedTasks = async (
    clusterId: string,
    services: readonly ImpactService[],
    tasks: readonly ImpactTask[],
  ): Promise<readonly ImpactTask[]> => {
    const tasksByService = groupBy(tasks.filter(hasNotEnded), ({ serviceId }) => serviceId);
    const lacksReplica = ({ id, slotCount = 0 }: ImpactService): boolean =>
      new Set(tasksByService.get(id)?.map(({ slot }) => slot)).size < slotCount;
    const ids = new Set(
      services
        .filter((service) => service.mounts.some(({ holdsData }) => holdsData) && lacksReplica(service))
        .map(({ id }) => id),
    );
    if (ids.size === 0) return tasks;
    const replicaTasks = await readReplicaTasks(clusterId, [...ids], previewTimeoutMs);
    return [...tasks.filter(({ serviceId }) => !ids.has(serviceId ?? '')), ...replicaTasks];
  };
  const readResources = readHostResources.bind(null, { hosts, agentConnections, commands: deps.commands });

  return {
    /**
     * Reads the cluster's services, and the tasks of those that are no jobs.
     * @throws Failure CLUSTER_UNREACHABLE, NOT_ALLOWED, or the engine's error.
     */
    ofCluster,
    /**
     * Reads the tasks that the scheduler counts, including those of running jobs.
     * @throws Failure like `ofCluster`.
     */
    readPlacedTasks: async (clusterId: string): Promise<ImpactTask[]> => {
      const { services, tasks } = await ofCluster(clusterId);
      return [...tasks, ...(await ofJobs(clusterId, services))];
    },
    /** Reads the specs of all services, by id. */
    readSpecs,
    /**
     * Reads the distinct placement constraints of all services. Concurrent callers share one read.
     * @throws Failure like `ofCluster`.
     */
    readConstraints: (clusterId: string): Promise<string[]> =>
      coalesce(clusterId, async () => [
        ...new Set([...(await readSpecs(clusterId)).values()].flatMap(({ constraints }) => constraints)),
      ]),
    readResources,
    checkWaitingTasks,
    checkHold,
    /** Returns the cached services and tasks, for a cluster that may have no working manager. */
    getLastObserved,
    /**
     * Reads what `computeImpact` needs for a change of the nodes in `targetIds`.
     * @throws Failure like `ofCluster`.
     */
    readImpactState: async (
      clusterId: string,
      nodes: readonly NodeObservation[],
      targetIds: readonly string[],
    ): Promise<ImpactState> => {
      const targets = new Set(targetIds);
      const [{ services: listed, tasks: serviceTasks }, specs, anonymousData] = await Promise.all([
        ofCluster(clusterId),
        readSpecs(clusterId).catch(catchFailure),
        readAnonymousData(
          clusterId,
          nodes.filter(({ id }) => targets.has(id)),
        ),
      ]);
      const jobTasks = await ofJobs(clusterId, listed).catch(catchFailure);
      const services = listed.map(
        (service) =>
          (specs instanceof Failure ? null : specs.get(service.id)) ?? toPartialImpactService(service),
      );
      const tasks = [
        ...(await addDelayedTasks(clusterId, services, serviceTasks)),
        ...(jobTasks instanceof Failure ? [] : jobTasks),
      ];
      const affectedIds = new Set(
        tasks.filter(({ nodeId }) => targets.has(nodeId ?? '')).map(({ serviceId }) => serviceId),
      );
      const affected = services.filter(({ id }) => affectedIds.has(id));
      const unchecked =
        specs instanceof Failure && affected.length > 0
          ? [`volumes, bind mounts, images and host ports (${specs.message})`]
          : [];
      if (jobTasks instanceof Failure && affected.length > 0)
        unchecked.push(`the reservations of running jobs (${jobTasks.message})`);
      return {
        nodes,
        services,
        tasks,
        resources: await readResources({ nodes, tasks }, affected),
        anonymousData,
        findPinHosts: (serviceId) => findPinHosts(clusterId, serviceId),
        unchecked,
        hasUnknownMounts: specs instanceof Failure,
      };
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
        .then(omitAgentContainer)
        .catch(ignoreFailure);
    },
  };
};
