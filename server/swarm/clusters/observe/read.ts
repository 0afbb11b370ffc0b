// Reads a cluster through a manager, bypassing the cache. Reads run one at a time, so they are published in
// order.

import { capabilities, listUnmetNeeds } from '../../../../protocol/capabilities.ts';
import type { Host } from '../../../hosts/host.ts';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { createReadCoalescer } from '../../../platform/read-coalescer.ts';
import { hasSameManagers } from '../changes/compare.ts';
import type { ClusterPublisher } from '../changes/publish.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { requireCluster } from '../find.ts';
import type { RecordReadError } from '../health/read-errors.ts';
import { queryWithFailover } from '../managers/query-manager.ts';
import { type NodeObservation, nodeObservationSchema, type Observation } from './observation.ts';
import type { ListCluster } from './read-from-host.ts';

export type FreshRead = Observation & {
  /** When the read started, which is never before it was requested. */
  began: Date;
  /** When the response arrived. The observation was true at some point between `began` and `ended`. */
  ended: Date;
  hostId: string;
};

export type ClusterReader = ReturnType<typeof createClusterReader>;

/** `at` is when the response arrived. The read started before that, and after the write. */
export type SingleNodeRead = { node: NodeObservation; at: Date };

/** A manager that hangs delays the full read, which also tries the others, by at most this. */
const managerCheckTimeoutMs = 500;

type HostObservation = Observation & { hostId: string };

