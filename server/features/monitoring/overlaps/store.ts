// Stores the overlaps on protected data. They are few, so one setting has them all.
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import type { Database } from '../../../platform/database/database.ts';
import { readSetting, writeSetting } from '../../../platform/database/metadata.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { OverlapRecord } from './incidents.ts';

export type OverlapStore = Awaited<ReturnType<typeof openOverlapStore>>;

const settingKey = 'volumeOverlaps';

export const openOverlapStore = async ({
  db,
  clusters,
}: {
  db: Database;
  clusters: Pick<Clusters, 'find'>;
}) => {
  let stored = (await readSetting(db, settingKey)) ?? '[]';
  let records: readonly OverlapRecord[] = JSON.parse(stored);
  const limit = createConcurrencyLimit(1);
  const listeners: (() => void)[] = [];
  const list = (): OverlapRecord[] => records.filter(({ clusterId }) => clusters.find(clusterId));

  return {
    /** Leaves out the overlaps of forgotten clusters. */
    list,
    /** Resolves when the change is durable. Changes run one at a time. */
    update: (change: (current: readonly OverlapRecord[]) => readonly OverlapRecord[]): Promise<void> =>
      limit(async () => {
        const next = change(list());
        const value = JSON.stringify(next);
        if (value === stored) return;
        await db.write(async (tx) => writeSetting(tx.$sql, settingKey, value));
        [stored, records] = [value, next];
        for (const listener of listeners) listener();
      }),
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
