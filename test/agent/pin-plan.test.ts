// When a manager's agent holds and releases a pin on a node that is not Down.
import { describe, expect, it } from 'vitest';
import { type PinFacts, type PinTask, planPin } from '../../agent/pins/plan.ts';

const task = (state: string, desiredState: string, fields: Partial<PinTask> = {}): PinTask => ({
  id: 'task',
  slot: 1,
  createdAtMs: 0,
  state,
  desiredState,
  hasProcess: state === 'running',
  graceMs: 10_000,
  ...fields,
});
const plan = (facts: Partial<PinFacts>) =>
  planPin({
    isHeld: false,
    isReleasedByUser: false,
    tasks: [],
    isUpdating: false,
    allowsConcurrentWriters: false,
    hasRemovedWriter: false,
    graceMs: 10_000,
    downEvidence: null,
    heldForMs: 0,
    stoppingForMs: 0,
    ...facts,
  });

const old = task('running', 'shutdown');
const stopped = task('shutdown', 'shutdown');
const assigned = task('ready', 'ready');
const orphaned = task('orphaned', 'shutdown');
const rejectedWhileRunning = task('rejected', 'shutdown', { hasProcess: true });
const slowOld = { ...old, graceMs: 120_000 };

describe('a pin that is not held', () => {
  const slowUpdate = { tasks: [slowOld, assigned], isUpdating: true, stoppingForMs: 55_000 };
  it.each<[string, Partial<PinFacts>, string]>([
    ['an old task after a Down event', { tasks: [old, assigned], downEvidence: 'event' }, 'hold'],
    [
      'the same during an update',
      { tasks: [old, assigned], downEvidence: 'event', isUpdating: true },
      'hold',
    ],
    [
      'an old task that was only starting',
      { tasks: [task('starting', 'shutdown')], downEvidence: 'event' },
      'hold',
    ],
    ['an old task after missed events', { tasks: [old, assigned], downEvidence: 'gap' }, 'hold'],
    [
      'an update after missed events',
      { tasks: [old, assigned], downEvidence: 'gap', isUpdating: true },
      'none',
    ],
    ['an ordinary update', { tasks: [old, assigned], isUpdating: true, stoppingForMs: 11_000 }, 'none'],
    ['a replacement that runs', { tasks: [old, task('running', 'running')], downEvidence: 'event' }, 'none'],
    [
      'a replacement that awaits its health check',
      { tasks: [old, task('starting', 'running')], downEvidence: 'event' },
      'none',
    ],
    ['an old event', { tasks: [stopped, assigned], downEvidence: 'event' }, 'none'],
    ['a replacement that starts without waiting', { tasks: [old, task('preparing', 'running')] }, 'hold'],
    [
      'the same with concurrent writers',
      { tasks: [old, task('preparing', 'running')], allowsConcurrentWriters: true },
      'none',
    ],
    [
      'the replacement of another replica',
      { tasks: [old, task('preparing', 'running', { slot: 2 })] },
      'none',
    ],
    [
      'a start-first update',
      { tasks: [task('running', 'running'), task('preparing', 'running')], isUpdating: true },
      'none',
    ],
    [
      'an old task that was still pending at the release',
      { tasks: [stopped, task('assigned', 'shutdown'), task('assigned', 'running')], downEvidence: 'event' },
      'none',
    ],
    [
      'a pin that a user has released',
      { tasks: [old, task('preparing', 'running')], isReleasedByUser: true },
      'none',
    ],
    ['a slow stop within Swarm’s wait', { ...slowUpdate, stoppingForMs: 54_000 }, 'watch'],
    ['a slow stop that outlasts it', slowUpdate, 'hold'],
    ['the same with concurrent writers', { ...slowUpdate, allowsConcurrentWriters: true }, 'none'],
    ['the same with start-first', { ...slowUpdate, tasks: [slowOld, task('running', 'running')] }, 'watch'],
    ['a task that Docker kills in time', { ...slowUpdate, tasks: [{ ...old, graceMs: 57_000 }] }, 'none'],
    ['a slow stop in a drain', { ...slowUpdate, isUpdating: false }, 'none'],
  ])('%s', (_, facts, decision) => {
    expect(plan(facts)).toBe(decision);
  });
});

describe('a held pin', () => {
  it.each<[string, Partial<PinFacts>, string]>([
    ['an old task, however long it runs', { tasks: [stopped, old], heldForMs: 86_400_000 }, 'watch'],
    ['a task that was scaled away', { tasks: [stopped, task('running', 'remove')] }, 'watch'],
    ['a stopped task', { tasks: [stopped] }, 'release'],
    ['a task that a reboot has ended', { tasks: [task('failed', 'shutdown')] }, 'release'],
    [
      'a rejected replacement, which may have started',
      { tasks: [stopped, task('rejected', 'shutdown', { createdAtMs: 1 })] },
      'watch',
    ],
    [
      'a task that an earlier hold has rejected',
      { tasks: [task('rejected', 'shutdown', { createdAtMs: -1 }), stopped] },
      'release',
    ],
    ['an orphaned task', { tasks: [stopped, orphaned], heldForMs: 19_999 }, 'watch'],
    ['the same after the grace period', { tasks: [stopped, orphaned], heldForMs: 20_000 }, 'release'],
    ['a task that was rejected while it ran', { tasks: [stopped, rejectedWhileRunning] }, 'watch'],
    [
      'the longer grace period of an old spec',
      { tasks: [{ ...orphaned, graceMs: 60_000 }], heldForMs: 69_000 },
      'watch',
    ],
    ['deleted tasks', { graceMs: 60_000, heldForMs: 69_000 }, 'watch'],
    ['the same after the grace period', { graceMs: 60_000, heldForMs: 70_000 }, 'release'],
    ['a service that was removed and created again', { hasRemovedWriter: true, heldForMs: 70_000 }, 'watch'],
  ])('%s', (_, facts, decision) => {
    expect(plan({ ...facts, isHeld: true })).toBe(decision);
  });
});
