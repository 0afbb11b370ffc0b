// Fails a node's maintenance if a service has run away from the local data that the plan has recorded for it.

import { formatNames } from '../../../../shared/format-names.ts';
import type { Run } from '../../../operations/action.ts';
import { Failure } from '../../../platform/failure.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { wayBackHint } from '../../../swarm/drain/affinities.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { toImpactService } from '../../../swarm/nodes/impact/state.ts';
import { type DataHome, hasRun, updateHomes } from '../../../swarm/services/data/inventory/homes.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { retryRead } from '../../../swarm/services/temporary/remove-temporary.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import { listHomeNodeIds } from './data-homes.ts';
import type { MaintenanceDeps } from './deps.ts';
import type { MaintenancePlan, TaskDataHome } from './plan.ts';

/** The homes that a service has left. `isBack` means that it runs on its home node again. */
type DataMove = { serviceName: string; leftHomes: DataHome[]; isBack: boolean };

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
  const isHomeDrained = homeNodeIds.some((id) => nodeIds.includes(id));
  if (isHomeDrained && !graceful) return true;
  if (!operation.overrides.includes('LOCAL_DATA')) return false;
  const hasSeveralHomes = homeNodeIds.length > 1;
  const wasMovedByDrain = leftData?.includes(serviceId) ?? false;
  return (isHomeDrained && hasSeveralHomes) || wasMovedByDrain;
};

/** Returns the homes that the service would have left if only these tasks of it ran. */
const findLeftHomes = (
  { clusters, clock, dataTracker }: MaintenanceDeps,
  clusterId: string,
  { service: { id }, stored }: ServiceRead,
  homes: readonly TaskDataHome[],
  tasks: readonly Task[],
): DataHome[] => {
  const context = {
    service: toImpactService(id, stored.spec),
    nodes: requireCluster(clusters, clusterId).nodes,
    resources: new Map(),
    tasks: tasks.map((task): Task => ({ ...task, state: 'RUNNING', desiredState: 'RUNNING' })),
  };
  // The inventory has another home once a user has accepted the move, or if the service has returned to older data.
  const inventoryHomes = dataTracker.listHomes(clusterId).get(id) ?? [];
  const isReplacedInInventory = ({ nodeId, source, move }: DataHome): boolean =>
    inventoryHomes.some((home) => home.nodeId === move?.nodeId) &&
    !inventoryHomes.some((home) => home.nodeId === nodeId && home.source === source);
  return updateHomes(context, homes, clock.now()).filter((home) => home.move && !isReplacedInInventory(home));
};

/** Returns the tasks that have run on other nodes since the home was recorded. */
const listTasksAwayFromHome = (tasks: readonly Task[], home: TaskDataHome): Task[] => {
  // Docker keeps few ended tasks. If it has dropped the recorded one, the others count as newer.
  const recordedTask = tasks.find(({ id }) => id === home.taskId);
  const recordedAtMs = recordedTask ? Date.parse(recordedTask.createdAt) : 0;
  return tasks.filter(
    (task) => hasRun(task) && task.nodeId !== home.nodeId && Date.parse(task.createdAt) > recordedAtMs,
  );
};

/** Finds a move that lasts. For a service with one replica, it also finds a move that is already over. */
const findDataMove = (
  deps: MaintenanceDeps,
  clusterId: string,
  read: ServiceRead,
  homes: readonly TaskDataHome[],
): DataMove | null => {
  const { service, tasks } = read;
  const currentTasks = tasks.filter(
    (task) => hasNotEnded(task) && ['READY', 'RUNNING'].includes(task.desiredState),
  );
  const leftNow = findLeftHomes(deps, clusterId, read, homes, currentTasks);
  if (leftNow.length > 0) return { serviceName: service.name, leftHomes: leftNow, isBack: false };

  const [home] = homes;
  const hasOneReplica = home !== undefined && homes.every(({ slot }) => slot === home.slot);
  if (!hasOneReplica) return null;
  const leftEarlier = findLeftHomes(deps, clusterId, read, homes, listTasksAwayFromHome(tasks, home));
  if (leftEarlier.length === 0) return null;
  const isBack = tasks.some(({ state }) => state === 'RUNNING');
  return { serviceName: service.name, leftHomes: leftEarlier, isBack };
};

const formatDataMove = ({ serviceName, leftHomes, isBack }: DataMove): string => {
  const hostnames = formatNames([...new Set(leftHomes.flatMap(({ move }) => move?.hostname ?? []))], 3);
  const data = formatNames(leftHomes.map(formatLocalData), 3);
  return `${serviceName} ${isBack ? 'ran for a while' : 'started'} on ${hostnames} without its data (${data})`;
};

/** @throws Failure LOCAL_DATA if a service has run without its data, or the failure of a read. */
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
  const moves: DataMove[] = [];
  for (const [serviceId, homes] of recorded) {
    const hasSameTasks = homes.every(({ taskId }) => taskIds.has(taskId));
    if (hasSameTasks) continue;
    const read = await retryRead(run, () => deps.services.one(clusterId, serviceId));
    const move = read && findDataMove(deps, clusterId, read, homes);
    if (move) moves.push(move);
  }
  if (moves.length === 0) return;
  throw new Failure(
    'LOCAL_DATA',
    `${moves.map(formatDataMove).join('; ')}; the maintained node has its earlier availability`,
    moves.every(({ isBack }) => isBack)
      ? 'check what it wrote there, then start the maintenance again for the remaining nodes'
      : wayBackHint,
  );
};
