// Gauges of clusters, as last seen, and of what differs from their declarations.
import { clusterStates, getClusterQuorum, getClusterState } from '../../swarm/clusters/cluster.ts';
import type { Clusters } from '../../swarm/clusters/registry.ts';
import type { Declarations } from '../fleet/declarations.ts';
import { gauge, gaugesOf, type Source, secondsOf } from './family.ts';

export const clusterMetrics = (
  clusters: Pick<Clusters, 'list'>,
  declarations: Pick<Declarations, 'list'>,
): readonly Source[] => {
  const one = gaugesOf(['cluster'], clusters.list, ({ id }) => ({ cluster: id }));
  const ofFleet = gaugesOf(['cluster'], declarations.list, ({ clusterId }) => ({ cluster: clusterId }));
  return [
    gauge(
      { name: 'skep_cluster_info', help: 'Always 1. Name of a cluster.', labels: ['cluster', 'name'] },
      clusters.list,
      ({ id, name }) => ({ labels: { cluster: id, name }, value: 1 }),
    ),
    gauge(
      {
        name: 'skep_cluster_state',
        help: '1 for the current `ClusterState`, 0 for the others.',
        labels: ['cluster', 'state'],
      },
      clusters.list,
      (cluster) => {
        const now = getClusterState(cluster);
        return clusterStates.map((state) => ({
          labels: { cluster: cluster.id, state },
          value: Number(state === now),
        }));
      },
    ),
    one('skep_cluster_nodes', 'Number of nodes.', ({ nodes }) => nodes.size),
    one('skep_cluster_managers', 'Number of managers.', (it) => getClusterQuorum(it).managers),
    one(
      'skep_cluster_managers_reachable',
      'Number of managers that the leader reaches.',
      (it) => getClusterQuorum(it).reachable,
    ),
    one('skep_cluster_managers_needed', 'Managers needed for quorum.', (it) => getClusterQuorum(it).needed),
    one(
      'skep_cluster_managers_tolerated',
      'Managers that may still fail. Negative: quorum is lost.',
      (it) => getClusterQuorum(it).tolerates,
    ),
    one(
      'skep_cluster_observed_timestamp_seconds',
      'When the cluster last answered.',
      ({ observedAt }) => observedAt && secondsOf(observedAt),
    ),
    one(
      'skep_cluster_stale',
      '1: the cluster did not answer the last time.',
      ({ readError }) => readError !== null,
    ),
    ofFleet(
      'skep_fleet_differences',
      'Differences from the fleet document.',
      ({ drift }) => drift.differences.length,
    ),
    ofFleet(
      'skep_fleet_comparison_failed',
      '1: the last comparison with the fleet document failed.',
      ({ failure }) => failure !== null,
    ),
  ];
};
