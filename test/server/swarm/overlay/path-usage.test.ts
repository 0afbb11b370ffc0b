// When a broken path counts as used, which turns its note into an error.
import { expect, it } from 'vitest';
import type { AttachedNetwork } from '../../../../server/swarm/overlay/attachments.ts';
import { createUsageTracker } from '../../../../server/swarm/overlay/path-usage.ts';

const path = { from: 'a', to: 'b' };
const attached = [{ network: { name: 'back' }, nodeIds: new Set(['a', 'b']) }] as AttachedNetwork[];

/** All times are seconds. `lostAt` are the starts of the probes that find the loss, each within one assessment. */
type History = {
  usedFrom?: number;
  storedFrom?: number;
  lostAt?: number[];
  canRetest?: boolean;
  pause?: number;
};

const assess = ({ usedFrom = 100, storedFrom = 0, lostAt = [], canRetest = true, pause = 0 }: History) => {
  let second = 0;
  const requestedAt: number[] = [];
  const track = createUsageTracker({
    request: () => requestedAt.push(second),
    isPending: (_, sinceMs) =>
      canRetest && !lostAt.some((start) => start < second && start * 1_000 >= sinceMs),
  });
  for (; second < 1_000; second += second + 5 === usedFrom ? 5 + pause : 5) {
    const isStored = second >= storedFrom;
    const listNetworks = track(
      () => (second >= usedFrom ? attached : []),
      isStored ? [] : [path],
      second * 1_000,
    );
    if (isStored && listNetworks(path)?.length) break;
  }
  return { usedAt: second, firstRequestAt: requestedAt[0] };
};

it.each<[string, History, number, number | undefined]>([
  ['it was always in use', { usedFrom: 0, storedFrom: 35 }, 35, undefined],
  ['the retest finds the loss at once', { lostAt: [100] }, 125, 100],
  ['the retest is late', { lostAt: [180] }, 185, 100],
  ['only an earlier probe found the loss', { lostAt: [95, 180] }, 185, 100],
  ['no retest has a result', {}, 395, 100],
  ['the path cannot be tested', { canRetest: false }, 125, 100],
  ['no assessment ran for a minute', { pause: 60, lostAt: [95, 160] }, 165, 160],
  [
    'an earlier probe confirms the loss after the deployment',
    { storedFrom: 140, lostAt: [95, 150] },
    155,
    140,
  ],
])('counts a broken path as used if %s', (_, history, usedAt, firstRequestAt) => {
  expect(assess(history)).toEqual({ usedAt, firstRequestAt });
});

it('reads no tasks while no path is broken or suspected', () => {
  const track = createUsageTracker({ request: () => {}, isPending: () => false });
  let readCount = 0;
  track(
    () => {
      readCount += 1;
      return attached;
    },
    [],
    0,
  );
  expect(readCount).toBe(0);
});
