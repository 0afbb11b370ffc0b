// Which task of a slot shows why it does not run.
import { expect, it } from 'vitest';
import { diagnoseSlot } from '../../../../../server/features/monitoring/problems/diagnose-slot.ts';
import { at } from '../../../../support/at.ts';
import { atSecond, createCachedSwarm } from '../../../../support/cached-swarm.ts';

const reject = (Err: string) => ({
  DesiredState: 'shutdown',
  Status: { State: 'rejected', Err, Timestamp: atSecond(0) },
});
const evicted = reject('assigned node no longer meets constraints');
const inState = (State: string) => ({ Status: { State, Timestamp: atSecond(20) } });

it.each([
  ['the label is still missing', [inState('pending'), evicted], 'PENDING'],
  ['the label is back', [inState('preparing'), evicted], 'PREPARING'],
  ['no task follows', [evicted], 'REJECTED'],
  ['each task stops fitting its node', [inState('preparing'), evicted, evicted, evicted], 'REJECTED'],
  ['the task had an error of its own', [inState('preparing'), reject('no such image')], 'REJECTED'],
])('after a rejection, if %s', (_, tasks, state) => {
  const Spec = { Name: 'shop', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} };
  const { state: cached } = createCachedSwarm([], [{ Spec, tasks }]);
  const slot = diagnoseSlot(at(cached.services('c'), 0), cached.tasks('c'), new Date(atSecond(21)));
  expect(slot?.representative.state).toBe(state);
});
