// Computes how the records of one service change with its tasks. It writes nothing.
import { getStackName } from '../../../clusters/object-rules/stack-scope.ts';
import { expandSource, type HostResources } from '../../../nodes/impact/local-data.ts';
import type { Task } from '../../../tasks/tasks.ts';
import type { CachedService } from '../../state.ts';
import { assignSlots } from './assign-slots.ts';
import {
  type DataHome,
  findHomesInHistory,
  type HomeContext,
  isNewPlace,
  listCurrentPlaces,
  updateHomes,
} from './homes.ts';
import type { Inventory, InventoryChange } from './inventory.ts';
import { createRecord, type DataRecord, isRecordOf } from './record.ts';
import { findPredecessor } from './renamed-stacks.ts';
import { findStaleCopy } from './stale-copies.ts';
import {
  findVolumeMount,
  isExpectedVolume,
  isSameVolume,
  isSuccessor,
  keepsDataInVolume,
  markAsStarted,
  toVanishedRecord,
} from './vanished-volumes.ts';

export type Examination = {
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
  /** The homes of all removed services. */
  orphans: readonly DataRecord[];
};

const isMissing = ({ kind, source }: DataHome, resources: HostResources | undefined): boolean =>
  kind === 'VOLUME' ? resources?.volumes.has(source) === false : resources?.paths.get(source) === 'MISSING';

const markAsPast = (home: DataHome): DataHome =>
  home.move ? { ...home, move: { ...home.move, isPast: true } } : home;

/** A task can start on another node before any scan has missed its volume. The hosts report only what the spec names. */
const listDeletedHomes = ({ records, context: { service, resources } }: Examination): DataRecord[] =>
  records.filter((record) => {
    const { nodeId, hostname, slot, mount, source } = record;
    return (
      isExpectedVolume(record) &&
      service.mounts.some((item) => item.source === mount && item.holdsData) &&
      source === expandSource(mount, { service, node: { id: nodeId, hostname }, slot }) &&
      isMissing(record, resources.get(nodeId))
    );
  });

/** @param newHomes the places on which the service runs for the first time. */
const followVanished = (
  inventory: Inventory,
  { service, context }: Examination,
  deleted: readonly DataRecord[],
  newHomes: readonly DataRecord[],
  now: Date,
): Required<InventoryChange> => {
  const known = inventory
    .listVanished(service.clusterId)
    .filter((record) => isRecordOf(service.name, record));
  const added = deleted.map((record) => toVanishedRecord(record, now));
  const all = [...known, ...added];
  return {
    saved: all.map((record) =>
      newHomes.some((home) => isSuccessor(home, record)) ? markAsStarted(record) : record,
    ),
    removed: all.filter((record) => {
      const mount = findVolumeMount(context.service.mounts, record);
      const isReplaced = added.some((other) => other !== record && isSameVolume(record, other));
      return isReplaced || (mount !== undefined && !keepsDataInVolume(mount));
    }),
  };
};

const computeHomes = (
  { service, context, records, newTasks, givenUp }: Examination,
  deleted: readonly DataRecord[],
  now: Date,
): DataHome[] => {
  if (records.length === 0 && givenUp.length === 0)
    return updateHomes(context, findHomesInHistory(context, now), now).map(markAsPast);
  const hasNoData = (record: DataRecord): boolean =>
    deleted.includes(record) ||
    ((record.serviceId !== service.id || (record.move !== null && record.isShared !== null)) &&
      (record.isEmpty === true || isMissing(record, context.resources.get(record.nodeId))));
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

export const computeChange = (inventory: Inventory, item: Examination, now: Date): InventoryChange => {
  const { service, context, records, givenUp, orphans } = item;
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
  const deleted = listDeletedHomes(item);
  const isFirstStart = records.length + givenUp.length === 0;
  const homes = computeHomes(item, deleted, now)
    .filter((home) => !findStale(home))
    .map((home) => {
      const isHere = ({ nodeId, source }: DataHome): boolean =>
        nodeId === home.nodeId && source === home.source;
      const previous = records.find((record) => isHere(record) && !deleted.includes(record));
      const volume = { stack: getStackName(service), serviceName: service.name, mount: home.mount };
      const predecessor = isFirstStart && findPredecessor(volume, orphans);
      return createRecord({
        ...previous,
        ...(predecessor && { predecessorId: predecessor.id }),
        ...home,
        ...user,
        isExempt: home.isShared === null && findMount(home)?.isDeclaredShared === true,
        // A task may fill an empty volume, or may have created it again.
        ...(previous?.isEmpty && places.some(isHere) && { isEmpty: null, identity: undefined }),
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
  const newHomes = homes.filter(
    (home) =>
      !records.some(({ id }) => id === home.id) && places.some(({ nodeId }) => nodeId === home.nodeId),
  );
  const vanished = followVanished(inventory, item, deleted, newHomes, now);
  return {
    saved: [...homes, ...retired, ...modified, ...substitutes, ...vanished.saved],
    removed: [
      ...superseded,
      ...revived,
      ...former.filter(({ isShared }) => isShared !== false),
      ...deleted,
      ...vanished.removed,
    ],
  };
};
