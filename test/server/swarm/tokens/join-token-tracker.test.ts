// A join has the fingerprint of a token only if no other token can have been used.
import { expect, it } from 'vitest';
import { createJoinTokenTracker } from '../../../../server/swarm/clusters/changes/join-token-tracker.ts';
import type { Cluster } from '../../../../server/swarm/clusters/cluster.ts';
import type { Observation } from '../../../../server/swarm/clusters/observe/observation.ts';

/** A read at a second, with the worker token that it shows, and the role of the new node if it lists it. */
type Read = { at: number; token: string; role?: string; isAfterGap?: true };

const toDate = (second: number): Date => new Date(Date.UTC(2027, 0, 1, 0, 0, second));

const identify = (reads: readonly Read[], sent?: string): string | undefined => {
  const tracker = createJoinTokenTracker();
  let rotatedAt: Date | null = null;
  const toSwarm = ({ token }: Read) => ({ tokens: { WORKER: token, MANAGER: 'm' } });
  reads.forEach((read, index) => {
    const previous = reads[index - 1];
    const before = {
      swarm: previous ? toSwarm(previous) : null,
      observedAt: previous ? toDate(previous.at) : null,
      readError: read.isAfterGap ? { since: toDate(0) } : null,
      tokens: { WORKER: { rotatedAt }, MANAGER: { rotatedAt: null } },
      nodes: new Map(),
    };
    const observation = { swarm: toSwarm(read), nodes: read.role ? [{ id: 'new', role: read.role }] : [] };
    tracker.observe(before as unknown as Cluster, observation as unknown as Observation, toDate(read.at));
    if (previous && previous.token !== read.token) rotatedAt = toDate(read.at);
  });
  return tracker.identify('new', sent);
};

const first: Read = { at: 0, token: 'a' };
const read = (at: number, token: string): Read => ({ at, token });
const withWorker = (at: number, token: string): Read => ({ at, token, role: 'WORKER' });

it.each<[string, Read[], string | undefined]>([
  ['a worker', [first, withWorker(1, 'a')], 'a'],
  ['a manager, during a rotation of the other token', [first, { at: 1, token: 'b', role: 'MANAGER' }], 'm'],
  [
    'a worker that is promoted before its join is recorded',
    [first, withWorker(1, 'a'), { at: 2, token: 'a', role: 'MANAGER' }],
    'a',
  ],
  ['a node of the first read', [withWorker(0, 'a')], undefined],
  ['a join in a gap', [first, { ...withWorker(60, 'a'), isAfterGap: true }], undefined],
  ['a join in the read of a rotation', [first, withWorker(1, 'b')], undefined],
  ['a join in the read after a rotation', [first, read(1, 'b'), withWorker(9, 'b')], undefined],
  ['a join well after a rotation', [first, read(1, 'b'), read(4, 'b'), withWorker(5, 'b')], 'b'],
  ['a join in the read before a rotation', [first, withWorker(1, 'a'), withWorker(9, 'b')], undefined],
  ['a join well before a rotation', [first, withWorker(1, 'a'), withWorker(4, 'a'), withWorker(5, 'b')], 'a'],
])('with docker: %s', (_, reads, expected) => {
  expect(identify(reads)).toBe(expected);
});

it.each<[string, Read[], string | undefined]>([
  ['just before a rotation', [first, withWorker(1, 'b')], 'a'],
  ['just before a gap', [first, { ...withWorker(60, 'a'), isAfterGap: true }], 'a'],
  ['sent again after a rotation', [first, read(1, 'b'), read(9, 'b'), withWorker(10, 'b')], undefined],
])('by Skep: %s', (_, reads, expected) => {
  expect(identify(reads, 'a')).toBe(expected);
});
