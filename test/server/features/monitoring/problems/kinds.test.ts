// The problems of servers, periodic services and one-time services over time.
import { expect, it } from 'vitest';
import { findRestartLoop } from '../../../../../server/features/monitoring/problems/detect-restart-loops.ts';
import { detectServiceProblems } from '../../../../../server/features/monitoring/problems/detect-services.ts';
import { createProblemTracker } from '../../../../../server/features/monitoring/problems/lifecycle.ts';
import type { Problem } from '../../../../../server/features/monitoring/problems/problem.ts';
import {
  buildService,
  observeService,
  parseHistory,
  type ServiceOptions,
  toDate,
} from '../../../../support/task-history.ts';

/** The task history at each second at which the problems are refreshed. */
type Timeline = Record<number, string>;

/** Returns the problems of all refreshes. */
const play = async (options: ServiceOptions, timeline: Timeline): Promise<Problem[]> => {
  const track = createProblemTracker();
  const listed: Problem[] = [];
  let open = new Map<string, Problem>();
  for (const [seconds, reads] of Object.entries(timeline)) {
    const { service, tasks, explainTask } = observeService(options, reads);
    const now = toDate(Number(seconds));
    const findings = await detectServiceProblems([service], () => tasks, {
      clusterId: 'c',
      explainTask,
      now,
    });
    open = (await track(findings, { open, now, startedAt: toDate(0), isUnobservable: () => false })).problems;
    listed.push(...open.values());
  }
  return listed;
};

const hourly = { delaySeconds: 3600 };
const never = { condition: 'none' };
const slowStart = { container: { Healthcheck: { Test: ['CMD', 'check'], StartPeriod: 600e9 } } };
const periodic = { labels: { 'skep.kind': 'periodic' } };
/** Like the backup recipe, it passes its health check after its first run, and then waits in its container. */
const selfScheduled = { ...periodic, ...slowStart, delaySeconds: 1800 };
const waiting = 'ready 4 4, complete 0 4';
const threeRuns = 'ready 96 96, complete 64 96, complete 32 64, complete 0 32';
const slowCrashes = 'failed 1200 1800, failed 600 1200, failed 0 600';
const slowExits = slowCrashes.replaceAll('failed', 'complete');

it.each<[string, ServiceOptions, Timeline]>([
  ['a single crash', {}, { 700: 'running 600 605, failed 0 600' }],
  ['two crashes that are hours apart', {}, { 9100: 'running 9000 9005, failed 600 9000, failed 0 600' }],
  ['two crashes at the start', {}, { 25: 'running 16 21, failed 8 16, failed 0 3' }],
  ['a recovery from two crashes', {}, { 600: 'running 260 265, failed 130 260, failed 0 130' }],
  ['a slow crash loop that has ended', {}, { 3100: `running 1800 1805, ${slowCrashes}` }],
  [
    'a slow crash loop before an update',
    { update: ['completed', 1801] },
    { 1900: `running 1802 1805, ${slowCrashes}` },
  ],
  ['a worker that exits every ten minutes', {}, { 1900: `running 1800 1805, ${slowExits}` }],
  [
    'a job that is retried',
    { mode: 'ReplicatedJob' },
    { 1900: `running 1800 1805 complete, ${slowCrashes}` },
  ],
  [
    'a crash every other day',
    {},
    { 500000: 'running 480000 480005, failed 320000 480000, failed 160000 320000, failed 0 160000' },
  ],
  [
    'a recovery from two short incidents',
    {},
    { 9200: 'running 9010 9015, failed 9000 9010, failed 1010 9000, failed 1000 1010, failed 0 1000' },
  ],
  ['an hourly cleanup', hourly, { 240: waiting, 3605: 'ready 4 4 running, complete 0 4' }],
  ['a daily global cleanup', { delaySeconds: 86_400, mode: 'Global' }, { 240: `${waiting} | ${waiting}` }],
  ['a run every 30 seconds', { delaySeconds: 30 }, { 100: threeRuns }],
  ['a worker that declares its exits', { labels: { 'skep.kind': 'periodic' } }, { 100: threeRuns }],
  ['a start period', slowStart, { 200: 'starting 0 1' }],
  ['a start period in an update', { ...slowStart, update: ['updating', 0] }, { 500: 'starting 0 1' }],
  ['an update that a short run paused', { ...hourly, update: ['paused', 0] }, { 10: waiting, 60: waiting }],
  ['a run that succeeded after a failure', hourly, { 3700: 'ready 3608 3608, complete 4 3608, failed 0 4' }],
  [
    'a waiting task whose network was already removed when an update replaced it',
    { ...hourly, update: ['updating', 100] },
    {
      102: 'starting 100 102, rejected 4 101, complete 0 4',
      130: 'running 100 103, rejected 4 101, complete 0 4',
    },
  ],
  ['a migration after a reboot', { condition: 'on-failure' }, { 90100: 'complete 0 90000' }],
  ['a scheduled task at 0 replicas', { ...never, replicas: 0, update: ['paused', 9] }, { 60: '', 90: '' }],
  ['a long first run', { ...periodic, delaySeconds: 60 }, { 3000: 'running 0 2' }],
  ['a server with a long restart delay', { delaySeconds: 600 }, { 90000: 'running 0 2' }],
  ['a wait inside the container', selfScheduled, { 900000: 'running 0 30' }],
  ['such a wait after a short task', selfScheduled, { 90000: 'running 60 1890, complete 0 60' }],
  ['a retry that has passed its health check', selfScheduled, { 1840: 'running 4 1830, failed 0 4' }],
  [
    'a move after such a retry',
    selfScheduled,
    { 9010: 'running 4 1830, failed 0 4 > starting 9000 9002, shutdown 4 9001, failed 0 4' },
  ],
  ['a periodic service that a scheduler scales', { ...periodic, replicas: 0 }, { 60: '', 900: '' }],
  ['one that is never restarted', { ...periodic, ...hourly, ...never, replicas: 0 }, { 60: '', 900: '' }],
  [
    'one that swarm-cronjob starts',
    { ...hourly, replicas: 0, labels: { 'swarm.cronjob.enable': 'true' } },
    { 60: '', 900: '' },
  ],
  ['a job that runs for long', { mode: 'ReplicatedJob' }, { 600: 'running 0 2 complete' }],
  ['an update after an earlier failure', {}, { 541: 'ready 540 540, running 5 10 shutdown, failed 0 5' }],
  [
    'a rolling update',
    { replicas: 2, update: ['updating', 100] },
    {
      101: 'starting 100 101, shutdown 0 101 | running 0 1',
      150: 'running 100 149, shutdown 0 101 | pending 150 150 ready, running 0 1 shutdown',
    },
  ],
  [
    'an update with a slow shutdown',
    { container: { StopGracePeriod: 120e9 }, update: ['updating', 100] },
    { 200: 'ready 100 100, running 0 1 shutdown' },
  ],
])('%s is no problem', async (_, options, timeline) => {
  expect(await play(options, timeline)).toEqual([]);
});

