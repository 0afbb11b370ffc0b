// Keeps the two messages of a rejoin complete and in order. Skep learns of the join from a manager and of the leave
// from the host's agent, and either can report first.
import type { Clock } from '../../../../shared/clock.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { HistoryEntry, NodeHistory } from '../../../swarm/nodes/history.ts';

/** Covers the time that agents need to reconnect after a restart of the server. */
const maxHoldMs = 20_000;

export const createRejoinOrder = ({
  hosts,
  clusters,
  nodeHistory,
  clock,
}: {
  hosts: Hosts;
  clusters: Clusters;
  nodeHistory: NodeHistory;
  clock: Clock;
}) => {
  /** By entry id. */
  let heldSinceMs = new Map<number, number>();

  /** A join lacks its host until the agent reports, and a leave lacks its time until the join is recorded. */
  const isIncomplete = ({ kind, nodeId, hostId, machineName }: HistoryEntry): boolean => {
    if (kind === 'JOINED')
      return (
        hostId === null &&
        clusters.findByNode(nodeId) !== null &&
        // The hostname only decides whether to wait.
        hosts.list().some(({ report, revokedAt }) => !revokedAt && report?.hostname === machineName)
      );
    const nextNodeId = kind === 'LEFT' && hosts.find(hostId ?? '')?.report?.swarm?.nodeId;
    return !!nextNodeId && nextNodeId !== nodeId && clusters.findByNode(nextNodeId) === null;
  };

  return {
    /** Like `nodeHistory.listAfter`, but ends before the first entry that is worth waiting for. */
    listCompleteAfter: async (id: number, take: number): Promise<HistoryEntry[]> => {
      const entries = await nodeHistory.listAfter(id, take);
      const nowMs = clock.monotonicMs();
      heldSinceMs = new Map(
        entries.filter(isIncomplete).map((entry) => [entry.id, heldSinceMs.get(entry.id) ?? nowMs]),
      );
      const [heldId = Number.POSITIVE_INFINITY] =
        [...heldSinceMs].find(([, sinceMs]) => nowMs - sinceMs < clock.workTimeoutMs(maxHoldMs)) ?? [];
      const complete = entries.filter((entry) => entry.id < heldId);
      // The join may have been recorded since the read, and have changed the time of a leave.
      return complete.some(({ kind }) => kind === 'LEFT')
        ? nodeHistory.listAfter(id, complete.length)
        : complete;
    },
    /**
     * Puts each leave before the join that followed it.
     * @param earlyIds the leaves that were sent before their turn. The result has those whose turn has not come yet.
     */
    reorder: async (
      entries: readonly HistoryEntry[],
      earlyIds: readonly number[],
    ): Promise<{ entries: HistoryEntry[]; earlyIds: number[] }> => {
      const early = new Set(earlyIds);
      const ordered: HistoryEntry[] = [];
      for (const entry of entries) {
        if (early.delete(entry.id)) continue;
        const leaves = entry.kind === 'JOINED' ? await nodeHistory.listLateLeaves(entry) : [];
        ordered.push(...leaves.filter(({ id }) => !early.has(id)), entry);
        for (const { id } of leaves) early.add(id);
      }
      return { entries: ordered, earlyIds: [...early] };
    },
  };
};
