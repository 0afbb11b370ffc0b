// Finds the labels and availability of a host's previous node in the same cluster. A host that joins again is
// a new node without them.

import { withoutPinLabels } from '../../../../shared/service-pins.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import type { AvailabilityRequest, Host, HostMembership } from '../../../hosts/host.ts';
import { hasSettingsToRestore } from '../../../hosts/rejoin-command.ts';
import type { Warning } from '../../../operations/operation.ts';
import { hostSubject } from '../../../platform/finding.ts';
import { nextStep, stepView } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import type { Availability } from '../../clusters/observe/observation.ts';
import { findLatestWithSettings, listMemberships, wasCopyOfNode } from '../host-memberships.ts';

type Label = { key: string; value: string };
export type PreviousNode = {
  nodeId: string;
  labels: readonly Label[];
  availability: Availability;
  requests: readonly AvailabilityRequest[];
};

const findPreviousMembership = (cluster: Cluster, host: Host): HostMembership | undefined =>
  findLatestWithSettings(
    listMemberships({ find: (id) => (id === cluster.id ? cluster : null) }, host).filter(
      ({ clusterId, nodeId }) =>
        clusterId === cluster.id &&
        nodeId !== host.report?.swarm?.nodeId &&
        !wasCopyOfNode(host, cluster.nodes.get(nodeId)),
    ),
  );

/**
 * Returns the latest node of the host apart from its current one, also if it was removed. Returns null if there is
 * none in this cluster, or if it had only default settings.
 */
export const findPreviousNode = (cluster: Cluster, host: Host): PreviousNode | null => {
  const previous = findPreviousMembership(cluster, host);
  if (!previous?.settings || !hasSettingsToRestore(previous.settings)) return null;
  const labels = Object.entries(withoutPinLabels(previous.settings.labels)).map(([key, value]) => ({
    key,
    value,
  }));
  const { availability, requests = [] } = previous.settings;
  return { nodeId: previous.nodeId, labels, availability, requests };
};

const explainNothingToRestore = (previous: HostMembership | undefined): string => {
  if (!previous) return 'it has no earlier node in this cluster';
  return previous.settings
    ? `its previous node ${previous.nodeId} was active and had no labels`
    : `the settings of its previous node ${previous.nodeId} were not recorded`;
};

/** Returns a warning if a join that asks for the earlier settings finds none. */
export const warnIfNothingToRestore = (cluster: Cluster, host: Host): Warning[] => {
  if (findPreviousNode(cluster, host)) return [];
  const title = `host ${host.name} has no settings to restore`;
  const cause = explainNothingToRestore(findPreviousMembership(cluster, host));
  return [
    {
      code: 'NOTHING_TO_RESTORE',
      message: `${title}: ${cause}`,
      target: host.id,
      title,
      subjects: [hostSubject(host, `gets only the requested settings: ${cause}`)],
      nextSteps: [
        nextStep('See the nodes that it has been', skep.inspectHost(host.name), stepView('NODE', host.id)),
      ],
    },
  ];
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
          message: `host ${host.name} was node ${nodeId} before and now joins without ${lost.join(', ')}. To restore this, run: skep swarm join --restore --host ${quoteForShell(host.name)}`,
          target: host.id,
          title: `host ${host.name} joins without its earlier settings`,
          subjects: [hostSubject(host, `loses ${lost.join(', ')}`)],
          nextSteps: [nextStep('Join with the earlier settings', skep.restoreNode(host.name))],
        },
      ];
};
