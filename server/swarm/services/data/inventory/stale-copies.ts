// Records that data was copied to another node, which makes its source a stale copy. All functions are pure.
import type { LocalData } from '../../../../operations/service-impact.ts';
import type { InventoryChange } from './inventory.ts';
import { createRecord, type DataRecord } from './record.ts';

export type DataLocation = Pick<DataRecord, 'nodeId' | 'hostname' | 'hostId'>;

export type CompletedMove = {
  clusterId: string;
  operationId: string;
  /** The volumes and folders that the user has copied. They lack the label of the operation. */
  manualSources: readonly string[];
  from: DataLocation;
  to: DataLocation;
  /** One item for each service and each of its copied volumes or folders. `source` has no templates. */
  data: readonly { serviceId: string; serviceName: string; kind: LocalData['kind']; source: string }[];
};

export type StaleCopy = DataRecord & { stale: NonNullable<DataRecord['stale']> };

export const isStaleCopy = (record: DataRecord): record is StaleCopy => record.role === 'STALE';

export const findStaleCopy = (
  records: readonly DataRecord[],
  { nodeId, source }: Pick<LocalData, 'nodeId' | 'source'>,
): StaleCopy | undefined =>
  records.filter(isStaleCopy).find((record) => record.nodeId === nodeId && record.source === source);

/** Returns where the data of a stale copy is now. Later moves change that. */
export const findCurrentCopy = (records: readonly DataRecord[], copy: DataRecord): DataRecord | undefined => {
  const homes = records.filter(
    ({ role, source, serviceName, nodeId }) =>
      role === 'HOME' && source === copy.source && serviceName === copy.serviceName && nodeId !== copy.nodeId,
  );
  return homes.find(({ slot }) => slot !== null) ?? homes[0];
};

/**
 * Whether a move created this volume after the last one that Skep knows to have left its node. That happens when Skep
 * was restored from an older backup. The ids of operations sort by time.
 */
export const isFromLaterMove = ({ copiedBy = '', stale }: Pick<DataRecord, 'copiedBy' | 'stale'>): boolean =>
  copiedBy > (stale?.operationId ?? '');

/** Whether this vanished volume is the source of the move, and so was deleted only after it had been copied. */
export const isRescuedBy = (
  { from, data }: CompletedMove,
  { nodeId, source, vanished }: DataRecord,
): boolean => !vanished?.hasStarted && nodeId === from.nodeId && data.some((item) => item.source === source);

/** Applying the same move again changes nothing that matters. @param records those of the cluster. */
export const toMoveChange = (
  records: readonly DataRecord[],
  { clusterId, operationId, manualSources, from, to, data }: CompletedMove,
  now: Date,
): InventoryChange => {
  const sources = new Set(data.map(({ source }) => source));
  const listAt = ({ nodeId }: DataLocation): DataRecord[] =>
    records.filter((record) => record.nodeId === nodeId && sources.has(record.source));
  const [atSource, atTarget] = [listAt(from), listAt(to)];
  const getCopiedBy = (source: string): string | undefined =>
    manualSources.includes(source) ? undefined : operationId;
  const earlierCopies = records
    .filter(isStaleCopy)
    .filter(({ nodeId }) => nodeId !== from.nodeId && nodeId !== to.nodeId)
    .filter((copy) =>
      data.some(({ source, serviceName }) => source === copy.source && serviceName === copy.serviceName),
    )
    .map((copy) => ({ ...copy, stale: { ...copy.stale, currentCopiedBy: getCopiedBy(copy.source) } }));
  const saved = data.flatMap(({ serviceId, serviceName, kind, source }) => {
    const previous = [...atSource, ...atTarget].find(
      (record) => record.serviceId === serviceId && record.source === source,
    );
    const [slot, mount] = [previous?.slot ?? 1, previous?.mount ?? source];
    const fields = { clusterId, serviceId, serviceName, kind, source, slot, mount, isShared: false };
    const toRecord = ({ nodeId, hostname, hostId }: DataLocation): DataRecord =>
      createRecord({ ...fields, nodeId, hostname, hostId });
    const stale = {
      since: now.toISOString(),
      operationId,
      isModified: false,
      currentCopiedBy: getCopiedBy(source),
    };
    return [toRecord(to), { ...toRecord(from), role: 'STALE' as const, stale }];
  });
  // Services that were not moved along, such as removed ones, have no current data on the source either.
  const isOfOtherService = (record: DataRecord): boolean =>
    record.role === 'HOME' &&
    !data.some(
      ({ serviceId, serviceName }) => serviceId === record.serviceId || serviceName === record.serviceName,
    );
  const followers = atSource
    .filter(isOfOtherService)
    .filter(
      ({ serviceId, source }) =>
        !atTarget.some((other) => other.serviceId === serviceId && other.source === source),
    )
    .map((record) => ({
      ...record,
      nodeId: to.nodeId,
      hostname: to.hostname,
      hostId: to.hostId,
      move: null,
    }));
  return {
    saved: [...saved, ...followers, ...earlierCopies],
    removed: [
      ...atSource.filter(({ id }) => !followers.some((follower) => follower.id === id)),
      ...atTarget.filter((record) => !isOfOtherService(record)),
    ],
  };
};
