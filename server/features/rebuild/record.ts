// Stores into which cluster a lost one is rebuilt, so that a rebuild can continue there and nowhere else.

import type { Database } from '../../platform/database/database.ts';
import { readSetting, writeSetting } from '../../platform/database/metadata.ts';

/** `name` is that of the lost cluster. `isTakenOver` means that the new cluster has received it. */
export type RebuildRecord = { into: string; name: string; isTakenOver: boolean };

const toKey = (clusterId: string): string => `rebuild ${clusterId}`;

export const readRebuildRecord = async (db: Database, clusterId: string): Promise<RebuildRecord | null> =>
  JSON.parse((await readSetting(db, toKey(clusterId))) ?? 'null');

export const saveRebuildRecord = (db: Database, clusterId: string, record: RebuildRecord): Promise<void> =>
  db.write((tx) => writeSetting(tx, toKey(clusterId), JSON.stringify(record)));
