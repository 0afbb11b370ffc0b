// The next step that pins a service to hosts on which the user has restored its data. A pin alone would be refused.
import { type NextStep, nextStep } from '../../../../platform/next-step.ts';
import { chain } from '../../../../platform/steps/command.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { findHomeNode } from '../inventory/homes.ts';
import { holdsLocalData } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';

type Restore = {
  /** The nodes that had the data, by id, because a replacement can have the same hostname. */
  sourceNodeIds: readonly string[];
  /** The hosts that get it, in the same order. Missing ones become placeholders. */
  targets?: readonly string[];
  /** The other hosts of the pin. */
  otherHosts?: readonly string[];
};

/** Returns the nodes on which the service has left data, and whose machines are down or no longer in the cluster. */
export const listAbsentDataNodeIds = (
  dataTracker: Pick<DataTracker, 'listOfService'>,
  cluster: Cluster,
  serviceId: string,
): string[] => [
  ...new Set(
    dataTracker
      .listOfService(cluster.id, serviceId)
      .filter((record) => record.role === 'HOME' && holdsLocalData(record))
      .filter((home) => findHomeNode(cluster, home)?.status.state !== 'READY')
      .map(({ nodeId }) => nodeId),
  ),
];

export const suggestPinToRestoredData = (
  text: string,
  service: string,
  { sourceNodeIds, targets = [], otherHosts = [] }: Restore,
): NextStep => {
  const length = Math.max(1, sourceNodeIds.length, targets.length);
  const hosts = Array.from(
    { length },
    (_, index) => targets[index] ?? (length === 1 ? 'HOST' : `HOST${index + 1}`),
  );
  const acceptances = sourceNodeIds.map((id, index) =>
    skep.acceptMove(service, { from: id, to: hosts[index] ?? '' }),
  );
  return nextStep(text, chain(...acceptances, skep.pinService(service, [...hosts, ...otherHosts])));
};
