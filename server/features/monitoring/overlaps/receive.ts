// Stores those of an agent's overlaps that concern protected data. The agent cannot know which do.
import type { RequestResult } from '../../../../protocol/messages.ts';
import type { Overlap } from '../../../../protocol/overlaps.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { getLastClusterId, type Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { protectsData } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { addOverlap, isSameOverlap, type NewOverlap } from './incidents.ts';
import { isProtected, type MountSources, selectExclusiveMounts } from './protected-mounts.ts';
import type { OverlapStore } from './store.ts';

export type OverlapDeps = MountSources & {
  overlaps: OverlapStore;
  hosts: Pick<Hosts, 'find' | 'findByMember'>;
  clusters: Pick<Clusters, 'find' | 'list'>;
  clock: Clock;
};

/** How long an overlap waits for a new service to be cached, and for the inventory to learn whether its data is local. */
export const confirmationTimeoutMs = 30_000;
const maxDeferred = 1_000;

export const createOverlapReceiver = (deps: OverlapDeps) => {
  const { overlaps, hosts, clusters, state, pins, clock } = deps;
  const deferredSinceMs = new Map<string, number>();

  const mayDefer = (host: Host, { id }: Overlap): boolean => {
    const key = `${host.id} ${id}`;
    const sinceMs = deferredSinceMs.get(key) ?? clock.monotonicMs();
    deferredSinceMs.set(key, sinceMs);
    for (const oldest of deferredSinceMs.keys()) {
      if (deferredSinceMs.size <= maxDeferred) break;
      deferredSinceMs.delete(oldest);
    }
    return clock.monotonicMs() - sinceMs < confirmationTimeoutMs;
  };

  const classify = (host: Host, overlap: Overlap): NewOverlap | 'IGNORE' | 'DEFER' => {
    const known = overlaps.list().find((record) => isSameOverlap(record, { ...overlap, hostId: host.id }));
    if (known) return { ...known, isOpen: overlap.isOpen, endedAtMs: overlap.endedAtMs };
    // The report of a host whose engine is down has no membership.
    const cluster = clusters.find(getLastClusterId(host) ?? host.memberships[0]?.clusterId ?? '');
    if (!cluster) return 'IGNORE';
    const service =
      state.service(cluster.id, overlap.serviceId) ?? state.service(cluster.id, overlap.serviceName);
    if (!service) {
      if (!protectsData(cluster) && !pins.find(cluster.id, overlap.serviceName)) return 'IGNORE';
      return state.readAt(cluster.id).services === null || mayDefer(host, overlap) ? 'DEFER' : 'IGNORE';
    }
    if (!isProtected(deps, cluster, service)) return 'IGNORE';
    const mounts = selectExclusiveMounts(deps, service, host.memberships[0]?.nodeId ?? null, overlap.mounts);
    if (mounts.length === 0) return 'IGNORE';
    if (!mounts.every(({ isConfirmed }) => isConfirmed) && mayDefer(host, overlap)) return 'DEFER';
    return {
      ...overlap,
      serviceId: service.id,
      serviceName: service.name,
      mounts: mounts.map(({ kind, source }) => ({ kind, source })),
      clusterId: cluster.id,
      hostId: host.id,
      hostname: cluster.nodes.get(host.memberships[0]?.nodeId ?? '')?.hostname ?? host.name,
      stack: getStackName(service),
    };
  };

  return async (hostId: string, reported: readonly Overlap[]): Promise<RequestResult<'overlaps'>> => {
    const host = hosts.find(hostId);
    const results = host ? reported.map((overlap) => classify(host, overlap)) : [];
    const accepted = results.filter((result) => typeof result !== 'string');
    if (accepted.length > 0) await overlaps.update((records) => accepted.reduce(addOverlap, records));
    return { deferredIds: reported.filter((_, index) => results[index] === 'DEFER').map(({ id }) => id) };
  };
};
