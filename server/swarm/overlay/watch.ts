// Watches the overlay networks of all clusters. Probes can take seconds, so they have a loop of their own.
import { createLoop } from '../../platform/loop.ts';
import type { Platform } from '../../platform/platform.ts';
import type { NetworkAssessment } from './assess-network.ts';
import { type ClusterWatchDeps, createClusterWatch } from './cluster-watch.ts';

export type NetworkWatcher = ReturnType<typeof createNetworkWatcher>;

const intervalMs = 5_000;

export const createNetworkWatcher = (deps: ClusterWatchDeps & Pick<Platform, 'log'>) => {
  const { config, clusters, dataPathFaults, clock, log } = deps;
  const onError = (err: unknown): void => log.warn({ err }, 'the overlay network could not be checked');
  const probeLoop = createLoop({ intervalMs, onError, clock });
  const updateLoop = createLoop({ intervalMs, onError, clock });
  const watches = new Map<string, ReturnType<typeof createClusterWatch>>();
  const listeners: (() => void)[] = [];

  const getWatch = (clusterId: string): ReturnType<typeof createClusterWatch> => {
    const watch = watches.get(clusterId) ?? createClusterWatch(deps);
    watches.set(clusterId, watch);
    return watch;
  };

  const probeAll = async (): Promise<void> => {
    for (const { id } of clusters.list()) {
      const cluster = clusters.find(id);
      // A cluster that is only discovered is read-only.
      if (cluster?.adoptedAt && !cluster.dissolvedAt && !cluster.readError && !probeLoop.signal.aborted)
        await getWatch(id).probe(cluster, probeLoop.signal).catch(onError);
    }
  };

  const updateAll = async (): Promise<void> => {
    for (const { id } of clusters.list()) {
      const cluster = clusters.find(id);
      if (!cluster || cluster.dissolvedAt) continue;
      const watch = getWatch(id);
      const summarize = (): string =>
        JSON.stringify(watch.getAssessment(), (_, value) => (value instanceof Set ? [...value] : value));
      const before = summarize();
      await watch.update(cluster).catch(onError);
      if (summarize() !== before) for (const listener of listeners) listener();
    }
  };

  return {
    /** Returns null while the state of the cluster's network is unknown. */
    getAssessment: (clusterId: string): NetworkAssessment | null =>
      watches.get(clusterId)?.getAssessment() ?? null,
    onChange: (listener: () => void): void => void listeners.push(listener),
    start: (): void => {
      clusters.onForgotten((id) => watches.delete(id));
      dataPathFaults.onChange(updateLoop.wake);
      updateLoop.start(updateAll);
      if (config.networkProbes === 'on') probeLoop.start(probeAll, { delayMs: intervalMs });
    },
    stop: (): Promise<unknown> => Promise.all([probeLoop.stop(), updateLoop.stop()]),
  };
};
