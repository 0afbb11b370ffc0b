// Plays one round: injects a fault, waits until Skep names it, follows the printed steps, and judges the result.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { until } from '../../support/until.ts';
import { type Fault, type FaultKind, faults, type Target } from './faults.ts';
import { takeStep } from './operator.ts';
import { findShopTask, listBrokenPaths } from './overlay.ts';
import { detectionLimitMs, type Referee } from './referee.ts';
import { formatProblem, formatStep, type Problem, type WatchedSwarm, workCauses } from './watch.ts';

/** Seconds from the first effect to the problem and to the event, and from the first step to the end of all problems. */
export type RoundTimes = { problem?: number; event?: number; end?: number };

/** A person needs this long to read a step, during which the last one takes effect. */
const readingMs = 20_000;
const repairTimeoutMs = 420_000;
const pauseMs = 500;

const getSecondsSince = (startMs: number): number => Math.round((performance.now() - startMs) / 1000);

/** Takes the step of each problem that has no other as its cause, and none twice, until no problem is left. */
const followSteps = async (watched: WatchedSwarm, referee: Referee, taken: string[]): Promise<void> => {
  let reading = { key: '', sinceMs: 0 };
  for (;;) {
    const next = await until(
      () => {
        const problems = referee.listProblems();
        if (problems.length === 0) return 'done';
        const first = problems.find(
          ({ causedById, nextStep }) => causedById === null && !taken.includes(formatStep(nextStep)),
        );
        const key = first ? formatStep(first.nextStep) : '';
        if (key !== reading.key) reading = { key, sinceMs: performance.now() };
        if (first && performance.now() - reading.sinceMs >= readingMs) return first;
        throw new Error(problems.map(formatProblem).join('\n'));
      },
      'the printed steps end all problems',
      repairTimeoutMs,
      pauseMs,
    );
    if (next === 'done') return;
    taken.push(formatStep(next.nextStep));
    await takeStep(watched, next);
  }
};

/** A problem that returns, or that follows another after a pause, gets its steps too. */
const recover = async (
  watched: WatchedSwarm,
  referee: Referee,
  taken: string[],
  onEnd?: () => void,
): Promise<void> => {
  do {
    await followSteps(watched, referee, taken);
    onEnd?.();
    await until(
      async () => {
        if (referee.listProblems().length > 0) return true;
        expect(referee.getCheckFailures()).toEqual([]);
        expect(await listBrokenPaths(watched.swarm)).toEqual([]);
        return true;
      },
      'the swarm works, since no problem is listed',
      detectionLimitMs,
      pauseMs,
    );
  } while (referee.listProblems().length > 0);
};

/** Swarm moves no task back, and Skep reports a path only as a note if no service uses it. */
const spreadApp = async (watched: WatchedSwarm, referee: Referee): Promise<void> => {
  const { swarm, run } = watched;
  const findTasks = (): Promise<unknown> => Promise.all(swarm.hosts.map((host) => findShopTask(swarm, host)));
  await findTasks().catch(async () => {
    referee.restartClock();
    await run('skep service update --force shop_app');
    await findTasks();
  });
};

const namesHost = ({ what, cause }: Problem, { hostname }: LabHost): boolean =>
  new RegExp(`\\b${hostname}\\b`).test(`${what} ${cause}`);

/** @param times is filled in as the round goes on, so that a failed round has its first results. */
export const playRound = async (
  watched: WatchedSwarm,
  referee: Referee,
  { kind, host }: { kind: FaultKind; host: LabHost },
  times: RoundTimes = {},
): Promise<void> => {
  const fault: Fault = faults[kind];
  const target: Target = { watched, swarm: watched.swarm, host };
  await followSteps(watched, referee, []);
  await spreadApp(watched, referee);
  await recover(watched, referee, []);
  const earlierEvents = watched.listHealthEvents().length;
  const listEvents = () => watched.listHealthEvents().slice(earlierEvents);
  const listOwnEvents = () => listEvents().filter(({ hostname }) => hostname === host.hostname);

  watched.log(`${kind} on ${host.hostname}`);
  try {
    referee.restartClock();
    if (fault.isOutage) referee.countOutage(host);
    await fault.inject(target);
    referee.restartClock();
    const effectMs = performance.now();
    watched.log('  first effect');

    let named: Problem | undefined;
    const problem = await until(
      () => {
        const problems = referee.listProblems();
        named = problems.find((listed) => namesHost(listed, host) && fault.isNamedBy(listed)) ?? named;
        if (named) times.problem ??= getSecondsSince(effectMs);
        if (listOwnEvents().some(({ cause }) => fault.healthCauses.includes(cause ?? '')))
          times.event ??= getSecondsSince(effectMs);
        if (named && (times.event !== undefined || fault.healthCauses.length === 0)) return named;
        throw new Error(`${problems.map(formatProblem).join('\n')}\nevents: ${JSON.stringify(listEvents())}`);
      },
      'a problem names the node and the cause, and a subscriber hears of it',
      detectionLimitMs,
      pauseMs,
    );
    expect(Math.max(times.problem ?? 0, times.event ?? 0)).toBeLessThanOrEqual(
      fault.limitSeconds ?? detectionLimitMs / 1000,
    );

    await takeStep(watched, problem);
    const stepMs = performance.now();
    await recover(watched, referee, [formatStep(problem.nextStep)], () => {
      times.end = getSecondsSince(stepMs);
    });
    await fault.expectRepaired?.(target);
    await until(
      () => {
        const { state = 'HEALTHY', cause } = listOwnEvents().at(-1) ?? {};
        return fault.joinsAgain ? cause === 'LEFT_SWARM' || cause === 'REJOINED' : state === 'HEALTHY';
      },
      'the subscriber hears that the node is healthy, or has left',
      60_000,
    );
    const blamed = listEvents().filter(
      ({ hostname, cause }) => hostname !== host.hostname && workCauses.includes(cause ?? ''),
    );
    expect(blamed, 'no other node is blamed').toEqual([]);
  } finally {
    await fault.cleanUp(target);
    expect.soft(referee.takeViolations()).toEqual([]);
  }
};
