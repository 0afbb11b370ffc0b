// Stores the state of moves, one row each and cached in memory. README.md describes the phases.
import type { Database, Transaction } from '../../../platform/database/database.ts';
import type { MoveNode, PlannedMove } from './plan.ts';

/** What has to be set right before a move is over: the services, and the availability of each node. */
export const moveParts = ['SERVICES', 'SOURCE', 'TARGET'] as const;
export type MovePart = (typeof moveParts)[number];

/** A task that ran on a third node, without the data, because another client started its service. */
export type StrayTask = { serviceId: string; name: string; nodeId: string; hostname: string };

/** A service that was put back but has not started: its tasks that wait, or its version if it has 0 replicas. */
export type IdleService = { id: string; waitingTaskIds: readonly string[]; stoppedVersion: number | null };

export type MoveRecord = PlannedMove & {
  operationId: string;
  phase: 'COPYING' | 'REVERTING' | 'SWITCHED';
  pending: readonly MovePart[];
  /** The tasks that existed before the move. */
  knownTaskIds: readonly string[];
  strays: readonly StrayTask[];
  /** Whether all services were stopped, so that one which runs again was started by another client. */
  isStopped: boolean;
  /** Whether the target may have a copy. */
  isCopyStarted: boolean;
  /** The containers on the source that had run before the copy began. See `toStartKey`. */
  knownStarts: readonly string[];
  /** The volumes whose copy is complete and was found equal to its source. */
  verifiedCopies: readonly { name: string; digest: string }[];
  /** Absent until the services were put back. See source-writes.ts. */
  idleServices?: readonly IdleService[];
  /** Why the source's agent has not confirmed that the source still has the data. `CHANGED` is final. */
  sourceDoubt: 'UNREACHABLE' | 'CHANGED' | null;
  /** Whether a person has accepted a copy that Skep had retained. They may have replaced it by hand. */
  isAccepted: boolean;
  /** The hosts on which containers may still keep a prune from removing the volumes. */
  holderHostIds: readonly string[];
  /** Whether a container has used the unfinished copy. */
  isCopyUsed: boolean;
  /** The volumes that another client removed from the node with the data, for example with a prune. */
  lostVolumes: readonly string[];
  /** The record comes from a backup. The move may have gone on since, so Skep no longer acts on it. */
  isRestored: boolean;
  /** Why the move is reverted. Null after a cancellation. */
  revertReason: string | null;
  /** Why the pending parts could not be set right. */
  obstacle: string | null;
};

export type MoveStore = Awaited<ReturnType<typeof openMoveStore>>;

export const openMoveStore = async (db: Database, wasRestored: boolean) => {
  const records = new Map<string, MoveRecord>();
  const listeners: (() => void)[] = [];
  const notifyListeners = (): void => {
    for (const listener of listeners) listener();
  };

  /** @returns a function that updates the cache. Call it in `onCommit`. */
  const saveInTransaction = async (tx: Transaction, record: MoveRecord): Promise<() => void> => {
    const { operationId, phase, ...details } = record;
    const row = { phase, detailsJson: JSON.stringify(details) };
    await tx.serviceMove.upsert({ where: { operationId }, create: { operationId, ...row }, update: row });
    return () => {
      records.set(operationId, record);
      notifyListeners();
    };
  };
  const save = async (record: MoveRecord): Promise<void> => {
    await db.write(
      (tx) => saveInTransaction(tx, record),
      (updateCache) => updateCache(),
    );
  };
  const get = (operationId: string): MoveRecord => {
    const record = records.get(operationId);
    if (!record) throw new Error(`operation ${operationId} has no record of its move`);
    return record;
  };

  for (const { detailsJson, ...columns } of await db.read.serviceMove.findMany())
    records.set(columns.operationId, { ...JSON.parse(detailsJson), ...columns });
  if (wasRestored) for (const record of [...records.values()]) await save({ ...record, isRestored: true });

  return {
    list: (): MoveRecord[] => [...records.values()],
    find: (operationId: string): MoveRecord | null => records.get(operationId) ?? null,
    get,
    save,
    saveInTransaction,
    /** Only the operation that holds the locks of the move may call it. */
    update: (operationId: string, fields: Partial<MoveRecord>): Promise<void> =>
      save({ ...get(operationId), ...fields }),
    remove: async (operationId: string): Promise<void> => {
      await db.write((tx) => tx.serviceMove.deleteMany({ where: { operationId } }));
      records.delete(operationId);
      notifyListeners();
    },
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};

/** Whether the target may hold an incomplete copy under the real name of a volume. */
export const hasPartialCopy = ({ phase, isCopyStarted, pending }: MoveRecord): boolean =>
  phase !== 'SWITCHED' && isCopyStarted && pending.includes('TARGET');

/** Whether the unfinished copy may hold data that exists nowhere else, so that only a person may remove it. */
export const mustKeepCopy = ({ isCopyUsed, lostVolumes, sourceDoubt }: MoveRecord): boolean =>
  isCopyUsed || lostVolumes.length > 0 || sourceDoubt === 'CHANGED';

export const isCopyVerified = ({ volumes, verifiedCopies }: MoveRecord): boolean =>
  verifiedCopies.length === volumes.length;

/** Returns the node whose volumes are the data of the services. */
export const getHome = ({ phase, source, target }: MoveRecord): MoveNode =>
  phase === 'SWITCHED' ? target : source;
