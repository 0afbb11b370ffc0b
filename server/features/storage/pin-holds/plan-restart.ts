// Decides whether and how to restart the replicas that Swarm has given up because of a hold. All functions are pure.

import { hasOtherOwnRestarts } from '../../../../shared/own-restarts.ts';
import { isPinHeld } from '../../../../shared/service-pins.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { listTasksStoppedByHold } from '../../../swarm/services/data/pins/hold-rejections.ts';
import { hasPinLabel } from '../../../swarm/services/data/pins/labels.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import { isPaused } from '../../../swarm/services/rollout/rollout-status.ts';
import { mayBeStranded } from '../../../swarm/services/stranded-tasks.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { hasNotEnded, isEnding, type Task } from '../../../swarm/tasks/tasks.ts';

type ServiceTasks = { service: Service; tasks: readonly Task[] };
type Nodes = ReadonlyMap<string, Pick<NodeObservation, 'labels' | 'status'>>;

/**
 * A forced update replaces every task. A short exclusion of a node replaces only the tasks there, also one that has
 * ended (swarmkit manager/orchestrator, `IsTaskDirty`).
 */
export type Restart = { method: 'FORCE' | 'EXCLUDE'; taskId: string; nodeId: string; isStranded: boolean };

const isReleased = ({ service, tasks }: ServiceTasks, nodes: Nodes, { nodeId }: Task): boolean => {
  const node = nodes.get(nodeId ?? '');
  return (
    node?.status.state === 'READY' &&
    hasPinLabel(node, service.name) &&
    !isPinHeld(node.labels, service.name) &&
    !tasks.some((task) => task.nodeId === nodeId && isEnding(task) && hasNotEnded(task))
  );
};

/** Any write resumes a paused update, which must not spread a release that has failed by itself. */
const isPausedByOtherTask = ({ service, tasks }: ServiceTasks): boolean =>
  isPaused(service) &&
  tasks.some(({ id, state }) => state !== 'REJECTED' && service.updateStatus?.message?.includes(id));

/** Forcing another update could cause the same slow stop and the same hold, without end. */
const followsOwnRestart = ({ tasks }: ServiceTasks, last: Task): boolean =>
  tasks.some(
    ({ slot, spec }) =>
      slot === last.slot && hasOtherOwnRestarts({ TaskTemplate: spec }, { TaskTemplate: last.spec }),
  );

/**
 * Swarm drops a pending task at its next attempt after a write of its service (stranded-tasks.ts). Without the hold,
 * the attempt at the node's return would have placed it.
 * @returns the task that it waited for.
 */
const findAwaitedTask = ({ service, tasks }: ServiceTasks, pending: Task): Task | undefined =>
  mayBeStranded(service, pending)
    ? tasks.findLast(
        (old) =>
          old.slot === pending.slot &&
          old.nodeId !== null &&
          isEnding(old) &&
          Date.parse(old.updatedAt) > Date.parse(pending.createdAt),
      )
    : undefined;

/** Returns null if no replica is to be restarted, or not yet. */
export const planRestart = (read: ServiceTasks, nodes: Nodes): Restart | null => {
  const { service, tasks } = read;
  /** `placed` is the task whose node the replica returns to. */
  const stopped = [
    ...listTasksStoppedByHold(read).map((last) => ({ last, placed: last })),
    ...tasks.flatMap((last) => {
      const placed = findAwaitedTask(read, last);
      return placed ? { last, placed } : [];
    }),
  ];
  const { last, placed } = stopped.find(({ placed }) => isReleased(read, nodes, placed)) ?? {};
  if (!last || !placed?.nodeId || listTemporaryChanges(service.labels).length > 0) return null;
  const subject = { taskId: last.id, nodeId: placed.nodeId, isStranded: last !== placed };
  if (stopped.length === service.replicas) return { method: 'FORCE', ...subject };
  if (isPausedByOtherTask(read)) return null;
  if (!tasks.some((task) => task.nodeId === placed.nodeId && !isEnding(task)))
    return { method: 'EXCLUDE', ...subject };
  // The limit of replicas per node may be what keeps a pending task off that node.
  const mayForce = !subject.isStranded && getServiceKind(read).kind === 'server';
  return mayForce && !followsOwnRestart(read, last) ? { method: 'FORCE', ...subject } : null;
};
