// Copies the changes of availability, role and labels from the audit log of 0.1.0 and earlier into the nodes' history.
import type { Actor } from '../../../audit/actor.ts';
import type { AuditIndexer, IndexedRecord } from '../../../audit/backfill.ts';
import type { AuditTarget } from '../../../audit/record.ts';
import type { PreparedRead, PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { Change } from '../../../platform/events/event.ts';
import { isUserChange } from './compare.ts';
import { type Cause, externalCause, insertHistoryEntry, toSetting } from './history-entry.ts';

type PastChanges = Pick<IndexedRecord, 'clusterId' | 'targetsJson' | 'changesJson' | 'at'>;

export const getRecordCause = (record: IndexedRecord): Cause => {
  const { phase, action, reason, operationId, actorKind, actorId, actorName } = record;
  if (phase === 'OBSERVED') return externalCause;
  const actor = { kind: actorKind as Actor['kind'], id: actorId, name: actorName };
  return { actor, action, reason, operationId };
};

/** An operation can end hours after its change. The event has the exact time, if it is still retained. */
const findObservedAt = async (sql: PreparedRead, nodeId: string, { operationId }: Cause, change: Change) => {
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
  { clusterId, targetsJson, changesJson, at: recordedAt }: PastChanges,
  cause: Cause,
): Promise<void> => {
  if (clusterId === null || changesJson === '[]') return;
  const names = new Map(
    (JSON.parse(targetsJson) as AuditTarget[]).flatMap(({ kind, id, name }) =>
      kind === 'NODE' && id !== null ? [[id, name]] : [],
    ),
  );
  const [firstId] = names.keys();
  for (const stored of (JSON.parse(changesJson) as Change[]).toReversed()) {
    const [nodeId = '', ...path] = cause.action === null ? [firstId, stored.path] : stored.path.split('.');
    const change = { ...stored, path: path.join('.') };
    const machineName = names.get(nodeId);
    if (machineName === undefined || !isUserChange(change)) continue;
    const mayBeLate = cause.action !== null && toSetting(change) !== 'LABELS';
    const at = (mayBeLate && (await findObservedAt(sql, nodeId, cause, change))) || recordedAt;
    const entry = { nodeId, clusterId, hostId: null, machineName, version: 0, at, change, cause };
    insertHistoryEntry(sql, entry, 'oldest');
  }
};

type OpenOperation = Omit<PastChanges, 'at'> & Omit<Cause, 'actor'> & { at: string; actorJson: string };

/** Also copies the changes of the operations that an earlier version left open. */
export const nodeChangeIndexer: AuditIndexer = {
  initialize: async (sql) => {
    const open = await sql.all<OpenOperation>(
      'SELECT "id" AS "operationId", "action", "actorJson", "reason", "clusterId", "targetsJson", "changesJson", COALESCE("observedAt", "startedAt") AS "at" FROM "Operation" WHERE "endedAt" IS NULL ORDER BY "id" DESC',
    );
    for (const { actorJson, action, reason, operationId, at, ...changes } of open) {
      const cause = { actor: JSON.parse(actorJson), action, reason, operationId };
      await copyPastChanges(sql, { ...changes, at: new Date(at) }, cause);
    }
  },
  index: async (sql, record) => {
    if (record.phase === 'OUTCOME' || (record.phase === 'OBSERVED' && record.action === 'nodeChanged'))
      await copyPastChanges(sql, record, getRecordCause(record));
  },
};
