// Which places of a service's data each feature selects from locateData.
import { expect, it } from 'vitest';
import { movedTo, readAnswers, recordOn, type Situation } from './inventory/situation.ts';

const home = recordOn('a');
const second = recordOn('b', { slot: 2 });
const leftBehind = recordOn('a', movedTo('c'));
const stale = recordOn('c', { role: 'STALE' });
const otherService = { serviceId: 'other', serviceName: 'other' };
const ofOtherService = recordOn('a', otherService);
const perSlot = 'data{{.Task.Slot}}';

/** The answers are those of a pin, a move, a maintenance, a decommission and a rebuild. */
const cases: [title: string, situation: Situation, answers: string[]][] = [
  [
    'a task on its home',
    { records: [home, stale, recordOn('d', { role: 'OTHER' })], tasks: ['a'] },
    ['a', 'a', 'a', 'a', 'a'],
  ],
  ['a task that the inventory lacks', { records: [], tasks: ['a'] }, ['a', '', 'a', 'a', 'a']],
  ['a stopped service', { records: [home, second], tasks: [] }, ['a b', 'a b', '', 'a b', 'a b']],
  ['a replica that was scaled away', { records: [home, second], tasks: ['a'] }, ['a', 'a', 'a', 'a b', 'a']],
  [
    'the same while the other replica waits',
    { records: [home, second], tasks: [null] },
    ['a', 'a', '', 'a b', 'a b'],
  ],
  [
    'a service that was scaled down, and then stopped',
    { records: [home, recordOn('b', { slot: null })], tasks: [] },
    ['a', 'a', '', 'a b', 'a'],
  ],
  [
    'a replica that starts elsewhere under another number',
    { records: [second], tasks: ['c'] },
    ['b c', 'b', 'c', 'b c', 'b c'],
  ],
  ['a move without the data', { records: [leftBehind], tasks: ['c'] }, ['a>c', 'a>c', 'c', 'a c', 'a c']],
  ['a move that is not recorded yet', { records: [home], tasks: ['c'] }, ['a>c', 'a>c', 'c', 'a c', 'a c']],
  [
    'a moved replica between two tasks',
    { records: [leftBehind], tasks: [null] },
    ['a>c', 'a>c', '', 'a c', 'a c'],
  ],
  [
    'a move to the volume of a former replica',
    { records: [recordOn('a', movedTo('b')), second], tasks: ['b'] },
    ['a>b', 'a>b', 'b', 'a b', 'a b'],
  ],
  [
    'a move next to a replica with its own volume',
    {
      source: perSlot,
      records: [recordOn('a', { source: 'data1', mount: perSlot, ...movedTo('b', 'data1') })],
      tasks: ['b', 'b'],
    },
    ['a>b b', 'a>b', 'b', 'a b', 'a b'],
  ],
  [
    'a service that was created again',
    { records: [recordOn('a', { serviceId: 'removed' })], tasks: [] },
    ['a', 'a', '', 'a', ''],
  ],
  [
    'a task on the stale copy of another service’s volume',
    {
      records: [
        ofOtherService,
        { ...stale, ...otherService },
        recordOn('d', { ...otherService, role: 'OTHER' }),
      ],
      tasks: ['c'],
    },
    ['a', '', 'c', 'a c', 'c'],
  ],
  [
    'data that was given up',
    { records: [recordOn('a', { role: 'OTHER', isExempt: true })], tasks: ['b'] },
    ['b', '', 'b', 'b', 'b'],
  ],
  [
    'a mount that was replaced while the service is stopped',
    { source: 'other', records: [home], tasks: [] },
    ['', '', '', 'a', 'a'],
  ],
  [
    'an anonymous volume',
    { records: [recordOn('b', { role: 'ANONYMOUS', source: 'f00' })], tasks: [] },
    ['', '', '', 'b', ''],
  ],
  [
    'a global service without a task',
    { isGlobal: true, records: [recordOn('a', { role: 'OTHER' })], tasks: [] },
    ['', '', '', 'a', ''],
  ],
  // A rebuild asks the hosts again which places are network storage.
  [
    'network storage that the host has reported earlier',
    { records: [recordOn('a', { isShared: true })], tasks: ['a'] },
    ['', '', '', '', 'a'],
  ],
  [
    'network storage that only another host has reported',
    { records: [recordOn('a', { isShared: true })], tasks: ['b'] },
    ['b', '', 'b', 'b', 'a b'],
  ],
  [
    'declared network storage',
    { isDeclaredShared: true, records: [recordOn('a', { isShared: null, isExempt: true })], tasks: ['a'] },
    ['', '', '', '', 'a'],
  ],
  [
    'a local volume in place of declared network storage',
    { isDeclaredShared: true, records: [home], tasks: ['a'] },
    ['a', 'a', 'a', 'a', 'a'],
  ],
  [
    'a task that waits for a removed node',
    { records: [recordOn('x')], tasks: [null] },
    ['x', 'x', '', '', 'x'],
  ],
  [
    'a scheduled service whose tasks are deleted',
    { isScheduled: true, records: [home], tasks: [] },
    ['a', 'a', '', 'a', 'a'],
  ],
  [
    'a scheduled service whose run only a scan has seen',
    { isScheduled: true, records: [recordOn('a', { role: 'OTHER' })], tasks: [] },
    ['a', '', '', '', 'a'],
  ],
];

it.each(cases)(
  'locates the data for %s',
  async (_, situation, [pin, move, maintenance, decommission, rebuild]) => {
    expect(await readAnswers(situation)).toEqual({ pin, move, maintenance, decommission, rebuild });
  },
);
