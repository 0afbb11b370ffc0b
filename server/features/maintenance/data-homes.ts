// Records where the services have their local data, and fails a node's maintenance if one of them has left it.

import { groupBy } from '../../../shared/group-by.ts';
import type { Run } from '../../operations/action.ts';
import { catchFailure, Failure, toFailureInfo } from '../../platform/failure.ts';
import { formatNames } from '../../platform/format-names.ts';
import { requireCluster } from '../../swarm/clusters/find.ts';
import { wayBackHint } from '../../swarm/drain/pins.ts';
import { findLocalData, formatLocalData } from '../../swarm/nodes/impact/local-data.ts';
import { type ImpactService, toImpactService } from '../../swarm/nodes/impact/state.ts';
import { hasNotEnded, type Task } from '../../swarm/nodes/tasks.ts';
import { type DataHome, hasRun, updateHomes } from '../../swarm/services/inventory/homes.ts';
import type { ServiceRead } from '../../swarm/services/read.ts';
import { retryRead } from '../../swarm/services/remove-temporary.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePlan, TaskDataHome } from './plan.ts';

export type ServiceWithData = { service: ImpactService; homes: TaskDataHome[] };

export const listHomeNodeIds = (homes: readonly DataHome[]): string[] => [
  ...new Set(homes.map(({ nodeId }) => nodeId)),
];

/**
 * Reads the replicated services whose running tasks use local data.
 * @throws Failure if the cluster cannot be read.
 */
export const readServicesWithData = async (
  { workload, clusters }: MaintenanceDeps,
  clusterId: string,
  skippedIds: readonly string[] = [],
): Promise<ServiceWithData[]> => {
  const skipped = new Set(skippedIds);
  const services = [...(await workload.readSpecs(clusterId)).values()].filter(
    ({ id, mode, mounts }) =>
      mode === 'REPLICATED' && !skipped.has(id) && mounts.some(({ holdsData }) => holdsData),
  );
  if (services.length === 0) return [];
  const { nodes } = requireCluster(clusters, clusterId);
  const tasks = (await workload.ofCluster(clusterId)).tasks.filter(({ state }) =>
    ['STARTING', 'RUNNING'].includes(state),
  );
  const tasksByService = groupBy(tasks, ({ serviceId }) => serviceId);
  const usedNodes = services.flatMap(({ id }) =>
    (tasksByService.get(id) ?? []).flatMap(({ nodeId }) => nodes.get(nodeId ?? '') ?? []),
  );
  const resources = await workload.readResources(
    { nodes: [...new Set(usedNodes)], tasks },
    services.map((service) => ({ ...service, image: null })),
  );
  return services.flatMap((service) => {
    const homes = (tasksByService.get(service.id) ?? []).flatMap(({ id: taskId, nodeId, slot }) => {
      const node = nodes.get(nodeId ?? '');
      if (!node) return [];
      return service.mounts.flatMap((mount) =>
        findLocalData({ service: { ...service, mounts: [mount] }, node, slot }, resources.get(node.id)).map(
          (data) => ({ ...data, taskId, slot, mount: mount.source, isShared: false, move: null }),
        ),
      );
    });
    return homes.length > 0 ? [{ service, homes }] : [];
  });
};

/** Waits out a transient failure. Agents that may not read services yield none, which the preview has reported. */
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

/** Earlier records stay, so that a move between two nodes' turns is noticed too. */
export const recordDataHomes = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<void> => {
  const found = await retryReadServicesWithData(deps, run, plan.clusterId, Object.keys(plan.dataHomes ?? {}));
  const added = Object.fromEntries(found.map(({ service, homes }) => [service.id, homes]));
  plan.dataHomes = { ...added, ...plan.dataHomes };
};

/**
 * Only moves that the preview has announced are accepted. A plain drain announces them in a warning and needs no
 * override, as in 0.2.0.
 */
