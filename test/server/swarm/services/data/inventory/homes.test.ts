// Whether a move away from local data stays on record while the slot has no task.
import { expect, it } from 'vitest';
import { updateHomes } from '../../../../../../server/swarm/services/data/inventory/homes.ts';

const move = { nodeId: 'b', hostname: 'w-2', source: 'data', at: new Date(0).toISOString() };
const home = {
  kind: 'VOLUME',
  source: 'data',
  mount: 'data',
  nodeId: 'a',
  hostname: 'w-1',
  slot: 1,
  isShared: false,
  move,
} as const;

it.each([
  ['keeps a move between the end of a task and the creation of its successor', 1, move],
  ['forgets the move of a slot that gets no further task', 0, null],
])('%s', (_, refilledSlots, expected) => {
  const context = {
    service: { mounts: [{ kind: 'VOLUME', source: 'data', holdsData: true }] },
    tasks: [{ slot: 1, nodeId: 'b', state: 'FAILED', desiredState: 'RUNNING' }],
    nodes: new Map(),
    resources: new Map(),
    refilledSlots,
  };
  expect(updateHomes(context as never, [home], new Date())).toEqual([{ ...home, move: expected }]);
});
