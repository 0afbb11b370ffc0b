// Reading a cluster afresh through a manager. One read at a time: their order is the order of what is published.
import type { Host } from '../../../hosts/host.ts';
import { DatabaseError } from '../../../platform/database/database-error.ts';
import { Failure } from '../../../platform/failure.ts';
import { createReadCoalescer } from '../../../platform/shared-reads.ts';
import type { ClusterPublisher } from '../changes/publish.ts';
import type { Cluster } from '../cluster.ts';
import type { ClusterDeps } from '../deps.ts';
import { requireCluster } from '../find.ts';
import type { RecordReadError } from '../health/read-errors.ts';
import { queryWithFailover } from '../managers/query-manager.ts';
import { type NodeObservation, nodeObservation, type Observation } from './observation.ts';
import type { ListCluster } from './read-from-host.ts';

export type FreshRead = Observation & {
  /** The read began then, never before it was asked for. */
  began: Date;
  /** When its answer was here: what it saw is of a moment in between. */
  ended: Date;
  hostId: string;
};

export type ReadCluster = ReturnType<typeof createReadCluster>;

/** `at`: when the answer came; the read was begun before, and after the write. */
export type SeenAlone = { node: NodeObservation; at: Date };

type Answered = Observation & { hostId: string };

export const createReadCluster = ({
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
  const share = createReadCoalescer(1);
  let paused = false;

  const readThrough = async (cluster: Cluster, host: Host): Promise<Answered> => {
    const observation = await listCluster(host.id);
    if (observation.swarm.id !== cluster.id)
      throw new Failure('NOT_MANAGER', `${host.name} is now in another cluster`);
    return { ...observation, hostId: host.id };
  };

  /** Published before it is answered. Nobody is told what could not be: who waits for it looks again. */
  const told = async (
    clusterId: string,
    began: Date,
    { hostId, ...observation }: Answered,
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

  const readThroughAny = async (cluster: Cluster): Promise<Answered> => {
    try {
      return await queryWithFailover({ clusters, managers }, cluster.id, 'ReadCluster', (host) =>
        readThrough(cluster, host),
      );
    } catch (error) {
      if (!paused && error instanceof Failure) await recordReadError(cluster.id, error);
      throw error;
    }
  };

  const readOnce = async (clusterId: string): Promise<FreshRead> => {
    const cluster = requireCluster(clusters, clusterId);
    const began = clock.now();
    return told(clusterId, began, await readThroughAny(cluster));
  };

  /** False: only a read can tell, and says why where it cannot either. */
  const publishSome = (clusterId: string, nodes: readonly NodeObservation[]): Promise<boolean> =>
    publish.nodes(clusterId, nodes).catch((error: unknown) => {
      if (error instanceof DatabaseError) return false;
      throw error;
    });

  const fresh = (clusterId: string): Promise<FreshRead> => share(clusterId, () => readOnce(clusterId));

  return {
    /**
     * A read begun after this call; calls that wait for the same read share it. What it saw is published before it is
     * answered, so that a query right after an operation shows what the operation saw.
     * @throws Failure CLUSTER_UNREACHABLE, NO_LEADER, SWARM_LOCKED, ENGINE_…, DATABASE_UNAVAILABLE
     */
    fresh,
    /** The same through one host and no other, for a cluster that was begun anew there. */
    through: async (clusterId: string, host: Host): Promise<FreshRead> => {
      const cluster = requireCluster(clusters, clusterId);
      const began = clock.now();
      return told(clusterId, began, await readThrough(cluster, host));
    },
    /**
     * Publishes what the agent of a manager read of single nodes by itself.
     * @returns false: it says not all, so a read has to tell; the host is not one that would be read through, or a node is
     * not known yet.
     */
    seen: async (clusterId: string, hostId: string, nodes: readonly unknown[]): Promise<boolean> => {
      const cluster = clusters.find(clusterId);
      if (paused || !cluster || !managers.listConnected(cluster).some(({ id }) => id === hostId))
        return false;
      const { data } = nodeObservation.array().safeParse(nodes);
      return data !== undefined && publishSome(clusterId, data);
    },
    /**
     * Answers what the agent read of a node after it had written it, which is published with the next write or before it.
     * @returns null: it told nothing of the node, or nothing that can be published alone; so a read has to.
     */
    written: (clusterId: string, nodeId: string, seen: unknown): SeenAlone | null => {
      const { data: node } = nodeObservation.safeParse(seen);
      if (node?.id !== nodeId) return null;
      const at = clock.now();
      if (paused) return { node, at };
      if (!publish.canPublishNodes(clusterId, [node])) return null;
      void publishSome(clusterId, [node]).then((isTold) => {
        // The database failed: the next read publishes it.
        if (!isTold) return fresh(clusterId).catch(() => undefined);
      });
      return { node, at };
    },
    /** Whether it can be read now. */
    reachable: (clusterId: string): Promise<boolean> =>
      fresh(clusterId).then(
        () => true,
        () => false,
      ),
    /** While true, reads are answered and not published (a test's way to pause the watcher). */
    pause: (value: boolean): void => {
      paused = value;
    },
  };
};
