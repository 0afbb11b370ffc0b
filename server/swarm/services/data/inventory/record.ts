// A record in the inventory of data: a volume or folder on a host, and a service that used it.
import { uuidv7 } from '../../../../platform/ids.ts';
import { formatAnonymousData, formatLocalData } from '../../../nodes/impact/local-data.ts';
import type { DataHome } from './homes.ts';

/** Tells a volume from a later one of the same name. `container` is the newest one that mounts it. */
export type VolumeIdentity = { createdAt: string | null; container: string | null };

/** An image, and the paths of the anonymous volumes that its tasks get. */
export type ImageVolumes = { image: string; paths: string[] };

/** It is stored as JSON. A volume that several services use has a record for each. */
export type DataRecord = DataHome & {
  id: string;
  clusterId: string;
  hostId: string | null;
  /** The service may have been removed. Null if Skep has seen no service use the volume. */
  serviceId: string | null;
  serviceName: string | null;
  /**
   * HOME: a replica expects its data here. ANONYMOUS: the volume belongs to one task. STALE: the data was copied to
   * another node, and this is its outdated source. OTHER: any other volume, such as the old one after a task has moved
   * without its data.
   */
  role: 'HOME' | 'ANONYMOUS' | 'STALE' | 'OTHER';
  /**
   * Only a stale copy has it. `isModified` means that a task has run on the copy since. `currentCopiedBy` is the move
   * that created the current copy, and is absent if that was made by hand.
   */
  stale?: { since: string; operationId: string; isModified: boolean; currentCopiedBy?: string | undefined };
  /** The id of the move that created the volume, by its label. */
  copiedBy?: string | undefined;
  /** Null until it is measured. */
  isEmpty: boolean | null;
  /** The volume had data before any task used it, so someone may have copied it there. */
  wasFilled?: true;
  /** Whether it is disposable, given up with its machine, or declared as network storage that no host reported. */
  isExempt: boolean;
  /** A decommission has left the data behind on request. It stays exempt until a container runs on it again. */
  isGivenUp?: true;
  /** When the data was given up. Absent in records of 0.4.0 and earlier. */
  givenUpAt?: string;
  /** Where an anonymous volume is mounted. Agents up to 0.2.0 do not report it. */
  path: string | null;
  /** The running task that has an anonymous volume. */
  taskId: string | null;
  /** A global service keeps data here. Such a service has no homes. */
  isGlobal?: boolean;
  /** The volume as the last scan saw it. Only the volumes that a service would miss have it. */
  identity?: VolumeIdentity | undefined;
  /** The volume was deleted outside Skep. `hasStarted` means that the service has run without it since. */
  vanished?: { since: string; hasStarted: boolean };
  /** The id of the home that this service seems to have had before its stack was renamed. */
  predecessorId?: string;
  /** The last image that is known to have kept its data in this home. */
  imageVolumes?: ImageVolumes;
};

type Identity = Pick<DataRecord, 'clusterId' | 'kind' | 'source' | 'nodeId' | 'hostname'>;

/** The defaults also complete the records that were migrated from 0.2.0. */
export const createRecord = (fields: Identity & Partial<DataRecord>): DataRecord => ({
  id: uuidv7(),
  hostId: null,
  serviceId: null,
  serviceName: null,
  role: 'HOME',
  slot: null,
  mount: fields.source,
  move: null,
  isShared: null,
  isEmpty: null,
  isExempt: false,
  path: null,
  taskId: null,
  ...fields,
});

/** Whether data may be lost together with the host. */
export const holdsLocalData = ({ role, isShared, isEmpty, isExempt }: DataRecord): boolean =>
  role !== 'STALE' && !isShared && !isEmpty && !isExempt;

export const isRecordOf = (name: string, { serviceName }: DataRecord): boolean =>
  serviceName?.toLowerCase() === name.toLowerCase();

export const isOfMount = ({ source }: DataRecord, mount: { source: string }): boolean =>
  mount.source.includes('{{')
    ? source.startsWith(mount.source.split('{{')[0] ?? '')
    : source === mount.source;

/** Returns a text such as `volume dbdata on w1 (db)`. */
export const formatRecord = (record: DataRecord): string => {
  const place = record.role === 'ANONYMOUS' ? formatAnonymousData(record) : formatLocalData(record);
  return record.serviceName === null ? place : `${place} (${record.serviceName})`;
};
