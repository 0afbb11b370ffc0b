// Breaks one thing at a time on the reference swarm with its firewall: `npm test -- --faults`.
// docs/development/reference-swarm.md describes the rules and the variables.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { printTable } from '../../../lab/print-table.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createRandom, testSeed } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { startTimeoutMs } from '../reference-swarm/installation.ts';
import { type Fault, type FaultKind, faults } from './faults.ts';
import { detectionLimitMs, type Referee, startReferee } from './referee.ts';
import { playRound, type RoundTimes } from './round.ts';
import { startWatchedSwarm, type WatchedSwarm } from './watch.ts';

type Round = { kind: FaultKind; hostname: string; times: RoundTimes; hasPassed: boolean };

const roundTimeoutMs = 1_800_000;
/** Stands for a hostname that is known only once the swarm runs. */
const databaseNode = 'the node of shop_db';

const parseKind = (name: string): FaultKind => {
  if (name in faults) return name as FaultKind;
  throw new Error(`SKEP_FAULTS has the unknown kind ${name}. Choose from ${Object.keys(faults).join(',')}`);
};

/** The rounds of one kind hit different nodes, so that one of them usually has the database. */
const planRounds = (): Round[] => {
  const random = createRandom();
  const shuffle = <T>(items: T[]): T[] =>
    items
      .map((item) => ({ item, key: random.next() }))
      .sort((a, b) => a.key - b.key)
      .map(({ item }) => item);
  const kinds = (process.env.SKEP_FAULTS?.split(',') ?? Object.keys(faults)).map(parseKind);
  const rounds = kinds.flatMap((kind) => {
    const { canHitManager, hitsDatabase }: Fault = faults[kind];
    const hostnames = shuffle(['worker1', 'worker2', ...(canHitManager ? ['manager'] : [])]);
    return Array.from({ length: Number(process.env.SKEP_FAULT_ROUNDS ?? 2) }, (_, index) => ({
      kind,
      hostname: hitsDatabase && index === 0 ? databaseNode : at(hostnames, index % hostnames.length),
      times: {},
      hasPassed: false,
    }));
  });
  return shuffle(rounds);
};

describe.skipIf(engines.kind !== 'real')(`faults of nodes, seed ${testSeed} (${enginesLabel})`, () => {
  const rounds = planRounds();
  let watched: WatchedSwarm;
  let referee: Referee;

  beforeAll(async () => {
    watched = await startWatchedSwarm();
    referee = startReferee(watched);
  }, startTimeoutMs);
  afterAll(async () => {
    const rows = rounds.map(({ kind, hostname, times: { problem, event, end }, hasPassed }) => [
      kind,
      hostname,
      ...[problem, event, end].map((seconds) => String(seconds ?? '-')),
      hasPassed ? 'passed' : 'FAILED',
    ]);
    const header = ['fault', 'node', 's to problem', 's to event', 's from step to end', 'result'];
    printTable(header, rows, (line) => process.stdout.write(`${line}\n`));
    await referee?.stop();
    await watched?.stopWatching();
    await watched?.swarm.down();
  });

  it.for(rounds)(
    'names and ends $kind on $hostname',
    { timeout: roundTimeoutMs },
    async (round, { task }) => {
      const { hosts, listContainers } = watched.swarm;
      const host =
        hosts.find(({ hostname }) => hostname === round.hostname) ??
        (await until(
          async () => (await listContainers('shop_db'))[0]?.host,
          'shop_db runs',
          detectionLimitMs,
        ));
      await playRound(watched, referee, { kind: round.kind, host }, round.times);
      round.hasPassed = !task.result?.errors?.length;
    },
  );

  it('still works after three minutes without a problem', { timeout: roundTimeoutMs }, async () => {
    let cleanSinceMs = performance.now();
    await until(
      () => {
        if (referee.listProblems().length > 0) cleanSinceMs = performance.now();
        return performance.now() - cleanSinceMs >= detectionLimitMs;
      },
      'no problem is listed for three minutes',
      2 * detectionLimitMs,
    );
    expect([...referee.takeViolations(), ...(await watched.swarm.check())]).toEqual([]);
  });
});
