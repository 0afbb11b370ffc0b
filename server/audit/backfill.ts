// Adds the audit records of earlier versions to the tables that are derived from them. It runs once, in the
// background and newest first, because a million records would delay the start of the server.
import type { AuditRecord } from '../../prisma/generated/client.ts';
import type { Clock } from '../../shared/clock.ts';
import type { Database } from '../platform/database/database.ts';
import { writeSetting } from '../platform/database/metadata.ts';
import type { PreparedRead, PreparedWrite } from '../platform/database/prepared-sql.ts';
import { Failure } from '../platform/failure.ts';
import type { Log } from '../platform/log.ts';
import { yieldToEventLoop } from '../platform/time-slices.ts';
import type { RecordFilter } from './filter.ts';
import { readRecords } from './read-records.ts';

export type IndexedRecord = AuditRecord;

export type AuditIndexer = {
  /** Runs once per database, before the server writes to the table itself. */
  initialize?(sql: PreparedWrite): Promise<void>;
  index(sql: PreparedWrite, record: IndexedRecord): Promise<void>;
};

export type AuditBackfill = {
  isComplete(): boolean;
  /** @throws Failure BUSY if the backfill does not complete soon. */
  waitUntilComplete(): Promise<void>;
  stop(): Promise<void>;
};

/** A batch takes about twenty milliseconds. Requests and agents are served between batches. */
const batchSize = 250;
const retryMs = 5_000;
const maxWaitMs = 10_000;

/**
 * @param positionKey the setting that holds the lowest sequence number that is indexed, or 0 if all are.
 * @param subject what is indexed, for the server's log.
 * @param filter selects the records to index. Default: all.
 * @param createIndexers is called again after a failed write, so that an indexer can cache what it wrote.
 */
export const startAuditBackfill = async ({
  db,
  positionKey,
  subject,
  filter = null,
  createIndexers,
  clock,
  log,
}: {
  db: Database;
  positionKey: string;
  subject: string;
  filter?: RecordFilter | null;
  createIndexers: () => AuditIndexer[];
  clock: Clock;
  log: Log;
}): Promise<AuditBackfill> => {
  let indexers = createIndexers();
  const readNewest = (sql: PreparedRead, below: number | null, take: number): Promise<IndexedRecord[]> =>
    readRecords(sql, { filter, scope: null, above: null, below, order: 'desc', take });
  const initialize = (): Promise<number> =>
    db.write(async ({ $sql }) => {
      const [head] = await readNewest($sql, null, 1);
      for (const indexer of indexers) await indexer.initialize?.($sql);
      const start = head ? head.seq + 1 : 0;
      writeSetting($sql, positionKey, String(start));
      return start;
    });
  const stored = await db.read.setting.findUnique({ where: { key: positionKey } });
  let position = stored ? Number(stored.value) : await initialize();
  const stopping = new AbortController();

  const indexBatch = async (): Promise<number> => {
    const records = await readNewest(db.sql, position, batchSize);
    const next = records.length < batchSize ? 0 : (records.at(-1)?.seq ?? 0);
    await db.write(async ({ $sql }) => {
      for (const record of records) for (const indexer of indexers) await indexer.index($sql, record);
      writeSetting($sql, positionKey, String(next));
    });
    return next;
  };

  const run = async (): Promise<void> => {
    if (position === 0) return;
    log.info({ records: position - 1 }, `indexing ${subject}`);
    while (position > 0 && !stopping.signal.aborted) {
      try {
        position = await indexBatch();
        await yieldToEventLoop();
      } catch (error) {
        log.error({ err: error }, `${subject} could not be indexed; trying again`);
        indexers = createIndexers();
        await clock.delay(retryMs, stopping.signal);
      }
    }
    if (position === 0) log.info(`${subject} is indexed`);
  };
  const running = run();

  return {
    isComplete: () => position === 0,
    waitUntilComplete: async () => {
      if (position === 0) return;
      const waiting = new AbortController();
      await Promise.race([running, clock.delay(clock.workTimeoutMs(maxWaitMs), waiting.signal)]);
      waiting.abort();
      if (position > 0)
        throw new Failure(
          'BUSY',
          `the server is indexing the audit log after an upgrade; ${position - 1} records are left`,
          'try again in a minute',
        );
    },
    stop: () => {
      stopping.abort();
      return running;
    },
  };
};
