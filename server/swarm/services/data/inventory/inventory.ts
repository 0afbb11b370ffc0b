// Stores the inventory of data, and indexes it by node and by service. A vanished volume is no place of data, so only
// `listVanished` and `listAll` return its record.
import { isDeepStrictEqual } from 'node:util';
import type { Database, Transaction } from '../../../../platform/database/database.ts';
import { createRecord, type DataRecord } from './record.ts';

export type Inventory = Awaited<ReturnType<typeof loadInventory>>;
export type InventoryChange = { saved?: readonly DataRecord[]; removed?: readonly DataRecord[] };
/** Another write that is committed together with a change of the inventory. */
export type JointWrite = { write(tx: Transaction): Promise<unknown>; onCommit?(): void };

type ClusterIndex = {
  records: DataRecord[];
  vanished: DataRecord[];
  homes: Map<string, DataRecord[]>;
  byService: Map<string, DataRecord[]>;
};

export const loadInventory = async (db: Database) => {
  const records = new Map<string, DataRecord>();
  const byNode = new Map<string, Map<string, DataRecord>>();
  const byCluster = new Map<string, ClusterIndex>();
  const listeners: (() => void)[] = [];

  const remove = (id: string): void => {
    const nodeId = records.get(id)?.nodeId ?? '';
    records.delete(id);
    byNode.get(nodeId)?.delete(id);
    if (byNode.get(nodeId)?.size === 0) byNode.delete(nodeId);
  };
  const put = (record: DataRecord): void => {
    if (records.get(record.id)?.nodeId !== record.nodeId) remove(record.id);
    records.set(record.id, record);
    if (record.vanished) return;
    byNode.set(record.nodeId, (byNode.get(record.nodeId) ?? new Map()).set(record.id, record));
  };
  const getIndex = (clusterId: string): ClusterIndex => {
    const cached = byCluster.get(clusterId);
    if (cached) return cached;
    const index: ClusterIndex = { records: [], vanished: [], homes: new Map(), byService: new Map() };
    for (const record of records.values()) {
      if (record.clusterId !== clusterId) continue;
      (record.vanished ? index.vanished : index.records).push(record);
      if (record.serviceId === null || record.vanished) continue;
      const serviceRecords = index.byService.get(record.serviceId) ?? [];
      serviceRecords.push(record);
      index.byService.set(record.serviceId, serviceRecords);
      if (record.role !== 'HOME') continue;
      const homes = index.homes.get(record.serviceId) ?? [];
      homes.push(record);
      index.homes.set(record.serviceId, homes);
    }
    byCluster.set(clusterId, index);
    return index;
  };
  for (const { detailsJson, ...columns } of await db.read.dataRecord.findMany({ orderBy: { id: 'asc' } }))
    put(createRecord({ ...JSON.parse(detailsJson), ...columns }));

  return {
    listAll: (): DataRecord[] => [...records.values()],
    listInCluster: (clusterId: string): readonly DataRecord[] => getIndex(clusterId).records,
    listVanished: (clusterId: string): readonly DataRecord[] => getIndex(clusterId).vanished,
    listOfService: (clusterId: string, serviceId: string): readonly DataRecord[] =>
      getIndex(clusterId).byService.get(serviceId) ?? [],
    /** Returns the oldest record first. */
    listOnNode: (nodeId: string): DataRecord[] => [...(byNode.get(nodeId)?.values() ?? [])],
    /** Returns the homes by service id, including those of removed services. */
    listHomes: (clusterId: string): ReadonlyMap<string, readonly DataRecord[]> => getIndex(clusterId).homes,
    /** Writes only the records that differ. Removal wins if a record is in both lists. */
    apply: async ({ saved = [], removed = [] }: InventoryChange, joint?: JointWrite): Promise<void> => {
      const changed = saved.filter((record) => !isDeepStrictEqual(records.get(record.id), record));
      if (changed.length + removed.length === 0 && !joint) return;
      await db.write(async (tx) => {
        for (const { id, clusterId, serviceId, ...details } of changed) {
          const row = { clusterId, serviceId, detailsJson: JSON.stringify(details) };
          await tx.dataRecord.upsert({ where: { id }, create: { id, ...row }, update: row });
        }
        for (const { id } of removed) await tx.dataRecord.deleteMany({ where: { id } });
        await joint?.write(tx);
      }, joint?.onCommit);
      for (const record of changed) put(record);
      for (const { id } of removed) remove(id);
      byCluster.clear();
      for (const listener of listeners) listener();
    },
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
