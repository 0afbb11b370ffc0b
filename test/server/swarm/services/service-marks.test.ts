// When the server lets an agent leave a service out of its response.
import { expect, it } from 'vitest';
import { createServiceMark, getValidMark } from '../../../../server/swarm/services/service-marks.ts';

const service = { version: 7, runningTasks: 1, desiredTasks: 1, completedTasks: null, updateStatus: null };
const stored = createServiceMark('mark', service);

it.each([
  ['holds for an equal service', { ...service }, 'mark'],
  ['ends when another read has seen a task stop', { ...service, runningTasks: 0 }, ''],
  ['ends with other desired tasks', { ...service, desiredTasks: 2 }, ''],
  ['ends with a completed task', { ...service, completedTasks: 1 }, ''],
  ['ends with another version', { ...service, version: 8 }, ''],
  ['ends with an update', { ...service, updateStatus: { state: 'updating' } as never }, ''],
  ['ends when the service leaves the cache', null, ''],
])('a mark %s', (_, cached, expected) => {
  expect(getValidMark(stored, cached)).toBe(expected);
});

it('a service without a stored mark is sent', () => {
  expect(getValidMark(undefined, service)).toBe('');
});
