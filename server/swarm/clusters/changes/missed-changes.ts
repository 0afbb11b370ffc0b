// Recovers the changes that were made with docker during a gap, from the events that a manager's engine still has.
// Whatever is in doubt is left to the comparison of the two reads, because a wrong entry is worse than a gap.
import type { NodeEvent } from '../../../../protocol/results/cluster.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { PreparedRead } from '../../../platform/database/prepared-sql.ts';
import type { Cluster, ObservedNode } from '../cluster.ts';
import { joinedPath } from './attribution.ts';
import { type JoinSettings, type NewEntry, readCauses } from './history-entry.ts';
import type { NodeIdentity } from './node-changes.ts';
import {
  getEventTime,
  groupEventsByNode,
  listDownPeriods,
  listUpdatesBetween,
  traceSetting,
} from './node-event-log.ts';

export type MissedChange = Pick<NewEntry, 'at' | 'change'> & { node: NodeIdentity; details?: JoinSettings };
type DownPeriod = { node: NodeIdentity; from: Date; to: Date };

export type MissedChanges = {
  /** Oldest first. */
  changes: MissedChange[];
  downPeriods: DownPeriod[];
  /** False if an event was left out, or does not say what changed, as for a label. */
  isExplained: boolean;
};

type NodeStates = { before: ObservedNode | null; after: ObservedNode | null };
/** Whether an operation may have changed this path of the node. */
type IsExpected = (path: string) => boolean;

const unexplained: MissedChanges = { changes: [], downPeriods: [], isExplained: false };
const settingPaths = ['role', 'availability'] as const;

const recoverNode = (
  node: NodeIdentity,
  events: readonly NodeEvent[],
  { before, after }: NodeStates,
  isExpected: IsExpected,
  now: Date,
): MissedChanges => {
  const updates = listUpdatesBetween(events, before, after);
  const creation = events.find(({ action }) => action === 'create');
  const removal = events.find(({ action }) => action === 'remove');
  const traces = settingPaths.map((path) => {
    const transitions = traceSetting(updates, path, before?.[path], after?.[path]);
    return transitions?.length && isExpected(path) ? null : transitions;
  });
  const isTraced = !traces.includes(null);
  const isRemovalKnown = after !== null || (removal !== undefined && !isExpected('removed'));
  const changes: MissedChange[] = settingPaths.flatMap((path, index) =>
    (traces[index] ?? []).map(({ at, ...values }) => ({ node, at, change: { path, ...values } })),
  );
  if (!before) {
    // Without an entry for the join, the comparison records it with the settings that the node has now.
    if (!creation || !isTraced || isExpected(joinedPath) || !isRemovalKnown) return unexplained;
    const initial = settingPaths.map((path, index) => [path, traces[index]?.[0]?.old ?? after?.[path]]);
    const details: JoinSettings = { ...Object.fromEntries(initial), labels: {} };
    changes.unshift({ node, at: getEventTime(creation), change: 'JOINED', details });
    // A node joins without labels, and no event says when it got one.
    for (const change of diffValues({ labels: {} }, { labels: after?.labels ?? {} }))
      changes.push({ node, at: now, change });
  }
  if (!after && removal && isRemovalKnown)
    changes.push({ node, at: getEventTime(removal), change: 'REMOVED' });
  const hasChangedAttributes = ({ attributes }: NodeEvent): boolean =>
    Object.keys(attributes).some((key) => key !== 'name');
  return {
    changes,
    downPeriods: listDownPeriods(updates).map((period) => ({ node, ...period })),
    isExplained: isTraced && isRemovalKnown && updates.every(hasChangedAttributes),
  };
};

/** @param nodes the nodes as they were read after the gap. */
export const findMissedChanges = async (
  sql: PreparedRead,
  cluster: Cluster,
  nodes: Cluster['nodes'],
  buffered: readonly NodeEvent[],
  now: Date,
): Promise<MissedChanges> => {
  const lastReadAt = cluster.observedAt ?? now;
  const expectations = await sql.all<{ subjectId: string; path: string }>(
    'SELECT "subjectId", "path" FROM "Expectation" WHERE "clusterId" = ? AND "seenAt" IS NULL',
    [cluster.id],
  );
  const [restore] = await sql.all<{ at: string }>(
    'SELECT "at" FROM "AuditRecord" WHERE "action" = ? ORDER BY "seq" DESC LIMIT 1',
    ['restored'],
  );
  // A restored database lacks the operations since its backup, which may have made any change.
  const isRestored = restore !== undefined && new Date(restore.at) >= lastReadAt;
  const results: MissedChanges[] = [];
  for (const [id, events] of groupEventsByNode(buffered)) {
    const states = { before: cluster.nodes.get(id) ?? null, after: nodes.get(id) ?? null };
    const known = states.before ?? states.after;
    const hostname =
      (known?.hostname || states.after?.hostname) ??
      events.findLast(({ attributes }) => attributes.name)?.attributes.name ??
      '';
    // No machine has ever connected as this node.
    if (hostname === '') continue;
    // The buffer also has the nodes that were removed before the gap.
    const isFromEarlier = (event: NodeEvent): boolean => getEventTime(event) <= lastReadAt;
    const hasJoinedEarlier =
      !states.before && (events.some(isFromEarlier) || (await readCauses(sql, id, 'JOINED')).length > 0);
    if (hasJoinedEarlier || states.before?.unexplained) {
      if (known) results.push(unexplained);
      continue;
    }
    const node: NodeIdentity = {
      id,
      hostname,
      hostId: known?.hostId ?? null,
      version: (states.after ?? known)?.version ?? 0,
    };
    // The node of an expected join has no id yet.
    const isExpected: IsExpected = (path) =>
      isRestored ||
      expectations.some((row) => row.path === path && (path === joinedPath || row.subjectId === id));
    results.push(recoverNode(node, events, states, isExpected, now));
  }
  // The engine's clock may differ, and an entry must stay between those before and after the gap.
  const clamp = (at: Date): Date => (at > now ? now : at < lastReadAt ? lastReadAt : at);
  return {
    changes: results
      .flatMap(({ changes }) => changes)
      .sort((a, b) => a.at.getTime() - b.at.getTime())
      .map((change) => ({ ...change, at: clamp(change.at) })),
    downPeriods: results.flatMap(({ downPeriods }) => downPeriods),
    isExplained: results.every(({ isExplained }) => isExplained),
  };
};
