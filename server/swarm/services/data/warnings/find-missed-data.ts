// Finds the data from which new tasks may start away, if no running task leads to it. All functions are pure.
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { expandSource, isPerSlot, type StorageMount } from '../../../nodes/impact/local-data.ts';
import type { ImpactService, ImpactTask } from '../../../nodes/impact/state.ts';
import { type DataRecord, holdsLocalData } from '../inventory/record.ts';
import { isHome, isHomeRecord, locateData } from '../locate-data.ts';

export type MountStart = {
  service: ImpactService;
  mount: StorageMount;
  replicas: number;
  /** The tasks that already have the mount on a node. */
  tasks: readonly Pick<ImpactTask, 'nodeId' | 'slot'>[];
};

/** `isCertain` means that no new task can get this data. */
export type MissedData = { record: DataRecord; isCertain: boolean };

/** Swarm gives new tasks the lowest free slots. */
const listNewSlots = ({ replicas, tasks }: MountStart): number[] => {
  const used = new Set(tasks.map(({ slot }) => slot));
  const slots: number[] = [];
  for (let slot = 1; slots.length < replicas - tasks.length; slot += 1) if (!used.has(slot)) slots.push(slot);
  return slots;
};

/** Returns the records that the mount stands for in a slot, on any node. */
const findRecords = ({ service, mount }: MountStart, slot: number, records: readonly DataRecord[]) =>
  records.filter(
    ({ source, nodeId, hostname }) =>
      source === expandSource(mount.source, { service, node: { id: nodeId, hostname }, slot }),
  );

/** Prefers the service's own homes to those of other services, and those to any other volume of that name. */
const selectData = (
  { service, mount, tasks, replicas }: MountStart,
  records: readonly DataRecord[],
): DataRecord[] => {
  // Without tasks, the places are those where the replicas expect their data.
  const own = locateData({ ...service, mounts: [mount], replicas }, { tasks: [], nodes: new Map(), records })
    .filter(isHome)
    .flatMap(({ record }) => record ?? []);
  // A folder may exist on nodes where no service has used it, and further replicas are expected to start empty.
  if (own.length > 0 || mount.kind === 'BIND' || (tasks.length > 0 && !isPerSlot(mount))) return own;
  const current = records.filter(isHomeRecord);
  return current.length > 0 ? current : [...records];
};

/** @param candidates the nodes that can take a new task. */
export const findMissedData = (
  start: MountStart,
  candidates: readonly Pick<NodeObservation, 'id'>[],
  inventory: readonly DataRecord[],
): MissedData[] => {
  const { service, mount, replicas, tasks } = start;
  if (candidates.length === 0 || replicas <= tasks.length) return [];
  const [prefix = ''] = mount.source.split('{{');
  const records = inventory.filter((record) => record.source.startsWith(prefix) && holdsLocalData(record));
  if (records.length === 0) return [];
  const count = replicas - tasks.length;
  const occupied = new Set(tasks.map(({ nodeId }) => nodeId));
  // Without placement preferences, the scheduler first gives one task to each node that has none.
  const free = service.hasPreferences ? [] : candidates.filter(({ id }) => !occupied.has(id));
  const possible = new Set((count <= free.length ? free : candidates).map(({ id }) => id));
  const served = isPerSlot(mount)
    ? new Set<string>()
    : new Set([...occupied, ...(count >= free.length ? free.map(({ id }) => id) : [])]);
  return (isPerSlot(mount) ? listNewSlots(start) : [1]).flatMap((slot) => {
    const data = selectData(start, findRecords(start, slot, records));
    const unused = data.filter(({ nodeId, move }) => !served.has(nodeId) && !(move && tasks.length > 0));
    const nodesWithData = new Set(data.map(({ nodeId }) => nodeId));
    const away = [...possible].filter((id) => !nodesWithData.has(id));
    // A replica also misses its data if it has to share the volume of another one.
    if (away.length === 0 && replicas <= candidates.length) return [];
    return unused.map((record) => ({ record, isCertain: away.length === possible.size }));
  });
};
