// Writes the entries of the nodes' history. The audit log cannot answer quickly who changed a node, and it has the
// changes of an operation only once the operation has ended.
import { redact } from '../../../../shared/redact.ts';
import { type Actor, externalActor } from '../../../audit/actor.ts';
import type { NodeSettings } from '../../../hosts/host.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { PreparedRead, PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { Change } from '../../../platform/events/event.ts';

export const membershipFields = ['JOINED', 'LEFT', 'REMOVED'] as const;
type MembershipField = (typeof membershipFields)[number];
export type NodeSetting = 'AVAILABILITY' | 'ROLE' | 'LABELS';
export type HistoryField = MembershipField | NodeSetting;

/** Who made a change. `action` and `operationId` are null if it was made outside Skep. */
export type Cause = {
  actor: Actor;
  action: string | null;
  reason: string | null;
  operationId: string | null;
  parentId?: string | null | undefined;
};

/** The settings of a node that joins. The audit log of an earlier version may not have them. */
export type JoinSettings = Partial<Omit<NodeSettings, 'hostname' | 'requests'>>;

export type EntryDetails = JoinSettings & {
  /** The node was already a member when Skep first read its cluster, and has the settings of that time. */
  isDiscovered?: true;
  isForced?: boolean;
  /** The change ends a drain that an earlier join has left. */
  isDeferred?: true;
  /** The machine had joined again as another node. */
  isSuperseded?: true;
  /** The action of the operation whose change a cancellation reverted. */
  cancelledAction?: string;
  /** The fingerprint of the token of a join, if it is known. It is stored only in the column `labelKey`. */
  tokenFingerprint?: string | undefined;
  /** The node takes the availability of other requests, so the change is no request of its actor. */
  isWithdrawal?: true;
};

export type NewEntry = {
  nodeId: string;
  clusterId: string;
  hostId: string | null;
  machineName: string | null;
  /** The node's version after the change, or 0 if it is unknown. */
  version: number;
  at: Date;
  change: MembershipField | Change;
  cause: Cause;
  details?: EntryDetails | undefined;
};

export const externalCause: Cause = { actor: externalActor, action: null, reason: null, operationId: null };

export const toCause = ({ id, actor, action, reason, parentId }: Operation): Cause => ({
  actor,
  action,
  reason,
  operationId: id,
  parentId,
});

export const toSetting = ({ path }: Change): NodeSetting =>
  path === 'availability' ? 'AVAILABILITY' : path === 'role' ? 'ROLE' : 'LABELS';

/** PostgreSQL limits the size of an index entry, and stores no NUL. */
export const toIndexedText = (text: string): string =>
  [...text.slice(0, 510)].slice(0, 255).join('').replaceAll('\0', '?');

/** Only ASCII letters are folded, because that is what the migration of earlier rows can do in both databases. */
export const toIndexedValue = (value: string): string =>
  toIndexedText(value).replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** A join has two new values. They share the column, so that one index finds both. */
export const toJoinValue = ({ role, availability }: JoinSettings): string =>
  toIndexedValue(`joined:${role ?? ''}:${availability ?? ''}`);

export const unknownToken = 'unknown';
const tokenKeyPrefix = 'token:';

/** A join has no label, so its token uses the column `labelKey` and the index of that column. */
export const toTokenKey = (fingerprint: string): string => `${tokenKeyPrefix}${fingerprint}`;

/** Returns a fingerprint or `unknownToken`, or null if the entry is no join with a token. */
export const parseTokenKey = ({
  field,
  labelKey,
}: {
  field: string;
  labelKey: string | null;
}): string | null => (field === 'JOINED' && labelKey !== null ? labelKey.slice(tokenKeyPrefix.length) : null);

/** These make a host a member without a join token. */
const tokenlessActions: readonly string[] = ['initCluster', 'recoverCluster'];

const toChangeColumns = ({ change, cause, details = {} }: NewEntry) => {
  if (typeof change === 'string')
    return {
      field: change,
      changeJson: JSON.stringify({ path: 'membership', old: null, new: details.role ?? null }),
      isInternal: false,
      labelKey:
        change === 'JOINED' && !tokenlessActions.includes(cause.action ?? '')
          ? toTokenKey(details.tokenFingerprint ?? unknownToken)
          : null,
      newValue: change === 'JOINED' ? toJoinValue(details) : null,
    };
  const field = toSetting(change);
  const redacted = redact(change);
  return {
    field,
    changeJson: JSON.stringify(redacted),
    // A join changes the availability only to end its own temporary drain.
    isInternal: field === 'AVAILABILITY' && cause.action === 'joinHosts' && !details.isDeferred,
    labelKey: field === 'LABELS' ? toIndexedText(redacted.path.slice('labels.'.length)) : null,
    newValue: typeof redacted.new === 'string' ? toIndexedValue(redacted.new) : null,
  };
};

