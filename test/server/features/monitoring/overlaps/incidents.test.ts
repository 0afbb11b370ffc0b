// Which overlaps form one incident, and what a dismissal covers.
import { expect, it } from 'vitest';
import {
  addOverlap,
  dismissIncident,
  listIncidents,
  type NewOverlap,
  type OverlapRecord,
} from '../../../../../server/features/monitoring/overlaps/incidents.ts';

type Step = NewOverlap | { dismiss: string; atMs: number };

const overlap = (id: string, start: number, end: number | null | 'open', hostId = 'h1'): NewOverlap => ({
  id,
  serviceId: 'db-id',
  serviceName: 'db',
  relation: 'REPLICA',
  mounts: [{ kind: 'VOLUME', source: 'data' }],
  startedAtMs: start,
  isOpen: end === 'open',
  endedAtMs: end === 'open' ? null : end,
  clusterId: 'c',
  hostId,
  hostname: hostId,
  stack: null,
});
const dismiss = (id: string, atMs: number): Step => ({ dismiss: id, atMs });

it.each<[string, Step[], string[]]>([
  ['an overlap that ends', [overlap('a', 1, 'open'), overlap('a', 1, 5)], ['a 1-5']],
  ['a late repetition of its start', [overlap('a', 1, 5), overlap('a', 1, 'open')], ['a 1-5']],
  ['three replicas', [overlap('a', 1, 'open'), overlap('b', 2, 9), overlap('a', 1, 5)], ['a 1-9']],
  ['one of them still open', [overlap('a', 1, 5), overlap('b', 2, 'open')], ['a 1-open']],
  ['two outages', [overlap('a', 1, 5), overlap('b', 7, 9)], ['a 1-5', 'b 7-9']],
  ['an unknown end, and a later overlap', [overlap('a', 1, null), overlap('b', 7, 9)], ['a 1-null', 'b 7-9']],
  ['two hosts', [overlap('a', 1, 5), overlap('b', 1, 5, 'h2')], ['a 1-5', 'b 1-5']],
  ['a dismissal, and a repeated report', [overlap('a', 1, 5), dismiss('a', 6), overlap('a', 1, 5)], []],
  ['a dismissal, and a new overlap', [overlap('a', 1, 5), dismiss('a', 6), overlap('b', 7, 9)], ['b 7-9']],
  ['a dismissal before the end', [overlap('a', 1, 'open'), dismiss('a', 3), overlap('a', 1, 5)], ['a 1-5']],
  [
    'a dismissal before the news of the end',
    [overlap('a', 1, 'open'), dismiss('a', 6), overlap('a', 1, 5)],
    [],
  ],
  [
    'more outages than are listed separately',
    [...'abcdefg'].map((id, index) => overlap(id, 10 * index, 10 * index + 1)),
    ['a 0-1', 'b 10-11', 'c 20-21', 'd 30-31', 'e 40-61 3 times'],
  ],
])('%s', (_, steps, expected) => {
  const records = steps.reduce<readonly OverlapRecord[]>(
    (current, step) =>
      'dismiss' in step
        ? dismissIncident(current, { hostId: 'h1', incidentId: step.dismiss }, step.atMs)
        : addOverlap(current, step),
    [],
  );
  expect(
    listIncidents(records).map(
      ({ incidentId, startedAtMs, endedAtMs, isOpen, periodCount }) =>
        `${incidentId} ${startedAtMs}-${isOpen ? 'open' : endedAtMs}${periodCount > 1 ? ` ${periodCount} times` : ''}`,
    ),
  ).toEqual(expected);
});
