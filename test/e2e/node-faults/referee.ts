// Samples Skep's problems and the check of the reference swarm in the background. The check must pass whenever no
// problem has been listed for three minutes since the last fault. The database must never run on another host.
import { setTimeout as delay } from 'node:timers/promises';
import type { LabHost } from '../../../lab/engines/host.ts';
import { formatProblem, type Problem, type WatchedSwarm } from './watch.ts';

export const detectionLimitMs = 180_000;
const minFlappingOutages = 3;

export type Referee = {
  /** Returns the latest sample. */
  listProblems(): Problem[];
  /** Returns the failures of the latest check, or null if it began before the list of problems became empty. */
  getCheckFailures(): string[] | null;
  /** Gives Skep three minutes from now, because the game has changed something. */
  restartClock(): void;
  countOutage(host: LabHost): void;
  /** Returns the violations since the last call. */
  takeViolations(): string[];
  stop(): Promise<unknown>;
};

export const startReferee = ({ swarm, log, listProblems, listHealthEvents }: WatchedSwarm): Referee => {
  const violations: string[] = [];
  const outages: string[] = [];
  let problems: Problem[] = [];
  let cleanSinceMs = performance.now();
  let lastCheck = { startMs: 0, failures: [] as string[] };
  let loggedEvents = 0;
  let isStopped = false;
  let databaseHost: LabHost | undefined;

  /** This warning is true of a node that the game took down repeatedly. No step ends it, only half an hour. */
  const isExpectedFlapping = ({ kind, subject: { name }, what }: Problem): boolean =>
    kind === 'NODE_FLAPPING' &&
    what === `${name} keeps dropping out` &&
    outages.filter((hostname) => hostname === name).length >= minFlappingOutages;

  const sampleProblems = async (): Promise<void> => {
    const before = problems.map(formatProblem);
    problems = (await listProblems()).filter((problem) => !isExpectedFlapping(problem));
    if (problems.length > 0) cleanSinceMs = Number.POSITIVE_INFINITY;
    else cleanSinceMs = Math.min(cleanSinceMs, performance.now());
    for (const line of problems.map(formatProblem)) if (!before.includes(line)) log(`  problem: ${line}`);
    if (before.length > 0 && problems.length === 0) log('  no problems');
    for (const { hostname, state, cause } of listHealthEvents().slice(loggedEvents)) {
      log(`  event: ${hostname} ${state} ${cause ?? ''}`);
      loggedEvents += 1;
    }
  };

  const sampleCheck = async (): Promise<void> => {
    const startMs = performance.now();
    const failures = await swarm.check();
    if (failures.join() !== lastCheck.failures.join()) log(`  check: ${failures.join('; ') || 'passes'}`);
    lastCheck = { startMs, failures };
    if (failures.length > 0 && startMs - cleanSinceMs >= detectionLimitMs)
      violations.push(`No problem was listed for three minutes, but: ${failures.join('; ')}`);
  };

  const sampleDatabase = async (): Promise<void> => {
    for (const { host } of await swarm.listContainers('shop_db')) {
      databaseHost ??= host;
      if (host !== databaseHost) violations.push(`shop_db has left its data, and runs on ${host.hostname}`);
    }
  };

  const repeat = async (sample: () => Promise<void>, pauseMs: number): Promise<void> => {
    while (!isStopped) {
      await sample().catch((error: unknown) => violations.push(`A sample failed: ${error}`));
      await delay(pauseMs);
    }
  };
  const loops = Promise.all([
    repeat(sampleProblems, 1_000),
    repeat(sampleCheck, 3_000),
    repeat(sampleDatabase, 3_000),
  ]);

  return {
    listProblems: () => problems,
    getCheckFailures: () => (lastCheck.startMs >= cleanSinceMs ? lastCheck.failures : null),
    restartClock: () => {
      cleanSinceMs = Math.max(cleanSinceMs, performance.now());
    },
    countOutage: ({ hostname }) => void outages.push(hostname),
    takeViolations: () => [...new Set(violations.splice(0))],
    stop: () => {
      isStopped = true;
      return loops;
    },
  };
};
