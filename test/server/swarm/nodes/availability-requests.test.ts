// The rules of the list of who wants a node drained or paused.
import { expect, it } from 'vitest';
import type { AvailabilityRequest } from '../../../../server/hosts/host.ts';
import {
  applyObservedAvailability,
  getStrictestAvailability,
} from '../../../../server/swarm/clusters/availability-requests.ts';
import type { Availability } from '../../../../server/swarm/clusters/observe/observation.ts';

/** Each step is `actor availability action operation [reason]`. */
const play = (steps: readonly string[]): AvailabilityRequest[] =>
  steps.reduce<AvailabilityRequest[]>((requests, step) => {
    const [id = '', availability, action = null, operationId = null, reason = null] = step.split(' ');
    const cause = { actor: { kind: 'API_KEY', id, name: id } as const, action, operationId, reason };
    return applyObservedAvailability(requests, availability as Availability, cause, new Date(0));
  }, []);

it.each([
  ['an activation ends all', ['a DRAIN drain 1', 'b PAUSE set 2', 'c ACTIVE set 3'], [], 'ACTIVE'],
  [
    'a pause leaves the drain of another actor',
    ['a DRAIN drain 1', 'b PAUSE set 2'],
    ['a 1', 'b 2'],
    'DRAIN',
  ],
  ['a pause replaces the actor’s own drain', ['a DRAIN drain 1', 'a PAUSE set 2'], ['a 2'], 'PAUSE'],
  ['a drain keeps the earlier pause', ['a PAUSE set 1', 'a DRAIN drain 2'], ['a 1', 'a 2'], 'DRAIN'],
  ['a graceful drain is one request', ['a PAUSE drain 1', 'a DRAIN drain 1'], ['a 1'], 'DRAIN'],
  ['a repetition updates the reason', ['a DRAIN drain 1 old', 'a DRAIN drain 2 new'], ['a 1 new'], 'DRAIN'],
  ['a repetition keeps the reason', ['a DRAIN drain 1 old', 'a DRAIN drain 2'], ['a 1 old'], 'DRAIN'],
  [
    'a maintenance is apart from its actor’s drain',
    ['a DRAIN roll 1', 'a DRAIN drain 2'],
    ['a 1', 'a 2'],
    'DRAIN',
  ],
])('%s', (_, steps, expected, strictest) => {
  const requests = play(steps);
  expect(
    requests.map(({ actor, operationId, reason }) => [actor.id, operationId, reason].join(' ').trim()),
  ).toEqual(expected);
  expect(getStrictestAvailability(requests)).toBe(strictest);
});

it('merges the requests beyond its limit into one that nobody can withdraw', () => {
  const pauses = Array.from({ length: 120 }, (_, index) => `key${index} PAUSE set ${index}`);
  const requests = play(pauses.toSpliced(110, 0, 'late DRAIN drain x'));
  expect(requests).toHaveLength(101);
  expect(requests.at(-1)).toMatchObject({
    actor: { kind: 'SYSTEM' },
    availability: 'DRAIN',
    operationId: null,
  });
});
