// Gauges for the last observed state of clusters and their drift from fleet documents.
import {
  clusterStates,
  getClusterQuorum,
  getReportedClusterState,
  isStale,
} from '../../../swarm/clusters/cluster.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { Declarations } from '../../machines/fleet/declarations.ts';
import { createGaugeFactory, gauge, type MetricSource, toEpochSeconds } from './family.ts';

export const createClusterMetrics = (
  clusters: Pick<Clusters, 'list'>,
  declarations: Pick<Declarations, 'list'>,
): readonly MetricSource[] => {
  const clusterGauge = createGaugeFactory(['cluster'], clusters.list, ({ id }) => ({ cluster: id }));
  const fleetGauge = createGaugeFactory(['cluster'], declarations.list, ({ clusterId }) => ({
    cluster: clusterId,
  }));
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
        const currentState = getReportedClusterState(cluster);
        return clusterStates.map((state) => ({
          labels: { cluster: cluster.id, state },
          value: Number(state === currentState),
        }));
      },
    ),
    clusterGauge('skep_cluster_nodes', 'Number of nodes.', ({ nodes }) => nodes.size),
    clusterGauge(
      'skep_cluster_managers',
      'Number of managers.',
      (cluster) => getClusterQuorum(cluster).managers,
    ),
    clusterGauge(
      'skep_cluster_managers_reachable',
      'Number of managers that the leader reaches.',
      (cluster) => getClusterQuorum(cluster).reachable,
    ),
    clusterGauge(
      'skep_cluster_managers_needed',
      'Managers needed for quorum.',
      (cluster) => getClusterQuorum(cluster).needed,
    ),
    clusterGauge(
      'skep_cluster_managers_tolerated',
      'Managers that may still fail. Negative: quorum is lost.',
      (cluster) => getClusterQuorum(cluster).tolerates,
    ),
    clusterGauge(
      'skep_cluster_observed_timestamp_seconds',
      'When the cluster last answered.',
      ({ observedAt }) => observedAt && toEpochSeconds(observedAt),
    ),
    clusterGauge('skep_cluster_stale', '1: the last read of the cluster failed or was not stored.', isStale),
    fleetGauge(
      'skep_fleet_differences',
      'Differences from the fleet document.',
      ({ drift }) => drift.differences.length,
    ),
    fleetGauge(
      'skep_fleet_comparison_failed',
      '1: the last comparison with the fleet document failed.',
      ({ failure }) => failure !== null,
    ),
  ];
};
