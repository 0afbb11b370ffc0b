// Decides when a service that its user's own constraint ties to one node gets a pin for the hold, and when that pin ends.

import type { Hosts } from '../../../hosts/registry.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { isSchedulable } from '../../../swarm/nodes/impact/cluster-model.ts';
import { isHome, isLocal } from '../../../swarm/services/data/locate-data.ts';
import { listOccupiedNodeIds } from '../../../swarm/services/data/pins/data-places.ts';
import { canHoldPins } from '../../../swarm/services/data/pins/hold-support.ts';
import { listLastingConflicts } from '../../../swarm/services/data/pins/rules.ts';
import type { PinStore, ServicePin } from '../../../swarm/services/data/pins/store.ts';
import { findPinnedNode, findTie, hasTieMoved } from '../../../swarm/services/data/pins/tie.ts';
import type { UnpinnedDeps } from '../../../swarm/services/data/pins/unpinned.ts';
import { findUnpinnedData } from '../../../swarm/services/data/pins/unpinned.ts';
import { locateCachedData } from '../../../swarm/services/data/service-data.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { hasExclusiveData } from './pin-risks.ts';

type Deps = Pick<UnpinnedDeps, 'state' | 'dataTracker'> & { hosts: Hosts; pins: PinStore };

/** Such a pin costs no failover, so a folder that no agent can confirm as local needs no decision of a user. */
export const planPinForTie = (
  deps: Deps & UnpinnedDeps,
  cluster: Cluster,
  service: CachedService,
): { hostId: string; nodeId: string; tie: string } | null => {
  const { state, hosts, pins } = deps;
  const tie = findTie(cluster, service);
  if (tie === undefined || pins.hasOptOut(cluster.id, service.name) || !hasExclusiveData(deps, service))
    return null;
  if (!pins.find(cluster.id, service.name) && !canHoldPins(hosts, cluster)) return null;
  const tasks = [...state.tasks(cluster.id, service.id)];
  const unpinned = findUnpinnedData(deps, cluster, service, tasks, true);
  const place = unpinned?.places.find(({ kind, record }) => kind === 'BIND' || record?.isShared === false);
  if (!place || unpinned?.skipReason !== null) return null;
  const { nodeId } = place;
  const host = hosts.findByMember(nodeId);
  const isAtHome = listOccupiedNodeIds({ tasks }).every((id) => id === nodeId);
  return host && !host.isEphemeral && isAtHome ? { hostId: host.id, nodeId, tie } : null;
};

/**
 * Whether the pin for a tie can only keep its service waiting. Once its host has left, it stays only while its removal
 * would start the service at once on a machine without its data.
 */
export const hasPinForTieEnded = (
  deps: Deps,
  cluster: Cluster,
  pin: ServicePin | null,
  service: CachedService,
): boolean => {
  if (pin?.tie === undefined) return false;
  if (hasTieMoved(deps.hosts, cluster, pin, service)) return true;
  if (findPinnedNode(deps.hosts, cluster, pin)) return false;
  const homes = locateCachedData(deps, cluster, service).filter(isHome).filter(isLocal);
  return [...cluster.nodes.values()]
    .filter((node) => isSchedulable(node) && listLastingConflicts(service, [node]).length === 0)
    .every(({ id }) => homes.every(({ nodeId }) => nodeId === id));
};

/** Follows a user who has reworded or removed the tie. Without a tie, the pin is an ordinary automatic one. */
export const recordChangedTie = async (
  { hosts, pins }: Deps,
  cluster: Cluster,
  service: CachedService,
): Promise<void> => {
  const pin = pins.find(cluster.id, service.name);
  if (pin?.tie === undefined || service.constraints.includes(pin.tie)) return;
  if (!hasTieMoved(hosts, cluster, pin, service)) await pins.save({ ...pin, tie: findTie(cluster, service) });
};
