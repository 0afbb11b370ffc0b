// No fault gives a protected database a second writer: `npm test -- --one-writer`.
// docs/development/testing.md describes the rules and the variables.
import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createRandom, testSeed } from '../../support/random.ts';
import { startDatabaseLab } from './lab.ts';
import { planParts } from './plan.ts';
import {
  describeLab,
  type FaultResult,
  formatOverlap,
  isOfDatabase,
  listDamage,
  playFault,
  waitForPins,
} from './play.ts';
import { waitForRecovery } from './recovery.ts';
import { databaseNames } from './services.ts';

const partTimeoutMs = 3_600_000;
/** PostgreSQL checks its lock file once a minute, and only then does the damage of a second writer show. */
const damageDelayMs = 90_000;

const print = (line: string): void =>
  void process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);

const formatResult = ({ kind, isServerDown, durationMs, overlaps }: FaultResult): string =>
  `${kind}, server ${isServerDown ? 'down' : 'up'}, ${Math.round(durationMs / 1000)} s; overlaps: ${overlaps.map(formatOverlap).join(', ') || 'none'}`;

describe.skipIf(engines.kind !== 'real')(`one writer, seed ${testSeed} (${enginesLabel})`, () => {
  const parts = planParts(createRandom(), {
    faultCount: Number(process.env.SKEP_WRITER_FAULTS ?? 40),
    managerCounts: (process.env.SKEP_WRITER_MANAGERS ?? '1,3').split(',').map(Number),
    kindNames: process.env.SKEP_WRITER_KINDS?.split(','),
  });
  const results: FaultResult[] = [];
  const busyLoops: ChildProcess[] = [];

  beforeAll(() => {
    // A loop also ends if this process is killed.
    const script = 'while kill -0 $PPID; do :; done';
    for (let count = Number(process.env.SKEP_WRITER_BUSY_LOOPS ?? 0); count > 0; count -= 1)
      busyLoops.push(spawn('sh', ['-c', script], { stdio: 'ignore' }));
  });
  afterAll(() => {
    for (const loop of busyLoops) loop.kill();
  });

  it.concurrent.for(parts)(
    'keeps every row of databases on a $homeRole, with $managers managers',
    { timeout: partTimeoutMs },
    async (part, { expect }) => {
      const label = `[${part.homeRole}, ${part.managers} managers]`;
      const lab = await startDatabaseLab(part, databaseNames);
      try {
        expect.soft(await waitForPins(lab)).toEqual(databaseNames);
        const failures: string[] = [];
        let step = '';
        try {
          for (const fault of part.faults) {
            step = fault.kind;
            const result = await playFault(lab, fault);
            results.push(result);
            print(`${label} ${formatResult(result)}`);
          }
          await delay(damageDelayMs);
          await waitForRecovery(lab);
        } catch (error) {
          failures.push(`after ${step}: ${error}: ${error instanceof Error ? (error.cause ?? '') : ''}`);
        }
        failures.push(...(await listDamage(lab).catch((error) => [String(error)])));
        const rows = [...lab.writers].map(([name, writer]) => `${name} ${writer.countAcknowledged()}`);
        print(`${label} acknowledged rows: ${rows.join(', ')}`);
        if (failures.length > 0) print(`${label} FAILED\n${failures.join('\n')}\n${await describeLab(lab)}`);
        expect(failures).toEqual([]);
      } finally {
        await lab.stop();
      }
    },
  );

  // A reboot ends the old container, so it causes no overlap.
  it('overlaps the control in at least half of the faults other than reboots', () => {
    const risky = results.filter(({ kind }) => kind !== 'reboot');
    const overlapped = risky.filter(({ overlaps }) => !overlaps.every(isOfDatabase));
    print(`The control overlapped in ${overlapped.length} of ${risky.length} faults other than reboots.`);
    expect(overlapped.length).toBeGreaterThanOrEqual(Math.max(1, risky.length / 2));
  });
});
