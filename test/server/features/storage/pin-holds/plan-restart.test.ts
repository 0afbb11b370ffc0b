// Which stopped replicas the server restarts after a hold, and how.
import { expect, it } from 'vitest';
import { planRestart } from '../../../../../server/features/storage/pin-holds/plan-restart.ts';
import type { Service } from '../../../../../server/swarm/services/swarm-service.ts';
import type { Task } from '../../../../../server/swarm/tasks/tasks.ts';

const constraints = ['node.labels.skep.pin.db==true'];
const atSecond = (second: number): string => new Date(Date.UTC(2027, 0, 1) + second * 1_000).toISOString();

/** A task that was created and last changed at these seconds. */
const task = (state: string, created: number, changed: number, fields: object = {}): Task =>
  ({
    id: `task-${created}`,
    slot: 1,
    nodeId: 'a',
    state,
    desiredState: 'SHUTDOWN',
    error: state === 'REJECTED' ? 'assigned node no longer meets constraints' : null,
    spec: { Placement: { Constraints: constraints } },
    createdAt: atSecond(created),
    updatedAt: atSecond(changed),
    stateAt: atSecond(changed),
    ...fields,
  }) as unknown as Task;
const failed = (created: number, fields: object = {}): Task =>
  task('FAILED', created, created + 99, { error: 'task: non-zero exit (1)', ...fields });

const old = task('SHUTDOWN', 0, 1_025);
const rejected = task('REJECTED', 1_000, 1_021);
const late = [old, rejected];
const healthy = (nodeId: string): Task => task('RUNNING', 1, 2, { slot: 2, nodeId, desiredState: 'RUNNING' });
const pending = task('PENDING', 1_000, 1_020, {
  nodeId: null,
  desiredState: 'RUNNING',
  error: 'no suitable node',
});
const attempts = (maxAttempts: number, condition = 'any') => ({ restartPolicy: { condition, maxAttempts } });
const never = attempts(0, 'none');
const updating = (state: string, message = '') => ({
  updateStatus: { state, message, startedAt: new Date(atSecond(940)) },
});
const changedAt = (second: number) => ({ ...attempts(0), updatedAt: new Date(atSecond(second)) });
const ownRestart = { spec: { ForceUpdate: 1_000_000 } };

type Row = [title: string, method: string | null, service: object, tasks: Task[], node?: [string, string]];

it.each<Row>([
  ['the only attempt was rejected', 'FORCE', {}, late],
  ['the pin is still held', null, {}, late, ['READY', 'held']],
  ['the node is Down again', null, {}, late, ['DOWN', 'true']],
  ['the old task still runs', null, {}, [task('RUNNING', 0, 1_000), rejected]],
  ['Swarm has yet to react', null, {}, [old, { ...rejected, desiredState: 'READY' }]],
  ['a user has scaled it to 0', null, { replicas: 0 }, late],
  ['it is a job', null, { mode: 'REPLICATED_JOB' }, late],
  ['it has no pin', null, { constraints: [] }, late],
  ['a move has stopped it', null, { labels: [{ key: 'skep.temporary.stop.1', value: 'id' }] }, late],
  ['it failed without a hold', null, {}, [old, failed(1_000)]],
  ['a user removed a label much later', null, {}, [old, task('REJECTED', 1_000, 5_000)]],
  ['a user removed a label after a crash', null, {}, [failed(900), task('REJECTED', 1_000, 1_002)]],
  ['the hold used one of three attempts', 'FORCE', attempts(3), [...late, failed(1_100), failed(1_200)]],
  [
    'an attempt is left',
    null,
    attempts(3),
    [...late, task('RUNNING', 1_100, 1_101, { desiredState: 'RUNNING' })],
  ],
  ['it ended with exit code 0', null, attempts(2, 'on-failure'), [...late, task('COMPLETE', 1_100, 1_200)]],
  ['the rejection belongs to an earlier count', null, {}, [...late, failed(1_100), failed(1_200)]],
  ['it failed after its restart', null, attempts(3), [...late, failed(1_100, ownRestart)]],
  ['the only start of a slow update was rejected', 'FORCE', never, late],
  ['it is never restarted, and failed later', null, never, [...late, failed(1_100)]],
  ['Swarm deleted the rejected task of a slow update', 'FORCE', updating('paused'), [old, failed(1_000)]],
  ['another replica runs on another node', 'EXCLUDE', { replicas: 2 }, [...late, healthy('b')]],
  ['another replica runs on the same node', 'FORCE', { replicas: 2 }, [...late, healthy('a')]],
  [
    'a forced update has caused the hold',
    null,
    { replicas: 2 },
    [old, { ...rejected, ...ownRestart }, healthy('a')],
  ],
  ['its slot was scaled away', null, {}, [...late, healthy('b')]],
  [
    'a bad release has paused its update',
    null,
    { replicas: 2, ...updating('paused', 'task-7') },
    [...late, failed(7, { slot: 2, nodeId: 'b' })],
  ],
  ['it was changed while its task waited', 'FORCE', changedAt(1_010), [old, pending]],
  ['it was changed before its task waited', null, changedAt(500), [old, pending]],
  ['its changed task did not wait for an old one', null, changedAt(1_010), [failed(900), pending]],
])('%s: %s', (_, method, fields, tasks, [state, value] = ['READY', 'true']) => {
  const service = {
    name: 'db',
    mode: 'REPLICATED',
    replicas: 1,
    labels: [],
    ports: [],
    constraints,
    canRollBack: true,
    updateStatus: null,
    ...attempts(1),
    ...fields,
  } as unknown as Service;
  const nodes = new Map([['a', { status: { state }, labels: { 'skep.pin.db': value } } as never]]);
  expect(planRestart({ service, tasks }, nodes)?.method ?? null).toBe(method);
});
