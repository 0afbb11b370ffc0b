// Finds the services whose data a volume holds: from its containers, from Swarm's tasks, and from the
// inventory, which outlasts those tasks.

import { mapInSlices } from '../../../platform/time-slices.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { expandSource } from '../../../swarm/nodes/impact/local-data.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import type { PruneDeps } from '../../inspect/usage/prune.ts';

/** `movedTo` is the hostname of the node where the service runs without this volume's data. */
export type VolumeUser = { id: string; name: string; stack: string | null; movedTo: string | null };

type Container = { name: string; serviceId: string | null };
type FindUsers = (
  nodeId: string,
  volume: string,
  containers: readonly Container[],
) => { services: VolumeUser[]; containers: string[] };

/** Every manager lists the cluster volumes, wherever they are mounted. */
const anyNode = '*';

const listVolumeSources = ({ spec }: Task): string[] =>
  ((Object(spec.ContainerSpec).Mounts ?? []) as { Type?: string; Source?: string }[]).flatMap(
    ({ Type, Source }) => (Type?.toLowerCase() === 'volume' && Source ? [Source] : []),
  );

export const indexVolumeUsers = async (
  { state, dataTracker }: Pick<PruneDeps, 'state' | 'dataTracker'>,
  cluster: Cluster,
): Promise<FindUsers> => {
  /** By node and volume, then by service id. */
  const moves = new Map<string, Map<string, string | null>>();
  const add = (nodeId: string, volume: string, serviceId: string, movedTo: string | null): void => {
    const key = `${nodeId} ${volume}`;
    moves.set(key, (moves.get(key) ?? new Map<string, string | null>()).set(serviceId, movedTo));
  };
  const services = new Map(state.services(cluster.id).map((service) => [service.id, service]));
  await mapInSlices([...services.values()], (service) => {
    for (const task of service.mounts.length > 0 ? state.tasks(cluster.id, service.id) : []) {
      const node = cluster.nodes.get(task.nodeId ?? '');
      if (!node) continue;
      for (const source of listVolumeSources(task))
        add(node.id, expandSource(source, { service, node, slot: task.slot }), service.id, null);
    }
    for (const { type, source } of service.mounts)
      if (type === 'cluster' && source) add(anyNode, source, service.id, null);
  });
  const allHomes = dataTracker.listHomes(cluster.id);
  /** A task that started elsewhere and has returned leaves a volume of the same name. */
  const findHomeElsewhere = ({
    role,
    isShared,
    nodeId,
    source,
    serviceId,
  }: DataRecord): DataRecord | undefined => {
    const homes = role === 'OTHER' && !isShared ? (allHomes.get(serviceId ?? '') ?? []) : [];
    return homes.some((home) => (home.move ?? home).nodeId === nodeId)
      ? undefined
      : homes.find((home) => home.source === source && home.move === null);
  };
  for (const record of dataTracker.listInCluster(cluster.id)) {
    const { nodeId, source, serviceId, move } = record;
    if (serviceId !== null)
      add(nodeId, source, serviceId, (move ?? findHomeElsewhere(record))?.hostname ?? null);
  }
  return (nodeId, volume, containers) => {
    const known = moves.get(`${nodeId} ${volume}`) ?? moves.get(`${anyNode} ${volume}`);
    const ids = new Set([
      ...(known?.keys() ?? []),
      ...containers.flatMap(({ serviceId }) => serviceId ?? []),
    ]);
    return {
      services: [...ids]
        .flatMap((id) => services.get(id) ?? [])
        .map((service) => ({
          id: service.id,
          name: service.name,
          stack: getStackName(service),
          movedTo: known?.get(service.id) ?? null,
        }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
      containers: containers
        .filter(({ serviceId }) => !services.has(serviceId ?? ''))
        .map(({ name }) => name),
    };
  };
};
