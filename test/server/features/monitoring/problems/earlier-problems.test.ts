// The server loads its earlier problems at startup, however many there were.
import { expect, it } from 'vitest';
import { loadPublishedProblems } from '../../../../../server/features/monitoring/problems/publish.ts';
import { createEvents } from '../../../../../server/platform/events/events.ts';
import { createClock } from '../../../../../shared/clock.ts';
import { createTemporaryDatabase } from '../../../platform/temporary-database.ts';

it('finds the open ones among 2,000', async () => {
  const { db } = await createTemporaryDatabase();
  const events = await createEvents({ db, clock: createClock(), generation: 'g' });
  const since = new Date('2026-01-01T00:00:00Z');
  // One transaction for all events can exceed the time limit of a write.
  for (let start = 0; start < 2_000; start += 100)
    await events.transact(async (_, emit) => {
      for (const kind of ['ADDED', 'REMOVED'] as const)
        for (let index = start; index < start + 100; index += 1)
          if (kind === 'ADDED' || index % 2 === 0)
            await emit({
              topic: 'PROBLEM',
              kind,
              clusterId: null,
              subjectId: `p${index}`,
              before: null,
              after: { id: `p${index}`, since },
              changes: [],
              operationId: null,
            });
    });
  const known = await loadPublishedProblems(db);
  expect(known.size).toBe(1_000);
  expect(known.get('p1')).toEqual({ id: 'p1', since });
  expect(known.has('p2')).toBe(false);
});
