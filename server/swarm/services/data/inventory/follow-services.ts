// Records in the inventory where the replicas of each service have their data. Docker forgets that with a slot's old
// tasks.
import type { Clock } from '../../../../../shared/clock.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { type ResourceDeps, readHostResources } from '../../../nodes/impact/read-resources.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { toCachedImpactService, toImpactTasks } from '../../impact-state.ts';
import { isScheduled, restartsAfterSuccess } from '../../kinds/service-kind.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import { computeChange, type Examination } from './compute-change.ts';
import { hasService, mayReachCopy } from './follow-hosts.ts';
import { findHomesInHistory, hasRun, isSamePlace, listCurrentPlaces } from './homes.ts';
import type { Inventory } from './inventory.ts';
import { createRecord, type DataRecord, holdsLocalData, isRecordOf } from './record.ts';
import { isExpectedVolume } from './vanished-volumes.ts';

type Deps = ResourceDeps & { state: SwarmState; inventory: Inventory; clock: Clock };

/** The interval for checking whether data that was left behind still exists. */
export const recheckMs = 30_000;

/** Wider than `isGivenUp`, which only a decommission sets: this includes accepted moves and disposable data. */
const isNoLongerExpected = ({ role, isExempt, givenUpAt }: DataRecord): boolean =>
  role === 'OTHER' && (isExempt || givenUpAt !== undefined);

const wasGivenUpAfter = ({ givenUpAt }: DataRecord, time: string): boolean =>
  givenUpAt !== undefined && Date.parse(givenUpAt) > Date.parse(time);

/** The cache may still list such a task as running, which must not make its place a home again. */
const usedGivenUpData = ({ nodeId, createdAt }: Task, givenUp: readonly DataRecord[]): boolean =>
  givenUp.some((record) => record.nodeId === nodeId && wasGivenUpAfter(record, createdAt));

/** Docker updates a task when it ends, so this also finds those that came and went while the server was down. */
const hasRunSinceGivingUp = ({ updatedAt }: Task, givenUp: readonly DataRecord[]): boolean =>
  givenUp.some(({ givenUpAt }) => givenUpAt) && !givenUp.some((record) => wasGivenUpAfter(record, updatedAt));

/**
 * Queries only the hosts of new places, of inherited homes and of data that was left behind. Only the services that were
 * queried get the result, which lacks the volumes of the others.
 */
const addResources = async (deps: Deps, { nodes }: Cluster, items: readonly Examination[]) => {
  const nodeIds = new Set<string>();
  const queried = items.filter(({ service, context, records }) => {
    const unknown = [
      ...[
        ...listCurrentPlaces(context),
        ...(context.isScheduled ? findHomesInHistory(context, deps.clock.now()) : []),
      ].filter((place) => !records.some((home) => home.isShared !== null && isSamePlace(home, place, nodes))),
      ...records.filter(({ move, serviceId }) => move !== null || serviceId !== service.id),
    ];
    if (unknown.length === 0) return false;
    const reachable = records.filter(
      (record) => isExpectedVolume(record) && nodes.get(record.nodeId)?.status.state === 'READY',
    );
    for (const { nodeId } of [...unknown, ...reachable]) nodeIds.add(nodeId);
    return true;
  });
  const resources = await readHostResources(
    deps,
    {
      nodes: [...nodeIds].filter((id) => !mayReachCopy(deps, id)).flatMap((id) => nodes.get(id) ?? []),
      tasks: queried.flatMap(({ service, context, records }) => [
        ...toImpactTasks(context.tasks),
        ...records.map(({ slot }) => ({ serviceId: service.id, slot })),
      ]),
    },
    queried.map(({ context }) => ({ ...context.service, image: null })),
  );
  const isQueried = new Set(queried);
  return items.map((item) =>
    isQueried.has(item) ? { ...item, context: { ...item.context, resources } } : item,
  );
};

