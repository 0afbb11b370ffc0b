// The tasks and the colours that the cards of “What runs where” show.
import { expect, it } from 'vitest';
import { countTasks, groupTasksByNode, type PlacedService } from '../../web/src/placement/group-tasks.ts';

type Task = NonNullable<PlacedService['tasks']>[number];

const createTask = (nodeId: string, overrides: Partial<Task> = {}): Task => ({
  nodeId,
  hostname: nodeId,
  slot: null,
  state: 'RUNNING',
  desiredState: 'RUNNING',
  unknownSince: null,
  ...overrides,
});
const createService = (name: string, stack: string | null, tasks = [createTask('a')]): PlacedService => ({
  id: name,
  name,
  stack,
  stale: false,
  tasks,
  data: [],
  pin: null,
});

it('treats the tasks of a node whose health is DOWN like those of a node that Docker lists as Down', () => {
  const service = createService('web', null, [
    createTask('healthy'),
    createTask('listed', { unknownSince: '2026-01-01T00:00:00Z' }),
    createTask('leader'),
    createTask('leader', { state: 'FAILED', desiredState: 'SHUTDOWN' }),
  ]);
  const summarize = (downNodeIds: string[]) =>
    [...groupTasksByNode([service], new Set(downNodeIds)).byNode.values()].map(({ services }) => [
      services.flatMap(({ tasks }) => tasks),
      countTasks(services),
    ]);
  expect(summarize(['leader'])).toEqual([
    [['running'], 1],
    [['unknown'], 0],
    [['unknown'], 0],
  ]);
  // A team cannot read the health of nodes.
  expect(summarize([])).toEqual([
    [['running'], 1],
    [['unknown'], 0],
    [['running'], 1],
  ]);
});

it('colours a service by its stack or name, whichever other services exist', () => {
  const services = [
    createService('shop_db', 'shop'),
    createService('shop_web', 'shop'),
    ...['t1', 't2', 't3', 't4', 't5', 't6'].map((name) => createService(name, null)),
  ];
  const listColors = (listed: PlacedService[]): number[] =>
    groupTasksByNode(listed, new Set())
      .byNode.get('a')
      ?.services.map(({ color }) => color) ?? [];
  const colors = listColors(services);
  expect(services.flatMap((service) => listColors([service]))).toEqual(colors);
  expect(colors[0]).toBe(colors[1]);
  expect(new Set(colors).size).toBeGreaterThan(2);
});
