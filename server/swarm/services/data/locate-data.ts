// Says where the data of a service is, and in which state. Pins, moves, maintenance, decommission, rebuild and problems
// all select from this answer. All functions are pure.

import type { LocalData } from '../../../operations/service-impact.ts';
import { expandSource, isPerSlot, isSharedOn, type StorageMount } from '../../nodes/impact/local-data.ts';
import type { ImpactService } from '../../nodes/impact/state.ts';
import { findHomeNode, getReportedSharing, type HomeContext } from './inventory/homes.ts';
import { type DataRecord, holdsLocalData, isOfMount, isRecordOf } from './inventory/record.ts';
import { findCurrentCopy } from './inventory/stale-copies.ts';

export type DataUse =
  /** A task is on it. */
  | 'IN_USE'
  /** A replica that waits, is stopped or was removed with its service expects its data here. */
  | 'AWAITED'
  /** Its replica has moved to `move` without it. */
  | 'LEFT_BEHIND'
  /** A replica that has left its data behind writes here instead. */
  | 'SUBSTITUTE'
  /** The service still has the mount, but no replica for this place. */
  | 'SCALED_AWAY'
  /** The service no longer keeps data in this mount, and no task has run since that change. */
  | 'UNMOUNTED'
  /** The outdated source of a copy, even if a task is on it. */
  | 'STALE'
  /** The service has left it for good. */
  | 'GIVEN_UP'
  /** It has the name of a mount for which no other place is known. */
  | 'CANDIDATE'
  /** It belongs to one task, and ends with it. */
  | 'ANONYMOUS';

type DataTask = { nodeId: string | null; slot: number | null };

/** A volume or folder on one node. */
export type DataPlace<Task extends DataTask = DataTask> = LocalData & {
  slot: number | null;
  /** The mount's source in the spec, before templates are expanded. */
  mount: string;
  use: DataUse;
  /** What was not measured counts as DATA. SHARED is network storage, a socket or a device. */
  content: 'DATA' | 'EMPTY' | 'SHARED' | 'DISPOSABLE';
  /** Where the replica that has left it behind runs instead. */
  move: Omit<LocalData, 'kind'> | null;
  tasks: Task[];
  /** The inventory learns of a place a moment after its task has started. */
  record: DataRecord | null;
};

export type DataService = Pick<ImpactService, 'id' | 'name' | 'mode' | 'mounts'> & {
  /** Without it, the service has as many replicas as tasks. */
  replicas?: number | null;
};

type DataFacts<Task extends DataTask> = {
  /** The tasks that Swarm wants to run, with or without a node. */
  tasks: readonly Task[];
  nodes: HomeContext['nodes'];
  /** Those of other services only supply candidates and stale copies. */
  records: readonly DataRecord[];
  /** What the hosts have just reported. It takes precedence over the records. */
  resources?: HomeContext['resources'];
};

type Location = Pick<LocalData, 'nodeId' | 'source'>;

const isAt = (a: Location, b: Location | null): boolean => a.nodeId === b?.nodeId && a.source === b.source;

const getContent = ({ role, isShared, isExempt, isEmpty }: DataRecord): DataPlace['content'] => {
  // A home is exempt only if its spec declares network storage.
  if (isShared || (isExempt && role === 'HOME')) return 'SHARED';
  if (isExempt) return 'DISPOSABLE';
  return isEmpty ? 'EMPTY' : 'DATA';
};

const toPlace = (nodes: HomeContext['nodes'], record: DataRecord, use: DataUse): DataPlace<never> => {
  const { kind, source, slot, mount } = record;
  const { id: nodeId, hostname } = findHomeNode({ nodes }, record) ?? { ...record, id: record.nodeId };
  const content = getContent(record);
  return { kind, source, nodeId, hostname, slot, mount, use, content, move: null, tasks: [], record };
};

/** The use of a record that no mount accounts for. */
const unmatchedUses = {
  HOME: 'UNMOUNTED',
  ANONYMOUS: 'ANONYMOUS',
  STALE: 'STALE',
  OTHER: 'GIVEN_UP',
} as const;

/** Returns the homes first. A service that is created again inherits the homes of its name. */
const listRecordedPlaces = (
  service: DataService,
  mount: StorageMount,
  { nodes, records }: DataFacts<DataTask>,
): DataPlace<never>[] => {
  const homes = records.filter((record) => record.role === 'HOME' && record.mount === mount.source);
  const own = homes.filter(({ serviceId }) => serviceId === service.id);
  const others = records.filter(
    (record) => (record.role === 'STALE' || record.role === 'OTHER') && isOfMount(record, mount),
  );
  // Global services and jobs have no homes.
  const getUse = ({ role, serviceId }: DataRecord): DataUse =>
    role === 'OTHER' && service.mode !== 'REPLICATED' && serviceId === service.id
      ? 'SCALED_AWAY'
      : unmatchedUses[role];
  return [
    ...(own.length > 0 ? own : homes).map((record) => toPlace(nodes, record, 'AWAITED')),
    ...others.map((record) => ({ ...toPlace(nodes, record, getUse(record)), mount: mount.source })),
  ];
};

