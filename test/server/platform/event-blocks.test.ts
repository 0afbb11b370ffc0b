// Compressed events are found by subject, and expire exactly like the others.
import { expect, it } from 'vitest';
import { createEvents } from '../../../server/platform/events/events.ts';
import { readPastEvents } from '../../../server/platform/events/past-events.ts';
import { createClock } from '../../../shared/clock.ts';
import { until } from '../../support/until.ts';
import { createTemporaryDatabase } from './temporary-database.ts';

it('finds and expires events in blocks, also after a restart', async () => {
  const { db } = await createTemporaryDatabase();
  const options = { db, clock: createClock(), generation: 'g', maxRetained: 900 };
  const events = await createEvents(options);
  const write = (from: number, to: number) =>
    events.transact(async (_, emit) => {
      for (let seq = from; seq <= to; seq += 1) {
        const event = {
          kind: 'UPDATED',
          clusterId: null,
          before: null,
          changes: [],
          operationId: null,
        } as const;
        await emit({
          ...event,
          topic: seq % 2 === 0 ? 'SERVICE' : 'NODE',
          subjectId: `s${seq % 20}`,
          after: { seq },
        });
      }
    });
  await write(1, 900);
  await until(async () => (await db.read.eventBlock.count()) === 6, 'the older events are in blocks');
  await write(901, 1_050);
  await until(
    async () => (await db.read.event.count({ where: { seq: { lte: 150 } } })) === 0,
    'events have expired',
  );
  await until(
    async () => (await db.read.eventBlock.count({ where: { lastSeq: 896 } })) === 1,
    'the next block is made',
  );

  const { reader } = await createEvents(options);
  expect(reader.floor()).toBe(150);
  await expect(reader.page('SERVICE', 149, 1_050)).rejects.toMatchObject({ code: 'CURSOR_TOO_OLD' });
  expect((await reader.page('SERVICE', 150, 155)).events.map(({ after }) => after)).toEqual([
    { seq: 152 },
    { seq: 154 },
  ]);
  const retained = Array.from({ length: 45 }, (_, index) => 1_042 - 20 * index);
  for (const first of [3, 20, 200]) {
    const found = await readPastEvents(db.sql, { topic: 'SERVICE', subjectId: 's2', first });
    expect(found.map(({ seq }) => seq)).toEqual(retained.slice(0, first));
  }
});
