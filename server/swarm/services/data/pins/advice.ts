// Offers a pin in a warning that a service may start without its data.

import type { Json } from '../../../../../shared/json.ts';
import { hasPin } from '../../../../../shared/service-pins.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { suggestKeepingWithData } from '../../../nodes/impact/remedies.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { type DataAdvice, toPinAdvice } from '../../../nodes/impact/warnings.ts';
import type { HostNames } from '../../../nodes/node-reference.ts';
import type { ServiceRead } from '../../read.ts';
import { isRecordOf } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { listDataPlaces } from './data-places.ts';
import { toPinnableHosts } from './offer.ts';
import { toPinCandidate } from './rules.ts';

/**
 * @param change `read` is null for a new service, and `spec` is the spec after the change.
 * @param nodeIds one node with data for each replica.
 * @returns null if a pin would be refused, or would not bring each replica to its data.
 */
export const advisePin = (
  deps: { dataTracker: DataTracker; hosts: HostNames },
  cluster: Cluster,
  { read, spec }: { read: ServiceRead | null; spec: Json },
  nodeIds: readonly string[],
): DataAdvice | null => {
  const { dataTracker } = deps;
  const { name } = toImpactService('', spec);
  const hosts = toPinnableHosts(cluster, toPinCandidate(spec), nodeIds, deps.hosts);
  const isPinnableNow = read
    ? toPinnableHosts(cluster, read, nodeIds) !== null
    : dataTracker.listInCluster(cluster.id).some((record) => isRecordOf(name, record));
  if (!hosts || !isPinnableNow || hasPin(spec)) return null;
  const places = listDataPlaces(dataTracker, cluster, name, read);
  const isDefault =
    places.every(({ nodeId, move }) => move === null && nodeIds.includes(nodeId)) &&
    nodeIds.every((id) => places.some(({ nodeId }) => nodeId === id));
  return toPinAdvice(suggestKeepingWithData(name, isDefault ? [] : hosts));
};
