// Lists the data that services need on the nodes of a decommission.
import { groupBy } from '../../../../shared/group-by.ts';
import type { LocalData } from '../../../operations/service-impact.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import type { WorkloadReader } from '../../../swarm/nodes/workload.ts';
import { formatRecord } from '../../../swarm/services/data/inventory/record.ts';
import { type DataUse, locateData } from '../../../swarm/services/data/locate-data.ts';
import { listCachedMounts } from '../../../swarm/services/data/service-data.ts';
import type { EmptyStartDeps } from '../../../swarm/services/data/warnings/empty-starts.ts';

export type NeededDataDeps = EmptyStartDeps & { workload: WorkloadReader };

/** `serviceId` is null if the service was removed. `description` is a text such as `volume dbdata on w1`. */
export type NeededData = LocalData & {
  serviceId: string | null;
  serviceName: string;
  description: string;
  /** The anonymous volume of a task that has ended. No move takes it along. */
  isLeftover: boolean;
};

const isNeededWithoutTask: Record<DataUse, boolean> = {
  IN_USE: true,
  AWAITED: true,
  LEFT_BEHIND: true,
  SUBSTITUTE: true,
  SCALED_AWAY: true,
  UNMOUNTED: true,
  ANONYMOUS: true,
  STALE: false,
  GIVEN_UP: false,
  CANDIDATE: false,
};

/**
 * Volumes that no service has used, or that one has left for good, are not needed. The tasks are read too, because the
 * inventory may lag behind them.
 * @throws Failure if the cluster cannot be read.
 */
export const readNeededData = async (
  { state, dataTracker, workload }: NeededDataDeps,
  clusterId: string,
  nodes: readonly NodeObservation[],
): Promise<NeededData[]> => {
  const nodeIds = nodes.map(({ id }) => id);
  const [live] = await Promise.all([
    workload.readImpactState(clusterId, nodes, nodeIds),
    dataTracker.refresh(clusterId, nodes, ({ isExempt }) => !isExempt),
  ]);
  const nodesById = new Map(nodes.map((node) => [node.id, node]));
  const tasksByService = groupBy(live.tasks, ({ serviceId }) => serviceId);
  const recordsByName = groupBy(dataTracker.listInCluster(clusterId), ({ serviceName }) => serviceName);
  const servicesByName = new Map(
    live.services.map((service) => {
      // The image is null if the spec could not be read.
      const cached = service.image === null && state.service(clusterId, service.id);
      const mounts = cached ? listCachedMounts(cached, state.tasks(clusterId, service.id)) : service.mounts;
      return [service.name, { ...service, mounts }];
    }),
  );
  const needed = [...new Set([...servicesByName.keys(), ...recordsByName.keys()])].flatMap((serviceName) => {
    if (serviceName === null) return [];
    const service = servicesByName.get(serviceName);
    const places = locateData(service ?? serviceName, {
      // The folders of a global service belong to their nodes, so only its recorded volumes count.
      tasks: service?.mode === 'REPLICATED' ? (tasksByService.get(service.id) ?? []) : [],
      nodes: nodesById,
      records: recordsByName.get(serviceName) ?? [],
      resources: live.resources,
    });
    return places
      .filter(({ nodeId, content }) => nodesById.has(nodeId) && content === 'DATA')
      .filter(({ tasks, use }) => tasks.length > 0 || isNeededWithoutTask[use])
      .map((place): NeededData => {
        const { kind, source, nodeId, hostname, record } = place;
        const description = record ? formatRecord({ ...record, serviceName: null }) : formatLocalData(place);
        const isLeftover = record?.role === 'ANONYMOUS' && record.taskId === null;
        return {
          kind,
          source,
          nodeId,
          hostname,
          serviceId: service?.id ?? null,
          serviceName,
          description,
          isLeftover,
        };
      });
  });
  return [
    ...new Map(needed.map((data) => [`${data.serviceName} ${data.nodeId} ${data.source}`, data])).values(),
  ];
};