export const createClusterReader = ({
  clusters,
  managers,
  listCluster,
  publish,
  recordReadError,
  clock,
}: Pick<ClusterDeps, 'clusters' | 'managers' | 'clock'> & {
  listCluster: ListCluster;
  publish: ClusterPublisher;
  recordReadError: RecordReadError;
}) => {
  const coalesce = createReadCoalescer(1);
  const coalescePublication = createReadCoalescer(1);
  /** The written nodes of each cluster that wait for the running publication to end. */
  const unpublished = new Map<string, Map<string, NodeObservation>>();
  /** When the managers of each cluster were last found unchanged. */
  const managersCheckedAt = new Map<string, Date>();
  let paused = false;

  const readThrough = async (cluster: Cluster, host: Host): Promise<HostObservation> => {
    const isAfterGap = cluster.swarm !== null && cluster.readError !== null;
    const observation = await listCluster(host.id, { withNodeEvents: isAfterGap });
    if (observation.swarm.id !== cluster.id)
      throw new Failure('NOT_MANAGER', `${host.name} is now in another cluster`);
    return { ...observation, hostId: host.id };
  };

  /**
   * Publishes a read before returning it. If publishing fails, the read fails too, and a caller that is
   * polling reads again.
   */
  const publishRead = async (
    clusterId: string,
    began: Date,
    { hostId, ...observation }: HostObservation,
  ): Promise<FreshRead> => {
    const ended = clock.now();
    if (!paused)
      await publish.list({ clusterId, observation, began, ended, hostId }).catch((error: unknown) => {
        if (!(error instanceof DatabaseError)) throw error;
        throw new Failure(
          'DATABASE_UNAVAILABLE',
          `the server could not save the state of the cluster: ${error.message}`,
          'check the server’s disk, then try again',
        );
      });
    return { ...observation, began, ended, hostId };
  };

  const readThroughAny = async (cluster: Cluster, began: Date): Promise<HostObservation> => {
    try {
      return await queryWithFailover({ clusters, managers }, cluster.id, 'ReadCluster', (host) =>
        readThrough(cluster, host),
      );
    } catch (error) {
      if (!paused && error instanceof Failure) await recordReadError(cluster.id, error, began);
      throw error;
    }
  };

  const readOnce = async (clusterId: string): Promise<FreshRead> => {
    const cluster = requireCluster(clusters, clusterId);
    const began = clock.now();
    return publishRead(clusterId, began, await readThroughAny(cluster, began));
  };

  /** Returns false if a full read is required. If that read fails too, it reports the error. */
  const publishNodes = (clusterId: string, nodes: readonly NodeObservation[]): Promise<boolean> =>
    publish.nodes(clusterId, nodes).catch((error: unknown) => {
      if (error instanceof DatabaseError) return false;
      throw error;
    });

  const fresh = (clusterId: string): Promise<FreshRead> => coalesce(clusterId, () => readOnce(clusterId));

  const publishWaitingNodes = async (clusterId: string): Promise<void> => {
    const nodes = [...(unpublished.get(clusterId)?.values() ?? [])];
    unpublished.delete(clusterId);
    // If they cannot be published on their own, a full read publishes them.
    if (!(await publishNodes(clusterId, nodes))) await fresh(clusterId).catch(() => undefined);
  };

  return {
    /**
     * Returns a read that starts after this call; callers that wait for the same read share it. The result is
     * published first, so that a query right after an operation shows what the operation observed.
     * @throws Failure CLUSTER_UNREACHABLE, NO_LEADER, SWARM_LOCKED, ENGINE_…, DATABASE_UNAVAILABLE
     */
    fresh,
    /**
     * Reads only the swarm and its managers, through the host of the last read, and publishes nothing.
     * @returns false if a full read is required, because they have changed or could not be read soon.
     */
    checkManagers: async (clusterId: string): Promise<boolean> => {
      const began = clock.now();
      const cluster = requireCluster(clusters, clusterId);
      const [host] = managers.listConnected(cluster);
      if (cluster.readError || cluster.unrecordedSince || !host || host.id !== cluster.watchedThrough)
        return false;
      if (listUnmetNeeds(host.report, [capabilities.managerReads]).length > 0) return false;
      const options = { managersOnly: true, timeoutMs: managerCheckTimeoutMs };
      const observation = await listCluster(host.id, options).catch(ignoreFailure);
      const current = clusters.find(clusterId);
      if (!observation || !current || !hasSameManagers(current, observation)) return false;
      managersCheckedAt.set(clusterId, began);
      return true;
    },
    /** Returns when the last full read or the last successful `checkManagers` began. */
    getLastContact: ({ id, observedAt }: Cluster): Date | null => {
      const checkedAt = managersCheckedAt.get(id);
      return checkedAt && observedAt && checkedAt > observedAt ? checkedAt : observedAt;
    },
    /** Reads through one specific host, for a cluster that was recovered there. */
    through: async (clusterId: string, host: Host): Promise<FreshRead> => {
      const cluster = requireCluster(clusters, clusterId);
      const began = clock.now();
      return publishRead(clusterId, began, await readThrough(cluster, host));
    },
    /**
     * Publishes individual nodes that a manager's agent read on its own.
     * @returns false if a full read is required, because the host is not a trusted manager or a node is not
     * known yet.
     */
    publishReportedNodes: async (
      clusterId: string,
      hostId: string,
      nodes: readonly unknown[],
    ): Promise<boolean> => {
      const cluster = clusters.find(clusterId);
      if (paused || !cluster || !managers.listConnected(cluster).some(({ id }) => id === hostId))
        return false;
      const { data } = nodeObservationSchema.array().safeParse(nodes);
      return data !== undefined && publishNodes(clusterId, data);
    },
    /**
     * Returns the node as the agent read it after a write, and publishes it no later than the next database
     * write. Nodes that arrive during a publication share the next one, because its cost grows with the cluster.
     * They cannot join a queued one, which would attribute their changes before their commands' results are stored.
     * @returns null if a full read is required, because the agent did not return the node or it cannot be
     * published on its own.
     */
    publishWrittenNode: async (
      clusterId: string,
      nodeId: string,
      observed: unknown,
    ): Promise<SingleNodeRead | null> => {
      const { data: node } = nodeObservationSchema.safeParse(observed);
      if (node?.id !== nodeId) return null;
      const at = clock.now();
      if (paused) return { node, at };
      if (!publish.canPublishNodes(clusterId, [node])) return null;
      const waiting = unpublished.get(clusterId) ?? new Map<string, NodeObservation>();
      if (node.version >= (waiting.get(nodeId)?.version ?? 0)) waiting.set(nodeId, node);
      unpublished.set(clusterId, waiting);
      const published = coalescePublication(clusterId, () => publishWaitingNodes(clusterId));
      // A publication that is already queued needs no wait, so it can share a commit with the operation's outcome.
      if (unpublished.has(clusterId)) await published;
      return { node, at };
    },
    /** Whether the cluster can be read now. */
    isReachable: (clusterId: string): Promise<boolean> =>
      fresh(clusterId).then(
        () => true,
        () => false,
      ),
    /** While paused, reads are returned but not published. Tests use this to pause the watcher. */
    pause: (value: boolean): void => {
      paused = value;
    },
  };
};
