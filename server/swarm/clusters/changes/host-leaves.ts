// Adds to the history that a host has left its swarm. Only its agent knows that: the managers just see the node go Down.

import type { Clock } from '../../../../shared/clock.ts';
import { type Host, type HostMembership, hasLeftNode } from '../../../hosts/host.ts';
import type { HostUpdateRecorder } from '../../../hosts/registry.ts';
import { attributeLeave } from './attribution.ts';
import { insertHistoryEntry, retractExternalLeave } from './history-entry.ts';

/** The removal of a node ends its membership, but its engine stays in the swarm until it leaves. */
const findLeftMembership = (before: Host, { report }: Host): HostMembership | undefined => {
  const [newest] = before.memberships;
  if (!newest || !report?.swarm || report === before.report) return undefined;
  const wasMember = newest.leftAt === null || before.report?.swarm?.nodeId === newest.nodeId;
  return wasMember && hasLeftNode(report.swarm, newest.nodeId) ? newest : undefined;
};

/** An agent up to 0.3.0 can report that Engine 20.10 is in no swarm while it shuts down. It then returns as the same node. */
const findReturnedNodeId = (before: Host, { report }: Host): string | undefined => {
  const [newest] = before.memberships;
  if (!newest?.leftAt || !report?.engine?.version.startsWith('20.')) return undefined;
  const hasReturned =
    report.swarm?.nodeId === newest.nodeId && before.report?.swarm?.nodeId !== newest.nodeId;
  return hasReturned ? newest.nodeId : undefined;
};

export const createLeaveRecorder =
  (clock: Clock): HostUpdateRecorder =>
  async (sql, before, after) => {
    const returnedNodeId = findReturnedNodeId(before, after);
    if (returnedNodeId) retractExternalLeave(sql, returnedNodeId, after.id);
    const membership = findLeftMembership(before, after);
    if (!membership) return;
    const { nodeId, clusterId } = membership;
    insertHistoryEntry(sql, {
      ...(await attributeLeave(sql, membership, before, clock.now())),
      ...{ nodeId, clusterId, hostId: after.id, machineName: after.name },
      change: 'LEFT',
      version: 0,
      at: clock.now(),
    });
  };
