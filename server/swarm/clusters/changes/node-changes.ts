// Stores who changed the availability, role and labels of nodes. The audit log cannot answer that quickly, and it
// has the changes of an operation only once the operation has ended.
import { redact } from '../../../../shared/redact.ts';
import { type Actor, externalActor } from '../../../audit/actor.ts';
import type { AuditIndexer, IndexedRecord } from '../../../audit/backfill.ts';
import type { AuditTarget } from '../../../audit/record.ts';
import type { PreparedRead, PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { Change } from '../../../platform/events/event.ts';
import type { ObservedNode } from '../cluster.ts';
import { isUserChange } from './compare.ts';

export type NodeSetting = 'AVAILABILITY' | 'ROLE' | 'LABELS';
/** `operationId` is null if the change was made outside Skep. */
export type AttributedChange = { change: Change; operationId: string | null };

type Cause = { actorJson: string; action: string | null; reason: string | null; operationId: string | null };
type NewChange = Cause & { nodeId: string; clusterId: string; version: number; at: Date; change: Change };

const externalCause: Cause = {
  actorJson: JSON.stringify(externalActor),
  action: null,
  reason: null,
  operationId: null,
};

const toSetting = ({ path }: Change): NodeSetting =>
  path === 'availability' ? 'AVAILABILITY' : path === 'role' ? 'ROLE' : 'LABELS';

/** Observed changes count up from 1. Changes of earlier versions count down from -1, because they are read newest first. */
const nextSeqSql = {
  newest: 'SELECT COALESCE(MAX("seq"), 0) + 1 FROM "NodeChange" WHERE "nodeId" = ? AND "seq" > 0',
  oldest: 'SELECT COALESCE(MIN("seq"), 0) - 1 FROM "NodeChange" WHERE "nodeId" = ? AND "seq" < 0',
} as const;

const insertChange = (sql: PreparedWrite, position: keyof typeof nextSeqSql, row: NewChange): void =>
  sql.run(
    `INSERT INTO "NodeChange" ("seq", "nodeId", "clusterId", "version", "at", "field", "changeJson", "actorJson", "action", "reason", "operationId") VALUES ((${nextSeqSql[position]}), ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
    [
      ...[row.nodeId, row.nodeId, row.clusterId, row.version, row.at, toSetting(row.change)],
      ...[JSON.stringify(redact(row.change)), row.actorJson, row.action, row.reason, row.operationId],
    ],
  );

const readCause = async (sql: PreparedRead, operationId: string | null): Promise<Cause> => {
  if (operationId === null) return externalCause;
  const [cause] = await sql.all<Cause>(
    'SELECT "actorJson", "action", "reason", "id" AS "operationId" FROM "Operation" WHERE "id" = ?',
    [operationId],
  );
  return cause ?? externalCause;
};

export const recordNodeChanges = async (
  sql: PreparedWrite,
  { clusterId, node, at }: { clusterId: string; node: ObservedNode; at: Date },
  changes: readonly AttributedChange[],
): Promise<void> => {
  const causes = new Map<string | null, Cause>();
  for (const { change, operationId } of changes) {
    const cause = causes.get(operationId) ?? (await readCause(sql, operationId));
    causes.set(operationId, cause);
    insertChange(sql, 'newest', { ...cause, nodeId: node.id, clusterId, version: node.version, at, change });
  }
};

type PastChanges = Cause & Pick<IndexedRecord, 'clusterId' | 'targetsJson' | 'changesJson' | 'at'>;

/** An operation can end hours after its change. The event has the exact time, if it is still retained. */
const findObservedAt = async (sql: PreparedRead, { nodeId, operationId, change }: NewChange) => {
  const events = await sql.all<{ at: string; changesJson: string }>(
    'SELECT "at", "changesJson" FROM "Event" WHERE "topic" = ? AND "subjectId" = ? AND "operationId" = ? ORDER BY "seq" DESC',
    ['NODE', nodeId, operationId],
  );
  const event = events.find(({ changesJson }) =>
    (JSON.parse(changesJson) as Change[]).some(
      (other) => other.path === change.path && other.new === change.new,
    ),
  );
  return event ? new Date(event.at) : null;
};

/** An operation prefixes each path with the id of its node. An external change has one target and no prefix. */
const copyPastChanges = async (
  sql: PreparedWrite,
  { clusterId, targetsJson, changesJson, ...cause }: PastChanges,
): Promise<void> => {
  if (clusterId === null || changesJson === '[]') return;
  const nodeIds = (JSON.parse(targetsJson) as AuditTarget[]).flatMap(({ kind, id }) =>
    kind === 'NODE' && id !== null ? [id] : [],
  );
  const isTarget = new Set(nodeIds);
  for (const stored of (JSON.parse(changesJson) as Change[]).toReversed()) {
    const [nodeId = '', ...path] = cause.action === null ? [nodeIds[0], stored.path] : stored.path.split('.');
    const row = { ...cause, nodeId, clusterId, version: 0, change: { ...stored, path: path.join('.') } };
    if (!isTarget.has(nodeId) || !isUserChange(row.change)) continue;
    const mayBeLate = cause.action !== null && toSetting(row.change) !== 'LABELS';
    insertChange(sql, 'oldest', { ...row, at: (mayBeLate && (await findObservedAt(sql, row))) || row.at });
  }
};

/** Copies the changes of earlier versions from the audit log, and from the operations that they left open. */
export const nodeChangeIndexer: AuditIndexer = {
  initialize: async (sql) => {
    const open = await sql.all<Omit<PastChanges, 'at'> & { at: string }>(
      'SELECT "id" AS "operationId", "action", "actorJson", "reason", "clusterId", "targetsJson", "changesJson", COALESCE("observedAt", "startedAt") AS "at" FROM "Operation" WHERE "endedAt" IS NULL ORDER BY "id" DESC',
    );
    for (const operation of open) await copyPastChanges(sql, { ...operation, at: new Date(operation.at) });
  },
  index: async (sql, record) => {
    const { phase, action, reason, operationId, clusterId, targetsJson, changesJson, at } = record;
    const changes = { clusterId, targetsJson, changesJson, at };
    if (phase === 'OBSERVED' && action === 'nodeChanged')
      await copyPastChanges(sql, { ...changes, ...externalCause });
    if (phase !== 'OUTCOME') return;
    const actor = { kind: record.actorKind as Actor['kind'], id: record.actorId, name: record.actorName };
    await copyPastChanges(sql, { ...changes, actorJson: JSON.stringify(actor), action, reason, operationId });
  },
};
