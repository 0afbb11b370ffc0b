// Writes the event table, which is one sequence of all observed changes. event-reader.ts reads it.
import type { Clock } from '../../../shared/clock.ts';
import type { Database, Transaction } from '../database/database.ts';
import { failpoint } from '../failpoints.ts';
import { toIndexedStack } from '../indexed-stack.ts';
import { compactEvents } from './compact-events.ts';
import type { Emit } from './event.ts';
import { createEventReader, type EventReader } from './event-reader.ts';
import type { EventRow } from './stored-event.ts';

export type Events = Pick<EventReader, 'toCursor' | 'assertValidCursor' | 'follow'> & {
  reader: EventReader;
  /**
   * Runs a transaction that can emit events. This is the only way to write them. `onCommit` runs after the
   * commit, before subscribers are woken and before any later write, so that projections and the head of the
   * sequence advance together. Without it, the write can be committed in one group with later writes. For
   * `isIndependent`, see `Database.write`.
   */
  transact<T>(
    run: (tx: Transaction, emit: Emit) => Promise<T>,
    onCommit?: (value: T) => void,
    isIndependent?: boolean,
  ): Promise<T>;
  /** Returns the cursor of the newest committed event. */
  head(): string;
};
const pruneEvery = 1_000;
/** The newest events are never compacted, and a compaction starts after this many new ones. */
const compactEvery = 100;

/**
 * @param generation the database generation. Cursors of other generations are rejected.
 * @param onAdvance receives the newest sequence number after each commit.
 * @param maxRetained how many events are retained. Older ones are deleted.
 */
export const createEvents = async ({
  db,
  clock,
  generation,
  onAdvance,
  maxRetained = 100_000,
}: {
  db: Database;
  clock: Clock;
  generation: string;
  onAdvance?: (seq: number) => void;
  maxRetained?: number;
}): Promise<Events> => {
  const reader = await createEventReader({ db, generation });
  let prunedAt = reader.head();

  const prune = async (): Promise<void> => {
    prunedAt = reader.head();
    const floor = prunedAt - maxRetained;
    if (floor <= reader.floor()) return;
    // Raise the floor first, so that a concurrent reader gets an error instead of silently missing events.
    reader.setFloor(floor);
    await db.write(async (tx) => {
      await tx.event.deleteMany({ where: { seq: { lte: floor } } });
      tx.$sql.run('DELETE FROM "EventBlock" WHERE "lastSeq" <= ?', [floor]);
      tx.$sql.run('UPDATE "EventBlock" SET "firstSeq" = ? WHERE "firstSeq" <= ?', [floor + 1, floor]);
    });
  };

  let compactedAt = reader.head();
  let isCompacting = false;
  const compactIfDue = (): void => {
    if (isCompacting || reader.head() - compactedAt < compactEvery) return;
    isCompacting = true;
    compactedAt = reader.head();
    // After a failure the events are still in the table, and the next run moves them.
    compactEvents(db, compactedAt - compactEvery)
      .catch(() => undefined)
      .finally(() => {
        isCompacting = false;
      });
  };

  const transact: Events['transact'] = (run, onCommit, isIndependent) =>
    db
      .write(
        async (tx) => {
          const rows: EventRow[] = [];
          const emit: Emit = async ({
            topic,
            kind,
            clusterId,
            stack,
            subjectId,
            operationId,
            before,
            after,
            changes,
          }) => {
            const data = {
              topic,
              kind,
              clusterId,
              subjectId,
              operationId,
              stack: toIndexedStack(stack),
              at: clock.now(),
              beforeJson: before === null ? null : JSON.stringify(before),
              afterJson: JSON.stringify(after),
              changesJson: JSON.stringify(changes),
            };
            rows.push({ ...data, seq: await tx.$sql.insertNext('Event', data) });
            await failpoint('event.emitted');
          };
          return { value: await run(tx, emit), rows };
        },
        onCommit && (({ value }) => onCommit(value)),
        ({ rows }) => {
          const last = rows.at(-1);
          if (!last) return;
          reader.publish(rows);
          onAdvance?.(last.seq);
          failpoint('event.committed');
        },
        isIndependent,
      )
      .then(({ value }) => {
        if (reader.head() - prunedAt >= pruneEvery) prune().catch(() => undefined);
        compactIfDue();
        return value;
      });

  const { toCursor, assertValidCursor, follow } = reader;
  return { transact, reader, head: () => toCursor(reader.head()), toCursor, assertValidCursor, follow };
};
