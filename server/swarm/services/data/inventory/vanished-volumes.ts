// Decides when a volume with the data of a service was deleted outside Skep. All functions are pure.
import type { ResultOf } from '../../../../../protocol/results.ts';
import { compareVersions } from '../../../clusters/managers/suitable-managers.ts';
import type { StorageMount } from '../../../nodes/impact/local-data.ts';
import { createRecord, type DataRecord, holdsLocalData, isOfMount, type VolumeIdentity } from './record.ts';

type ReportedVolume = ResultOf<'ReadVolumes'>['volumes'][number];

/** Older engines can report the last change of the volume's content as its creation time (moby#44719). */
const stableCreationTimeVersion = '24.0.0';

/** Whether a service would miss this volume. `isShared` is null until the host has confirmed that the volume exists. */
export const isExpectedVolume = (record: DataRecord): boolean =>
  record.kind === 'VOLUME' &&
  record.isShared === false &&
  holdsLocalData(record) &&
  (record.role === 'HOME' ? record.slot !== null && record.move === null : record.isGlobal === true);

/** A volume that binds a host folder or network storage leaves its data behind when it is deleted. */
export const keepsDataInVolume = ({ holdsData, device, isDeclaredShared }: StorageMount): boolean =>
  holdsData && device === null && !isDeclaredShared;

export const findVolumeMount = (
  mounts: readonly StorageMount[],
  record: DataRecord,
): StorageMount | undefined => mounts.find((mount) => mount.kind === 'VOLUME' && isOfMount(record, mount));

export const toVolumeIdentity = (volume: ReportedVolume, engineVersion: string): VolumeIdentity => ({
  createdAt:
    compareVersions(engineVersion, stableCreationTimeVersion) >= 0 ? (volume.createdAt ?? null) : null,
  // The engine lists the newest container first.
  container: volume.containers[0]?.name ?? null,
});

/**
 * The creation time is the `ctime` of a folder, which also changes when someone copies Docker's data to another disk.
 * Docker deletes no volume of an existing container, so such a container takes precedence.
 */
export const compareVolume = (
  identity: VolumeIdentity | undefined,
  { createdAt, containers }: ReportedVolume,
): 'SAME' | 'NEW' | 'UNKNOWN' => {
  if (containers.some(({ name }) => name === identity?.container)) return 'SAME';
  if (!identity?.createdAt || !createdAt) return 'UNKNOWN';
  const laterByMs = Date.parse(createdAt) - Date.parse(identity.createdAt);
  if (laterByMs === 0) return 'SAME';
  return laterByMs > 0 ? 'NEW' : 'UNKNOWN';
};

export const toVanishedRecord = ({ id: _, ...record }: DataRecord, now: Date): DataRecord =>
  createRecord({ ...record, vanished: { since: now.toISOString(), hasStarted: false } });

/** Of two deletions of one volume, only the later one is recorded. */
export const isSameVolume = (a: DataRecord, b: DataRecord): boolean =>
  a.nodeId === b.nodeId && a.source === b.source && a.serviceName === b.serviceName;

export const markAsStarted = (record: DataRecord): DataRecord =>
  record.vanished ? { ...record, vanished: { ...record.vanished, hasStarted: true } } : record;

/** Whether the service of a vanished volume has had a task on the new volume of that name. */
export const hasTaskOf = ({ serviceName }: DataRecord, { containers }: ReportedVolume): boolean =>
  containers.some(({ name, serviceId }) => serviceId !== null && name.startsWith(`${serviceName}.`));

/** Whether a new home of the same service takes the place of a vanished volume. */
export const isSuccessor = (home: DataRecord, vanished: DataRecord): boolean =>
  home.mount === vanished.mount &&
  (!home.mount.includes('.Slot') || home.slot === vanished.slot) &&
  // The cache may still list the last task on the old volume as running.
  (home.nodeId !== vanished.nodeId || home.isShared !== null);