export const createServiceFollower = (deps: Deps) => {
  const { state, inventory, clock } = deps;
  /** Tasks and nodes are read separately, so a task can be known before its new node, and has no place until then. */
  const examined = new WeakMap<
    CachedService,
    { tasks: readonly Task[]; unknownNodeIds: readonly string[]; atMs: number }
  >();
  /** By service id. Unlike `examined`, it outlasts an update of the service. */
  const started = new Map<string, { clusterId: string; taskIds: ReadonlySet<string> }>();

  const examineCluster = async (cluster: Cluster): Promise<void> => {
    const stored = inventory.listHomes(cluster.id);
    const [now, atMs] = [clock.now(), clock.monotonicMs()];
    const isDue = (service: CachedService): boolean => {
      if (service.mode !== 'REPLICATED' || (service.mounts.length === 0 && !stored.has(service.id)))
        return false;
      const [last, tasks] = [examined.get(service), state.tasks(cluster.id, service.id)];
      if (tasks.length === 0 && service.replicas !== 0) return false;
      if (last?.tasks !== tasks || last.unknownNodeIds.some((id) => cluster.nodes.has(id))) return true;
      return (
        atMs - last.atMs >= recheckMs && (stored.get(service.id) ?? []).some(({ move }) => move !== null)
      );
    };
    const due = state.services(cluster.id).filter(isDue);
    if (due.length === 0) return;
    const orphans = [...stored.values()].flat().filter((home) => !hasService(state, home));
    const items = await mapInSlices(due, (service): Examination => {
      const tasks = state.tasks(cluster.id, service.id);
      const spec = toCachedImpactService(service, tasks);
      const refilledSlots = restartsAfterSuccess(service) ? (service.replicas ?? 0) : 0;
      const givenUp = inventory.listOfService(cluster.id, service.id).filter(isNoLongerExpected);
      const counted = tasks.filter((task) => !usedGivenUpData(task, givenUp));
      const knownIds = started.get(service.id)?.taskIds;
      return {
        service,
        tasks,
        context: {
          service: spec,
          tasks: counted,
          nodes: cluster.nodes,
          resources: new Map(),
          refilledSlots,
          isScheduled: isScheduled({ service, tasks }),
        },
        newTasks: counted.filter((task) =>
          knownIds ? !knownIds.has(task.id) : hasRunSinceGivingUp(task, givenUp),
        ),
        givenUp,
        orphans,
        records: stored.get(service.id) ?? orphans.filter(({ serviceName }) => serviceName === service.name),
      };
    });
    const changes = await mapInSlices(await addResources(deps, cluster, items), (item) =>
      computeChange(inventory, item, now),
    );
    await inventory.apply({
      saved: changes.flatMap(({ saved = [] }) => saved),
      removed: changes.flatMap(({ removed = [] }) => removed),
    });
    const hasKnownNode = ({ nodeId }: Task): boolean => cluster.nodes.has(nodeId ?? '');
    for (const { service, tasks } of items) {
      const unknownNodeIds = tasks
        .filter((task) => !hasKnownNode(task))
        .flatMap(({ nodeId }) => nodeId ?? []);
      examined.set(service, { tasks, unknownNodeIds, atMs });
      started.set(service.id, {
        clusterId: cluster.id,
        taskIds: new Set(tasks.filter((task) => hasRun(task) && hasKnownNode(task)).map(({ id }) => id)),
      });
    }
    for (const [id, { clusterId }] of started) if (!state.hasService(clusterId, id)) started.delete(id);
  };

  /** A service is otherwise examined only when its tasks change. */
  const markAsDue = (clusterId: string, serviceId: string | null): void => {
    const service = state.service(clusterId, serviceId ?? '');
    if (service) examined.delete(service);
  };

  /** Returns the service's data on machines that are neither nodes nor hosts any longer, and that no task has left. */
  const listLostData = ({ id, nodes }: Cluster, serviceId: string): DataRecord[] =>
    inventory
      .listOfService(id, serviceId)
      .filter((record) => holdsLocalData(record) && record.move === null)
      .filter(({ nodeId, hostId }) => !nodes.has(nodeId) && !deps.hosts.find(hostId ?? ''));

  /**
   * Makes the places of the service's running tasks its homes, and gives up its lost data. The data that they left
   * stays in the inventory.
   */
  const acceptMove = async (cluster: Cluster, serviceId: string): Promise<void> => {
    const clusterId = cluster.id;
    const givenUpAt = clock.now().toISOString();
    const givenUp = listLostData(cluster, serviceId).map(
      (record): DataRecord => ({ ...record, role: 'OTHER', isExempt: true, givenUpAt }),
    );
    const saved = (inventory.listHomes(clusterId).get(serviceId) ?? []).flatMap((home): DataRecord[] => {
      if (!home.move) return [];
      const { kind, slot, mount, serviceName } = home;
      const { nodeId, hostname, source } = home.move;
      return [
        { ...home, role: 'OTHER', move: null },
        createRecord({ clusterId, serviceId, serviceName, kind, slot, mount, nodeId, hostname, source }),
      ];
    });
    // A stale copy on which the service is accepted to run is its current data again, as is that of a former replica.
    const isScaledAway = (record: DataRecord): boolean =>
      record.role === 'HOME' && record.serviceId === serviceId && record.slot === null;
    const revived = inventory
      .listInCluster(clusterId)
      .filter((record) => record.role === 'STALE' || isScaledAway(record))
      .filter(({ nodeId, source }) =>
        saved.some((home) => home.role === 'HOME' && home.nodeId === nodeId && home.source === source),
      );
    await inventory.apply({ saved: [...saved, ...givenUp], removed: revived });
    markAsDue(clusterId, serviceId);
  };

  /** Gives up the vanished volumes of a service, and the data that it seems to have had under another name. */
  const giveUpMissingData = (clusterId: string, name: string): Promise<void> =>
    inventory.apply({
      saved: inventory
        .listInCluster(clusterId)
        .filter((record) => isRecordOf(name, record))
        .map(({ predecessorId: _, ...record }) => record),
      removed: inventory.listVanished(clusterId).filter((record) => isRecordOf(name, record)),
    });

  const giveUpData = async (nodeId: string, serviceNames: readonly string[]): Promise<string[]> => {
    const givenUpAt = clock.now().toISOString();
    const removed = inventory
      .listOnNode(nodeId)
      .filter(({ role, serviceName }) => role === 'HOME' && serviceNames.includes(serviceName ?? ''));
    // New ids mark the records as newer than a scan in progress, which may still show their tasks running.
    const saved = removed.map(({ id: _, ...home }) =>
      createRecord({ ...home, role: 'OTHER', move: null, isExempt: true, isGivenUp: true, givenUpAt }),
    );
    await inventory.apply({ saved, removed });
    for (const { clusterId, serviceId } of removed) {
      // A replacement that already runs counts as new again, because its place has not become a home yet.
      started.delete(serviceId ?? '');
      markAsDue(clusterId, serviceId);
    }
    return serviceNames.filter((name) => removed.some(({ serviceName }) => serviceName === name));
  };

  return { examineCluster, listLostData, acceptMove, giveUpMissingData, giveUpData };
};
