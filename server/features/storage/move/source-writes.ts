// Decides whether a service has run on the source since a failed move, which makes the retained copy outdated. Swarm
// forgets tasks when their service is scaled down or their node is removed, so their absence proves nothing.
import type { Run } from '../../../operations/action.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import type { MoveDeps } from './deps.ts';
import { readMovedService } from './quiesce.ts';
import type { IdleService, MoveRecord } from './store.ts';

const listNewTasks = ({ knownTaskIds, source }: MoveRecord, { tasks }: ServiceRead): Task[] =>
  tasks.filter(({ id, nodeId }) => !knownTaskIds.includes(id) && [null, source.nodeId].includes(nodeId));

const hasContainer = ({ containerId }: Task): boolean => containerId !== null;

/** Returns the services that were put back but have not started. */
export const readIdleServices = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
): Promise<IdleService[]> => {
  const idle: IdleService[] = [];
  for (const service of move.services) {
    const read = await readMovedService(deps, run, move.operationId, service);
    if (!read) continue;
    const tasks = listNewTasks(move, read);
    if (tasks.some(hasContainer)) continue;
    const stoppedVersion = read.service.replicas === 0 ? read.service.version : null;
    idle.push({ id: service.id, waitingTaskIds: tasks.map(({ id }) => id), stoppedVersion });
  }
  return idle;
};

/** Swarm drops the oldest tasks of a slot first, so it lists all successors of a task that it still lists. */
export const findSourceWrites = (
  move: MoveRecord,
  read: ServiceRead | null,
): 'CERTAIN' | 'POSSIBLE' | null => {
  if (!read) return null;
  const tasks = listNewTasks(move, read);
  if (tasks.some(hasContainer)) return 'CERTAIN';
  const idle = move.idleServices?.find(({ id }) => id === read.service.id);
  const isStillIdle =
    idle?.stoppedVersion === read.service.version ||
    tasks.some(({ id }) => idle?.waitingTaskIds.includes(id));
  return isStillIdle ? null : 'POSSIBLE';
};
