// Gauges of nodes, as last seen.
import type { Cluster, ObservedNode } from '../../swarm/clusters/cluster.ts';
import { isReachable } from '../../swarm/clusters/health/quorum.ts';
import type { Clusters } from '../../swarm/clusters/registry.ts';
import { gauge, gaugesOf, type Source } from './family.ts';

const own = ['cluster', 'node'];

export const nodeMetrics = (clusters: Pick<Clusters, 'list'>): readonly Source[] => {
  function* all(): Iterable<{ cluster: Cluster; node: ObservedNode }> {
    for (const cluster of clusters.list()) for (const node of cluster.nodes.values()) yield { cluster, node };
  }
  const labels = (cluster: Cluster, node: ObservedNode) => ({ cluster: cluster.id, node: node.id });
  const one = gaugesOf(own, all, ({ cluster, node }) => labels(cluster, node));
  return [
    gauge(
      {
        name: 'skep_node_info',
        help: 'Always 1. Names, role and engine of a node; without an agent `host` is "".',
        labels: [...own, 'hostname', 'host', 'role', 'engine_version'],
      },
      all,
      ({ cluster, node }) => ({
        labels: {
          ...labels(cluster, node),
          hostname: node.hostname,
          host: node.hostId ?? '',
          role: node.role,
          engine_version: node.engineVersion,
        },
        value: 1,
      }),
    ),
    one('skep_node_up', '1: the node is Ready.', ({ node }) => node.status.state === 'READY'),
    gauge(
      {
        name: 'skep_node_availability',
        help: 'Always 1. Availability of a node.',
        labels: [...own, 'availability'],
      },
      all,
      // Not a 0 for each of the others as well: of nodes there are thousands.
      ({ cluster, node }) => ({
        labels: { ...labels(cluster, node), availability: node.availability },
        value: 1,
      }),
    ),
    one('skep_node_manager', '1: the node is a manager.', ({ node }) => node.managerStatus !== null),
    one(
      'skep_node_leader',
      '1: the manager is the leader.',
      ({ node }) => node.managerStatus?.leader ?? null,
    ),
    one(
      'skep_node_reachable',
      '1: the leader reaches the manager.',
      ({ node }) => node.managerStatus && isReachable(node),
    ),
    one(
      'skep_node_stale',
      '1: the cluster did not answer, so data may be old.',
      ({ cluster }) => cluster.readError !== null,
    ),
  ];
};
