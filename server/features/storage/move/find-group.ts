// Finds the services that have to move together, and the nodes on which each of them has data.

import { carryOverMarks } from '../../../../shared/mount-marks.ts';
import { getPinnedName } from '../../../../shared/service-pins.ts';
import { toUserSpec } from '../../../../shared/user-spec.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { expandSource } from '../../../swarm/nodes/impact/local-data.ts';
import { type ImpactService, toImpactService } from '../../../swarm/nodes/impact/state.ts';
import { type DataPlace, isHome, isLocal } from '../../../swarm/services/data/locate-data.ts';
import { listNodeIdsOfHosts } from '../../../swarm/services/data/pins/labels.ts';
import { locateServiceData } from '../../../swarm/services/data/service-data.ts';
import { requireService } from '../../../swarm/services/deps.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { parseSettableFields } from '../../../swarm/services/swarm-service.ts';
import { hasNotEnded, isEnding, type Task } from '../../../swarm/tasks/tasks.ts';
import type { MoveDeps } from './deps.ts';

export type ClusterView = {
  clusterId: string;
  nodes: readonly NodeObservation[];
  specs: ReadonlyMap<string, ImpactService>;
};

export type Member = {
  id: string;
  name: string;
  read: ServiceRead;
  /** Its spec without the pin and the temporary changes, which a move replaces. */
  spec: ImpactService;
  replicas: number;
  /** The local data that the inventory has of its replicas. */
  homes: readonly DataPlace[];
  /** Where it has local data or a task. If there is neither, these are the nodes of its pin. */
  nodeIds: readonly string[];
};

/** The first member is the requested service. */
export type Group = readonly [Member, ...Member[]];

export const readMember = async (deps: MoveDeps, view: ClusterView, id: string): Promise<Member> => {
  const { clusterId, specs } = view;
  const read = await requireService(deps, clusterId, id, [{ id, name: specs.get(id)?.name ?? id }]);
  const { name } = read.service;
  const userSpec = carryOverMarks(read.stored.spec, toUserSpec(read.stored.spec));
  const cluster = { id: clusterId, nodes: new Map(view.nodes.map((node) => [node.id, node])) };
  const homes = locateServiceData(deps.dataTracker, cluster, read)
    .filter(isLocal)
    .filter((place) => isHome(place) && place.record?.role === 'HOME');
  // A node that is down never reports the end of its tasks.
  const isLost = (task: Task): boolean =>
    isEnding(task) && cluster.nodes.get(task.nodeId ?? '')?.status.state === 'DOWN';
  const used = [...homes, ...read.tasks.filter((task) => hasNotEnded(task) && !isLost(task))].flatMap(
    ({ nodeId }) => nodeId ?? [],
  );
  const pinned = listNodeIdsOfHosts(deps.hosts, deps.pins.find(clusterId, name)?.hostIds ?? []);
  return {
    id,
    name,
    read,
    spec: toImpactService(id, userSpec),
    replicas: parseSettableFields(userSpec).replicas ?? 0,
    homes,
    nodeIds: [...new Set(used.length > 0 ? used : pinned)],
  };
};

/** Returns the names of the volumes that a service mounts on a node. Templates for tasks stay as they are. */
export const listVolumeNames = (service: ImpactService, node: NodeObservation, onlyData = false): string[] =>
  service.mounts
    .filter(
      ({ kind, holdsData, isDeclaredShared }) =>
        kind === 'VOLUME' && (!onlyData || (holdsData && !isDeclaredShared)),
    )
    .map(({ source }) => expandSource(source, { service, node, slot: 1 }));

/**
 * A service that mounts the same name only on other nodes has volumes of its own. One that follows the pin of a member
 * would be sent after it, so it moves too.
 * @param sharedNames the volumes that are network storage on the source.
 */
export const findGroup = async (
  deps: MoveDeps,
  view: ClusterView,
  requested: Member,
  source: NodeObservation,
  sharedNames: ReadonlySet<string>,
): Promise<Group> => {
  const group: [Member, ...Member[]] = [requested];
  const examinedIds = new Set([requested.id]);
  // The loop also visits the members that it adds.
  for (const member of group) {
    const volumes = listVolumeNames(member.spec, source, true).filter((name) => !sharedNames.has(name));
    for (const spec of view.specs.values()) {
      if (examinedIds.has(spec.id)) continue;
      const followsPin = spec.constraints.some((text) => getPinnedName(text) === member.name.toLowerCase());
      if (!followsPin && !listVolumeNames(spec, source).some((name) => volumes.includes(name))) continue;
      examinedIds.add(spec.id);
      const other = await readMember(deps, view, spec.id);
      if (other.nodeIds.length === 0 || other.nodeIds.includes(source.id)) group.push(other);
    }
  }
  return group;
};