const isMoveAccepted = (
  { operation }: Run,
  { nodeIds, graceful, leftData, dataHomes }: MaintenancePlan,
  serviceId: string,
): boolean => {
  const homeNodeIds = listHomeNodeIds(dataHomes?.[serviceId] ?? []);
  const isDrained = homeNodeIds.some((id) => nodeIds.includes(id));
  if (isDrained && !graceful) return true;
  if (!operation.overrides.includes('LOCAL_DATA')) return false;
  return (isDrained && homeNodeIds.length > 1) || (leftData?.includes(serviceId) ?? false);
};

/** Returns the homes that the service has left: now, or for a while if it has only one replica. */
const findLeftHomes = (
  { clusters, clock, dataTracker }: MaintenanceDeps,
  clusterId: string,
  { service: { id }, stored, tasks }: ServiceRead,
  homes: readonly TaskDataHome[],
): { left: DataHome[]; isBack: boolean } => {
  const { nodes } = requireCluster(clusters, clusterId);
  const context = { service: toImpactService(id, stored.spec), nodes, resources: new Map() };
  // The inventory has another home once a user has accepted the move, or if the service has returned to older data.
  const known = dataTracker.listHomes(clusterId).get(id) ?? [];
  const isSettled = ({ nodeId, source, move }: DataHome): boolean =>
    known.some((home) => home.nodeId === move?.nodeId) &&
    !known.some((home) => home.nodeId === nodeId && home.source === source);
  const findMoves = (selected: readonly Task[]): DataHome[] => {
    const running = selected.map((task): Task => ({ ...task, state: 'RUNNING', desiredState: 'RUNNING' }));
    return updateHomes({ ...context, tasks: running }, homes, clock.now()).filter(
      (home) => home.move && !isSettled(home),
    );
  };
  const left = findMoves(
    tasks.filter((task) => hasNotEnded(task) && ['READY', 'RUNNING'].includes(task.desiredState)),
  );
  const [first] = homes;
  if (left.length > 0 || !first || homes.some(({ slot }) => slot !== first.slot))
    return { left, isBack: false };
  const recordedAtMs = Date.parse(tasks.find((task) => task.id === first.taskId)?.createdAt ?? '') || 0;
  const strays = tasks.filter(
    (task) => hasRun(task) && task.nodeId !== first.nodeId && Date.parse(task.createdAt) > recordedAtMs,
  );
  return { left: findMoves(strays), isBack: tasks.some((task) => task.state === 'RUNNING') };
};

/** @throws Failure LOCAL_DATA if a service has run without its data, or that of a read. */
export const assertNoDataLeftBehind = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<void> => {
  const { clusterId } = plan;
  const recorded = Object.entries(plan.dataHomes ?? {}).filter(([id]) => !isMoveAccepted(run, plan, id));
  if (recorded.length === 0) return;
  const { tasks } = await retryRead(run, () => deps.workload.ofCluster(clusterId));
  const taskIds = new Set(tasks.map(({ id }) => id));
  const messages: string[] = [];
  let areAllBack = true;
  for (const [serviceId, homes] of recorded) {
    if (homes.every(({ taskId }) => taskIds.has(taskId))) continue;
    const read = await retryRead(run, () => deps.services.one(clusterId, serviceId));
    if (!read) continue;
    const { left, isBack } = findLeftHomes(deps, clusterId, read, homes);
    if (left.length === 0) continue;
    areAllBack &&= isBack;
    const hostnames = formatNames([...new Set(left.flatMap(({ move }) => move?.hostname ?? []))], 3);
    messages.push(
      `${read.service.name} ${isBack ? 'ran for a while' : 'started'} on ${hostnames} without its data (${formatNames(left.map(formatLocalData), 3)})`,
    );
  }
  if (messages.length === 0) return;
  throw new Failure(
    'LOCAL_DATA',
    `${messages.join('; ')}; the maintained node has its earlier availability`,
    areAllBack
      ? 'check what it wrote there, then start the maintenance again for the remaining nodes'
      : wayBackHint,
  );
};
