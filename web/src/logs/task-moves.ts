// Detects from log lines that a task was replaced. Docker starts a new task, often on another node.
import type { LogBatch } from './line.ts';

type Task = LogBatch['lines'][number]['task'];

/**
 * Creates a function that must be called with the task of each line, in order.
 * @param reasons why tasks left a node, by hostname.
 * @returns a function that gives the note to insert before the line, such as `moved from w-1 to w-2`, or
 * null.
 */
export const createTaskMoveTracker = (
  reasons: ReadonlyMap<string, string>,
): ((task: Task) => string | null) => {
  const seenTaskIds = new Set<string>();
  const lastTaskBySlot = new Map<string, Task>();
  return (task) => {
    // Both tasks write during a replacement, so only a task's first line counts.
    if (task.slot === null || seenTaskIds.has(task.id)) return null;
    seenTaskIds.add(task.id);
    const slot = `${task.service}.${task.slot}`;
    const previous = lastTaskBySlot.get(slot);
    lastTaskBySlot.set(slot, task);
    if (!previous) return null;
    if (previous.node === task.node) return `replaced by a new task on ${task.node}`;
    const reason = reasons.get(previous.node);
    return `moved from ${previous.node} to ${task.node}${reason ? `, because ${reason}` : ''}`;
  };
};