/** @param facts with only the records that apply to the service. */
const locateMount = <Task extends DataTask>(
  service: DataService,
  mount: StorageMount,
  facts: DataFacts<Task>,
): DataPlace<Task>[] => {
  const { tasks, nodes, resources } = facts;
  const places: DataPlace<Task>[] = listRecordedPlaces(service, mount, facts);
  const homes = places.filter(({ use }) => use === 'AWAITED');
  const findOrAdd = (location: Omit<LocalData, 'kind'>, slot: number | null): DataPlace<Task> => {
    const place = places.find((other) => isAt(other, location)) ?? {
      ...location,
      kind: mount.kind,
      slot,
      mount: mount.source,
      use: 'IN_USE',
      content: 'DATA',
      move: null,
      tasks: [],
      record: null,
    };
    if (!places.includes(place)) places.push(place);
    place.slot ??= slot;
    return place;
  };

  for (const task of tasks) {
    const node = nodes.get(task.nodeId ?? '');
    if (!node) continue;
    const source = expandSource(mount.source, { service, node, slot: task.slot });
    const place = findOrAdd({ source, nodeId: node.id, hostname: node.hostname }, task.slot);
    const reported = resources?.get(node.id);
    const isShared =
      getReportedSharing(place, reported) ?? place.record?.isShared ?? isSharedOn(mount, source, reported);
    // A task may write at any time, also to a volume that was empty or given up.
    place.content = isShared ? 'SHARED' : 'DATA';
    place.tasks.push(task);
    if (place.use !== 'STALE') place.use = 'IN_USE';
  }

  const replicas = Math.max(service.replicas ?? tasks.length, 1);
  // A task on a new place may be the replica of a vacant home under another number, so it does not count.
  const hasHome = (task: Task): boolean =>
    isPerSlot(mount) || homes.some((home) => home.slot === task.slot || home.tasks.includes(task));
  const servedSlots = new Set(tasks.filter(hasHome).map(({ slot }) => slot));
  const assignedCount = homes.filter(({ slot }) => slot !== null).length;
  const isScaledAway = ({ slot }: DataPlace): boolean =>
    (slot === null && assignedCount >= replicas) || (servedSlots.size >= replicas && !servedSlots.has(slot));
  for (const home of homes) {
    const isVacant = home.tasks.length === 0;
    // The inventory records a move only once the new task runs.
    const elsewhere = places.find((place) => place.tasks.some(({ slot }) => slot === home.slot));
    const target = (isVacant && home.content !== 'SHARED' && elsewhere) || home.record?.move;
    if (target) {
      home.use = 'LEFT_BEHIND';
      home.move = { source: target.source, nodeId: target.nodeId, hostname: target.hostname };
    } else if (isVacant && isScaledAway(home)) home.use = 'SCALED_AWAY';
  }
  for (const { move, slot } of homes) {
    const target = move && findOrAdd(move, slot);
    if (!target || target.use === 'STALE' || target.move) continue;
    if (isLocal(target)) target.content = 'DATA';
    // The home of another replica stays that, although it has a guest.
    if (replicas === 1 || target.record?.slot === null || !homes.includes(target)) target.use = 'SUBSTITUTE';
  }
  return places;
};

/** Whether a replica has its data here, or should have. A pin and a way back lead to these places. */
export const isHome = ({ use }: DataPlace): boolean =>
  use === 'IN_USE' || use === 'AWAITED' || use === 'LEFT_BEHIND';

/** Whether some service, which may have been removed, has its current data here. */
export const isHomeRecord = ({ role }: DataRecord): boolean => role === 'HOME';

export const isLocal = ({ content }: DataPlace): boolean => content !== 'SHARED';

/** @param service only its name if it was removed. */
export const locateData = <Task extends DataTask>(
  service: DataService | string,
  facts: DataFacts<Task>,
): DataPlace<Task>[] => {
  const { nodes, records } = facts;
  if (typeof service === 'string') {
    const named = records.filter((record) => isRecordOf(service, record));
    const hasSlots = named.some(({ role, slot }) => role === 'HOME' && slot !== null);
    return named.map((record) => {
      const homeUse = hasSlots && record.slot === null ? 'SCALED_AWAY' : 'AWAITED';
      return toPlace(nodes, record, record.role === 'HOME' ? homeUse : unmatchedUses[record.role]);
    });
  }

  const own = records.filter((record) => record.serviceId === service.id || isRecordOf(service.name, record));
  // A stale copy is recorded for the services that were moved, but is as outdated for any other.
  const staleCopies = records.filter(
    (record) =>
      record.role === 'STALE' &&
      facts.tasks.some(({ nodeId }) => nodeId === record.nodeId) &&
      !own.some((other) => other.role === 'STALE' && isAt(other, record)),
  );
  const mounts = new Map(service.mounts.flatMap((mount) => (mount.holdsData ? [[mount.source, mount]] : [])));
  const places = [...mounts.values()].flatMap((mount) => {
    const found = locateMount(service, mount, { ...facts, records: [...staleCopies, ...own] });
    if (found.some(isHome) || mount.isDeclaredShared || service.mode !== 'REPLICATED') return found;
    const namesakes = records.filter((record) => record.source === mount.source && holdsLocalData(record));
    const current = found.flatMap(
      ({ use, record }) => (use === 'STALE' && record && findCurrentCopy(namesakes, record)) || [],
    );
    const candidates = current.length > 0 ? [...new Set(current)] : namesakes;
    return [
      ...found.filter(({ record }) => !record || !candidates.includes(record)),
      ...candidates.map((record) => ({
        ...toPlace(nodes, record, 'CANDIDATE'),
        mount: mount.source,
        move: record.move,
      })),
    ];
  });
  const matched = new Set(places.map(({ record }) => record));
  const unmatched = own.filter((record) => !matched.has(record));
  return [...places, ...unmatched.map((record) => toPlace(nodes, record, unmatchedUses[record.role]))];
};
