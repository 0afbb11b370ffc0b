// The offset of a host's clock, as the server derives it from the usage reports.
import { expect, it } from 'vitest';
import { createUsage } from '../../../../../server/features/inspect/usage/usage.ts';
import { createClock } from '../../../../../shared/clock.ts';

const nowMs = Date.UTC(2026, 0, 1);

it.each([
  ['is unknown before the third report', [5_000, 5_000], false, null],
  ['ignores reports that were delayed', [-9_000, -3, -4_000], false, -3],
  ['follows a clock that was corrected', [5_000, 1, 2, 1], false, 2],
  ['shows a clock that is behind', [-5_010, -5_000, -5_020], false, -5_000],
  ['is unknown on an accelerated clock', [5_000, 5_000, 5_000], true, null],
])('the offset %s', async (_, offsetsMs, isClockAccelerated, expected) => {
  const usage = createUsage({
    hosts: { find: () => null },
    onHostSample: () => {},
    clock: { ...createClock(), now: () => new Date(nowMs) },
    isClockAccelerated,
  });
  for (const offsetMs of offsetsMs)
    usage.record('host', { host: {} as never, tasks: [], clockMs: nowMs + offsetMs });
  await usage.stop();
  expect(usage.clockAheadMs('host')).toBe(expected);
});
