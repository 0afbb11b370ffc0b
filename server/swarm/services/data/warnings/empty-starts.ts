// Finds the services that would start without their data on a machine that is new to the cluster. It uses the cached
// tasks, because only those include a task that waits out its restart delay, or is still assigned to a lost node.

import type { LocalData } from '../../../../operations/service-impact.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import type { StorageMount } from '../../../nodes/impact/local-data.ts';
import type { FindPinHosts, ImpactService } from '../../../nodes/impact/state.ts';
import type { DataAdvice } from '../../../nodes/impact/warnings.ts';
import type { HostNames } from '../../../nodes/node-reference.ts';
import { matchesAllConstraints } from '../../../tasks/constraints.ts';
import { hasNotEnded, isActiveJobTask, isEnding, type Task } from '../../../tasks/tasks.ts';
import { toCachedImpactService } from '../../impact-state.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import { type DataRecord, holdsLocalData, isOfMount } from '../inventory/record.ts';
import type { DataTracker } from '../inventory/tracker.ts';
import { findPinHosts } from '../pins/offer.ts';
import type { PinStore } from '../pins/store.ts';
import { listConstraintsForNewHost } from '../pins/tie.ts';
import { listCachedMounts } from '../service-data.ts';
import { adviseWaitingService, listMissedData } from './waiting-tasks.ts';

export type EmptyStartDeps = {
  state: SwarmState;
  dataTracker: DataTracker;
  hosts: HostNames;
  pins: Pick<PinStore, 'find'>;
};

type NewMachine = {
  hostId: string;
  /** Its node with the labels and role that it will have. The availability does not count. */
  node: NodeObservation;
  /** The hosts that it replaces, or seems to replace. The latest comes first. */
  predecessors: readonly { id: string; name: string }[];
};

export type EmptyStart = {
  serviceId: string;
  name: string;
  isGlobal: boolean;
  isCertain: boolean;
  localData: LocalData[];
  /** Whether the inventory has this data on a predecessor, so that `acceptDataMove` can give it up. */
  isAcceptable: boolean;
  /** Whether it also misses data that `acceptDataMove` cannot give up. */
  needsOverride: boolean;
  /** How to keep it from starting there, if the machine replaces none. */
  waitingAdvice: DataAdvice;
};

type ServiceWithData = { spec: ImpactService; mounts: StorageMount[]; tasks: readonly Task[] };

const toServiceWithData = (
  pins: EmptyStartDeps['pins'],
  service: CachedService,
  tasks: readonly Task[],
): ServiceWithData => ({
  spec: { ...toCachedImpactService(service, tasks), constraints: listConstraintsForNewHost(pins, service) },
  tasks,
  mounts: listCachedMounts(service, tasks).filter(({ holdsData }) => holdsData),
});

const findEmptyStart = (
  { nodes }: Cluster,
  { spec, mounts, tasks }: ServiceWithData,
  { node, predecessors }: NewMachine,
  records: readonly DataRecord[],
  findHosts: FindPinHosts,
): EmptyStart | null => {
  const isPredecessor = (hostId: string | null): boolean => predecessors.some(({ id }) => id === hostId);
  const isPlaced = (task: Task): boolean => {
    const other = nodes.get(task.nodeId ?? '');
    // Just after a drain, the cache may lack the task's replacement.
    if (other?.availability === 'DRAIN' && !isActiveJobTask(task)) return false;
    return other !== undefined && other.status.state !== 'DOWN' && !isPredecessor(other.hostId);
  };
  const desired = tasks.filter((task) => hasNotEnded(task) && !isEnding(task));
  const placed = desired.filter(isPlaced);
  const isGlobal = spec.mode === 'GLOBAL';
  const hasRunHere = tasks.some(({ nodeId }) => nodeId === node.id);
  const waitingCount = desired.length - placed.length;
  if (isGlobal ? hasRunHere : waitingCount === 0 || spec.mode === 'GLOBAL_JOB') return null;

  // Each task of a global service has its own data, so only that of the predecessor counts.
  const relevant = isGlobal ? records.filter(({ hostId }) => isPredecessor(hostId)) : records;
  const missed = isGlobal
    ? relevant
        .filter((record) => holdsLocalData(record) && mounts.some((mount) => isOfMount(record, mount)))
        .map((record) => ({ record, isCertain: true }))
    : listMissedData({ spec, placed, mounts, waitingCount, newNodes: [node] }, records);
  const unknown =
    predecessors.length === 0 || hasRunHere
      ? []
      : mounts.filter(
          (mount) => !mount.isDeclaredShared && !relevant.some((record) => isOfMount(record, mount)),
        );
  if (missed.length + unknown.length === 0) return null;
  const isAcceptable = ({ record }: { record: DataRecord }): boolean =>
    isPredecessor(record.hostId) && record.serviceId === spec.id;
  // Accepting makes the place of a move the service's home, or leaves it with the volumes of earlier moves.
  const hasOtherData = relevant.some(
    (record) =>
      holdsLocalData(record) &&
      mounts.some((mount) => isOfMount(record, mount)) &&
      (record.move !== null ||
        (record.role === 'OTHER' && record.nodeId !== node.id && !isAcceptable({ record }))),
  );
  const oldMachine = `the old ${predecessors[0]?.name}`;
  return {
    serviceId: spec.id,
    name: spec.name,
    isGlobal,
    isCertain: missed.some(({ isCertain }) => isCertain),
    localData: [
      ...missed.map(({ record }) =>
        isPredecessor(record.hostId) ? { ...record, hostname: oldMachine } : record,
      ),
      ...unknown.map(({ kind, source }) => ({ kind, source, nodeId: '', hostname: oldMachine })),
    ],
    waitingAdvice: adviseWaitingService(
      spec,
      desired.length,
      missed.map(({ record }) => record),
      findHosts(spec.id),
    ),
    isAcceptable: missed.some(isAcceptable),
    needsOverride: unknown.length > 0 || hasOtherData || !missed.every(isAcceptable),
  };
};

/**
 * On a machine with a predecessor, a local mount of which the inventory knows nothing counts as data.
 * @returns null if the services of the cluster have not been read.
 */
export const createEmptyStartFinder = (
  { state, dataTracker, hosts, pins }: EmptyStartDeps,
  cluster: Cluster,
): ((machine: NewMachine) => EmptyStart[]) | null => {
  if (state.readAt(cluster.id).tasks === null) return null;
  const services = state
    .services(cluster.id)
    .filter(({ mounts }) => mounts.length > 0)
    .map((service) => toServiceWithData(pins, service, state.tasks(cluster.id, service.id)))
    .filter(({ mounts }) => mounts.length > 0);
  const findHosts: FindPinHosts = (id) => findPinHosts({ state, dataTracker, hosts }, cluster, id);
  return (machine) => {
    const eligible = services.filter(({ spec }) => matchesAllConstraints(spec.constraints, machine.node));
    if (eligible.length === 0) return [];
    // A host that joins again brings its data along.
    const records = dataTracker
      .listInCluster(cluster.id)
      .map((record) => (record.hostId === machine.hostId ? { ...record, nodeId: machine.node.id } : record));
    return eligible.flatMap((service) => findEmptyStart(cluster, service, machine, records, findHosts) ?? []);
  };
};
