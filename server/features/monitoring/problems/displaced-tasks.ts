import type { NodeStates } from '../../../swarm/services/kinds/run-status.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import type { DetectedProblem } from './problem.ts';

/**
 * Returns nothing unless every slot was displaced. A replacement that has failed on a working node is the
 * service's own problem.
 * @param slots the tasks of each slot that has no running task, newest first.
 */
export const findVacatedNodes = (
  slots: readonly (readonly Task[])[],
  nodes: NodeStates | undefined,
): Pick<DetectedProblem, 'unavailableNodeIds'> => {
  const isOnUnavailableNode = ({ nodeId }: Task): boolean => {
    const node = nodes?.get(nodeId ?? '');
    return node !== undefined && (node.status.state !== 'READY' || node.availability !== 'ACTIVE');
  };
  const nodeIds = new Set<string>();
  for (const tasks of slots) {
    const last = tasks.find(
      (task) => isOnUnavailableNode(task) || (task.nodeId !== null && !hasNotEnded(task)),
    );
    if (!last?.nodeId || !isOnUnavailableNode(last)) return {};
    nodeIds.add(last.nodeId);
  }
  return nodeIds.size > 0 ? { unavailableNodeIds: [...nodeIds].sort() } : {};
};
