// Decides from the cached state which pins a fully protected cluster adds, removes or repairs.

import { followsPin } from '../../../../shared/service-pins.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { isSuperseded } from '../../../swarm/clusters/superseded.ts';
import { formatLocalData, hasLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { hasService } from '../../../swarm/services/data/inventory/follow-hosts.ts';
import { holdsLocalData, isRecordOf } from '../../../swarm/services/data/inventory/record.ts';
import type { DataPlace } from '../../../swarm/services/data/locate-data.ts';
import { isHome, isHomeRecord, isLocal } from '../../../swarm/services/data/locate-data.ts';
import { listOccupiedNodeIds } from '../../../swarm/services/data/pins/data-places.ts';
import { hasPinLabel, listNodeIdsOfHosts } from '../../../swarm/services/data/pins/labels.ts';
import type { PinStore, ServicePin } from '../../../swarm/services/data/pins/store.ts';
import type { UnpinnedDeps, UnpinnedService } from '../../../swarm/services/data/pins/unpinned.ts';
import { findUnpinnedData, mayNeedPin } from '../../../swarm/services/data/pins/unpinned.ts';
import { listCachedMounts, locateCachedData } from '../../../swarm/services/data/service-data.ts';
import { getServiceKind, isScheduled } from '../../../swarm/services/kinds/service-kind.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { matchesConstraint } from '../../../swarm/tasks/constraints.ts';
import type { PinRisk } from './pin-risks.ts';
import { findPinRisk } from './pin-risks.ts';
import type { AutomaticPinState } from './state.ts';
import { hasPinForTieEnded, planPinForTie } from './tied-services.ts';

export type PinPlanDeps = UnpinnedDeps & { hosts: Hosts; pins: PinStore; automaticPins: AutomaticPinState };

export type PinChange =
  | { action: 'addAutomaticPin'; hostId: string; nodeId: string; tie?: string }
  | { action: 'removeAutomaticPin'; hasTieEnded?: boolean }
  | { action: 'restorePinLabel'; nodeIds: string[] };

export type UnprotectedService = UnpinnedService & {
  /** Set if Skep may pin the service to that host by itself. */
  hostId: string | null;
  hasOptOut: boolean;
  /** Set if a pin would bring a second task to the data. The next steps then are the cure, and the pin despite it. */
  pinRisk?: PinRisk['reason'];
};

/** Returns why a service that `pin --all` would pin needs the decision of a user. It continues the service's name. */
const findDoubt = (
  { state, dataTracker, hosts, pins }: PinPlanDeps,
  cluster: Cluster,
  { service, places }: UnpinnedService,
  { nodeId, hostname }: DataPlace,
): string | null => {
  if (listOccupiedNodeIds({ tasks: [...state.tasks(cluster.id, service.id)] }).some((id) => id !== nodeId))
    return `has data on ${hostname}, and a task on another node`;
  const host = hosts.findByMember(nodeId);
  const pin = pins.find(cluster.id, service.name);
  // A user has chosen this host, and another tool has dropped the constraint.
  if (pin && !pin.isAutomatic && pin.hostIds.join() === host?.id) return null;
  if (host?.isEphemeral) return `has data on ${hostname}, which is an ephemeral host`;
  if (!places.some(({ record }) => record?.isShared === false))
    return places.every(({ kind }) => kind === 'BIND')
      ? `has a folder on ${hostname}, whose agent cannot confirm that it is local. An agent in a container needs the host’s mount table, which a new install command gives it`
      : `has data on ${hostname}, whose agent has not confirmed that this storage is local`;
  const copy = dataTracker
    .listInCluster(cluster.id)
    .filter((record) => isHomeRecord(record) && record.kind === 'VOLUME' && !hasService(state, record))
    .find(
      (record) =>
        record.nodeId !== nodeId &&
        holdsLocalData(record) &&
        places.some(({ source }) => source === record.source),
    );
  return copy
    ? `has data on ${hostname}, but the removed service ${copy.serviceName} has left the ${formatLocalData(copy)}`
    : null;
};

/** Returns null unless Docker could start the service without its data. */
export const findUnprotectedService = (
  deps: PinPlanDeps,
  cluster: Cluster,
  service: CachedService,
): UnprotectedService | null => {
  if (!mayNeedPin(service)) return null;
  const unpinned = findUnpinnedData(deps, cluster, service, deps.state.tasks(cluster.id, service.id));
  const [place] = unpinned?.places ?? [];
  if (!unpinned?.isAtRisk || !place) return null;
  const result = { ...unpinned, hostId: null, hasOptOut: deps.pins.hasOptOut(cluster.id, service.name) };
  if (unpinned.skipReason !== null) return result;
  const doubt = result.hasOptOut
    ? `has data on ${place.hostname}, and a user has unpinned it`
    : findDoubt(deps, cluster, unpinned, place);
  if (doubt) return { ...result, message: `${service.name} ${doubt}` };
  // A pin that another tool has dropped is still a pin.
  const risk = deps.pins.find(cluster.id, service.name) ? null : findPinRisk(deps, cluster, service);
  if (!risk) return { ...result, hostId: deps.hosts.findByMember(place.nodeId)?.id ?? null };
  const message = `${service.name} has data on ${place.hostname}, but ${risk.detail}`;
  return { ...result, pinRisk: risk.reason, message, nextSteps: risk.nextSteps };
};

export const needsLocalData = (
  deps: Pick<PinPlanDeps, 'state' | 'dataTracker'>,
  cluster: Cluster,
  service: CachedService,
): boolean => {
  const tasks = deps.state.tasks(cluster.id, service.id);
  const homes = locateCachedData(deps, cluster, service, tasks).filter(isHome);
  const mounts = listCachedMounts(service, tasks);
  // A mount without a known place has yet to get its first task.
  const unused = mounts.filter(({ source }) => !homes.some(({ mount }) => mount === source));
  return homes.some(isLocal) || hasLocalData({ mounts: unused });
};

export const hasLeftData = ({ dataTracker }: PinPlanDeps, clusterId: string, name: string): boolean =>
  dataTracker.listInCluster(clusterId).some((record) => isHomeRecord(record) && isRecordOf(name, record));

/** A label on another node means that the record may be outdated, as after a restore of the server. */
const planLabelRepair = (
  { hosts, automaticPins }: PinPlanDeps,
  { nodes }: Cluster,
  { serviceName, hostIds, tie }: ServicePin,
): PinChange | null => {
  const pinnedIds = listNodeIdsOfHosts(hosts, hostIds);
  const missing = pinnedIds
    .flatMap((id) => nodes.get(id) ?? [])
    .filter((node) => !hasPinLabel(node, serviceName));
  // A tie confirms the record, also for a host that has joined again without Skep.
  const isConfirmed = (node: ObservedNode): boolean =>
    automaticPins.hasSeenLabel(node.id, serviceName) || (tie !== undefined && matchesConstraint(tie, node));
  if (missing.length === 0 || !missing.every(isConfirmed)) return null;
  const isOnOtherNode = [...nodes.values()].some(
    (node) => !pinnedIds.includes(node.id) && hasPinLabel(node, serviceName) && !isSuperseded(node, nodes),
  );
  return isOnOtherNode ? null : { action: 'restorePinLabel', nodeIds: missing.map(({ id }) => id) };
};

/** @param service null if it was removed. */
export const planPinChange = (
  deps: PinPlanDeps,
  cluster: Cluster,
  name: string,
  service: CachedService | null,
): PinChange | null => {
  const pin = deps.pins.find(cluster.id, name);
  if (!service) {
    // The inventory of the cluster lacks the data of a host that is in no swarm, or in another one.
    const areHostsKnown = pin?.hostIds.every((id) =>
      cluster.nodes.has(listNodeIdsOfHosts(deps.hosts, [id])[0] ?? ''),
    );
    const hasEnded = pin?.isAutomatic && areHostsKnown && !hasLeftData(deps, cluster.id, name);
    return hasEnded ? { action: 'removeAutomaticPin' } : null;
  }
  if (!deps.state.knowsTasks(cluster.id, service.id)) return null;
  if (pin?.isAutomatic && !needsLocalData(deps, cluster, service)) return { action: 'removeAutomaticPin' };
  if (hasPinForTieEnded(deps, cluster, pin, service))
    return { action: 'removeAutomaticPin', hasTieEnded: true };
  if (followsPin(service)) return pin && planLabelRepair(deps, cluster, pin);
  const { hostId = null, places: [place] = [] } = findUnprotectedService(deps, cluster, service) ?? {};
  const target =
    hostId !== null && place ? { hostId, nodeId: place.nodeId } : planPinForTie(deps, cluster, service);
  // Only a user changes the hosts of a pin that a user has asked for.
  if (!target || (pin && !pin.isAutomatic && pin.hostIds.join() !== target.hostId)) return null;
  return { action: 'addAutomaticPin', ...target };
};

/** Whether it is a one-time service or a job that no scheduler starts again. */
export const hasFinished = ({ state }: Pick<PinPlanDeps, 'state'>, service: CachedService): boolean => {
  const read = { service, tasks: state.tasks(service.clusterId, service.id) };
  return getServiceKind(read).kind === 'once' && !isScheduled(read);
};
