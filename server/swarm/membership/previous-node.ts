// Finds the labels and availability of a host's previous node in the same cluster. A host that joins again is
// a new node without them.

import { sh } from '../../../shared/shell-quote.ts';
import type { Host } from '../../hosts/host.ts';
import type { Warning } from '../../operations/operation.ts';
import { hostSubject } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import type { Cluster, ObservedNode } from '../clusters/cluster.ts';
import type { Availability } from '../clusters/observe/observation.ts';

type Label = { key: string; value: string };
export type PreviousNode = { nodeId: string; labels: readonly Label[]; availability: Availability };

const joinedAt = ({ joinedAt: at }: ObservedNode): number => Date.parse(at);

/**
 * Returns null if the cluster lists no earlier node of the host, or if that node has only default settings.
 */
export const findPreviousNode = (cluster: Cluster, host: Host): PreviousNode | null => {
  const [last] = [...cluster.nodes.values()]
    .filter(({ id, hostId }) => hostId === host.id || host.membership?.nodeId === id)
    .filter(({ id }) => id !== host.report?.swarm?.nodeId)
    .sort((a, b) => joinedAt(b) - joinedAt(a));
  if (!last) return null;
  const labels = Object.entries(last.labels).map(([key, value]) => ({ key, value }));
  return labels.length === 0 && last.availability === 'ACTIVE'
    ? null
    : { nodeId: last.id, labels, availability: last.availability };
};

/**
 * Warns about the settings that the new node will lack.
 * @param requested the labels and availability that the join itself sets.
 */
export const warnAboutLostSettings = (
  host: Host,
  { nodeId, labels, availability }: PreviousNode,
  requested: { labels: readonly Label[]; availability: Availability | null },
): Warning[] => {
  const lost = [
    ...labels
      .filter(({ key }) => !requested.labels.some((label) => label.key === key))
      .map(({ key, value }) => `the label ${key}=${value}`),
    ...(availability !== 'ACTIVE' && requested.availability === null
      ? [`the availability ${availability}`]
      : []),
  ];
  return lost.length === 0
    ? []
    : [
        {
          code: 'PREVIOUS_NODE',
          message: `host ${host.name} was node ${nodeId} before and now joins without ${lost.join(', ')}. To restore this, run: skep swarm join --restore --host ${host.name}`,
          target: host.id,
          title: `host ${host.name} joins without its earlier settings`,
          subjects: [hostSubject(host, `loses ${lost.join(', ')}`)],
          nextSteps: [
            nextStep('Join with the earlier settings', sh`skep swarm join --restore --host ${host.name}`),
          ],
        },
      ];
};
