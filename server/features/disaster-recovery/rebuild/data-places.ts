// Finds the machines on which a service of the lost cluster has its data, and checks what the hosts have now.

import { maxLocalResources } from '../../../../protocol/commands.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { startInSlices } from '../../../platform/time-slices.ts';
import { expandSource, type StorageMount } from '../../../swarm/nodes/impact/local-data.ts';
import { toImpactService } from '../../../swarm/nodes/impact/state.ts';
import { hasRun } from '../../../swarm/services/data/inventory/homes.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import { isRunning } from '../../../swarm/tasks/tasks.ts';
import type { LostService } from '../recovery/lost-state.ts';
import { listNeededPlaces, type TaskLocation } from '../recovery/needed-places.ts';
import { findScheduledDataNode } from '../recovery/scheduled-data.ts';
import type { RebuildContext } from './context.ts';
import type { RebuildDeps } from './deps.ts';
import type { FutureNode } from './machines.ts';

/** A volume or folder that a replica has used. `node` is null if its machine is not in the new cluster. */
export type RebuildPlace = {
  mount: StorageMount;
  slot: number | null;
  /** `nodeId` is the id that it had in the lost cluster. */
  machine: { nodeId: string; name: string };
  node: FutureNode | null;
};

/** UNKNOWN means that the host's agent cannot tell. NOT_LOCAL is network storage, a socket or a device. */
type SourceState = 'LOCAL' | 'NOT_LOCAL' | 'MISSING' | 'UNKNOWN';
export type GetSourceState = (service: LostService, place: RebuildPlace, node: FutureNode) => SourceState;

export const getSource = ({ name }: LostService, { mount, slot }: RebuildPlace, node: FutureNode): string =>
  // A source with the id of its service has a new name in the new cluster.
  expandSource(mount.source, { service: { id: 'new', name }, node, slot });

const findFutureNode = ({ nodes }: RebuildContext, hostId: string | null | undefined): FutureNode | null =>
  nodes.find(({ host }) => host !== null && host.id === hostId) ?? null;

/** Returns where the service has probably run, for a service of which no place is known. */
const listLikelyRuns = (
  context: RebuildContext,
  service: LostService,
  records: readonly DataRecord[],
): TaskLocation[] => {
  // Its mounts have changed since its last task.
  const homes = records.filter(({ role }) => role === 'HOME');
  if (homes.length > 0) return homes;
  if (service.isScheduled) {
    const nodeId = findScheduledDataNode(service, context.lost.nodes)?.nodeId;
    const machine = context.machines.find(({ node }) => node.id === nodeId);
    // On a remaining machine, a missing volume only means that the service has never run.
    return machine && !findFutureNode(context, machine.host?.id)
      ? [{ nodeId: machine.node.id, slot: 1 }]
      : [];
  }
  const ended = service.tasks
    .filter((task) => hasRun(task) || (task.containerId !== null && task.exitCode !== null))
    .sort((a, b) => Date.parse(a.createdAt) - Date.parse(b.createdAt));
  return [...new Map(ended.map((task) => [task.slot ?? task.nodeId, task])).values()];
};

export const listDataPlaces = (
  { dataTracker }: RebuildDeps,
  context: RebuildContext,
  service: LostService,
): RebuildPlace[] => {
  const { machines } = context;
  const mounts = toImpactService(service.id, service.spec).mounts.filter(({ holdsData }) => holdsData);
  if (mounts.length === 0) return [];
  const nodes = machines.map(({ node }) => node);
  // Records follow their host into the new cluster, where it has another node.
  const records = [context.from, context.into]
    .flatMap(({ id }) => dataTracker.listOfService(id, service.id))
    .map((record) => {
      const machine = machines.find(
        ({ node, host }) => node.id === record.nodeId || host?.id === record.hostId,
      );
      return { ...record, nodeId: machine?.node.id ?? record.nodeId };
    });
  const locate = (runs: readonly TaskLocation[]): RebuildPlace[] =>
    listNeededPlaces(service, runs, nodes, records).flatMap((place) => {
      const { nodeId, slot, record } = place;
      const mount = mounts.find(({ source }) => source === place.mount);
      if (!mount) return [];
      const machine = machines.find(({ node }) => node.id === nodeId);
      const node = findFutureNode(context, machine ? machine.host?.id : record?.hostId);
      return [{ mount, slot, machine: { nodeId, name: machine?.name ?? place.hostname }, node }];
    });
  const lastRun = service.isScheduled ? findScheduledDataNode(service, context.lost.nodes) : null;
  const places = locate(
    lastRun?.hasRun ? [{ nodeId: lastRun.nodeId, slot: 1 }] : service.tasks.filter(isRunning),
  );
  return places.length > 0 ? places : locate(listLikelyRuns(context, service, records));
};

/** Asks each host of the new cluster for the sources of all places. */
export const readSourceStates = async (
  { commands }: RebuildDeps,
  { nodes }: RebuildContext,
  placesByService: ReadonlyMap<LostService, readonly RebuildPlace[]>,
): Promise<GetSourceState> => {
  const states = new Map<string, SourceState>();
  await startInSlices(nodes, async (node) => {
    const { host } = node;
    if (host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadLocalResources')) return;
    const sources = { VOLUME: new Set<string>(), BIND: new Set<string>() };
    for (const [service, places] of placesByService)
      for (const place of places) sources[place.mount.kind].add(getSource(service, place, node));
    for (
      let start = 0;
      start < Math.max(sources.VOLUME.size, sources.BIND.size);
      start += maxLocalResources
    ) {
      const [volumes = [], paths = []] = [sources.VOLUME, sources.BIND].map((set) =>
        [...set].slice(start, start + maxLocalResources),
      );
      const found = await commands
        .read(host.id, { kind: 'ReadLocalResources', volumes, paths, images: [] })
        .catch(ignoreFailure);
      if (!found) return;
      for (const name of volumes) states.set(`${node.id} ${name}`, 'MISSING');
      for (const { name, isShared } of found.volumes)
        states.set(`${node.id} ${name}`, isShared ? 'NOT_LOCAL' : 'LOCAL');
      for (const { path, state } of found.paths)
        states.set(`${node.id} ${path}`, state === 'SHARED' || state === 'SPECIAL' ? 'NOT_LOCAL' : state);
    }
  });
  return (service, place, node) => {
    const state = states.get(`${node.id} ${getSource(service, place, node)}`) ?? 'UNKNOWN';
    return place.mount.isDeclaredShared && state !== 'LOCAL' ? 'NOT_LOCAL' : state;
  };
};
