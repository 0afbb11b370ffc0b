// Keeps a host's leave before its next join in the history. An agent that was away reports the leave late and cannot
// say when it happened, while a manager knows the time of the join.
import type { Host } from '../../../hosts/host.ts';
import type { HostUpdateRecorder } from '../../../hosts/registry.ts';
import type { PreparedWrite } from '../../../platform/database/prepared-sql.ts';

const readJoin = async (sql: PreparedWrite, nodeId: string) => {
  const [join] = await sql.all<{ at: string; hostId: string | null }>(
    'SELECT "at", "hostId" FROM "NodeChange" WHERE "nodeId" = ? AND "field" = ? ORDER BY "seq" DESC LIMIT 1',
    [nodeId, 'JOINED'],
  );
  return join;
};

const hasOtherHost = async (sql: PreparedWrite, nodeId: string, hostId: string): Promise<boolean> =>
  (await sql.all('SELECT 1 FROM "HostMembership" WHERE "nodeId" = ? AND "hostId" <> ?', [nodeId, hostId]))
    .length > 0;

/** Either entry can be recorded first, so call it after both. */
export const dateLeaveBeforeJoin = async (
  sql: PreparedWrite,
  { id, report, memberships }: Host,
): Promise<void> => {
  const nodeId = report?.swarm?.nodeId;
  const previous = memberships.find((membership) => membership.nodeId !== nodeId);
  if (!nodeId || !previous) return;
  const join = await readJoin(sql, nodeId);
  // A machine that was copied, or restored from a snapshot, becomes a node without joining. The entry of a join with
  // docker may lack its host.
  if (!join || (join.hostId ?? id) !== id || (await hasOtherHost(sql, nodeId, id))) return;
  if (((await readJoin(sql, previous.nodeId))?.at ?? '') >= join.at) return;
  const joinedAt = new Date(join.at);
  sql.run(
    'UPDATE "NodeChange" SET "at" = ? WHERE "nodeId" = ? AND "field" = ? AND "hostId" = ? AND "at" >= ?',
    [new Date(joinedAt.getTime() - 1), previous.nodeId, 'LEFT', id, joinedAt],
  );
};

export const withLeaveTime =
  (recordLeave: HostUpdateRecorder): HostUpdateRecorder =>
  async (sql, before, after) => {
    await recordLeave(sql, before, after);
    if (after.report?.swarm?.nodeId !== before.report?.swarm?.nodeId) await dateLeaveBeforeJoin(sql, after);
  };
