// Stores into which cluster a lost one is rebuilt, so that a rebuild can continue there and nowhere else, and what the
// rebuild has left to the user. A record outlives the lost cluster.
import type { Database } from '../../../platform/database/database.ts';
import { writeSetting } from '../../../platform/database/metadata.ts';
import { createKeyedMutex } from '../../../platform/keyed-mutex.ts';

/** A way in which the new cluster differs from the lost one. `flags` are those that a skipped service needs. */
export type FollowUp =
  | { kind: 'NOT_CREATED'; service: string; stack: string | null; isOneShot: boolean }
  | { kind: 'SKIPPED'; service: string; flags: string[] }
  | { kind: 'PLACEMENT'; service: string; stack: string; before: string[]; after: string[] }
  | { kind: 'PAUSED'; stack: string; operationId: string }
  | { kind: 'AUTOLOCK' }
  | { kind: 'FLEET' };

/** The optional fields are missing in the records of 0.3.0. */
export type RebuildRecord = {
  /** The id of the lost cluster. */
  from: string;
  into: string;
  /** The name of the lost cluster. `isTakenOver` means that the new cluster has received it. */
  name: string;
  isTakenOver: boolean;
  /** When the first run began, in ISO 8601. */
  startedAt?: string;
  /** The options of the latest run, without values. */
  options?: {
    poweredOff: string[];
    skip: string[];
    startEmpty: string[];
    placements: { service: string; node: string }[];
  };
  followUps?: FollowUp[];
  /** The old nodes whose machines the user has confirmed as powered off. They can return at any time. */
  lostNodeIds?: string[];
};

export type RebuildRecords = Awaited<ReturnType<typeof openRebuildRecords>>;

const keyPrefix = 'rebuild ';

export const openRebuildRecords = async (db: Database) => {
  const records = new Map<string, RebuildRecord>();
  for (const { key, value } of await db.read.setting.findMany({
    where: { key: { startsWith: keyPrefix } },
  })) {
    const from = key.slice(keyPrefix.length);
    records.set(from, { ...JSON.parse(value), from });
  }
  const listeners: (() => void)[] = [];
  const runExclusive = createKeyedMutex();

  const write = async (from: string, record: RebuildRecord | null): Promise<void> => {
    if (record === (records.get(from) ?? null)) return;
    const key = keyPrefix + from;
    await db.write(async (tx) => {
      if (record) writeSetting(tx.$sql, key, JSON.stringify(record));
      else await tx.setting.deleteMany({ where: { key } });
    });
    if (record) records.set(from, record);
    else records.delete(from);
    for (const listener of listeners) listener();
  };

  return {
    find: (from: string): RebuildRecord | null => records.get(from) ?? null,
    list: (): RebuildRecord[] => [...records.values()],
    /**
     * Changes run one after another, because a rebuild and the search for problems both make them.
     * @param change returns the new record, or null to delete it.
     */
    update: (from: string, change: (before: RebuildRecord | null) => RebuildRecord | null): Promise<void> =>
      runExclusive(from, () => write(from, change(records.get(from) ?? null))),
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