it.each<[string, string, ServiceOptions, Timeline]>([
  [
    'a failed run, also during the next one',
    'RUN_FAILED ERROR',
    hourly,
    { 5: 'ready 4 4, failed 0 4', 3000: 'ready 4 4, failed 0 4', 3606: 'running 4 3605, failed 0 4' },
  ],
  [
    'a failed migration',
    'RUN_FAILED ERROR',
    { ...never, update: ['paused', 50] },
    { 60: 'failed 50 53, complete 0 4' },
  ],
  ['a run that does not start', 'RUN_OVERDUE ERROR', hourly, { 3800: waiting }],
  ['a schedule that has ended', 'RUN_OVERDUE ERROR', hourly, { 3800: 'complete 0 4' }],
  ['a run that hangs', 'RUN_OVERDUE WARNING', hourly, { 7300: 'running 4 3605, complete 0 4' }],
  ['a first run that hangs', 'RUN_OVERDUE WARNING', { ...periodic, ...hourly }, { 3700: 'running 0 2' }],
  [
    'a failed run, until a retry passes its health check',
    'RUN_FAILED ERROR',
    selfScheduled,
    { 5: 'ready 4 4, failed 0 4', 2300: 'starting 4 1805, failed 0 4' },
  ],
  [
    'a periodic service at 0 replicas',
    'SCHEDULE_STOPPED NOTE',
    { ...selfScheduled, replicas: 0 },
    { 60: '' },
  ],
  ['a start beyond the start period', 'TASKS_MISSING ERROR', slowStart, { 800: 'starting 0 1' }],
  [
    'a crash every ten minutes, at every moment',
    'CRASH_LOOP WARNING',
    {},
    {
      1802: `ready 1800 1800, ${slowCrashes}`,
      1900: `running 1800 1805, ${slowCrashes}`,
      2399: `running 1800 1805, ${slowCrashes}`,
      2401: `failed 1800 2400, ${slowCrashes}`,
    },
  ],
  [
    'the second crash after 40 seconds',
    'CRASH_LOOP WARNING',
    {},
    { 100: 'running 85 90, failed 40 85, failed 0 40' },
  ],
  [
    'the second crash after two minutes',
    'CRASH_LOOP WARNING',
    {},
    {
      262: 'ready 260 260, failed 130 260, failed 0 130',
      380: 'running 260 265, failed 130 260, failed 0 130',
    },
  ],
  [
    'a crash every hour, after a week without one',
    'CRASH_LOOP WARNING',
    {},
    { 610000: 'running 607200 607205, failed 603600 607200, failed 600000 603600, failed 0 600000' },
  ],
  [
    'a crash every minute, after a week without one',
    'CRASH_LOOP ERROR',
    {},
    { 600170: 'running 600120 600125, failed 600060 600120, failed 600000 600060, failed 0 600000' },
  ],
  [
    'a web server that exits every ten minutes',
    'CRASH_LOOP WARNING',
    { hasPort: true },
    { 1900: `running 1800 1805, ${slowExits}` },
  ],
  [
    'no restart after a slow crash loop',
    'TASKS_MISSING ERROR',
    {},
    { 1900: `pending 1800 1805, ${slowCrashes}` },
  ],
  ['a server that exits again and again', 'CRASH_LOOP ERROR', {}, { 100: threeRuns }],
  [
    'a global server that exited on one node',
    'RESTART_GIVEN_UP WARNING',
    { ...never, hasPort: true, mode: 'Global' },
    { 60: 'complete 0 40 | running 0 1' },
  ],
])('%s is %s', async (_, expected, options, timeline) => {
  const problems = await play(options, timeline);
  expect(problems.map(({ kind, severity }) => `${kind} ${severity}`)).toEqual(
    Object.keys(timeline).map(() => expected),
  );
});

