// Copies the joins, leaves and removals of 0.3.0 and earlier into the nodes' history. The audit log says who requested
// them, and the commands of the operation say for which nodes they took effect.
import { type AuditBackfill, type IndexedRecord, startAuditBackfill } from '../../../audit/backfill.ts';
import type { AuditTarget } from '../../../audit/record.ts';
import type { PreparedRead, PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { Change } from '../../../platform/events/event.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { ObservedNode } from '../cluster.ts';
import {
  type Cause,
  insertHistoryEntry,
  type JoinSettings,
  type NewEntry,
  readCauses,
} from './history-entry.ts';
import { pickUserFields } from './node-changes.ts';
import { getRecordCause } from './past-changes.ts';

type PastEntry = Pick<NewEntry, 'nodeId' | 'details'> &
  Partial<Pick<NewEntry, 'hostId' | 'at'>> & { change: 'JOINED' | 'LEFT' | 'REMOVED' };
type CommandRow = {
  kind: string;
  hostId: string;
  argsJson: string;
  resultJson: string | null;
  endedAt: string;
};

type PastRecord = Pick<
  IndexedRecord,
  'phase' | 'action' | 'outcome' | 'operationId' | 'clusterId' | 'targetsJson' | 'changesJson' | 'at'
>;

const actions = [
  ...['initCluster', 'joinHosts', 'recoverCluster', 'nodeAdded', 'leaveSwarm', 'dissolveCluster'],
  ...['removeNodes', 'decommissionNodes', 'nodeRemoved', 'rebuildCluster'],
];
const firstManager: JoinSettings = { role: 'MANAGER', availability: 'ACTIVE', labels: {} };

const listTargets = ({ targetsJson }: PastRecord): AuditTarget[] => JSON.parse(targetsJson);
const listChanges = ({ changesJson }: PastRecord): Change[] => JSON.parse(changesJson);
const listTargetIds = (record: PastRecord, kind: string): string[] =>
  listTargets(record).flatMap((target) =>
    target.kind === kind && !target.unchanged ? (target.id ?? []) : [],
  );

/** Only the node's event has its settings, if it is still retained. */
const readAddedSettings = async (sql: PreparedRead, nodeId: string): Promise<JoinSettings> => {
  const [event] = await sql.all<{ afterJson: string }>(
    'SELECT "afterJson" FROM "Event" WHERE "topic" = ? AND "subjectId" = ? AND "kind" = ? LIMIT 1',
    ['NODE', nodeId, 'ADDED'],
  );
  return event ? pickUserFields(JSON.parse(event.afterJson) as ObservedNode) : {};
};

/** A node with labels joined drained, and the record has what the operation changed afterwards. */
const readJoinSettings = async (
  sql: PreparedRead,
  record: PastRecord,
  nodeId: string,
  initialAvailability: string,
): Promise<JoinSettings> => {
  const [intent] = await sql.all<{ inputJson: string | null }>(
    'SELECT "inputJson" FROM "Operation" WHERE "id" = ? UNION ALL SELECT "inputJson" FROM "AuditRecord" WHERE "operationId" = ? AND "phase" = ?',
    [record.operationId, record.operationId, 'INTENT'],
  );
  const role = JSON.parse(intent?.inputJson ?? '{}').role ?? (await readAddedSettings(sql, nodeId)).role;
  const changes = listChanges(record);
  const labelPrefix = `${nodeId}.labels.`;
  const availability = changes.findLast(({ path }) => path === `${nodeId}.availability`)?.new;
  return {
    role: role ?? (intent && 'WORKER'),
    availability: (availability ?? initialAvailability.toUpperCase()) as ObservedNode['availability'],
    labels: Object.fromEntries(
      changes.flatMap(({ path, new: value }) =>
        path.startsWith(labelPrefix) ? [[path.slice(labelPrefix.length), String(value)]] : [],
      ),
    ),
  };
};

const readFromCommands = async (sql: PreparedRead, record: PastRecord): Promise<PastEntry[]> => {
  const commands = await sql.all<CommandRow>(
    `SELECT "kind", "hostId", "argsJson", "resultJson", "endedAt" FROM "Command" WHERE "operationId" = ? AND "state" = 'DONE' AND "kind" IN ('InitSwarm', 'JoinSwarm', 'LeaveSwarm', 'RemoveNode') ORDER BY "id"`,
    [record.operationId],
  );
  const entries: PastEntry[] = [];
  for (const { kind, hostId, argsJson, resultJson, endedAt } of commands) {
    const args = JSON.parse(argsJson);
    const nodeId = args.node ?? args.nodeId ?? JSON.parse(resultJson ?? 'null')?.nodeId;
    if (!nodeId) continue;
    const common = { nodeId, at: new Date(endedAt), details: { isForced: args.force === true } };
    if (kind === 'RemoveNode') entries.push({ ...common, change: 'REMOVED' });
    else if (kind === 'LeaveSwarm') entries.push({ ...common, hostId, change: 'LEFT' });
    else {
      const details =
        kind === 'InitSwarm'
          ? firstManager
          : await readJoinSettings(sql, record, nodeId, args.availability ?? 'active');
      entries.push({ ...common, hostId, change: 'JOINED', details });
    }
  }
  return entries;
};

/** Retention deletes the commands with their operation, except those of joins. The targets then have to do. */
const readFromTargets = async (sql: PreparedRead, record: PastRecord): Promise<PastEntry[]> => {
  const { action, operationId, clusterId, at } = record;
  if (action === 'joinHosts' || action === 'rebuildCluster') return [];
  if ((await sql.all('SELECT "id" FROM "Operation" WHERE "id" = ?', [operationId])).length > 0) return [];
  const entries = listTargetIds(record, 'NODE').map((nodeId): PastEntry => ({ nodeId, change: 'REMOVED' }));
  for (const hostId of listTargetIds(record, 'HOST')) {
    const [membership] = await sql.all<{ nodeId: string }>(
      'SELECT "nodeId" FROM "HostMembership" WHERE "hostId" = ? AND "clusterId" = ? AND ("joinedAt" IS NULL OR "joinedAt" <= ?) ORDER BY "seq" DESC LIMIT 1',
      [hostId, clusterId, at],
    );
    if (membership && action === 'initCluster')
      entries.push({ ...membership, hostId, change: 'JOINED', details: firstManager });
    else if (membership) entries.push({ ...membership, hostId, change: 'LEFT' });
  }
  return entries;
};

const readDissolvedNodeIds = async (sql: PreparedRead, clusterId: string | null): Promise<string[]> => {
  const rows = await sql.all<{ id: string }>(
    'SELECT n."id" FROM "Node" n JOIN "Cluster" c ON c."id" = n."clusterId" WHERE c."id" = ? AND c."dissolvedAt" IS NOT NULL',
    [clusterId],
  );
  return rows.map(({ id }) => id);
};

/** Returns the oldest first. */
const readEntries = async (sql: PreparedRead, record: PastRecord): Promise<PastEntry[]> => {
  const { phase, action, outcome, clusterId } = record;
  if (phase === 'OBSERVED') {
    const [nodeId] = listTargetIds(record, 'NODE');
    if (nodeId === undefined) return [];
    if (action === 'nodeRemoved') return [{ nodeId, change: 'REMOVED' }];
    return [{ nodeId, change: 'JOINED', details: await readAddedSettings(sql, nodeId) }];
  }
  if (action === 'recoverCluster') {
    const managers = listChanges(record).find(({ path }) => path === `${clusterId}.managers`)?.new ?? [];
    return (managers as string[]).map((nodeId) => ({
      nodeId,
      change: 'JOINED',
      details: { role: 'MANAGER' },
    }));
  }
  const entries = await readFromCommands(sql, record);
  if (outcome !== 'SUCCEEDED') return entries;
  entries.push(...(await readFromTargets(sql, record)));
  if (action !== 'dissolveCluster' && action !== 'rebuildCluster') return entries;
  const nodeIds = [...entries.map(({ nodeId }) => nodeId), ...(await readDissolvedNodeIds(sql, clusterId))];
  return [...entries, ...nodeIds.map((nodeId): PastEntry => ({ nodeId, change: 'REMOVED' }))];
};

const copyEntries = async (sql: PreparedWrite, record: PastRecord, cause: Cause): Promise<void> => {
  const { clusterId, at } = record;
  if (clusterId === null) return;
  const names = new Map(listTargets(record).map(({ id, name }) => [id, name]));
  for (const { hostId = null, ...entry } of (await readEntries(sql, record)).toReversed()) {
    // A node joins, leaves and is removed only once, but its cluster can be recovered any number of times.
    const causes = await readCauses(sql, entry.nodeId, entry.change);
    if (cause.action !== 'recoverCluster' && causes.some(({ action }) => action !== 'recoverCluster'))
      continue;
    const machineName = (hostId && names.get(hostId)) ?? names.get(entry.nodeId) ?? null;
    insertHistoryEntry(sql, { at, ...entry, clusterId, hostId, machineName, version: 0, cause }, 'oldest');
  }
};

type OperationRow = Omit<PastRecord, 'phase' | 'at'> & {
  at: string;
  actorJson: string;
  reason: string | null;
};

/** An operation has the same facts as its outcome, and may still be stored after that was sealed. */
const copySealedOperations = async (sql: PreparedWrite): Promise<void> => {
  if ((await sql.all('SELECT "toSeq" FROM "AuditSeal" LIMIT 1')).length === 0) return;
  const operations = await sql.all<OperationRow>(
    `SELECT "id" AS "operationId", "action", "state" AS "outcome", "clusterId", "targetsJson", "changesJson", "endedAt" AS "at", "actorJson", "reason" FROM "Operation" o WHERE "action" IN (${actions.map(() => '?').join()}) AND "endedAt" IS NOT NULL AND NOT EXISTS (SELECT 1 FROM "AuditRecord" r WHERE r."operationId" = o."id" AND r."phase" = 'OUTCOME') ORDER BY "id" DESC`,
    actions,
  );
  for (const { at, actorJson, reason, ...record } of operations) {
    const { action, operationId } = record;
    const cause = { actor: JSON.parse(actorJson), action, reason, operationId };
    await copyEntries(sql, { ...record, phase: 'OUTCOME', at: new Date(at) }, cause);
  }
};

export const startMembershipBackfill = (
  deps: Pick<Platform, 'db' | 'clock' | 'log'>,
): Promise<AuditBackfill> =>
  startAuditBackfill({
    ...deps,
    positionKey: 'nodeHistoryBackfillPosition',
    subject: 'the history of joins and removals',
    filter: { actions, phase: ['OUTCOME', 'OBSERVED'] },
    createIndexers: () => [
      {
        initialize: copySealedOperations,
        index: (sql, record) => copyEntries(sql, record, getRecordCause(record)),
      },
    ],
  });
