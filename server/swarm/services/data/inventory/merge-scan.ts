// Merges the volumes that a host reports into its records of the inventory.
import type { ResultOf } from '../../../../../protocol/results.ts';
import type { NodeObservation } from '../../../clusters/observe/observation.ts';
import { disposableLabel, isSelectedByLabel, sharedVolumesLabel } from '../../../nodes/impact/local-data.ts';
import type { SwarmState } from '../../state.ts';
import { hasService, maxUnusedRecords } from './follow-hosts.ts';
import type { InventoryChange } from './inventory.ts';
import { createRecord, type DataRecord } from './record.ts';

type ReportedVolume = ResultOf<'ReadVolumes'>['volumes'][number];

export type HostScan = {
  clusterId: string;
  node: NodeObservation;
  hostId: string;
  volumes: readonly ReportedVolume[];
  resources: ResultOf<'ReadLocalResources'> | null;
  /** The records that existed before the host was read. A newer one may have a volume that the scan lacks. */
  earlierIds: ReadonlySet<string>;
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

export const mergeScan = (
  state: SwarmState,
  records: readonly DataRecord[],
  { clusterId, node, hostId, volumes, resources, earlierIds }: HostScan,
): InventoryChange => {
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
    if (!volume) return [];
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
  return { saved, removed };
};
