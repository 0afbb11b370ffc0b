// Finds out how an old task may be stopped: its grace period, and whether it shares its data with a successor.

import { defaultStopGraceSeconds } from '../../../../shared/service-defaults.ts';
import { getLastClusterId } from '../../../hosts/host.ts';
import { formatMount } from '../../nodes/impact/local-data.ts';
import type { OldTask, OldTaskReader } from '../../tasks/old-tasks.ts';
import type { Task } from '../../tasks/tasks.ts';
import { toCachedImpactService } from '../impact-state.ts';
import type { CachedService, SwarmState } from '../state.ts';
import type { DataTracker } from './inventory/tracker.ts';

type Deps = { state: SwarmState; dataTracker: DataTracker };

/** The grace period of a task whose service is unknown. It is generous, because the task may be a database. */
const unknownGraceSeconds = 60;

export const toGraceSeconds = (service: CachedService | null): number =>
  Math.ceil(service ? (service.stopGraceSeconds ?? defaultStopGraceSeconds) : unknownGraceSeconds);

/** A stack that was removed and deployed again has new service ids, but the same volumes. */
export const findServiceOfTask = (
  state: SwarmState,
  clusterId: string,
  { serviceId, serviceName }: OldTask,
): CachedService | null => state.service(clusterId, serviceId) ?? state.service(clusterId, serviceName);

/** A task gets its container before it is ready to start. */
const hasStarted = ({ containerId, state }: Task): boolean =>
  containerId !== null && !['PREPARING', 'READY', 'REJECTED'].includes(state);

/**
 * A successor that has ended counts too, because what it wrote is newer than what the old task has in memory.
 * @param nodeIds the present and former nodes of the host that runs the old task.
 * @returns the mount that both tasks have written to, such as `volume db_data`, or null if there is none.
 */
export const findContestedMount = (
  { state, dataTracker }: Deps,
  clusterId: string,
  nodeIds: readonly string[],
  oldTask: OldTask,
): string | null => {
  const service = findServiceOfTask(state, clusterId, oldTask);
  if (!service || service.mounts.length === 0) return null;
  const tasks = state.tasks(clusterId, service.id);
  const old = tasks.find(({ id }) => id === oldTask.taskId);
  const successors = tasks.filter(
    (task) => hasStarted(task) && (!old || (task.slot === old.slot && task.createdAt > old.createdAt)),
  );
  const isReplacedOnHost = successors.some(({ nodeId }) => nodeId !== null && nodeIds.includes(nodeId));
  const isReplacedAnywhere = successors.length > 0 && service.mode === 'REPLICATED';
  const homes = dataTracker.listHomes(clusterId).get(service.id) ?? [];
  const mount = toCachedImpactService(service, tasks).mounts.find(
    ({ isExclusive, isDeclaredShared, source }) => {
      const isShared = homes.find((home) => home.mount === source)?.isShared ?? isDeclaredShared;
      return isExclusive && (isReplacedOnHost || (isShared && isReplacedAnywhere));
    },
  );
  return mount ? formatMount(mount) : null;
};

export const createOldTaskReader = ({ state, dataTracker }: Deps): OldTaskReader => ({
  findContestedMount: (host, task) => {
    const nodeIds = host.memberships.map(({ nodeId }) => nodeId);
    return findContestedMount({ state, dataTracker }, getLastClusterId(host) ?? '', nodeIds, task);
  },
  getGraceSeconds: (host, task) =>
    toGraceSeconds(findServiceOfTask(state, getLastClusterId(host) ?? '', task)),
  getMaxGraceSeconds: ({ memberships: [latest] }) => {
    if (!latest) return unknownGraceSeconds;
    const periods = state
      .tasks(latest.clusterId)
      .filter(({ nodeId }) => nodeId === latest.nodeId)
      .map(({ serviceId }) => toGraceSeconds(state.service(latest.clusterId, serviceId ?? '')));
    return periods.length > 0 ? Math.max(...periods) : unknownGraceSeconds;
  },
});