/** Observed changes count up from 1. Changes of earlier versions count down from -1, because they are read newest first. */
const nextNumbersSql = {
  newest:
    '(SELECT COALESCE(MAX("id"), 0) + 1 FROM "NodeChange" WHERE "id" > 0), (SELECT COALESCE(MAX("seq"), 0) + 1 FROM "NodeChange" WHERE "nodeId" = ? AND "seq" > 0)',
  oldest:
    '(SELECT COALESCE(MIN("id"), 0) - 1 FROM "NodeChange" WHERE "id" < 0), (SELECT COALESCE(MIN("seq"), 0) - 1 FROM "NodeChange" WHERE "nodeId" = ? AND "seq" < 0)',
} as const;

export const insertHistoryEntry = (
  sql: PreparedWrite,
  entry: NewEntry,
  position: keyof typeof nextNumbersSql = 'newest',
): void => {
  const { nodeId, clusterId, hostId, machineName, version, at, cause, details } = entry;
  const { actor, action, reason, operationId, parentId = null } = cause;
  const row = {
    ...{ nodeId, clusterId, hostId, machineName, version, at, action, reason, operationId, parentId },
    ...toChangeColumns(entry),
    actorJson: JSON.stringify(actor),
    actorId: actor.id,
    detailsJson: details ? JSON.stringify(redact({ ...details, tokenFingerprint: undefined })) : null,
  };
  const columns = Object.keys(row);
  sql.run(
    `INSERT INTO "NodeChange" ("id", "seq", "${columns.join('", "')}") VALUES (${nextNumbersSql[position]}${', ?'.repeat(columns.length)})`,
    [nodeId, ...Object.values(row)],
  );
};

/** Returns the id of the entry that was observed last, or 0. */
export const readLastEntryId = async (sql: PreparedRead): Promise<number> => {
  const [last] = await sql.all<{ id: number }>('SELECT "id" FROM "NodeChange" ORDER BY "id" DESC LIMIT 1');
  return Math.max(last?.id ?? 0, 0);
};

/** Returns the causes of the joins, leaves or removals of a node, newest first. */
export const readCauses = async (
  sql: PreparedRead,
  nodeId: string,
  field: MembershipField,
): Promise<Cause[]> => {
  const rows = await sql.all<Omit<Cause, 'actor'> & { actorJson: string }>(
    'SELECT "actorJson", "action", "reason", "operationId", "parentId" FROM "NodeChange" WHERE "nodeId" = ? AND "field" = ? ORDER BY "seq" DESC',
    [nodeId, field],
  );
  return rows.map(({ actorJson, ...cause }) => ({ ...cause, actor: JSON.parse(actorJson) }));
};

/** Returns who made the last change that was seen with this version of a node. */
export const readActorOfVersion = async (
  sql: PreparedRead,
  nodeId: string,
  version: number,
): Promise<Actor | null> => {
  const [row] = await sql.all<{ actorJson: string }>(
    'SELECT "actorJson" FROM "NodeChange" WHERE "nodeId" = ? AND "version" = ? ORDER BY "seq" DESC LIMIT 1',
    [nodeId, version],
  );
  return row ? JSON.parse(row.actorJson) : null;
};

/** The entry of a join has the requested settings. If the join fails before it has set them, this replaces them. */
export const correctJoinSettings = (sql: PreparedWrite, nodeId: string, settings: JoinSettings): void =>
  sql.run(
    'UPDATE "NodeChange" SET "detailsJson" = ?, "newValue" = ? WHERE "nodeId" = ? AND "field" = ? AND "action" = ?',
    [JSON.stringify(redact(settings)), toJoinValue(settings), nodeId, 'JOINED', 'joinHosts'],
  );

/** Marks the token of the joins with docker since a time as unknown, if it is this one. */
export const retractJoinTokens = (sql: PreparedWrite, fingerprint: string, since: Date): void =>
  sql.run(
    'UPDATE "NodeChange" SET "labelKey" = ? WHERE "labelKey" = ? AND "at" >= ? AND "field" = ? AND "operationId" IS NULL',
    [toTokenKey(unknownToken), toTokenKey(fingerprint), since, 'JOINED'],
  );

/** Versions up to 0.6.0 recorded no tokens. */
export const markEarlierJoinTokensUnknown = async (sql: PreparedWrite): Promise<void> =>
  sql.run(
    `UPDATE "NodeChange" SET "labelKey" = ? WHERE "field" = ? AND "labelKey" IS NULL AND COALESCE("action", '') NOT IN (${tokenlessActions.map(() => '?').join()})`,
    [toTokenKey(unknownToken), 'JOINED', ...tokenlessActions],
  );

/** The row is only hidden, so that its id is not used again. */
export const retractExternalLeave = (sql: PreparedWrite, nodeId: string, hostId: string): void =>
  sql.run(
    'UPDATE "NodeChange" SET "isInternal" = ? WHERE "nodeId" = ? AND "field" = ? AND "hostId" = ? AND "operationId" IS NULL',
    [true, nodeId, 'LEFT', hostId],
  );
