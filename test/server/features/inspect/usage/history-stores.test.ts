// The stored usage history: peaks, gaps, restarts, failed writes and limits.
import { expect, it } from 'vitest';
import { resolutions, type UsageRange } from '../../../../../server/features/inspect/usage/history/blocks.ts';
import { createMarkStore } from '../../../../../server/features/inspect/usage/history/mark-store.ts';
import {
  createSampleStore,
  type SampleStore,
} from '../../../../../server/features/inspect/usage/history/sample-store.ts';
import {
  toServiceSubject,
  toStackSubject,
} from '../../../../../server/features/inspect/usage/history/subjects.ts';
import { createTemporaryDatabase } from '../../../platform/temporary-database.ts';

const day = 24 * 60;
const at = (minutes: number): Date => new Date(Date.UTC(2026, 0, 1) + minutes * 60_000);
const shop = toStackSubject('c', 'shop');
const addCpu = (store: SampleStore, minutes: number, cpuPercent: number | null, subject = shop): void =>
  store.add(
    subject,
    { cpuPercent, memoryUsedBytes: 1, memoryLimitBytes: null, cpuLimitPercent: null },
    at(minutes),
  );

/** Returns `average/peak` by minute, for the steps that have a value. */
const readCpu = async (
  store: SampleStore,
  range: UsageRange,
  now: number,
  subject = shop,
): Promise<object> => {
  const { times, series } = await store.read(subject, resolutions[range], at(now));
  const { averages, peaks } = series.get('cpuPercent') ?? expect.fail();
  return Object.fromEntries(
    times.flatMap((time, step) =>
      averages[step] === null
        ? []
        : [[(time.getTime() - at(0).getTime()) / 60_000, `${averages[step]}/${peaks[step]}`]],
    ),
  );
};

it('retains peaks and gaps in every range, across flushes and restarts', async () => {
  const { db } = await createTemporaryDatabase();
  const first = createSampleStore(db);
  for (const value of [0, 90, 0]) addCpu(first, 0, value);
  await first.flushAll();
  const second = createSampleStore(db);
  addCpu(second, 1, 10);
  addCpu(second, 2, null);
  addCpu(second, 3, 1e300);
  addCpu(second, 25, 2);
  const check = async (store: SampleStore): Promise<void> => {
    expect(await readCpu(store, 'HOUR', 25)).toEqual({ 0: '30/90', 1: '10/10', 25: '2/2' });
    expect(await readCpu(store, 'DAY', 25)).toEqual({ 0: '20/90', 20: '2/2' });
    expect(await readCpu(store, 'WEEK', 25)).toEqual({ 0: '14/90' });
  };
  await check(second);
  await second.flush(at(25));
  await check(second);
  await second.flushAll();
  await check(createSampleStore(db));
});

it('writes every subject within five flushes, and deletes blocks only after their range', async () => {
  const { db } = await createTemporaryDatabase();
  const store = createSampleStore(db);
  const subjects = [shop, ...Array.from({ length: 299 }, (_, index) => toStackSubject('c', `s${index}`))];
  for (let minute = 0; minute <= 5; minute += 1) {
    for (const subject of subjects) addCpu(store, minute, 5, subject);
    await store.flush(at(minute));
    expect(await db.read.usageBlock.count()).toBe(minute * 60 * 3);
  }
  await store.flushAll();
  await store.prune(at(7 * day - 1));
  expect(await db.read.usageBlock.count()).toBe(300);
  expect(await readCpu(store, 'WEEK', 7 * day - 1)).toEqual({ 0: '5/5' });
  await store.prune(at(7.5 * day));
  expect(await db.read.usageBlock.count()).toBe(0);
});

it('loses nothing when a write fails or the clock is set back', async () => {
  const { db } = await createTemporaryDatabase();
  const rename = (from: string, to: string) =>
    db.write(async ({ $sql }) => $sql.run(`ALTER TABLE "${from}" RENAME TO "${to}"`, []));
  const store = createSampleStore(db);
  addCpu(store, 20, 7);
  await rename('UsageBlock', 'Away');
  await expect(store.flush(at(21))).rejects.toThrow();
  await rename('Away', 'UsageBlock');
  addCpu(store, 5, 0);
  await store.flush(at(6));
  expect(await readCpu(createSampleStore(db), 'HOUR', 30)).toEqual({ 5: '0/0', 20: '7/7' });
});

it('limits the marks of a crash loop, retains its deployment, and expires both', async () => {
  const { db } = await createTemporaryDatabase();
  const store = createMarkStore(db);
  const service = { clusterId: 'c', name: 'web', labels: [] };
  store.add({ key: 'd', kind: 'DEPLOYMENT', at: at(0), service, image: 'web:2' }, at(0));
  for (let minute = 1; minute <= 120; minute += 1)
    store.add({ key: `t${minute}`, kind: 'OUT_OF_MEMORY', at: at(minute), service, image: null }, at(minute));
  await store.flush();
  const marks = await store.read(toServiceSubject(service), at(0));
  expect(marks).toHaveLength(101);
  expect(marks.slice(0, 2)).toMatchObject([
    { kind: 'DEPLOYMENT', at: at(0), image: 'web:2' },
    { at: at(21) },
  ]);
  await store.prune(at(7 * day + 120));
  expect(await db.read.usageMark.count()).toBe(1);
});
