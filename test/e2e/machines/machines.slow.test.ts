// Plays the life of machines at random. `npm test -- --machines` plays 200 steps on real engines.
import { expect, it } from 'vitest';
import { printTable } from '../../../lab/print-table.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { testSeed } from '../../support/random.ts';
import { runMachines } from './run.ts';
import { stepKinds } from './steps.ts';

const minSteps = Number(process.env.SKEP_MACHINE_STEPS ?? 1);

it(
  `outcomes, hosts, problems and next steps are true in the life of machines, on ${enginesLabel}, seed ${testSeed}`,
  async () => {
    const print = (line: string): void => void process.stdout.write(`${line}\n`);
    const counts = await runMachines({ engines, seed: testSeed, minSteps, print });
    printTable(['steps', 'count'], [...counts].map(([name, count]) => [name, String(count)]).sort(), print);
    expect([...counts.keys()]).toEqual(expect.arrayContaining(Object.keys(stepKinds)));
  },
  900_000 + minSteps * 30_000,
);
