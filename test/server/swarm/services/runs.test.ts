// Which task histories let a change succeed or fail.
import { expect, it } from 'vitest';
import type { Run } from '../../../../server/operations/action.ts';
import type { ServiceRead } from '../../../../server/swarm/services/read.ts';
import { isSettled, listRunWarnings } from '../../../../server/swarm/services/rollout/runs.ts';
import { createTaskAges } from '../../../../server/swarm/services/rollout/task-ages.ts';
import { createRolloutEvaluator } from '../../../../server/swarm/services/rollout/verdict.ts';
import type { Clock } from '../../../../shared/clock.ts';
import { buildService, parseHistory, type ServiceOptions, toDate } from '../../../support/task-history.ts';

const changedAt = toDate(10_000);

const buildRead = (options: ServiceOptions, history: string): ServiceRead => {
  const tasks = parseHistory(history);
  return {
    service: buildService(options),
    stored: { spec: {}, previous: null, hostNetworks: [], isFromOlderAgent: false },
    tasks,
    upToDate: new Set(tasks.map(({ id }) => id)),
    startedAt: changedAt,
  };
};

it.each([
  ['waits after a successful run', 'ready 4 5, complete 0 4', []],
  ['waits without any history', 'ready 4 5', []],
  ['failed before the change', 'ready 3610 3611, failed 4 3610, complete 0 4', ['LAST_RUN_FAILED']],
  ['is in a run that began before the change', 'running 4 3605, complete 0 4', []],
  ['is in a run that the change started', 'running 10001 10002, complete 0 4', ['RUN_NOT_FINISHED']],
  ['has never succeeded', 'ready 4 5, failed 0 4', null],
  ['failed in the run that the change started', 'ready 10004 10005, failed 10001 10004, complete 0 4', null],
])('a periodic service that %s', (_, history, warnings) => {
  const read = buildRead({ delaySeconds: 3_600 }, history);
  const started = read.tasks.filter(({ createdAt }) => new Date(createdAt) > changedAt);
  const observed = { read, startedIds: new Set(started.map(({ id }) => id)) };
  expect(isSettled(observed) ? listRunWarnings([observed]).map(({ code }) => code) : null).toEqual(warnings);
});

const periodic = { labels: { 'skep.kind': 'periodic' }, delaySeconds: 1_800 };
const withStartPeriod = (seconds: number) => ({
  container: { Healthcheck: { Test: ['CMD', 'check'], StartPeriod: seconds * 1e9 } },
});

it.each<[string, ServiceOptions, string, string]>([
  ['is healthy after its backup', withStartPeriod(14_400), 'running 10001 10002', 'CONVERGED'],
  ['still makes its backup', withStartPeriod(14_400), 'starting 10001 10002', 'PENDING'],
  ['has an ordinary health check', withStartPeriod(60), 'running 10001 10002', 'RUN_UNFINISHED'],
  ['has no health check', {}, 'running 10001 10002', 'RUN_UNFINISHED'],
])('after the monitor time, a periodic task that %s', (_, options, history, state) => {
  let nowMs = 0;
  const run = { clock: { monotonicMs: () => nowMs, now: () => changedAt }, resumed: false } as Run;
  const evaluate = createRolloutEvaluator(
    run,
    { deadline: toDate(20_000), previousTaskIds: new Set() },
    () => null,
  );
  const read = buildRead({ ...periodic, ...options }, history);
  evaluate(read, false);
  nowMs = 6_000;
  const verdict = evaluate(read, false);
  expect(verdict.state).toBe(state);
  expect(listRunWarnings([verdict])).toHaveLength(state === 'RUN_UNFINISHED' ? 1 : 0);
});

const [crashed, crashedAgain] = ['failed 0 1', 'failed 1 4, failed 0 1'];
const job = { mode: 'ReplicatedJob', condition: 'on-failure' };

it.each([
  ['waits for a service whose task was restarted in between', {}, crashedAgain, null],
  ['gives up on a service whose task was not restarted', {}, crashed, 'NOT_CONVERGED'],
  ['waits for a job whose task was restarted in between', job, crashedAgain, null],
  ['gives up on a job whose task was not restarted', job, crashed, 'JOB_FAILED'],
  ['gives up on a job that has no attempt left', { ...job, condition: 'none' }, crashedAgain, 'JOB_FAILED'],
])('after two reads that find only ended tasks, a change %s', (_, options, laterHistory, code) => {
  let nowMs = 0;
  const run = { clock: { monotonicMs: () => nowMs, now: () => changedAt }, resumed: false } as Run;
  const evaluate = createRolloutEvaluator(
    run,
    { deadline: toDate(600), previousTaskIds: new Set() },
    () => null,
  );
  expect(evaluate(buildRead(options, crashed), false).failure).toBeNull();
  nowMs += 3_000;
  expect(evaluate(buildRead(options, laterHistory), false).failure?.code ?? null).toBe(code);
});

it('does not count the duration of a slow read as time in which a task stayed up', () => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, now: () => new Date(changedAt.getTime() + nowMs) } as Clock;
  const ages = createTaskAges(clock, () => false);
  const read = buildRead({}, 'running 9999 10000');
  ages.record(read);
  nowMs = 8_000;
  ages.record({ ...read, startedAt: new Date(changedAt.getTime() + 1_000) });
  expect(read.tasks.map(({ id }) => ages.getAgeMs(id))).toEqual([1_000]);
});
