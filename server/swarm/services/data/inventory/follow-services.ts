// Records in the inventory where the replicas of each service have their data. Docker forgets that with a slot's old
// tasks.
import type { Clock } from '../../../../../shared/clock.ts';
import { mapInSlices } from '../../../../platform/time-slices.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { HostResources } from '../../../nodes/impact/local-data.ts';
import { type ResourceDeps, readHostResources } from '../../../nodes/impact/read-resources.ts';
import type { Task } from '../../../tasks/tasks.ts';
import { toCachedImpactService, toImpactTasks } from '../../impact-state.ts';
import { isScheduled, restartsAfterSuccess } from '../../kinds/service-kind.ts';
import type { CachedService, SwarmState } from '../../state.ts';
import { assignSlots } from './assign-slots.ts';
import { hasService, mayReachCopy } from './follow-hosts.ts';
import {
  type DataHome,
  findHomesInHistory,
  type HomeContext,
  hasRun,
  isNewPlace,
  isSamePlace,
  listCurrentPlaces,
  updateHomes,
} from './homes.ts';
import type { Inventory, InventoryChange } from './inventory.ts';
import { createRecord, type DataRecord, holdsLocalData } from './record.ts';
import { findStaleCopy } from './stale-copies.ts';

type Deps = ResourceDeps & { state: SwarmState; inventory: Inventory; clock: Clock };

type Examination = {
  service: CachedService;
  /** All tasks of the service. The context lacks those whose data was given up. */
  tasks: readonly Task[];
  context: HomeContext;
  /** The service's own homes, or those of a removed service of the same name. */
  records: readonly DataRecord[];
  /** The tasks that have run since the last examination, or since data was given up. They may already have stopped. */
  newTasks: readonly Task[];
  /** The data that it has given up. Where its earlier tasks ran then no longer counts. */
  givenUp: readonly DataRecord[];
};

/** The interval for checking whether data that was left behind still exists. */
export const recheckMs = 30_000;

const isMissing = ({ kind, source }: DataHome, resources: HostResources | undefined): boolean =>
  kind === 'VOLUME' ? resources?.volumes.has(source) === false : resources?.paths.get(source) === 'MISSING';

const markAsPast = (home: DataHome): DataHome =>
  home.move ? { ...home, move: { ...home.move, isPast: true } } : home;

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

