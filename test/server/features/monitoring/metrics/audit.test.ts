// Records are counted when they are committed, because one that was rolled back is not in the audit log.
import { expect, it } from 'vitest';
import { systemActor } from '../../../../../server/audit/actor.ts';
import { createAudit } from '../../../../../server/audit/record.ts';
import { createMetricRecorders } from '../../../../../server/features/monitoring/metrics/recorders.ts';
import { createEvents } from '../../../../../server/platform/events/events.ts';
import { createClock } from '../../../../../shared/clock.ts';
import { createTemporaryDatabase } from '../../../platform/temporary-database.ts';

it('counts committed records by phase, and none that was rolled back', async () => {
  const { db } = await createTemporaryDatabase();
  const clock = createClock();
  const events = await createEvents({ db, clock, generation: 'g' });
  const { audit: counted } = createMetricRecorders();
  events.reader.onCommitted(counted.committed);
  const audit = createAudit({ clock });
  const write = (phase: 'OBSERVED' | 'DENIED', failing = false): Promise<void> =>
    events.transact(async (tx, emit) => {
      await audit.append(tx, emit, { phase, action: 'test', actor: systemActor });
      if (failing) throw new Error('no');
    });
  const samples = () => {
    const [records] = counted.sources({ newest: () => null });
    return [...(records?.samples() ?? [])].map(({ labels, value }) => [labels.phase, value]);
  };
  await Promise.all([
    write('OBSERVED'),
    expect(write('DENIED', true)).rejects.toThrow('no'),
    write('OBSERVED'),
  ]);
  expect(samples()).toEqual([['OBSERVED', 2]]);
  expect(await db.read.auditRecord.count()).toBe(2);
});
