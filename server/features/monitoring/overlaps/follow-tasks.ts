// Keeps the open overlaps in line with the cached services, and records replicas that share data on hosts whose agents
// report no overlaps.
import { createHash } from 'node:crypto';
import { capabilities } from '../../../../protocol/capabilities.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { addOverlap, endOverlap, isSameOverlap, type NewOverlap, type OverlapRecord } from './incidents.ts';
import { allowsSeveralWriters, listSharedData } from './protected-mounts.ts';
import type { OverlapDeps } from './receive.ts';

const reportsOverlaps = ({ report }: Host): boolean =>
  report?.capabilities?.includes(capabilities.overlaps) ?? false;

/** The tasks do not show other overlaps: after a reboot too, an old task is reported as ended after its successor runs. */
const listOverlapsFromTasks = (deps: OverlapDeps, cluster: Cluster): NewOverlap[] =>
  deps.state.services(cluster.id).flatMap((service) =>
    listSharedData(deps, cluster, service).flatMap(({ nodeId, hostname, mounts, tasks }): NewOverlap[] => {
      const host = deps.hosts.findByMember(nodeId);
      const confirmed = mounts.filter(({ kind, isConfirmed }) => isConfirmed || kind === 'VOLUME');
      const [first, second] = tasks.toSorted((a, b) => (a.createdAt + a.id < b.createdAt + b.id ? -1 : 1));
      if ((host && reportsOverlaps(host)) || confirmed.length === 0 || !first || !second) return [];
      return [
        {
          id: createHash('sha256').update(`${first.id} ${second.id}`).digest('hex').slice(0, 12),
          serviceId: service.id,
          serviceName: service.name,
          relation: 'REPLICA',
          mounts: confirmed.map(({ kind, source }) => ({ kind, source })),
          startedAtMs: Math.max(Date.parse(first.stateAt), Date.parse(second.stateAt)),
          isOpen: true,
          endedAtMs: null,
          clusterId: cluster.id,
          hostId: host?.id ?? nodeId,
          hostname,
          stack: getStackName(service),
          isFromTasks: true,
        },
      ];
    }),
  );

export const followTasks = (deps: OverlapDeps): Promise<void> =>
  deps.overlaps.update((records) => {
    const { clusters, state, clock } = deps;
    const readable = clusters
      .list()
      .filter(({ id, readError }) => !readError && state.readAt(id).tasks !== null);
    const current = readable.flatMap((cluster) => listOverlapsFromTasks(deps, cluster));
    const follow = (record: OverlapRecord): OverlapRecord | [] => {
      if (!record.isOpen || !readable.some(({ id }) => id === record.clusterId)) return record;
      const service = state.service(record.clusterId, record.serviceId);
      // A user has responded to the error by labelling the data as safe to share.
      if (service && allowsSeveralWriters(service, record.mounts)) return [];
      const hasEnded = record.isFromTasks && !current.some((overlap) => isSameOverlap(overlap, record));
      return hasEnded ? endOverlap(record, clock.now().getTime()) : record;
    };
    return current.reduce(addOverlap, records.flatMap(follow));
  });
