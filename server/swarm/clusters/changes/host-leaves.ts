// Adds to the history that a host has left its swarm. Only its agent knows that: the managers just see the node go Down.

import type { Clock } from '../../../../shared/clock.ts';
import { type Host, type HostMembership, hasLeftNode } from '../../../hosts/host.ts';
import type { HostUpdateRecorder } from '../../../hosts/registry.ts';
import { attributeLeave } from './attribution.ts';
import { insertHistoryEntry, type NewEntry, retractExternalLeave } from './history-entry.ts';
import { holdLeave, mayMistakeShutdown, settleLeave } from './unconfirmed-leaves.ts';

/** The removal of a node ends its membership, but its engine stays in the swarm until it leaves. */
const findLeftMembership = (before: Host, { report }: Host): HostMembership | undefined => {
  const [newest] = before.memberships;
  if (!newest || !report?.swarm || report === before.report) return undefined;
  const wasMember = newest.leftAt === null || before.report?.swarm?.nodeId === newest.nodeId;
  return wasMember && hasLeftNode(report.swarm, newest.nodeId) ? newest : undefined;
};

/** Returns the node that a host reports for the first time since its last one ended. It can be the same one. */
const findNextNodeId = (before: Host, { report }: Host): string | undefined => {
  const nodeId = report?.swarm?.nodeId;
  return nodeId && before.memberships[0]?.leftAt && nodeId !== before.report?.swarm?.nodeId
    ? nodeId
    : undefined;
};

export const createLeaveRecorder =
  (clock: Clock): HostUpdateRecorder =>
  async (sql, before, after) => {
    const nextNodeId = findNextNodeId(before, after);
    if (nextNodeId) {
      await settleLeave(sql, after.id, nextNodeId);
      // A shutdown can outlast the time for which a leave is held.
      if (after.report?.engine?.version.startsWith('20.')) retractExternalLeave(sql, nextNodeId, after.id);
    }
    const membership = findLeftMembership(before, after);
    if (!membership) return;
    const { nodeId, clusterId } = membership;
    const entry: NewEntry = {
      ...(await attributeLeave(sql, membership, before, clock.now())),
      ...{ nodeId, clusterId, hostId: after.id, machineName: after.name },
      change: 'LEFT',
      version: 0,
      at: clock.now(),
    };
    if (entry.cause.operationId === null && mayMistakeShutdown(after)) holdLeave(sql, after.id, entry);
    else insertHistoryEntry(sql, entry);
  };
