// The timeline of a machine has only the gaps of the time that it spent in their cluster.
import { expect, it } from 'vitest';
import { mergeTimeline } from '../../web/src/nodes/timeline-items.ts';

const day = (number: number): string => new Date(Date.UTC(2026, 0, number)).toISOString();
const change = (id: string, clusterId: string, on: number) => ({ id, clusterId, at: day(on) });
const period = (id: string, clusterId: string, from: number, to: number | null) => ({
  ...change(id, clusterId, from),
  endedAt: to === null ? null : day(to),
});

it('merges newest first, and follows a machine from one cluster to the next', () => {
  const items = mergeTimeline(
    [change('labelled', 'new', 20), change('left', 'old', 10), change('joined', 'old', 3)],
    [period('down', 'old', 7, 8)],
    [
      period('ongoing', 'new', 22, null),
      period('other cluster', 'other', 17, 18),
      period('around the join', 'new', 14, 16),
      period('after it left', 'old', 12, 13),
      period('before the join', 'new', 11, 12),
      period('as a member', 'old', 5, 6),
      period('before all', 'old', 1, 2),
    ],
    { clusterId: 'new', at: day(15) },
  );
  expect(items.map(({ type, id }) => `${type}: ${id}`)).toEqual([
    'gap: ongoing',
    'change: labelled',
    'gap: around the join',
    'change: left',
    'outage: down',
    'gap: as a member',
    'change: joined',
  ]);
});

it('keeps the order of changes that have the same time', () => {
  const changes = ['c', 'a', 'b'].map((id) => change(id, 'old', 1));
  expect(mergeTimeline(changes, [], [], null).map(({ id }) => id)).toEqual(['c', 'a', 'b']);
});
