// Detects when removing an exclusion could stop a service's only running tasks.
// An unfinished start-first move leaves the old task and its replacement in one slot. Without the exclusion, both match
// the spec, and Swarm keeps the one that it lists first, even if that one cannot start (`Updater.worker` in SwarmKit).
import type { ServiceRead } from '../read.ts';

/** Whether every task outside the node is a replacement that does not run yet, for a task that still runs on it. */
export const hasOnlyUnstartedReplacements = ({ tasks }: ServiceRead, nodeId: string): boolean => {
  const live = tasks.filter(({ desiredState }) => ['READY', 'RUNNING'].includes(desiredState));
  const runningSlots = new Set(
    live.filter((task) => task.nodeId === nodeId && task.state === 'RUNNING').map(({ slot }) => slot),
  );
  const others = live.filter((task) => task.nodeId !== nodeId);
  return (
    others.length > 0 && others.every(({ state, slot }) => state !== 'RUNNING' && runningSlots.has(slot))
  );
};
