// The limit on a deployment's commands that are in flight at the same time.
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createConcurrencyLimit } from '../../../server/platform/concurrency-limit.ts';

it('runs tasks in order and never more than the limit, also when they fail', async () => {
  const limit = createConcurrencyLimit(2);
  const started: number[] = [];
  let [running, maxRunning] = [0, 0];
  const task = async (index: number): Promise<number> => {
    started.push(index);
    running += 1;
    maxRunning = Math.max(maxRunning, running);
    await setImmediate();
    running -= 1;
    if (index < 2) throw new Error('failed');
    return index;
  };
  const results = await Promise.all(
    [0, 1, 2, 3, 4].map((index) => limit(() => task(index)).catch(() => null)),
  );
  expect({ results, started, maxRunning }).toEqual({
    results: [null, null, 2, 3, 4],
    started: [0, 1, 2, 3, 4],
    maxRunning: 2,
  });
});
