// Reads from the audit log who revealed a secret, set a password or changed an object, which no other table stores.
import type { MutationName } from '../../../../shared/generated/mutations.ts';
import type { Database } from '../../../platform/database/database.ts';

type RecordedAction = { at: Date; actorId: string };

/** Returns, by the id of its target, the last of these actions that one of the actors completed. */
export const readLastActions = async (
  db: Database,
  actions: readonly MutationName[],
  actors: ReadonlyMap<string, unknown>,
): Promise<Map<string, RecordedAction>> => {
  // The actors are not part of the statement, because a database limits the number of its parameters.
  const rows = await db.sql.all<{ targetId: string; actorId: string; at: string }>(
    `SELECT t."targetId", r."actorId", MAX(r."at") AS "at" FROM "AuditRecord" r JOIN "AuditTarget" t ON t."seq" = r."seq" WHERE r."action" IN (${actions.map(() => '?').join()}) AND r."outcome" = 'SUCCEEDED' GROUP BY t."targetId", r."actorId" ORDER BY 3`,
    [...actions],
  );
  return new Map(
    rows
      .filter(({ actorId }) => actors.has(actorId))
      .map(({ targetId, actorId, at }) => [targetId, { actorId, at: new Date(at) }]),
  );
};

/** Returns, by the id of its account, the last invitation from one of the actors that was used to set a password. */
export const readUsedInvitations = async (
  db: Database,
  actors: ReadonlyMap<string, unknown>,
): Promise<Map<string, RecordedAction>> => {
  const rows = await db.read.auditRecord.findMany({
    where: { action: 'acceptInvitation', phase: 'OBSERVED' },
    orderBy: { seq: 'asc' },
    select: { actorId: true, at: true, inputJson: true },
  });
  return new Map(
    rows.flatMap(({ actorId: accountId, at, inputJson }) => {
      const actorId: string = JSON.parse(inputJson ?? '{}').issuedBy?.id ?? '';
      return actors.has(actorId) ? [[accountId, { actorId, at }]] : [];
    }),
  );
};

/** Returns the time before which the records are in sealed files, or null if none are. */
export const readSealedUntil = async (db: Database): Promise<Date | null> => {
  const oldest = await db.read.auditRecord.findFirst({
    orderBy: { seq: 'asc' },
    select: { seq: true, at: true },
  });
  return oldest && oldest.seq > 1 ? oldest.at : null;
};
