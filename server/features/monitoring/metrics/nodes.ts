// Gauges for the last observed state of nodes.
import { type Cluster, isStale, type ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { isNodeUp } from '../../../swarm/clusters/health/node-presence.ts';
import { isReachable } from '../../../swarm/clusters/health/quorum.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { createGaugeFactory, gauge, type MetricSource } from './family.ts';

const baseLabels = ['cluster', 'node'];

export const createNodeMetrics = (clusters: Pick<Clusters, 'list'>): readonly MetricSource[] => {
  function* listNodes(): Iterable<{ cluster: Cluster; node: ObservedNode }> {
    for (const cluster of clusters.list()) for (const node of cluster.nodes.values()) yield { cluster, node };
  }
  const getLabels = (cluster: Cluster, node: ObservedNode) => ({ cluster: cluster.id, node: node.id });
  const nodeGauge = createGaugeFactory(baseLabels, listNodes, ({ cluster, node }) =>
    getLabels(cluster, node),
  );
  return [
    gauge(
      {
        name: 'skep_node_info',
        help: 'Always 1. Names, role and engine of a node; without an agent `host` is "".',
        labels: [...baseLabels, 'hostname', 'host', 'role', 'engine_version'],
      },
      listNodes,
      ({ cluster, node }) => ({
        labels: {
          ...getLabels(cluster, node),
          hostname: node.hostname,
          host: node.hostId ?? '',
          role: node.role,
          engine_version: node.engineVersion,
        },
        value: 1,
      }),
    ),
    nodeGauge(
      'skep_node_up',
      '1: the node is Ready. Absent while the server cannot write, or neither managers nor its agent confirm it.',
      ({ cluster, node }) => (cluster.unrecordedSince ? null : isNodeUp(cluster, node)),
    ),
    gauge(
      {
        name: 'skep_node_availability',
        help: 'Always 1. Availability of a node.',
        labels: [...baseLabels, 'availability'],
      },
      listNodes,
      // The other availabilities get no zero sample, because there can be thousands of nodes.
      ({ cluster, node }) => ({
        labels: { ...getLabels(cluster, node), availability: node.availability },
        value: 1,
      }),
    ),
    nodeGauge('skep_node_manager', '1: the node is a manager.', ({ node }) => node.managerStatus !== null),
    nodeGauge(
      'skep_node_leader',
      '1: the manager is the leader.',
      ({ node }) => node.managerStatus?.leader ?? null,
    ),
    nodeGauge('skep_node_reachable', '1: the leader reaches the manager.', ({ cluster, node }) =>
      cluster.unrecordedSince ? null : node.managerStatus && isReachable(node),
    ),
    nodeGauge(
      'skep_node_stale',
      '1: the last read failed or was not stored, so data may be old.',
      ({ cluster }) => isStale(cluster),
    ),
  ];
};
