// Publishes a read of a cluster: updates the projection, emits node and cluster events, and writes EXTERNAL
// audit records. Most reads change nothing, and end here without a write.

import type { Hosts } from '../../../hosts/registry.ts';
import type { Cluster } from '../cluster.ts';
import { isUnfinishedJoin } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { sharesRaftAddress } from '../health/shared-addresses.ts';
import type { NodeObservation } from '../observe/observation.ts';
import type { ApplyReadDeps, ClusterSnapshot } from './apply-read.ts';
import { applyRead, isNewlyMatched, isRestored } from './apply-read.ts';
import { loadAttribution } from './attribution.ts';
import {
  compareNodeSubset,
  compareNodes,
  compareSwarm,
  hasNewerVersion,
  isOrderedByVersion,
  markUnchangedNodes,
} from './compare.ts';
import type { GapRecovery } from './gap-recovery.ts';
import { createJoinTokenTracker } from './join-token-tracker.ts';
import { createNodeAttributor } from './node-attribution.ts';
import type { PinWrites } from './pin-writes.ts';
import { recordNodeDifference } from './record-differences.ts';
import { createUnnamedNodeFilter } from './unnamed-nodes.ts';

export type ClusterPublisher = {
  list(snapshot: ClusterSnapshot): Promise<void>;
  /**
   * Whether `nodes` can publish these nodes. It cannot if one is not cached yet, its raft membership
   * changed, or it shares its raft address. Nor can it during a gap, whose changes are recovered from the nodes
   * as they were before it.
   */
  canPublishNodes(clusterId: string, nodes: readonly NodeObservation[]): boolean;
  /**
   * Publishes nodes that were just read individually, if their version is newer. Other nodes are not
   * affected.
   * @returns false if a full list is required.
   */
  nodes(clusterId: string, nodes: readonly NodeObservation[]): Promise<boolean>;
};

const isUnchanged = (hosts: Hosts, cached: Cluster, { observation, hostId }: ClusterSnapshot): boolean =>
  cached.swarm !== null &&
  // Observations that were stored by older versions lack this field.
  'trustRoot' in cached.swarm &&
  cached.readError === null &&
  compareNodes(cached.nodes, observation.nodes, () => false).differences.length === 0 &&
  !isRestored(hosts, cached, observation, hostId) &&
  compareSwarm(cached.swarm, observation).length === 0 &&
  cached.swarm.version === observation.swarm.version &&
  ![...cached.nodes.values()].some(
    (node) => (node.unexplained && !isUnfinishedJoin(node)) || isNewlyMatched(hosts, node),
  );

export const createClusterPublisher = ({
  clusters,
  hosts,
  audit,
  gapRecovery,
  pinWrites,
  clock,
}: Pick<ClusterDeps, 'clusters' | 'hosts' | 'audit' | 'clock'> & {
  gapRecovery: GapRecovery;
  pinWrites: PinWrites;
}): ClusterPublisher => {
  const { omitUnnamedNodes, wasOmittedFromFirstRead } = createUnnamedNodeFilter(clock);
  const joinTokens = createJoinTokenTracker();
  const attributor = createNodeAttributor({ hosts, wasOmittedFromFirstRead, pinWrites, joinTokens, clock });
  const nodeReadTimes = new Map<string, Date>();
  const deps: ApplyReadDeps = { hosts, audit, clock, gapRecovery, joinTokens, attributor, nodeReadTimes };

  const publishList: ClusterPublisher['list'] = async (read) => {
    const { clusterId, began, hostId } = read;
    await markUnchangedNodes(clusters.find(clusterId)?.nodes ?? new Map(), read.observation.nodes);
    const cached = clusters.find(clusterId);
    if (!cached || cached.dissolvedAt) return;
    joinTokens.observe(cached, read.observation, began);
    const observation = { ...read.observation, nodes: omitUnnamedNodes(read.observation, cached) };
    const snapshot = { ...read, observation };
    if (isUnchanged(hosts, cached, snapshot)) {
      clusters.setLastRead(clusterId, { observedAt: began, watchedThrough: hostId });
      return;
    }
    await clusters.change(clusterId, (before, tx, emit) => applyRead(deps, { before, tx, emit }, snapshot));
    await gapRecovery.finish(observation);
  };

  const canPublishNodes: ClusterPublisher['canPublishNodes'] = (clusterId, nodes) => {
    const cached = clusters.find(clusterId);
    if (cached?.dissolvedAt !== null || cached.readError) return false;
    return nodes.every(
      (node) => isOrderedByVersion(cached, node) && !sharesRaftAddress(node, cached.nodes.values()),
    );
  };

  const publishNodes: ClusterPublisher['nodes'] = async (clusterId, observed) => {
    const cached = clusters.find(clusterId);
    if (!cached || !canPublishNodes(clusterId, observed)) return false;
    if (!observed.some((node) => hasNewerVersion(cached, node))) return true;
    const seenAt = clock.now();
    await clusters.change(clusterId, async (before, tx, emit) => {
      if (before.dissolvedAt) return null;
      const { nodes, differences } = compareNodeSubset(before, observed);
      const attribution = await loadAttribution(tx, before.id, before.observedAt, {
        began: seenAt,
        ended: seenAt,
      });
      const update = { before, tx, emit, nodes, seenAt };
      for (const difference of differences)
        await recordNodeDifference(
          deps,
          update,
          difference,
          attributor.attributeNode(difference, attribution, before),
        );
      attribution.settle();
      for (const { after } of differences) nodeReadTimes.set(after.id, seenAt);
      return { nodes };
    });
    return true;
  };

  return { list: publishList, canPublishNodes, nodes: publishNodes };
};
