// Which containers of a service have overlapped, judged from their start and end times.
import { expect, it } from 'vitest';
import { type ContainerRun, findOverlaps } from '../../agent/overlaps/find-overlaps.ts';

const volume = (source: string) => ({ mounts: [{ kind: 'VOLUME', source }] }) as const;
const run = (
  id: string,
  start: number,
  end: number | null,
  more: Partial<ContainerRun> = {},
): ContainerRun => ({
  id,
  serviceId: 'db-id',
  serviceName: 'db',
  slot: '1',
  ...volume('data'),
  isRunning: end === null,
  startedAtMs: start * 1_000,
  endedAtMs: end === null ? null : end * 1_000,
  isEndUnknown: false,
  isFromEarlierBoot: false,
  ...more,
});
const lost = { isEndUnknown: true };

it.each<[string, ContainerRun[], string[], number?]>([
  ['a stop-first update', [run('a', 1, 10), run('b', 10.2, null)], []],
  ['a start at the moment of the end', [run('a', 1, 10), run('b', 10, null)], []],
  ['a return from Down', [run('b', 10, null), run('a', 1, 12)], ['a b SUCCESSOR 10-12']],
  ['an old task that still stops', [run('a', 1, null), run('b', 10, null)], ['a b SUCCESSOR 10-open']],
  ['a successor that crashed', [run('a', 1, null), run('b', 10, 11)], ['a b SUCCESSOR 10-11']],
  [
    'two that have both ended',
    [run('a', 1, 12), run('b', 10, 50), run('c', 51, null)],
    ['a b SUCCESSOR 10-12'],
  ],
  ['a second replica', [run('a', 1, null), run('b', 10, null, { slot: '2' })], ['a b REPLICA 10-open']],
  [
    'three replicas',
    [run('a', 1, 20), run('b', 10, null, { slot: '2' }), run('c', 11, null, { slot: '3' })],
    ['a b REPLICA 10-20', 'b c REPLICA 11-open'],
  ],
  [
    'a service that was created again',
    [run('a', 1, 12), run('b', 10, null, { serviceId: 'new' })],
    ['a b RECREATED 10-12'],
  ],
  ['a volume for each slot', [run('a', 1, null, volume('d1')), run('b', 2, null, volume('d2'))], []],
  [
    'a folder with the name of the volume',
    [run('a', 1, null), run('b', 2, null, { mounts: [{ kind: 'BIND', source: 'data' }] })],
    [],
  ],
  ['a power cut, whose end the engine sets late', [run('a', 1, 101, lost), run('b', 100, null)], []],
  [
    'a power cut during an overlap',
    [run('a', 1, 100, lost), run('b', 10, 100, lost)],
    ['a b SUCCESSOR 10-unknown'],
  ],
  ['an overlap before a power cut', [run('a', 1, 12), run('b', 10, 100, lost)], ['a b SUCCESSOR 10-12']],
  [
    'a boot with a clock that is behind',
    [run('a', 1, 100, { isFromEarlierBoot: true }), run('b', 40, null)],
    [],
  ],
  ['a clock that was set back between two tasks', [run('a', 1, 100), run('b', 71, null)], [], 30_000],
  ['a clock that was set back beyond the old start', [run('a', 90, 100), run('b', 71, null)], [], 30_000],
  [
    'an overlap that is longer than the step',
    [run('a', 1, 100), run('b', 60, null)],
    ['a b SUCCESSOR 60-100'],
    30_000,
  ],
  [
    'two that run, whatever the clock did',
    [run('a', 1, null), run('b', 2, null)],
    ['a b SUCCESSOR 2-open'],
    30_000,
  ],
])('%s', (_, runs, expected, clockStepBackMs) => {
  expect(
    findOverlaps(runs, clockStepBackMs).map(({ containerIds, relation, startedAtMs, endedAtMs, isOpen }) => {
      const end = isOpen ? 'open' : endedAtMs === null ? 'unknown' : endedAtMs / 1_000;
      return `${containerIds.join(' ')} ${relation} ${startedAtMs / 1_000}-${end}`;
    }),
  ).toEqual(expected);
});

it('gives an overlap the same id when it has ended, and another id after docker start', () => {
  const getId = (...runs: ContainerRun[]) => findOverlaps(runs)[0]?.id;
  const id = getId(run('a', 1, null), run('b', 10, null));
  expect(getId(run('a', 1, 12), run('b', 10, null))).toBe(id);
  expect(getId(run('a', 1, null), run('b', 20, null))).not.toBe(id);
});
