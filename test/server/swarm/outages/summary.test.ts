// Tests the length and the caveats in the sentence of an outage.
import { expect, it } from 'vitest';
import type { Outage } from '../../../../server/swarm/outages/period.ts';
import { summarizeOutage } from '../../../../server/swarm/outages/summary.ts';

const summarize = (seconds: number, overrides: Partial<Outage> = {}, hostName?: string): string =>
  summarizeOutage(
    {
      id: 'o',
      clusterId: 'c',
      nodeId: 'n',
      hostId: null,
      machineName: 'web-2',
      cause: 'ENGINE_DOWN',
      startedAt: new Date(0),
      isStartExact: true,
      endedAt: new Date(seconds * 1_000),
      isEndExact: true,
      endReason: 'RECOVERED',
      ...overrides,
    },
    new Date(),
    hostName,
  );

it.each([
  [0.1, '1 s'],
  [59.6, '1 min'],
  [64, '1 min 4 s'],
  [85, '1 min 25 s'],
  [3_600, '1 h'],
  [7_530, '2 h 5 min'],
  [90_000, '1 day 1 h'],
])('describes %d seconds as %s', (seconds, length) => {
  expect(summarize(seconds)).toBe(`web-2 was down for ${length}: its engine did not respond.`);
});

it('does not blame a gap for a start that is not exact', () => {
  expect(summarize(22, { isStartExact: false })).toBe(
    'web-2 was down for about 22 s: its engine did not respond. It may have begun earlier.',
  );
});

it('names the host as problems do, if its hostname differs', () => {
  expect(summarize(22, {}, 'manager')).toBe(
    'manager (hostname web-2) was down for 22 s: its engine did not respond.',
  );
});
