// Only events that lead from one read of a node to the next count as its changes.
import { expect, it } from 'vitest';
import type { NodeEvent } from '../../../protocol/results/cluster.ts';
import {
  groupEventsByNode,
  listDownPeriods,
  listUpdatesBetween,
  traceSetting,
} from '../../../server/swarm/clusters/changes/node-event-log.ts';

/** `change` is for example `role worker manager`. */
const update = (second: number, change: string): NodeEvent => {
  const [field, old = '', value = ''] = change.split(' ');
  const attributes = { [`${field}.old`]: old, [`${field}.new`]: value };
  return { nodeId: 'n', action: 'update', attributes, timeNano: `${second}000000500` };
};
const readAt = (second: number) => ({
  updatedAt: new Date(second * 1_000).toISOString().replace('Z', '0005Z'),
});
const [promotion, demotion] = [update(2, 'role worker manager'), update(3, 'role manager worker')];

it.each([
  {
    name: 'a promotion that was undone',
    events: [promotion, demotion],
    from: 'WORKER',
    values: ['MANAGER', 'WORKER'],
  },
  {
    name: 'the late event of a recorded promotion',
    events: [promotion, demotion],
    from: 'MANAGER',
    values: ['WORKER'],
  },
  { name: 'a missing last event', events: [promotion], from: 'WORKER', values: undefined },
  { name: 'a missing event in between', events: [demotion, demotion], from: 'MANAGER', values: undefined },
])('traces $name', ({ events, from, values }) => {
  expect(traceSetting(events, 'role', from, 'WORKER')?.map((transition) => transition.new)).toEqual(values);
});

it('ignores repeated events, and earlier ones of a leader whose clock was ahead', () => {
  const events = [
    update(8, 'availability active drain'),
    update(1, 'state unknown ready'),
    promotion,
    demotion,
  ];
  const ofNode = groupEventsByNode([...events, promotion, update(10, 'role worker manager')]).get('n') ?? [];
  expect(listUpdatesBetween(ofNode, readAt(1), readAt(9))).toEqual([promotion, demotion]);
});

it('finds only the outages that began and ended, and none in an election', () => {
  const states = [
    'down ready',
    'ready unknown',
    'unknown ready',
    'ready down',
    'down unknown',
    'unknown ready',
    'ready down',
  ];
  const periods = listDownPeriods(states.map((state, index) => update(index + 1, `state ${state}`)));
  expect(periods).toEqual([{ from: new Date(4_000), to: new Date(6_000) }]);
});
