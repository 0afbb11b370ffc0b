// Which home belongs to which replica after a service was scaled.
import { expect, it } from 'vitest';
import { assignSlots } from '../../../../../../server/swarm/services/data/inventory/assign-slots.ts';
import { type DataHome, updateHomes } from '../../../../../../server/swarm/services/data/inventory/homes.ts';

const nodes = new Map([...'abcd'].map((id) => [id, { id, hostname: id, status: { state: 'READY' } }]));
const service = { mounts: [{ kind: 'VOLUME', source: 'data', holdsData: true }] };
const running = {
  state: 'RUNNING',
  desiredState: 'RUNNING',
  spec: { ContainerSpec: { Mounts: [{ Source: 'data' }] } },
};

// `a1` is slot 1 on node a, and `a1>c` is its home after it has moved to c.
it.each([
  ['a replica that was scaled away loses its slot', ['a1 b2', 'b2'], 'a b2'],
  ['a stopped service keeps its slots', ['a1 b2', ''], 'a1 b2'],
  ['the last replica returns under another number', ['a1 b2', 'b2', '', 'b1'], 'a b1'],
  ['the last replica starts elsewhere under another number', ['a1 b2', 'b2', '', 'c1'], 'a b1>c'],
  ['the last replica starts on older data under another number', ['a1 b2', 'b2', '', 'a1'], 'a b1>a'],
  ['a return from the volume of a former replica ends the move', ['a1 b2', 'a1', 'b1', 'a1'], 'a1 b'],
  ['a second replica returns to its volume', ['a1 b2', 'a1', 'a1 b2'], 'a1 b2'],
  ['a second replica misses its volume', ['a1 b2', 'a1', 'a1 c2'], 'a1 b2>c'],
  ['a third replica gets a new home', ['a1 b2', 'a1', 'a1 c3 b2'], 'a1 b2 c3'],
  ['replicas swap their nodes', ['a1 b2', 'a2 b1'], 'a2 b1'],
])('%s', (_, states, expected) => {
  let homes: DataHome[] = [];
  for (const state of states) {
    const tasks = (state.match(/\w+/g) ?? []).map(([nodeId, slot]) => ({
      ...running,
      nodeId,
      slot: Number(slot),
    }));
    const context = { service, tasks, nodes, resources: new Map() } as never;
    homes = updateHomes(context, assignSlots(context, homes, tasks.length), new Date());
  }
  expect(
    homes.map(({ nodeId, slot, move }) => `${nodeId}${slot ?? ''}${move ? `>${move.nodeId}` : ''}`).join(' '),
  ).toBe(expected);
});
