// What a host had as the node that it was before in the same cluster: a host that joins again is a new node without it.

import type { Host } from '../../hosts/host.ts';
import type { Warning } from '../../operations/operation.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import type { Availability } from '../clusters/observe/observation.ts';

type Label = { key: string; value: string };
export type Kept = { nodeId: string; labels: readonly Label[]; availability: Availability };

const joinedAt = ({ joinedAt: at }: ObservedNode): number => Date.parse(at);

/** Null: the cluster lists no earlier node of the host, or one that nothing was set on. */
export const previousNode = (cluster: Cluster, host: Host): Kept | null => {
  const [last] = [...cluster.nodes.values()]
    .filter(({ id, hostId }) => hostId === host.id || host.membership?.nodeId === id)
    .sort((a, b) => joinedAt(b) - joinedAt(a));
  if (!last) return null;
  const labels = Object.entries(last.labels).map(([key, value]) => ({ key, value }));
  return labels.length === 0 && last.availability === 'ACTIVE'
    ? null
    : { nodeId: last.id, labels, availability: last.availability };
};

/** What the new node will not have. @param given labels and availability that the join sets itself. */
export const warnOfLoss = (
  host: Host,
  { nodeId, labels, availability }: Kept,
  given: { labels: readonly Label[]; availability: Availability | null },
): Warning[] => {
  const lost = [
    ...labels
      .filter(({ key }) => !given.labels.some((label) => label.key === key))
      .map(({ key, value }) => `the label ${key}=${value}`),
    ...(availability !== 'ACTIVE' && given.availability === null ? [`the availability ${availability}`] : []),
  ];
  return lost.length === 0
    ? []
    : [
        {
          code: 'PREVIOUS_NODE',
          message: `host ${host.name} was node ${nodeId} before and now joins without ${lost.join(', ')}. To restore this, run: skep swarm join --restore --host ${host.name}`,
          target: host.id,
        },
      ];
};