/** Queries only the hosts of new places, of inherited homes and of data that was left behind. */
const readResources = (deps: Deps, { nodes }: Cluster, items: readonly Examination[]) => {
  const nodeIds = new Set<string>();
  const queried = items.filter(({ service, context, records }) => {
    const unknown = [
      ...[
        ...listCurrentPlaces(context),
        ...(context.isScheduled ? findHomesInHistory(context, deps.clock.now()) : []),
      ].filter((place) => !records.some((home) => home.isShared !== null && isSamePlace(home, place, nodes))),
      ...records.filter(({ move, serviceId }) => move !== null || serviceId !== service.id),
    ];
    for (const { nodeId } of unknown) nodeIds.add(nodeId);
    return unknown.length > 0;
  });
  return readHostResources(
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
};

const computeHomes = (
  { service, context, records, newTasks, givenUp }: Examination,
  now: Date,
): DataHome[] => {
  if (records.length === 0 && givenUp.length === 0)
    return updateHomes(context, findHomesInHistory(context, now), now).map(markAsPast);
  const hasNoData = (record: DataRecord): boolean =>
    (record.serviceId !== service.id || (record.move !== null && record.isShared !== null)) &&
    (record.isEmpty === true || isMissing(record, context.resources.get(record.nodeId)));
  const homes = assignSlots(
    context,
    records.filter((record) => !hasNoData(record)),
    service.replicas ?? 0,
  );
  const missed = findHomesInHistory({ ...context, tasks: newTasks }, now).filter((place) =>
    isNewPlace(place, [...homes, ...records.filter(hasNoData)], context.nodes),
  );
  return updateHomes(context, [...missed, ...homes], now);
};

/** A home forgets its move when the service stops, and no scan can tell whose data the other place has. */
const toSubstituteRecords = (inventory: Inventory, home: DataRecord): DataRecord[] => {
  if (!home.move) return [];
  const { clusterId, serviceId, serviceName, kind, mount } = home;
  const { nodeId, hostname, source } = home.move;
  const known = inventory.listOnNode(nodeId).find((record) => record.source === source);
  if (known?.serviceId && (known.role !== 'OTHER' || known.serviceName !== serviceName)) return [];
  const place = { clusterId, serviceId, serviceName, kind, mount, nodeId, hostname, source };
  return [createRecord({ ...known, ...place, role: 'OTHER', isEmpty: null })];
};

const computeChange = (inventory: Inventory, item: Examination, now: Date): InventoryChange => {
  const { service, context, records, givenUp } = item;
  const user = { clusterId: service.clusterId, serviceId: service.id, serviceName: service.name };
  // Only tasks have the mounts' options, so a service that is scaled to zero keeps its homes as they are.
  const substitutes =
    service.replicas === 0 ? records.flatMap((home) => toSubstituteRecords(inventory, home)) : [];
  if (context.tasks.length === 0)
    return { saved: [...records.map((home) => ({ ...home, ...user, move: null })), ...substitutes] };
  const findMount = ({ mount }: DataHome) => context.service.mounts.find(({ source }) => source === mount);
  const places = listCurrentPlaces(context);
  const findCopy = (place: DataHome) => findStaleCopy(inventory.listOnNode(place.nodeId), place);
  // Once the current copy is given up, a stale copy on which the service runs is all the data that it has.
  const isLastCopy = ({ source }: DataHome): boolean =>
    givenUp.some((record) => record.isGivenUp && record.source === source) &&
    !records.some((home) => home.source === source && home.slot !== null);
  const findStale = (place: DataHome) => (isLastCopy(place) ? undefined : findCopy(place));
  const modified = places
    .flatMap((place) => findStale(place) ?? [])
    .map((copy) => ({ ...copy, stale: { ...copy.stale, isModified: true } }));
  const homes = computeHomes(item, now)
    .filter((home) => !findStale(home))
    .map((home) => {
      const isHere = ({ nodeId, source }: DataHome): boolean =>
        nodeId === home.nodeId && source === home.source;
      const previous = records.find(isHere);
      return createRecord({
        ...previous,
        ...home,
        ...user,
        isExempt: home.isShared === null && findMount(home)?.isDeclaredShared === true,
        ...(previous?.isEmpty && places.some(isHere) && { isEmpty: null }),
      });
    });
  const former = records.filter(({ id }) => !homes.some((home) => home.id === id));
  const superseded = homes.flatMap(({ nodeId, source }) =>
    inventory.listOnNode(nodeId).filter((other) => other.role === 'OTHER' && other.source === source),
  );
  const revived = homes.flatMap((home) => findCopy(home) ?? []);
  const retired = former.map(
    (home): DataRecord => ({
      ...home,
      role: 'OTHER',
      move: null,
      isExempt: findMount(home)?.holdsData === false,
    }),
  );
  return {
    saved: [...homes, ...retired, ...modified, ...substitutes],
    removed: [...superseded, ...revived, ...former.filter(({ isShared }) => isShared !== false)],
  };
};

export const createServiceFollower = (deps: Deps) => {
  const { state, inventory, clock } = deps;
  const examined = new WeakMap<CachedService, { tasks: readonly Task[]; atMs: number }>();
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
      if (last?.tasks !== tasks) return true;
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
        records: stored.get(service.id) ?? orphans.filter(({ serviceName }) => serviceName === service.name),
      };
    });
    const resources = await readResources(deps, cluster, items);
    const changes = await mapInSlices(items, (item) =>
      computeChange(inventory, { ...item, context: { ...item.context, resources } }, now),
    );
    await inventory.apply({
      saved: changes.flatMap(({ saved = [] }) => saved),
      removed: changes.flatMap(({ removed = [] }) => removed),
    });
    for (const { service, tasks } of items) {
      examined.set(service, { tasks, atMs });
      started.set(service.id, {
        clusterId: cluster.id,
        taskIds: new Set(tasks.filter(hasRun).map(({ id }) => id)),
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

  return { examineCluster, listLostData, acceptMove, giveUpData };
};
