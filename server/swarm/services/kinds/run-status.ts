// Derives the state of the runs of a periodic or one-time service from its tasks. All functions are pure.
import { hasCompleted, hasNotEnded, isDelayed, type Task } from '../../tasks/tasks.ts';
import { groupTasksBySlot, hasCrashed, isGlobal, isJob } from '../rollout/rollout-status.ts';
import type { Service } from '../swarm-service.ts';
import { getRestartDelayMs, getServiceKind, restartsAfterSuccess } from './service-kind.ts';

type RunState = 'RUNNING' | 'WAITING' | 'COMPLETED' | 'FAILED' | 'IDLE';
export type RunStatus = { state: RunState; nextRunAt: Date | null };

/** The runs of one slot, or of one node of a global service. */
export type SlotRuns = {
  /** Newest first. */
  tasks: readonly Task[];
  /** The task that runs, starts or waits out its delay. */
  active: Task | undefined;
  /** The newest task that ended by itself, or that was stopped and not replaced. */
  lastRun: Task | undefined;
};

export type NodeStates = ReadonlyMap<string, { status: { state: string }; availability: string }>;

/** Whether Swarm starts tasks on the task's node. That is assumed if the nodes are unknown. */
export const isOnActiveNode = ({ nodeId }: Task, nodes: NodeStates | undefined): boolean => {
  const node = nodes?.get(nodeId ?? '');
  return !nodes || (node?.status.state === 'READY' && node.availability === 'ACTIVE');
};

const hasExited = (task: Task): boolean => hasCompleted(task) || hasCrashed(task);

const toSlotRuns = (service: Service, tasks: readonly Task[]): SlotRuns => {
  const [newest] = tasks;
  const isActive =
    newest && (isDelayed(newest) || (hasNotEnded(newest) && newest.desiredState === 'RUNNING'));
  const lastRun =
    isActive || (!isGlobal(service) && restartsAfterSuccess(service)) ? tasks.find(hasExited) : newest;
  return { tasks, active: isActive ? newest : undefined, lastRun };
};

/** Omits the history that Docker retains of slots and nodes where the service no longer belongs. */
export const listSlotRuns = (service: Service, tasks: readonly Task[], nodes?: NodeStates): SlotRuns[] => {
  const retained = tasks.filter(({ desiredState }) => desiredState !== 'REMOVE');
  const slots = [...groupTasksBySlot(service, retained).values()].map((slotTasks) =>
    toSlotRuns(service, slotTasks),
  );
  if (isGlobal(service))
    return slots.filter(
      ({ active, lastRun }) => active || (lastRun && hasExited(lastRun) && isOnActiveNode(lastRun, nodes)),
    );
  return slots.sort((a, b) => Number(!a.active) - Number(!b.active)).slice(0, service.replicas ?? 0);
};

/** Returns null for a server, and for a job, whose progress Docker reports. */
export const getRunStatus = (
  service: Service,
  tasks: readonly Task[],
  nodes?: NodeStates,
): RunStatus | null => {
  if (isJob(service) || getServiceKind({ service, tasks }).kind === 'server') return null;
  const slots = listSlotRuns(service, tasks, nodes);
  const active = slots.flatMap((slot) => slot.active ?? []);
  const [delayedAtMs] = active
    .filter(isDelayed)
    .map(({ createdAt }) => Date.parse(createdAt))
    .sort((a, b) => a - b);
  const nextRunAt = delayedAtMs === undefined ? null : new Date(delayedAtMs + getRestartDelayMs(service));
  if (!active.every(isDelayed)) return { state: 'RUNNING', nextRunAt };
  if (slots.some(({ lastRun }) => lastRun && !hasCompleted(lastRun))) return { state: 'FAILED', nextRunAt };
  if (nextRunAt) return { state: 'WAITING', nextRunAt };
  return { state: slots.length > 0 ? 'COMPLETED' : 'IDLE', nextRunAt };
};
