// Decides who caused the difference of a node, and what its history and the audit log gain from it.
import { LRUCache } from 'lru-cache';
import type { Hosts } from '../../../hosts/registry.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { Change } from '../../../platform/events/event.ts';
import { type Cluster, isUnfinishedJoin, type ObservedNode } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import type { Attribution } from './attribution.ts';
import { isUserChange, type NodeDifference } from './compare.ts';
import { externalCause } from './history-entry.ts';
import type { JoinTokenTracker } from './join-token-tracker.ts';
import { type AttributedChange, describeJoin } from './node-changes.ts';
import type { PinWrites } from './pin-writes.ts';

/** Who caused a node's difference. `undecided` means that a join is recorded later, if at all. */
export type NodeAttribution = {
  operationId: string | null;
  undecided: boolean;
  external: readonly Change[];
  /** What the node's history gains. */
  entries: readonly AttributedChange[];
  /** The node joined before Skep first read its cluster. */
  isDiscovered?: true;
};

/** How long a node is hidden while the agent of a joining host with its hostname has not reported its node id. */
const joinReportGraceMs = 5_000;
/** Bounds the cache of nodes whose agents may never report them. */
const maxUnreportedNodes = 1_000;

export const findHostId = (hosts: Hosts, nodeId: string): string | null =>
  hosts.findByMember(nodeId)?.id ?? null;

export const listJoinChanges = ({ role, availability }: ObservedNode): Change[] =>
  diffValues(null, { role, availability });
const removed: Change = { path: 'node', old: 'present', new: null };

/** @param wasOmittedFromFirstRead is true once for a node that had no hostname when its cluster was first read. */
export const createNodeAttributor = ({
  hosts,
  wasOmittedFromFirstRead,
  pinWrites,
  joinTokens,
  clock,
}: Pick<ClusterDeps, 'hosts' | 'clock'> & {
  pinWrites: PinWrites;
  joinTokens: JoinTokenTracker;
  wasOmittedFromFirstRead: (nodeId: string) => boolean;
}) => {
  const unreportedSince = new LRUCache<string, number>({ max: maxUnreportedNodes });
  /**
   * Managers list a node shortly before its agent reports it. The node is published after that report, so that its
   * event names the operation. The hostname only decides whether to wait.
   */
  const awaitsJoinReport = ({ id, hostname }: ObservedNode, { joiningHostIds }: Attribution): boolean => {
    if (findHostId(hosts, id) !== null) return false;
    if (!joiningHostIds.some((hostId) => hosts.find(hostId)?.report?.hostname === hostname)) return false;
    const since = unreportedSince.get(id) ?? clock.monotonicMs();
    unreportedSince.set(id, since);
    return clock.monotonicMs() - since < clock.workTimeoutMs(joinReportGraceMs);
  };

  function mayBelongToJoin(nodeId: string, { joiningHostIds }: Attribution): boolean {
    return joiningHostIds.length > 0 && findHostId(hosts, nodeId) === null;
  }

  function attributeJoin(node: ObservedNode, attribution: Attribution, cluster: Cluster): NodeAttribution {
    const unattributed = { operationId: null, undecided: false, external: [], entries: [] };
    const join = attribution.explainJoin(findHostId(hosts, node.id));
    if (join)
      return {
        ...unattributed,
        operationId: join.cause.operationId,
        entries: [describeJoin(node, join, joinTokens)],
      };
    if (isUnfinishedJoin(node)) return { ...unattributed, undecided: true };
    if (wasOmittedFromFirstRead(node.id) || cluster.swarm === null)
      return { ...unattributed, isDiscovered: true };
    if (mayBelongToJoin(node.id, attribution)) return { ...unattributed, undecided: true };
    const entries = [describeJoin(node, { cause: externalCause }, joinTokens)];
    return { ...unattributed, external: listJoinChanges(node), entries };
  }

  function attributeNode(
    difference: NodeDifference,
    attribution: Attribution,
    cluster: Cluster,
  ): NodeAttribution {
    const { kind, after: node, changes } = difference;
    const subjectId = node.id;
    if (kind === 'ADDED') return attributeJoin(node, attribution, cluster);
    if (kind === 'REMOVED') {
      const removal = attribution.explainChange({ subjectId, path: 'removed', old: null, new: true });
      const { operationId } = removal.cause;
      const entries: AttributedChange[] = [{ ...removal, change: 'REMOVED' }];
      return { operationId, undecided: false, external: operationId === null ? [removed] : [], entries };
    }
    const entries = changes.filter(isUserChange).map((change) => {
      const explanation = attribution.explainChange({ ...change, subjectId });
      const holdCause =
        explanation.cause === externalCause ? pinWrites.explain(cluster, difference, change) : null;
      return { change, ...explanation, ...(holdCause && { cause: holdCause }) };
    });
    const external = entries.flatMap(({ change, cause }) => (cause === externalCause ? [change] : []));
    return {
      operationId: entries.findLast(({ cause }) => cause.operationId !== null)?.cause.operationId ?? null,
      undecided: false,
      external: cluster.swarm ? external : [],
      entries,
    };
  }

  return { awaitsJoinReport, mayBelongToJoin, attributeNode };
};
