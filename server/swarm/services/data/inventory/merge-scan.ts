// Merges the volumes that a host reports into its records of the inventory.
import type { ResultOf } from '../../../../../protocol/results.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { disposableLabel, isSelectedByLabel, sharedVolumesLabel } from '../../../nodes/impact/local-data.ts';
import type { Task } from '../../../tasks/tasks.ts';
import type { SwarmState } from '../../state.ts';
import { hasService, maxUnusedRecords } from './follow-hosts.ts';
import { updateImageVolumes } from './image-volumes.ts';
import type { InventoryChange } from './inventory.ts';
import { createRecord, type DataRecord } from './record.ts';
import {
  compareVolume,
  hasTaskOf,
  isExpectedVolume,
  isSameVolume,
  markAsStarted,
  toVanishedRecord,
  toVolumeIdentity,
} from './vanished-volumes.ts';

type ReportedVolume = ResultOf<'ReadVolumes'>['volumes'][number];

export type HostScan = {
  clusterId: string;
  node: NodeObservation;
  hostId: string;
  volumes: readonly ReportedVolume[];
  resources: ResultOf<'ReadLocalResources'> | null;
  /** The records that existed before the host was read. A newer one may have a volume that the scan lacks. */
  earlierIds: ReadonlySet<string>;
  /** The records whose volumes were known to exist before the host was read. */
  expectedIds: ReadonlySet<string>;
  /** The tasks that ran on the node both before and after the host was read. */
  tasks: readonly Task[];
  now: Date;
};

/** Docker names anonymous volumes like this. Only engines from 23.0 on also label them. */
export const isAnonymousVolume = (name: string): boolean => /^[0-9a-f]{64}$/.test(name);

/** Agents up to 0.2.0 do not report whether a container runs. */
export const isMounted = ({ containers }: ReportedVolume): boolean =>
  containers.some(({ isRunning }) => isRunning !== false);

const describeUse = (state: SwarmState, clusterId: string, volume: ReportedVolume): Partial<DataRecord> => {
  // The engine lists the newest container first.
  const container = volume.containers.find(({ serviceId }) => serviceId !== null);
  if (!container?.serviceId) return { taskId: null };
  const { serviceId, name, target = null, isRunning } = container;
  const service = state.service(clusterId, serviceId);
  // The name of a task's container is SERVICE.SLOT.TASK.
  const nameParts = name.split('.');
  const mount = service?.mounts.find((item) => item.target === target || item.source === volume.name);
  return {
    serviceId,
    serviceName: nameParts.slice(0, -2).join('.'),
    ...(service && {
      isGlobal: service.mode === 'GLOBAL' && Boolean(mount?.source),
      isExempt: service.labels.some(
        ({ key, value }) =>
          (key === disposableLabel || (key === sharedVolumesLabel && Boolean(mount?.source))) &&
          isSelectedByLabel(value, {
            Source: mount?.source,
            Target: mount?.target ?? target,
          }),
      ),
    }),
    ...(isAnonymousVolume(volume.name) &&
      !mount?.source && {
        role: 'ANONYMOUS',
        path: target,
        taskId: nameParts.at(-1) ?? null,
      }),
    // This also applies if the service now mounts a named volume at that path.
    ...(isRunning === false && { taskId: null }),
  };
};

/** The inventory leaves out the volumes of containers without a service, and the anonymous ones of ended tasks. */
const isTracked = (volume: ReportedVolume): boolean => {
  const hasTask = volume.containers.some(({ serviceId }) => serviceId !== null);
  return isAnonymousVolume(volume.name)
    ? hasTask && isMounted(volume)
    : hasTask || volume.containers.length === 0;
};

/** Returns the changes to the records of vanished volumes. One that is listed again unchanged was never deleted. */
const findVanished = (
  records: readonly DataRecord[],
  known: readonly DataRecord[],
  { volumes, earlierIds, expectedIds, now }: HostScan,
): Required<InventoryChange> => {
  const volumesByName = new Map(volumes.map((volume) => [volume.name, volume]));
  const compare = ({ source, identity }: DataRecord) => {
    const volume = volumesByName.get(source);
    return volume ? compareVolume(identity, volume) : 'MISSING';
  };
  const added = records
    .filter((record) => expectedIds.has(record.id) && isExpectedVolume(record))
    .filter((record) => compare(record) === 'MISSING' || compare(record) === 'NEW')
    .map((record) => toVanishedRecord(record, now));
  // A scan that began before the deletion still lists the volume.
  const earlier = known.filter(({ id }) => earlierIds.has(id));
  const saved = [...earlier, ...added].map((record) => {
    const volume = volumesByName.get(record.source);
    return volume && hasTaskOf(record, volume) ? markAsStarted(record) : record;
  });
  const replaced = known.filter((record) => added.some((other) => isSameVolume(record, other)));
  return { saved, removed: [...replaced, ...earlier.filter((record) => compare(record) === 'SAME')] };
};

