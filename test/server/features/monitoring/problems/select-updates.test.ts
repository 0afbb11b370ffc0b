// Which changes of a problem are events, and when.
import { expect, it } from 'vitest';
import type { Problem } from '../../../../../server/features/monitoring/problems/problem.ts';
import { createUpdateSelector } from '../../../../../server/features/monitoring/problems/select-updates.ts';
import { nextStep } from '../../../../../server/platform/next-step.ts';

const initial: Problem = {
  id: 'service:web',
  kind: 'CRASH_LOOP',
  severity: 'ERROR',
  clusterId: 'c',
  subject: { kind: 'SERVICE', id: 'web', name: 'web' },
  what: 'web has 0 of 1 tasks',
  since: new Date(0),
  cause: 'its program ended',
  next: nextStep('Read its log', 'skep service logs web'),
};
const otherStep = nextStep('Pull it', 'docker pull web');

/** Refreshes once a second for 20 minutes, and returns the seconds at which an event is sent. */
const listEventSeconds = (
  getChange: (second: number) => Partial<Problem>,
  base: Partial<Problem> = {},
): number[] => {
  const { getDelayMs } = createUpdateSelector();
  let published = { ...initial, ...base };
  return Array.from({ length: 1_200 }, (_, second) => second).filter((second) => {
    const current = { ...initial, ...base, ...getChange(second) };
    if (getDelayMs(published, current, second * 1_000) > 0) return false;
    published = current;
    return true;
  });
};

it.each<[string, Partial<Problem>, number[]]>([
  ['nothing', {}, []],
  ['the number of symptoms', { symptomCount: 3 }, []],
  ['the words of a step', { next: nextStep('Read its last lines', 'skep service logs web') }, []],
  ['the severity', { severity: 'WARNING' }, [0]],
  ['the kind', { kind: 'OUT_OF_MEMORY' }, [0]],
  ['the title', { what: 'web has 0 of 2 tasks' }, [0]],
  ['the parent', { causedBy: 'node:a' }, [0]],
  ['a silence', { silencedUntil: '2027-01-01T00:00:00Z' }, [0]],
  ['the cause', { cause: 'its health check failed' }, [1]],
  ['the command', { next: otherStep }, [1]],
  ['an alternative', { alternative: otherStep }, [1]],
  ['the explanation for a team', { stackExplanation: { cause: 'other', next: otherStep } }, [1]],
])('a lasting change of %s', (_, change, seconds) => {
  expect(listEventSeconds(() => change)).toEqual(seconds);
});

it('takes the words of a step without a command as what to do', () => {
  expect(listEventSeconds(() => ({ next: nextStep('Start b') }), { next: nextStep('Start a') })).toEqual([1]);
});

it('leaves out a cause and a step that last a moment', () => {
  expect(listEventSeconds((second) => (second === 5 ? { cause: 'it starts', next: otherStep } : {}))).toEqual(
    [],
  );
});

it('sends the step of a note only when it has lasted a minute', () => {
  const getChange = (second: number) => (second % 90 < 45 || second >= 900 ? { next: otherStep } : {});
  expect(listEventSeconds(getChange, { severity: 'NOTE' })).toEqual([960]);
});

it.each([
  [1, 0],
  [5, 3],
  [60, 6],
])('bounds the events of a cause that changes every %i seconds', (periodSeconds, count) => {
  const getChange = (second: number) => ({ cause: `error ${Math.floor(second / periodSeconds)}` });
  expect(listEventSeconds(getChange)).toHaveLength(count);
});

it('bounds the events of a command that keeps changing', () => {
  const getChange = (second: number) => ({
    next: nextStep('Remove it', `docker rm c${Math.floor(second / 5)}`),
  });
  expect(listEventSeconds(getChange).length).toBeLessThan(9);
});

it.each<[string, Partial<Problem>, number]>([
  ['a cause that stays', { cause: 'its disk is full' }, 608],
  ['another step', { next: otherStep }, 601],
  ['another severity', { severity: 'WARNING' }, 600],
])('still sends %s after a cause that kept changing', (_, change, expected) => {
  const getChange = (second: number) => ({
    cause: `error ${Math.floor(second / 5)}`,
    ...(second >= 600 && change),
  });
  expect(listEventSeconds(getChange).filter((second) => second >= 600)).toEqual([expected]);
});
