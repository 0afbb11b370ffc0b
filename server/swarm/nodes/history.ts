// Reads the history of all nodes: who joined, removed or changed them.

import { redact, redactText } from '../../../shared/redact.ts';
import { withoutParentId } from '../../../shared/step-reason.ts';
import type { AuditBackfill } from '../../audit/backfill.ts';
import { readRecordedName } from '../../audit/names.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Database } from '../../platform/database/database.ts';
import type { Change } from '../../platform/events/event.ts';
import {
  type Cause,
  type EntryDetails,
  type HistoryField,
  parseTokenKey,
  readLastEntryId,
} from '../clusters/changes/history-entry.ts';
import type { Clusters } from '../clusters/registry.ts';
import { readMovedServices, readParentOperation } from './history-parent.ts';
import { type HistoryFilter, type HistoryRange, type HistoryRow, readHistoryRows } from './history-query.ts';
import { type Occasion, summarizeHistoryEntry } from './history-summary.ts';

export type HistoryKind = Exclude<HistoryField, 'LABELS'> | 'LABEL';

/** `reason` is the one that the user gave, also for a step of another operation. */
export type HistoryEntry = Cause & {
  id: number;
  at: Date;
  kind: HistoryKind;
  clusterId: string;
  nodeId: string;
  hostId: string | null;
  machineName: string;
  labelKey: string | null;
  old: string | null;
  new: string | null;
  /** A fingerprint or `unknownToken`. Null unless the node joined with a token. */
  joinToken: string | null;
  details: EntryDetails;
  parentOperationId: string | null;
  summary: string;
};

type Machine = Pick<HistoryEntry, 'hostId' | 'machineName'>;

export type NodeHistory = ReturnType<typeof createNodeHistory>;

export const toText = (value: unknown): string | null =>
  value == null ? null : typeof value === 'string' ? value : JSON.stringify(value);

const toEntry = (row: HistoryRow, machine: Machine, occasion: Occasion): HistoryEntry => {
  const { parent } = occasion;
  const { id, clusterId, nodeId, action, operationId } = row;
  const field = row.field as HistoryField;
  const change = redact(JSON.parse(row.changeJson) as Change);
  const fullReason = row.reason && redactText(row.reason);
  const reason = parent ? withoutParentId(fullReason) : fullReason;
  const described = {
    ...machine,
    labelKey: field === 'LABELS' ? change.path.slice('labels.'.length) : null,
    old: toText(change.old),
    new: toText(change.new),
    action,
    details: redact(JSON.parse(row.detailsJson ?? '{}') as EntryDetails),
  };
  return {
    ...described,
    ...{ id, clusterId, nodeId, operationId, reason },
    at: new Date(row.at),
    kind: field === 'LABELS' ? 'LABEL' : field,
    joinToken: parseTokenKey(row),
    actor: JSON.parse(row.actorJson),
    parentOperationId: parent?.id ?? null,
    summary: summarizeHistoryEntry({ ...described, nodeId, field, change }, occasion),
  };
};

export const createNodeHistory = ({
  db: { sql },
  hosts,
  clusters,
  backfills,
}: {
  db: Database;
  hosts: Hosts;
  clusters: Clusters;
  backfills: readonly AuditBackfill[];
}) => {
  /** An agent can report its node after the join, and entries of earlier versions have neither host nor name. */
  const identifyNode = async (nodeId: string): Promise<Machine> => {
    const node = clusters.findByNode(nodeId)?.nodes.get(nodeId);
    if (node) {
      const host = hosts.find(node.hostId ?? '') ?? hosts.findByMember(nodeId);
      return { hostId: host?.id ?? node.hostId, machineName: host?.name ?? (node.hostname || nodeId) };
    }
    const [membership] = await sql.all<{ hostId: string; hostname: string | null }>(
      'SELECT "hostId", "hostname" FROM "HostMembership" WHERE "nodeId" = ? ORDER BY "leftAt" DESC LIMIT 1',
      [nodeId],
    );
    const hostId = membership?.hostId ?? null;
    const name = membership?.hostname ?? (await readRecordedName(sql, nodeId));
    return { hostId, machineName: name || (hostId && (await readRecordedName(sql, hostId))) || nodeId };
  };

  const toEntries = async (rows: readonly HistoryRow[]): Promise<HistoryEntry[]> => {
    const machines = new Map<string, Machine>();
    for (const { nodeId, hostId, machineName } of rows)
      if ((hostId === null || machineName === null) && !machines.has(nodeId))
        machines.set(nodeId, await identifyNode(nodeId));
    const occasions = new Map<string | null, Occasion>();
    const entries: HistoryEntry[] = [];
    for (const row of rows) {
      const occasion = occasions.get(row.operationId) ?? {
        parent: await readParentOperation(sql, row),
        movedServices: await readMovedServices(sql, row),
      };
      occasions.set(row.operationId, occasion);
      const machine = machines.get(row.nodeId);
      const machineName = row.machineName ?? machine?.machineName ?? row.nodeId;
      const hostId = row.hostId ?? machine?.hostId ?? null;
      entries.push(toEntry(row, { hostId, machineName }, occasion));
    }
    return entries;
  };

  return {
    /** @throws Failure BUSY while the audit log of an earlier version is being indexed. */
    list: async (filter: HistoryFilter, range: HistoryRange): Promise<HistoryEntry[]> => {
      await Promise.all(backfills.map((backfill) => backfill.waitUntilComplete()));
      return toEntries(await readHistoryRows(sql, filter, range));
    },
    /** Returns the leaves of a host that came before its join, but were written after it. */
    listLateLeaves: async ({ id, at, hostId }: HistoryEntry): Promise<HistoryEntry[]> =>
      toEntries(
        await sql.all<HistoryRow>(
          // The concatenation keeps the database from reading all leaves through the index of that column.
          `SELECT * FROM "NodeChange" WHERE "id" > ? AND ("field" || '') = 'LEFT' AND "hostId" = ? AND "at" < ? AND NOT "isInternal" ORDER BY "id"`,
          [id, hostId, at],
        ),
      ),
    readLastId: (): Promise<number> => readLastEntryId(sql),
    /** Returns the entries that were written after this one, in that order. Ids are never used again. */
    listAfter: async (id: number, take: number): Promise<HistoryEntry[]> =>
      toEntries(
        await sql.all<HistoryRow>(
          'SELECT * FROM "NodeChange" WHERE "id" > ? AND NOT "isInternal" ORDER BY "id" LIMIT ?',
          [id, take],
        ),
      ),
  };
};