/** Adds what later scans compare with. @param records all of the node, as this scan has found them. */
const addBaselines = (
  records: readonly DataRecord[],
  { node, volumes, tasks, now }: HostScan,
): DataRecord[] =>
  records.map(({ identity: _, ...record }) => {
    const volume = isExpectedVolume(record) && volumes.find(({ name }) => name === record.source);
    const task =
      record.role === 'HOME' &&
      tasks.find(({ serviceId, slot }) => serviceId === record.serviceId && slot === record.slot);
    return {
      ...record,
      ...(volume && { identity: toVolumeIdentity(volume, node.engineVersion ?? '') }),
      ...(task && {
        imageVolumes: updateImageVolumes(record.imageVolumes, {
          image: task.image ?? '',
          ageMs: now.getTime() - Date.parse(task.createdAt),
          volumes: records.filter(({ taskId }) => taskId === task.id),
        }),
      }),
    };
  });

/** @param vanished the records of the node's vanished volumes, which `records` lacks. */
export const mergeScan = (
  state: SwarmState,
  { records, vanished }: Record<'records' | 'vanished', readonly DataRecord[]>,
  scan: HostScan,
): InventoryChange => {
  const { clusterId, node, hostId, volumes, resources, earlierIds } = scan;
  const volumesByName = new Map(volumes.map((volume) => [volume.name, volume]));
  const sharing = new Map(resources?.volumes.map(({ name, isShared }) => [name, isShared]));
  const knownSources = new Set(records.map(({ source }) => source));
  const location = { clusterId, hostId, nodeId: node.id, hostname: node.hostname };
  const discovered = volumes
    .filter((volume) => !knownSources.has(volume.name) && isTracked(volume))
    .filter((volume, index) => volume.containers.length > 0 || records.length + index < maxUnusedRecords)
    .map(({ name }) => createRecord({ ...location, kind: 'VOLUME', source: name, role: 'OTHER' }));
  const saved = [...records, ...discovered].flatMap((record): DataRecord[] => {
    const volume = volumesByName.get(record.source);
    if (!volume) return record.kind === 'BIND' ? [record] : [];
    const isInUse = earlierIds.has(record.id) && isMounted(volume);
    if (record.isGivenUp && !isInUse) return [record];
    const { copiedBy: _copiedBy, isGivenUp: _isGivenUp, ...unlabelled } = record;
    const labelled = { ...unlabelled, ...(volume.copiedBy && { copiedBy: volume.copiedBy }) };
    if (record.role === 'STALE') return [labelled];
    const updated = { ...labelled, ...(record.role !== 'HOME' && describeUse(state, clusterId, volume)) };
    const mayHaveBeenFilled = updated.isEmpty && updated.role !== 'ANONYMOUS' && isMounted(volume);
    const isShared = sharing.get(record.source) ?? record.isShared;
    return [{ ...updated, isShared, isEmpty: mayHaveBeenFilled ? null : updated.isEmpty }];
  });
  const isMissing = ({ kind, source }: DataRecord): boolean =>
    kind === 'VOLUME'
      ? !volumesByName.has(source)
      : (resources?.paths.some((found) => found.path === source && found.state === 'MISSING') ?? false);
  // follow-services.ts decides about a home that its replica has left, or that the host has never reported.
  const isFollowed = (record: DataRecord): boolean =>
    record.role === 'HOME' && hasService(state, record) && (record.move !== null || record.isShared === null);
  const removed = records.filter(
    (record) => earlierIds.has(record.id) && isMissing(record) && !isFollowed(record),
  );
  const losses = findVanished(records, vanished, scan);
  return { saved: [...addBaselines(saved, scan), ...losses.saved], removed: [...removed, ...losses.removed] };
};
