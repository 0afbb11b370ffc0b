// Makes the audit log and the node's history show a join as one change, with the settings that the node got.

import type { Run } from '../../../operations/action.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { JoinSettings } from '../../clusters/changes/history-entry.ts';
import { correctJoinSettings } from '../../clusters/changes/history-entry.ts';
import { pickUserFields } from '../../clusters/changes/node-changes.ts';
import type { MembershipDeps } from '../deps.ts';

/** Gives the operation's record the settings of a new node, in place of the steps that led to them. */
export const recordJoinSettings = (
  run: Run,
  nodeId: string,
  { labels = {}, ...settings }: JoinSettings,
): void => {
  run.operation.changes = run.operation.changes.filter(({ path }) => !path.startsWith(`${nodeId}.`));
  run.changed(nodeId, diffValues({ labels: {} }, { labels, ...settings }));
};

/**
 * The history gets its entry when the node appears, with the settings that the join expects. If the join ends with
 * other settings, this replaces them with those that the node has.
 */
export const correctJoinEntry = (
  { clusters }: MembershipDeps,
  clusterId: string,
  nodeId: string,
): Promise<void> =>
  clusters.change(clusterId, ({ nodes }, { $sql }) => {
    const node = nodes.get(nodeId);
    if (node) correctJoinSettings($sql, nodeId, pickUserFields(node));
    return null;
  });
