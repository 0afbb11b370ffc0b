// Records each rotation of a join token with its actor, and reads who rotated and who revealed it.
import { redactText } from '../../../../shared/redact.ts';
import { withoutParentId } from '../../../../shared/step-reason.ts';
import type { Actor } from '../../../audit/actor.ts';
import { deleteSetting, writeSetting } from '../../../platform/database/metadata.ts';
import type { PreparedRead, PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { Change, Emit } from '../../../platform/events/event.ts';
import { type Cluster, type TokenRole, tokenRoles } from '../cluster.ts';
import type { SwarmObservation } from '../observe/observation.ts';
import { type Cause, externalCause, readLastEntryId } from './history-entry.ts';

/** The content of a JOIN_TOKEN event. `lastEntryId` places it among the entries of the nodes' history. */
export type TokenRotation = { role: TokenRole; clusterName: string; cause: Cause; lastEntryId: number };

const readCause = async (sql: PreparedRead, operationId: string | null): Promise<Cause> => {
  if (operationId === null) return externalCause;
  const [row] = await sql.all<{ actorJson: string; action: string; reason: string | null }>(
    'SELECT "actorJson", "action", "reason" FROM "Operation" WHERE "id" = ?',
    [operationId],
  );
  if (!row) return externalCause;
  const reason = withoutParentId(row.reason && redactText(row.reason));
  return { actor: JSON.parse(row.actorJson), action: row.action, reason, operationId };
};

const toSettingKey = (clusterId: string, role: TokenRole): string =>
  `joinToken.rotatedBy.${clusterId}.${role}`;

/**
 * The audit log cannot tell who rotated a token: an operation may have done so although its outcome is unknown,
 * and a rotation of the root CA replaces both tokens, possibly days after its operation.
 * @param findOperation returns the id of the operation that caused a change, or null.
 */
export const recordTokenRotations = async (
  sql: PreparedWrite,
  emit: Emit,
  { id, name: clusterName, swarm: before }: Cluster,
  after: SwarmObservation,
  findOperation: (change: Change) => string | null,
): Promise<void> => {
  for (const role of tokenRoles) {
    if (!before || before.tokens[role] === after.tokens[role]) continue;
    const operationId = findOperation({
      path: `joinTokens.${role}`,
      old: before.tokens[role],
      new: after.tokens[role],
    });
    const cause = await readCause(sql, operationId);
    writeSetting(sql, toSettingKey(id, role), JSON.stringify(cause.actor));
    const rotation: TokenRotation = { role, clusterName, cause, lastEntryId: await readLastEntryId(sql) };
    await emit({
      topic: 'JOIN_TOKEN',
      kind: 'ADDED',
      clusterId: id,
      subjectId: id,
      before: null,
      after: rotation,
      changes: [],
      operationId,
    });
  }
};

export const forgetTokenRotations = (sql: PreparedWrite, clusterId: string): void => {
  for (const role of tokenRoles) deleteSetting(sql, toSettingKey(clusterId, role));
};

/** An operation ends after it has set the token's time, so an earlier record belongs to an earlier operation. */
const findAuditedActor = async (
  sql: PreparedRead,
  action: 'rotateJoinToken' | 'revealJoinToken',
  tokenId: string,
  time: Date,
): Promise<Actor | null> => {
  const [record] = await sql.all<Actor & { at: string }>(
    'SELECT r."at", r."actorKind" AS "kind", r."actorId" AS "id", r."actorName" AS "name" FROM "AuditTarget" t CROSS JOIN "AuditRecord" r WHERE t."targetId" = ? AND r."seq" = t."seq" AND r."action" = ? AND r."outcome" = \'SUCCEEDED\' ORDER BY t."seq" DESC LIMIT 1',
    [tokenId, action],
  );
  if (!record || Date.parse(record.at) < time.getTime()) return null;
  return { kind: record.kind, id: record.id, name: record.name };
};

/** Returns null if the token was never rotated, or the actor is unknown. */
export const findTokenRotator = async (
  sql: PreparedRead,
  { id, tokens }: Cluster,
  role: TokenRole,
): Promise<Actor | null> => {
  const { rotatedAt } = tokens[role];
  if (rotatedAt === null) return null;
  const [stored] = await sql.all<{ value: string }>('SELECT "value" FROM "Setting" WHERE "key" = ?', [
    toSettingKey(id, role),
  ]);
  // Versions up to 0.3.0 stored no actor.
  return stored
    ? JSON.parse(stored.value)
    : findAuditedActor(sql, 'rotateJoinToken', `${id}:${role}`, rotatedAt);
};

/** Returns null if the token was never revealed, or the audit record was sealed. */
export const findTokenRevealer = async (
  sql: PreparedRead,
  { id, tokens }: Cluster,
  role: TokenRole,
): Promise<Actor | null> => {
  const { revealedAt } = tokens[role];
  return revealedAt && findAuditedActor(sql, 'revealJoinToken', `${id}:${role}`, revealedAt);
};
