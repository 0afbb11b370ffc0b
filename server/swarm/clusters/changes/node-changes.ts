// Adds the observed changes of nodes to their history.
import type { Hosts } from '../../../hosts/registry.ts';
import type { PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import type { ObservedNode } from '../cluster.ts';
import type { JoinExplanation } from './attribution.ts';
import {
  type Cause,
  type EntryDetails,
  externalCause,
  insertHistoryEntry,
  type NewEntry,
  readCauses,
} from './history-entry.ts';
import type { JoinTokenTracker } from './join-token-tracker.ts';
import { parseJoinedAt } from './removed-nodes.ts';

export type AttributedChange = Pick<NewEntry, 'change' | 'cause' | 'details'>;
type Subject<Node = ObservedNode> = { clusterId: string; node: Node; at: Date; isSuperseded?: boolean };
/** What an entry says about its node. */
export type NodeIdentity = Pick<ObservedNode, 'id' | 'hostname' | 'hostId' | 'version'>;
type HostLookup = Pick<Hosts, 'find' | 'findByMember'>;

export const pickUserFields = ({
  role,
  availability,
  labels,
}: Pick<ObservedNode, 'role' | 'availability' | 'labels'>) => ({ role, availability, labels });

/** @param details the settings that the join is about to give the node replace the observed ones. */
export const describeJoin = (
  node: ObservedNode,
  { cause, details }: { cause: Cause; details?: EntryDetails | undefined },
  joinTokens?: JoinTokenTracker,
): AttributedChange => ({
  change: 'JOINED',
  cause,
  details: {
    ...pickUserFields(node),
    ...details,
    tokenFingerprint: joinTokens?.identify(node.id, details?.tokenFingerprint),
  },
});

export const recordNodeChanges = (
  sql: PreparedWrite,
  hosts: HostLookup,
  { clusterId, node, at, isSuperseded }: Subject<NodeIdentity>,
  changes: readonly AttributedChange[],
): void => {
  if (changes.length === 0) return;
  const host = hosts.find(node.hostId ?? '') ?? hosts.findByMember(node.id);
  // No machine has ever connected as this node.
  if (node.hostname === '' && !host && node.hostId === null) return;
  const machine = { hostId: host?.id ?? node.hostId, machineName: host?.name ?? (node.hostname || null) };
  const subject = { ...machine, nodeId: node.id, clusterId, version: node.version, at };
  for (const { change, cause, details } of changes)
    insertHistoryEntry(sql, {
      ...subject,
      change,
      cause,
      details: isSuperseded && change !== 'JOINED' ? { ...details, isSuperseded } : details,
    });
};

/**
 * Records a join that was not explained when its node appeared.
 * @param join null if it was made outside Skep.
 */
export const recordLateJoin = (
  sql: PreparedWrite,
  { hosts, joinTokens }: { hosts: HostLookup; joinTokens: JoinTokenTracker },
  { clusterId, node, at: now }: Subject,
  join: JoinExplanation | null,
): void => {
  // The leader's clock may differ, and the node cannot be older than its command.
  const appearedAtMs = Math.max(Date.parse(node.joinedAt) || 0, (join?.sentAt ?? now).getTime());
  const at = new Date(Math.min(appearedAtMs, now.getTime()));
  recordNodeChanges(sql, hosts, { clusterId, node, at }, [
    describeJoin(node, join ?? { cause: externalCause }, joinTokens),
  ]);
};

/** Records a node that joined before Skep first read its cluster, with the time that Docker has for the join. */
export const recordDiscoveredNode = async (
  sql: PreparedWrite,
  hosts: HostLookup,
  { clusterId, node, at: now }: Subject,
): Promise<void> => {
  // A forgotten cluster can be discovered again.
  if ((await readCauses(sql, node.id, 'JOINED')).length > 0) return;
  const joinedAt = parseJoinedAt(node.joinedAt);
  recordNodeChanges(sql, hosts, { clusterId, node, at: joinedAt && joinedAt < now ? joinedAt : now }, [
    describeJoin(node, { cause: externalCause, details: { isDiscovered: true } }),
  ]);
};
