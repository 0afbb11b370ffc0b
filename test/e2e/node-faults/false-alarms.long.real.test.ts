// An hour of harmless trouble on the reference swarm impairs no node: `npm test -- --false-alarms`.
// docs/development/reference-swarm.md describes the variables.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { readProblemHistory } from '../../support/problem-log.ts';
import { until } from '../../support/until.ts';
import { startTimeoutMs } from '../reference-swarm/installation.ts';
import { addOtherAddresses } from './harmless-networks.ts';
import { harmlessPhases } from './harmless-phases.ts';
import { networkCauses, startWatchedSwarm, type WatchedSwarm, workCauses } from './watch.ts';

const minutes = Number(process.env.SKEP_FALSE_ALARM_MINUTES ?? 60);
const phaseNames = process.env.SKEP_FALSE_ALARM_PHASES?.split(',') ?? Object.keys(harmlessPhases);
/** An hour has room for each phase twice. */
const holdSeconds = Math.min(120, Math.max(10, Math.round(2 * minutes)));

describe.skipIf(engines.kind !== 'real')(`a swarm whose nodes work (${enginesLabel})`, () => {
  let watched: WatchedSwarm;

  beforeAll(async () => {
    watched = await startWatchedSwarm();
  }, startTimeoutMs);
  afterAll(async () => {
    await watched?.stopWatching();
    await watched?.swarm.down();
  });

  /** The history also has notes, and problems that lasted too briefly for a query. */
  const listFalseAlarms = async (): Promise<string[]> => [
    ...watched
      .listHealthEvents()
      .filter(({ cause }) => workCauses.includes(cause ?? ''))
      .map(({ hostname, state, cause }) => `${hostname} ${state} ${cause}`),
    ...(await readProblemHistory(watched.swarm.workstation.home))
      .filter(({ kind, change }) => change !== 'REMOVED' && networkCauses.includes(kind))
      .map(({ severity, kind, what, cause }) => `${severity} ${kind} ${what}: ${cause}`),
  ];

  it(`raises no false alarm in ${minutes} minutes`, { timeout: (minutes + 45) * 60_000 }, async () => {
    const { swarm, log } = watched;
    const phases = phaseNames.map((name) => ({
      name,
      play:
        harmlessPhases[name] ?? expect.fail(`Choose phases from ${Object.keys(harmlessPhases).join(',')}`),
    }));
    const startMs = performance.now();
    const getMinutes = (): number => (performance.now() - startMs) / 60_000;
    let isFirstPass = true;
    while (isFirstPass || getMinutes() < minutes) {
      for (const { name, play } of phases) {
        if (!isFirstPass && getMinutes() >= minutes) break;
        log(`minute ${Math.floor(getMinutes())} of ${minutes}: ${name}`);
        // One worker has several addresses in every phase.
        await addOtherAddresses(at(swarm.hosts, 1));
        await play(watched, holdSeconds);
        await until(
          async () => {
            expect(await swarm.check()).toEqual([]);
            return true;
          },
          `the shop works after the phase ${name}`,
          180_000,
          2_000,
        );
        // The run goes on after a false alarm, so that one hour shows all of them.
        const alarms = await listFalseAlarms();
        log(`  false alarms so far: ${alarms.join('; ') || 'none'}`);
      }
      isFirstPass = false;
    }
    expect(await listFalseAlarms()).toEqual([]);
  });
});
