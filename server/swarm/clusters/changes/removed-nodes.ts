// Describes the nodes that a cluster no longer lists, so that the memberships of their hosts keep their settings.
import type { NodeSettings } from '../../../hosts/host.ts';
import type { RemovedNode } from '../../../hosts/memberships.ts';
import type { PreparedRead } from '../../../platform/database/prepared-sql.ts';
import type { Change } from '../../../platform/events/event.ts';
import type { ObservedNode } from '../cluster.ts';
import type { NodeSetting } from './history-entry.ts';

export type IsDecommission = (action: string) => boolean;

/** A decommission may pause a node before it drains it, and earlier attempts may have done the same. */
const maxOwnChanges = 10;

/** Returns the value that a setting had before a decommission changed it, or else the current one. */
const findValueBeforeDecommission = async <Value extends string>(
  sql: PreparedRead,
  nodeId: string,
  field: NodeSetting,
  current: Value,
  isDecommission: IsDecommission,
): Promise<Value> => {
  const latest = await sql.all<{ action: string | null; changeJson: string }>(
    `SELECT "action", "changeJson" FROM "NodeChange" WHERE "nodeId" = ? AND "field" = ? ORDER BY "seq" DESC LIMIT ${maxOwnChanges}`,
    [nodeId, field],
  );
  let value = current;
  for (const { action, changeJson } of latest) {
    const change = JSON.parse(changeJson) as Change;
    if (!action || !isDecommission(action) || change.new !== value) break;
    value = change.old as Value;
  }
  return value;
};

/** The pause, the drain and the demotion of a decommission are not settings that anyone chose for the node. */
export const describeRemovedNode = async (
  sql: PreparedRead,
  { id, hostId, hostname, role, availability, labels, joinedAt, requests = [] }: ObservedNode,
  leftAt: Date | null,
  isDecommission: IsDecommission,
): Promise<RemovedNode> => {
  const standing = requests.filter(({ action }) => !action || !isDecommission(action));
  const settings: NodeSettings = {
    hostname,
    labels,
    ...(standing.length > 0 && { requests: standing }),
    role: role === 'WORKER' ? await findValueBeforeDecommission(sql, id, 'ROLE', role, isDecommission) : role,
    availability:
      availability === 'ACTIVE'
        ? availability
        : await findValueBeforeDecommission(sql, id, 'AVAILABILITY', availability, isDecommission),
  };
  return { nodeId: id, hostId, joinedAt: parseJoinedAt(joinedAt), leftAt, settings };
};

export const parseJoinedAt = (joinedAt: string): Date | null =>
  Number.isNaN(Date.parse(joinedAt)) ? null : new Date(joinedAt);
