// Splits the differences of the first read after a gap into the changes that an engine's events revealed, and the rest.
import type { Change } from '../../../platform/events/event.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { diffNode, type NodeDifference } from './compare.ts';
import type { MissedChange } from './missed-changes.ts';

const applyChange = (node: ObservedNode, { path, new: value }: Change): ObservedNode =>
  path.startsWith('labels.')
    ? { ...node, labels: { ...node.labels, [path.slice('labels.'.length)]: String(value) } }
    : { ...node, [path]: value };

/**
 * A node that was in neither read has no differences, because its events do not describe it.
 * @param cached the nodes before the gap.
 * @returns one difference for each missed change, oldest first, and what still differs after them.
 */
export const replayMissedChanges = (
  cached: Cluster['nodes'],
  differences: readonly NodeDifference[],
  missed: readonly MissedChange[],
): { replayed: NodeDifference[]; remaining: readonly NodeDifference[] } => {
  const replayed: NodeDifference[] = [];
  if (missed.length === 0) return { replayed, remaining: differences };
  const latest = new Map<string, NodeDifference>();
  const add = (difference: NodeDifference): void => {
    replayed.push(difference);
    latest.set(difference.after.id, difference);
  };
  for (const { node, change } of missed) {
    // The clocks of the leaders may differ, so a join is not always the first change of its node.
    if (!cached.has(node.id) && !latest.has(node.id)) {
      const added = differences.find(({ after }) => after.id === node.id);
      const join = missed.find((other) => other.node.id === node.id && other.change === 'JOINED');
      if (added)
        add({ kind: 'ADDED', before: null, after: { ...added.after, ...join?.details }, changes: [] });
    }
    const before = latest.get(node.id)?.after ?? cached.get(node.id);
    if (!before || latest.get(node.id)?.kind === 'REMOVED') continue;
    if (change === 'REMOVED') add({ kind: 'REMOVED', before, after: before, changes: [] });
    if (typeof change !== 'string')
      add({ kind: 'UPDATED', before, after: applyChange(before, change), changes: [change] });
  }
  const remaining = differences.flatMap((difference): NodeDifference[] => {
    const last = latest.get(difference.after.id);
    if (!last) return [difference];
    if (difference.kind !== 'REMOVED') return diffNode(last.after, difference.after);
    return last.kind === 'REMOVED' ? [] : [{ ...difference, before: last.after, after: last.after }];
  });
  return { replayed, remaining };
};
