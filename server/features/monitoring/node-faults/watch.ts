// Stores the faults of nodes with a full disk, rejected tasks or a stalled pull. They make the nodes' health IMPAIRED.
import { createLoop } from '../../../platform/loop.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { storeNodeFaults } from '../../../swarm/clusters/health/store-node-faults.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Stop } from '../../deps.ts';
import { createRegistryTester } from './test-registry.ts';
import { createDiskTracker, type DiskDeps, type DiskTracker } from './track-disks.ts';
import { createPullTracker, type PullTracker } from './track-pulls.ts';
import { createRejectionTracker, type RejectionTracker } from './track-rejections.ts';

/** Docker keeps five tasks of each slot, and replaces a rejected one after five seconds by default. */
const intervalMs = 3_000;

type Deps = DiskDeps & Pick<ClusterDeps, 'clusters' | 'commands' | 'log'> & { state: SwarmState };
type Trackers = { disks: DiskTracker; rejections: RejectionTracker; pulls: PullTracker };

export const watchNodeFaults = (deps: Deps): Stop => {
  const { clusters, state, clock, log } = deps;
  const registryTester = createRegistryTester(deps);
  const trackersByCluster = new Map<string, Trackers>();
  const loop = createLoop({
    intervalMs,
    onError: (err) => log.error({ err }, 'the faults of nodes could not be stored'),
    clock,
  });
  const unsubscribe = state.onChange((id) => {
    const trackers = trackersByCluster.get(id);
    trackers?.rejections.noteChange();
    trackers?.pulls.noteChange();
  });
  clusters.onForgotten((id) => void trackersByCluster.delete(id));

  const update = async (cluster: Cluster): Promise<void> => {
    const trackers = trackersByCluster.get(cluster.id) ?? {
      disks: createDiskTracker(deps),
      rejections: createRejectionTracker({ ...deps, registryTester }, cluster),
      pulls: createPullTracker({ ...deps, registryTester }),
    };
    trackersByCluster.set(cluster.id, trackers);
    const [diskFaults, taskFaults] = [
      trackers.disks.update(cluster),
      await trackers.rejections.update(cluster),
    ];
    await storeNodeFaults(clusters, cluster.id, 'disk', diskFaults);
    await storeNodeFaults(clusters, cluster.id, 'tasks', taskFaults);
    await storeNodeFaults(clusters, cluster.id, 'pull', trackers.pulls.update(cluster));
  };

  loop.start(async () => {
    for (const { id } of clusters.list()) {
      const cluster = clusters.find(id);
      if (cluster && !cluster.dissolvedAt) await update(cluster);
    }
  });
  return () => {
    unsubscribe();
    return loop.stop();
  };
};
