// Reads on which nodes the services have their local data, and records it in the plan of a maintenance.

import { groupBy } from '../../../../shared/group-by.ts';
import type { Run } from '../../../operations/action.ts';
import { catchFailure, Failure, toFailureInfo } from '../../../platform/failure.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import type { ImpactService } from '../../../swarm/nodes/impact/state.ts';
import type { DataHome } from '../../../swarm/services/data/inventory/homes.ts';
import { type DataPlace, isLocal, locateData } from '../../../swarm/services/data/locate-data.ts';
import { locateServiceData } from '../../../swarm/services/data/service-data.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { hasNotEnded, isEnding } from '../../../swarm/tasks/tasks.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePlan, TaskDataHome } from './plan.ts';

export type ServiceWithData = { service: ImpactService; homes: TaskDataHome[] };

export const listHomeNodeIds = (homes: readonly DataHome[]): string[] => [
  ...new Set(homes.map(({ nodeId }) => nodeId)),
];

type PlacedTask = Pick<Task, 'id' | 'nodeId' | 'slot'>;

const toTaskHomes = ({
  kind,
  source,
  nodeId,
  hostname,
  mount,
  tasks,
}: DataPlace<PlacedTask>): TaskDataHome[] =>
  tasks.map(({ id: taskId, slot }) => ({
    kind,
    source,
    nodeId,
    hostname,
    taskId,
    slot,
    mount,
    isShared: false,
    move: null,
  }));

/** Returns the tasks of a server that wait for their restart on a node with its data. */
const readWaitingTasks = async (
  { services, clusters, dataTracker }: MaintenanceDeps,
  clusterId: string,
  serviceId: string,
): Promise<Task[]> => {
  const read = await services.one(clusterId, serviceId);
  if (!read || getServiceKind(read).kind !== 'server') return [];
  const places = locateServiceData(dataTracker, requireCluster(clusters, clusterId), read);
  const homeIds = places.filter(({ use, record }) => use === 'IN_USE' && record).map(({ nodeId }) => nodeId);
  return read.tasks.filter(
    (task) => hasNotEnded(task) && !isEnding(task) && homeIds.includes(task.nodeId ?? ''),
  );
};

/**
 * Reads the replicated services whose tasks use local data, or wait for their restart beside it.
 * @throws Failure if the cluster cannot be read.
 */
export const readServicesWithData = async (
  deps: MaintenanceDeps,
  clusterId: string,
  skippedIds: readonly string[] = [],
): Promise<ServiceWithData[]> => {
  const { workload, clusters, dataTracker } = deps;
  const skipped = new Set(skippedIds);
  const services = [...(await workload.readSpecs(clusterId)).values()].filter(
    ({ id, mode, mounts }) =>
      mode === 'REPLICATED' && !skipped.has(id) && mounts.some(({ holdsData }) => holdsData),
  );
  if (services.length === 0) return [];
  const { nodes } = requireCluster(clusters, clusterId);
  const started = (await workload.ofCluster(clusterId)).tasks.filter(({ state }) =>
    ['STARTING', 'RUNNING'].includes(state),
  );
  const startedIds = new Set(started.map(({ serviceId }) => serviceId));
  const waiting: Task[] = [];
  for (const { id } of services.filter((service) => service.slotCount !== 0 && !startedIds.has(service.id)))
    waiting.push(...(await readWaitingTasks(deps, clusterId, id)));
  const tasks = [...started, ...waiting];
  const tasksByService = groupBy(tasks, ({ serviceId }) => serviceId);
  const listTasks = (serviceId: string): PlacedTask[] => tasksByService.get(serviceId) ?? [];
  const findNode = ({ nodeId }: PlacedTask): NodeObservation | undefined =>
    nodeId ? nodes.get(nodeId) : undefined;
  const usedNodes = services.flatMap(({ id }) => listTasks(id)).flatMap((task) => findNode(task) ?? []);
  const resources = await workload.readResources(
    { nodes: [...new Set(usedNodes)], tasks },
    services.map((service) => ({ ...service, image: null })),
  );
  return services.flatMap((service) => {
    const records = dataTracker.listOfService(clusterId, service.id);
    const places = locateData(service, { tasks: listTasks(service.id), nodes, records, resources });
    const homes = places.filter(isLocal).flatMap(toTaskHomes);
    return homes.length > 0 ? [{ service, homes }] : [];
  });
};

/**
 * Retries after a transient failure. Returns no services after a permanent one, such as agents that may not read
 * services, because the preview has already reported that.
 */
export const retryReadServicesWithData = async (
  deps: MaintenanceDeps,
  run: Run,
  clusterId: string,
  skippedIds?: readonly string[],
): Promise<ServiceWithData[]> => {
  const read = () => readServicesWithData(deps, clusterId, skippedIds);
  const services = await retryRead(run, read).catch(catchFailure);
  if (!(services instanceof Failure)) return services;
  if (toFailureInfo(services).retryable) throw services;
  return [];
};

/**
 * Adds the homes of the services that the plan does not have yet. It never replaces a home: if a service has moved
 * since the previous node's turn, its new node would count as its home, and the move would go unnoticed.
 */
export const recordDataHomes = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<void> => {
  const found = await retryReadServicesWithData(deps, run, plan.clusterId, Object.keys(plan.dataHomes ?? {}));
  const added = Object.fromEntries(found.map(({ service, homes }) => [service.id, homes]));
  plan.dataHomes = { ...added, ...plan.dataHomes };
};
