// The decision whether bursts arrived, from a counter that other traffic raises too.
import { expect, it } from 'vitest';
import {
  type CounterWindow,
  estimateDelivery,
} from '../../../../server/hosts/preflight/estimate-delivery.ts';
import { createRandom } from '../../../support/random.ts';

const random = createRandom();
const burstCount = 800;

/** Adds windows until there is a decision, as a measurement does. */
const measure = (arrivingShare: number, getNoise: () => number): string => {
  const windows: CounterWindow[] = [];
  for (let pair = 0; pair < 12; pair++) {
    for (const hasBurst of [true, false])
      windows.push({
        hasBurst,
        durationMs: 40,
        received: Math.round(getNoise() + (hasBurst ? arrivingShare * burstCount : 0)),
      });
    const delivery = estimateDelivery(windows, burstCount);
    if (delivery !== 'UNDECIDED') return delivery;
  }
  return 'NOISY';
};
const collect = (arrivingShare: number, getNoise: () => number): string[] =>
  [...new Set(Array.from({ length: 500 }, () => measure(arrivingShare, getNoise)))].sort();

it.each([
  ['an idle host', () => 0],
  ['steady traffic of ten times the burst', () => 8_000 + 100 * random.next()],
])('decides on %s', (_, getNoise) => {
  expect([collect(1, getNoise), collect(0, getNoise)]).toEqual([['ARRIVED'], ['LOST']]);
});

it.each([
  ['varies by the size of a burst', () => 800 * random.next()],
  ['varies by much more', () => 8_000 * random.next()],
  ['comes in spikes of that size', () => (random.next() < 0.1 ? 800 : 0)],
])('is never wrong if other traffic %s', (_, getNoise) => {
  expect(collect(1, getNoise)).not.toContain('LOST');
  expect(collect(0, getNoise)).not.toContain('ARRIVED');
});

it('does not decide if half of the datagrams are lost', () => {
  expect(collect(0.5, () => 0)).toEqual(['NOISY']);
});
