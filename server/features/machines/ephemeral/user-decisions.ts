// Reads from the history what users did to the node of an ephemeral host, so that its return does not undo that.
import { getLineNodeId } from '../../../hosts/auto-join.ts';
import type { Host } from '../../../hosts/host.ts';
import type { PreparedRead } from '../../../platform/database/prepared-sql.ts';

export type UserDecisions = { isDrained: boolean; isTakenOut: boolean };

/** @param lineActorId the changes of this actor, such as the drain of a leave, are no decisions of a user. */
export const readUserDecisions = async (
  sql: PreparedRead,
  host: Host,
  lineActorId: string,
): Promise<UserDecisions> => {
  const findLatest = async (field: string) => {
    const [row] = await sql.all<{ newValue: string | null }>(
      'SELECT "newValue" FROM "NodeChange" WHERE "nodeId" = ? AND "field" = ? AND "actorId" <> ? AND NOT "isInternal" ORDER BY "seq" DESC LIMIT 1',
      [getLineNodeId(host) ?? '', field, lineActorId],
    );
    return row;
  };
  const availability = await findLatest('AVAILABILITY');
  return {
    isDrained: availability ? availability.newValue !== 'active' : host.autoJoin?.isDrained === true,
    isTakenOut: Boolean(host.retiredAt ?? (await findLatest('LEFT')) ?? (await findLatest('REMOVED'))),
  };
};
