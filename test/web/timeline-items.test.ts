// The timeline of a machine has only the gaps of the time that it spent in their cluster.
import { expect, it } from 'vitest';
import { foldOperations, mergeTimeline } from '../../web/src/nodes/timeline-items.ts';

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

const entry = (summary: string, operationId: string | null, more: object = {}) => ({
  ...{ id: summary, summary, operationId, kind: 'AVAILABILITY', nodeId: 'n' },
  ...{ labelKey: null, new: null, labels: null, parentOperationId: null, parentOperation: null },
  operation: operationId === null ? null : { summary: `all of ${operationId}` },
  ...more,
});

it('has one row for an operation with its steps, and one for each change with docker', () => {
  const parent = { parentOperationId: 'replace', parentOperation: { summary: 'replaced' } };
  const labels = [{ key: 'disk', value: 'ssd' }];
  const label = { kind: 'LABEL', labelKey: 'disk', new: 'ssd' };
  const rows = foldOperations([
    entry('activated', 'activate', parent),
    entry('label of the replacement', 'rejoin', { ...label, ...parent }),
    entry('joined again', 'rejoin', { kind: 'JOINED', labels, ...parent }),
    entry('second with docker', null),
    entry('first with docker', null),
    entry('end of a deleted operation', 'deleted', { operation: null }),
    entry('start of a deleted operation', 'deleted', { operation: null }),
    entry('end of the move', 'move'),
    entry('start of the move', 'move'),
    entry('label of the join', 'join', label),
    entry('joined', 'join', { kind: 'JOINED', labels }),
  ]);
  expect(
    rows.map(({ summary, operationId, steps }) => [summary, operationId, steps.map(({ id }) => id)]),
  ).toEqual([
    ['replaced', 'replace', ['joined again', 'activated']],
    ['second with docker', null, []],
    ['first with docker', null, []],
    ['end of a deleted operation', 'deleted', ['start of a deleted operation', 'end of a deleted operation']],
    ['all of move', 'move', ['start of the move', 'end of the move']],
    ['joined', 'join', []],
  ]);
});
