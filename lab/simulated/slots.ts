// Chooses the slots that a replicated service gains or loses when it is scaled (swarmkit
// manager/orchestrator/replicated/services.go).
import type { Task } from './model.ts';

/** A service keeps the first copy on every node before any second one, and unassigned tasks last. */
const rankSlots = (slots: readonly number[], tasks: readonly Task[]): number[] => {
  const live = new Map(
    tasks.filter(({ desiredState }) => desiredState === 'running').map((task) => [task.slot, task]),
  );
  const isWaiting = (slot: number): number => Number(live.get(slot)?.state !== 'running');
  const copies = new Map<string, number>();
  return slots
    .toSorted((a, b) => isWaiting(a) - isWaiting(b) || a - b)
    .map((slot) => {
      const nodeId = live.get(slot)?.nodeId;
      if (nodeId === undefined) return { slot, copy: Number.MAX_SAFE_INTEGER };
      const copy = (copies.get(nodeId) ?? 0) + 1;
      copies.set(nodeId, copy);
      return { slot, copy };
    })
    .sort((a, b) => a.copy - b.copy)
    .map(({ slot }) => slot);
};

/** New slots get the lowest free numbers. */
export const resizeSlots = (slots: readonly number[], total: number, tasks: readonly Task[]): Set<number> => {
  const resized = new Set(slots.length > total ? rankSlots(slots, tasks).slice(0, total) : slots);
  for (let slot = 1; resized.size < total; slot += 1) resized.add(slot);
  return resized;
};
