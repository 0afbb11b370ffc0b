// The request budget: which requests are buffered, run, wait or are refused.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createRequestBudget } from '../../../server/api/request-budget.ts';
import { createClock } from '../../../shared/clock.ts';

const mb = 1_000_000;

const setUp = () => {
  const started: string[] = [];
  const budget = createRequestBudget({
    maxBytes: 48 * mb,
    waitForOperations: async () => undefined,
    clock: createClock(),
  });
  const buffer = (owner: string, bytes: number) => {
    const reservation = budget.createReservation(owner);
    return reservation.resize(bytes) ? reservation : null;
  };
  const run = async (owner: string, bytes: number, { isAbandoned = false } = {}) => {
    const reservation = buffer(owner, bytes);
    if (!reservation) throw new Error(`${owner} was refused`);
    reservation
      .activate(() => isAbandoned)
      .then(
        () => started.push(owner),
        () => reservation.release(),
      );
    await nextTurn();
    return async () => {
      reservation.release();
      await nextTurn();
    };
  };
  return { started, buffer, run };
};

it('starts waiting requests in order, and lets those pass that fit', async () => {
  const { started, run } = setUp();
  const [endA, endB] = [await run('a', 20 * mb), await run('b', 20 * mb)];
  await run('c', 20 * mb);
  await run('d', 20 * mb);
  await run('medium', 8 * mb);
  await run('ordinary', 200_000);
  expect(started.splice(0)).toEqual(['a', 'b', 'medium', 'ordinary']);
  await endB();
  expect(started).toEqual(['c']);
  await endA();
  expect(started).toEqual(['c', 'd']);
});

it('does not start a waiting request whose client has gone', async () => {
  const { started, run } = setUp();
  const end = await run('first', 40 * mb);
  await run('gone', 40 * mb, { isAbandoned: true });
  await run('next', 40 * mb);
  await end();
  expect(started).toEqual(['first', 'next']);
});

it.each([
  [24 * mb, 2],
  [250_000, 64],
])('leaves room for others beside stalled uploads of %i bytes', async (bytes, share) => {
  const { started, buffer, run } = setUp();
  const fill = (owner: string) => Array.from({ length: 100 }, () => buffer(owner, bytes)).filter(Boolean);
  expect(fill('slow')).toHaveLength(share);
  await run('other', bytes);
  expect(started).toEqual(['other']);
  expect(fill('second')).toHaveLength(share);
  expect(fill('third')).toHaveLength(0);
  expect(buffer('third', 16_384)).not.toBeNull();
});

it('runs a request that is larger than the budget alone', async () => {
  const { started, run } = setUp();
  const end = await run('a', 100 * mb);
  await run('b', 100 * mb);
  expect(started).toEqual(['a']);
  await end();
  expect(started).toEqual(['a', 'b']);
});
