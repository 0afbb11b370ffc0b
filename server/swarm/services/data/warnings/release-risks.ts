// Predicts for which data a protected cluster refuses the next release of a service. Unlike the checks of that release,
// it needs no task, so it also works before the first deployment. All functions are pure.

import type { AnonymousData } from '../../../../operations/service-impact.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { HostResources, StorageMount } from '../../../nodes/impact/local-data.ts';
import { findLocalData, isPerSlot } from '../../../nodes/impact/local-data.ts';
import type { ImpactService } from '../../../nodes/impact/state.ts';
import { isGlobal } from '../../../nodes/impact/state.ts';

export type ReleaseFacts = {
  service: ImpactService;
  replicas: number;
  /** The nodes that may get a new task. */
  nodes: readonly NodeObservation[];
  /** The node of each task that is placed. */
  taskNodeIds: readonly string[];
  resources: ReadonlyMap<string, HostResources>;
};

export type ReleaseRisks = {
  /** A new task may start on a node that lacks these mounts' data. */
  missed: StorageMount[];
  /** The old and the new task may write to these mounts at once. */
  contested: StorageMount[];
  /** The anonymous volumes, which a new task does not get. */
  dropped: Pick<AnonymousData, 'path'>[];
};

/** The scheduler prefers the nodes with the fewest tasks of the service, as in `displaceForUpdate`. */
const mayChangeNode = ({ service, replicas, nodes, taskNodeIds }: ReleaseFacts): boolean => {
  const isPlaced = taskNodeIds.length === replicas;
  const counts = nodes
    .map(({ id }, index) =>
      isPlaced
        ? taskNodeIds.filter((other) => other === id).length
        : Math.ceil((replicas - index) / nodes.length),
    )
    .sort((a, b) => a - b);
  const [fewest, most = 0] = [counts[0], counts.at(-1)];
  if (fewest === undefined) return false;
  // A task on a paused node is replaced on another.
  if (counts.reduce((sum, count) => sum + count) < replicas) return true;
  const hasRoom = service.maxReplicas === 0 || fewest < service.maxReplicas;
  const overlaps = service.isStartFirst || service.parallelism !== 1;
  return nodes.length > 1 && hasRoom && (fewest < most || overlaps);
};

/** A mount that a host has not reported counts as local. */
const isLocalOnAnyNode = ({ service, nodes, resources }: ReleaseFacts, mount: StorageMount): boolean =>
  nodes.some(
    (node) =>
      findLocalData({ service: { ...service, mounts: [mount] }, node, slot: 1 }, resources.get(node.id))
        .length > 0,
  );

export const predictMountRisks = (facts: ReleaseFacts): Omit<ReleaseRisks, 'dropped'> => {
  const { service, replicas, nodes, resources } = facts;
  if (isGlobal(service) || replicas === 0 || nodes.length === 0) return { missed: [], contested: [] };
  const isSpecial = ({ source }: StorageMount): boolean =>
    nodes.every(({ id }) => resources.get(id)?.paths.get(source) === 'SPECIAL');
  const exclusive = service.mounts.filter((mount) => mount.isExclusive && !isSpecial(mount));
  // Replicas that already share a volume are made for that.
  const overlaps =
    service.mode === 'REPLICATED' && service.isStartFirst && (replicas === 1 || exclusive.some(isPerSlot));
  return {
    missed: mayChangeNode(facts) ? service.mounts.filter((mount) => isLocalOnAnyNode(facts, mount)) : [],
    contested: overlaps ? exclusive : [],
  };
};
