// Stores usage samples. They are summarized by minute in memory, and later merged into a block of each resolution.

import { groupBy } from '../../../../../shared/group-by.ts';
import type { Database, Transaction } from '../../../../platform/database/database.ts';
import type { Measurements } from '../series.ts';
import { deleteInBatches, formatPlaceholders, writeInBatches } from './batches.ts';
import {
  addMinute,
  addSample,
  type Block,
  createMinuteSummary,
  decodeBlock,
  encodeBlock,
  getBlockStart,
  getRangeStart,
  type MinuteSummary,
  minuteMs,
  type Resolution,
  readCell,
  resolutions,
  toMinute,
} from './blocks.ts';
import { digestKey, type UsageMetric, type UsageSubject } from './subjects.ts';

/** Each subject is written by at least one of this many consecutive flushes. */
const flushesPerCycle = 5;
const minSubjectsPerFlush = 50;
/** While writes fail, older minutes are dropped. */
const maxPendingMinutes = 30;

type PendingSamples = { subject: UsageSubject; minutes: MinuteSummary[] };
export type StoredSeries = { averages: (number | null)[]; peaks: (number | null)[] };
export type StoredSamples = { times: Date[]; series: Map<UsageMetric, StoredSeries> };

const blockKey = '"stepMinutes", "startMinute", "subject"';
const upsertSql = `INSERT INTO "UsageBlock" (${blockKey}, "content") VALUES (?, ?, ?, ?)
  ON CONFLICT (${blockKey}) DO UPDATE SET "content" = excluded."content"`;

const mergeIntoBlocks = async ({ $sql }: Transaction, batch: readonly PendingSamples[]): Promise<void> => {
  const entries = batch.flatMap(({ subject, minutes }) => {
    const digest = digestKey(subject.key);
    return minutes.map((summary) => ({ digest, summary, metricCount: subject.metrics.length }));
  });
  for (const { stepMinutes } of Object.values(resolutions))
    for (const [start, group] of groupBy(entries, ({ summary }) =>
      getBlockStart(stepMinutes, summary.minute),
    )) {
      const digests = [...new Set(group.map(({ digest }) => digest))];
      const rows = await $sql.all<{ subject: string; content: string }>(
        `SELECT "subject", "content" FROM "UsageBlock"
         WHERE "stepMinutes" = ? AND "startMinute" = ? AND "subject" IN (${formatPlaceholders(digests)})`,
        [stepMinutes, start, ...digests],
      );
      const contents = new Map(rows.map(({ subject, content }) => [subject, content]));
      const blocks = new Map<string, Block>();
      for (const { digest, summary, metricCount } of group) {
        const block = blocks.get(digest) ?? decodeBlock(stepMinutes, metricCount, contents.get(digest));
        addMinute(block, summary);
        blocks.set(digest, block);
      }
      for (const [digest, block] of blocks)
        $sql.run(upsertSql, [stepMinutes, start, digest, encodeBlock(block)]);
    }
};

export type SampleStore = ReturnType<typeof createSampleStore>;

/** Only one flush may run at a time. */
export const createSampleStore = (db: Database) => {
  /** The subject that has waited longest for a flush comes first. */
  const pending = new Map<string, PendingSamples>();

  const write = (subjectCount: number, openMinute: number | null): Promise<void> => {
    const due = [...pending.values()]
      .slice(0, subjectCount)
      .map(({ subject, minutes }) => ({
        subject,
        minutes: minutes.filter(({ minute }) => minute !== openMinute),
      }))
      .filter(({ minutes }) => minutes.length > 0);
    return writeInBatches(db, due, mergeIntoBlocks, ({ subject, minutes: stored }) => {
      const minutes = pending.get(subject.key)?.minutes.filter((summary) => !stored.includes(summary)) ?? [];
      pending.delete(subject.key);
      if (minutes.length > 0) pending.set(subject.key, { subject, minutes });
    });
  };

  return {
    add: <Metric extends UsageMetric>(
      subject: UsageSubject<Metric>,
      values: Measurements<NoInfer<Metric>>,
      at: Date,
    ): void => {
      if (subject.metrics.every((metric) => values[metric] === null)) return;
      const entry: PendingSamples = pending.get(subject.key) ?? { subject, minutes: [] };
      pending.set(subject.key, entry);
      const minute = toMinute(at);
      let summary = entry.minutes.at(-1);
      if (summary?.minute !== minute) {
        summary = createMinuteSummary(minute, subject.metrics.length);
        if (entry.minutes.push(summary) > maxPendingMinutes) entry.minutes.shift();
      }
      for (const [index, metric] of subject.metrics.entries()) {
        const value = values[metric];
        // A larger value could be stored as Infinity, which GraphQL cannot return.
        if (value !== null && value <= Number.MAX_SAFE_INTEGER) addSample(summary, index, value);
      }
    },
    /** Writes the completed minutes of the subjects that have waited longest. */
    flush: (now: Date): Promise<void> =>
      write(Math.max(minSubjectsPerFlush, Math.ceil(pending.size / flushesPerCycle)), toMinute(now)),
    flushAll: (): Promise<void> => write(pending.size, null),
    /** Includes what is not written yet. A slot without samples is null. */
    read: async (
      { key, metrics }: UsageSubject,
      resolution: Resolution,
      now: Date,
    ): Promise<StoredSamples> => {
      const { stepMinutes, slots } = resolution;
      const first = getRangeStart(resolution, toMinute(now));
      const minutes = Array.from({ length: slots }, (_, slot) => first + slot * stepMinutes);
      const starts = [...new Set(minutes.map((minute) => getBlockStart(stepMinutes, minute)))];
      // With the copy taken first, a concurrent flush can give a minute twice its weight, but cannot hide it.
      const unwritten = [...(pending.get(key)?.minutes ?? [])];
      const rows = await db.sql.all<{ startMinute: number; content: string }>(
        `SELECT "startMinute", "content" FROM "UsageBlock"
         WHERE "stepMinutes" = ? AND "subject" = ? AND "startMinute" IN (${formatPlaceholders(starts)})`,
        [stepMinutes, digestKey(key), ...starts],
      );
      const contents = new Map(rows.map(({ startMinute, content }) => [startMinute, content]));
      const blocks = new Map(
        starts.map((start) => [start, decodeBlock(stepMinutes, metrics.length, contents.get(start))]),
      );
      for (const summary of unwritten) {
        const block = blocks.get(getBlockStart(stepMinutes, summary.minute));
        if (block) addMinute(block, summary);
      }
      const toSeries = (metric: number): StoredSeries => {
        const cells = minutes.map((minute) => {
          const block = blocks.get(getBlockStart(stepMinutes, minute));
          return block && readCell(block, metric, minute);
        });
        return {
          averages: cells.map((cell) => cell?.average ?? null),
          peaks: cells.map((cell) => cell?.peak ?? null),
        };
      };
      return {
        times: minutes.map((minute) => new Date(minute * minuteMs)),
        series: new Map(metrics.map((metric, index) => [metric, toSeries(index)])),
      };
    },
    /** Deletes the blocks that no range includes at this time. */
    prune: async (now: Date, signal?: AbortSignal): Promise<void> => {
      for (const resolution of Object.values(resolutions)) {
        const { stepMinutes } = resolution;
        const values = [stepMinutes, getBlockStart(stepMinutes, getRangeStart(resolution, toMinute(now)))];
        const where = '"stepMinutes" = ? AND "startMinute" < ?';
        await deleteInBatches(db, { table: 'UsageBlock', key: blockKey, where, values }, signal);
      }
    },
  };
};
