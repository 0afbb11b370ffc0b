// When scaling down removes only the tasks that wait for a node.
import { expect, it } from 'vitest';
import { mayStopPlacedTask } from '../../../../server/swarm/services/stranded-tasks.ts';
import { buildService, parseHistory } from '../../../support/task-history.ts';

it.each([
  ['one of two tasks waits', 1, false, 'running 0 1 | pending 5 5, shutdown 0 5'],
  ['both tasks wait', 0, false, 'pending 5 5 | pending 5 5'],
  ['only one task waits', 0, true, 'running 0 1 | pending 5 5'],
  ['the waiting task has started', 1, true, 'running 0 1 | running 5 9'],
  ['the waiting task has got a node', 1, true, 'running 0 1 | preparing 5 9'],
  ['a running task has a successor', 1, true, 'pending 5 5, running 0 1 | pending 5 5'],
  ['both tasks run', 2, false, 'running 0 1 | running 0 1'],
])('if %s, scaling to %i may stop a task: %s', (_, replicas, mayStop, history) => {
  const tasks = parseHistory(history).map((task) =>
    task.state === 'PENDING' ? { ...task, nodeId: null } : task,
  );
  expect(mayStopPlacedTask({ service: buildService({ replicas: 2 }), tasks }, replicas)).toBe(mayStop);
});