it.each([
  ['pruned', 'Run it now', 'skep service update --force app'],
  ['killed', 'Run it now', 'skep service update --force app'],
  ['failed', 'Read its last log lines', 'skep service logs --tail 50 app'],
])('advises for a periodic run that is %s: %s', async (state, text, command) => {
  expect(await play(hourly, { 3610: `ready 3605 3605, ${state} 4 3605, complete 0 4` })).toMatchObject([
    { kind: 'RUN_FAILED', next: { text, command } },
  ]);
});

it('reports a server that exited with code 0 when its machine shut down', async () => {
  const problems = await play(
    { condition: 'on-failure', replicas: 2 },
    { 600: 'complete 0 540 | complete 0 540' },
  );
  expect(problems).toMatchObject([
    {
      severity: 'ERROR',
      what: 'app has 0 of 2 tasks',
      cause: expect.stringContaining('skep.kind=once'),
      next: { command: 'skep service update --force app' },
    },
  ]);
});

it('reports a bad release as one problem with one severity, and offers the rollback', async () => {
  const first = 'failed 100 103, shutdown 0 101';
  const problems = await play(
    { update: ['paused', 100] },
    {
      104: `ready 103 103, ${first}`,
      109: `running 103 108, ${first}`,
      120: `ready 119 119, failed 111 119, failed 103 111, ${first}`,
    },
  );
  const problem = {
    id: 'service:s',
    severity: 'ERROR',
    cause: 'its program ended with exit code 1; the update is paused',
    alternative: { command: 'skep service rollback app' },
  };
  expect(problems).toMatchObject([problem, problem, problem]);
});

it('dates an outage from its own failure, not from one that the service had recovered from', async () => {
  const problems = await play({}, { 402: 'ready 400 400, failed 103 400, failed 100 103' });
  expect(problems).toMatchObject([{ since: toDate(400) }]);
});

it.each([
  [1, true],
  [137, false],
  [143, false],
  [255, false],
])('counts two exits with code %i as a loop: %s', (code, isLoop) => {
  const tasks = parseHistory('running 260 265, failed 130 260, failed 0 130').map((task) => ({
    ...task,
    error: task.error && `task: non-zero exit (${code})`,
  }));
  expect(findRestartLoop(buildService({}), tasks, toDate(300)) !== null).toBe(isLoop);
});

it('gives the successor of a task whose node had no address a minute, but not a second one', async () => {
  const paused: ServiceOptions = { update: ['paused', 100] };
  const earlier = 'unattached 100 103, shutdown 0 102';
  const recovery = { 104: `ready 103 103, ${earlier}`, 120: `running 103 109, ${earlier}` };
  expect(await play(paused, recovery)).toEqual([]);
  expect(await play(paused, { ...recovery, 170: recovery[120] })).toMatchObject([
    {
      kind: 'UPDATE_PAUSED',
      cause: 'its node had not joined one of its networks yet',
      next: { command: 'skep service update --force app' },
    },
  ]);
  expect(await play(paused, { 109: `ready 108 108, unattached 103 108, ${earlier}` })).toMatchObject([
    { kind: 'TASKS_MISSING', severity: 'ERROR' },
  ]);
});
