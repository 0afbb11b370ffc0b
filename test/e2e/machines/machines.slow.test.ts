// Plays the life of machines at random. `npm test -- --machines` plays 200 steps on real engines.
import { expect, it } from 'vitest';
import { printTable } from '../../../lab/print-table.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { testSeed } from '../../support/random.ts';
import { isLongRun, listRequiredKinds, toChangeKey } from './coverage.ts';
import { playRebuild } from './rebuild.ts';
import { runMachines } from './run.ts';
import { stepKinds } from './steps.ts';

const minSteps = Number(process.env.SKEP_MACHINE_STEPS ?? 1);
const changeSources = [
  ...Object.values(stepKinds).flatMap(({ mutation }) => mutation ?? []),
  'docker',
  'docker while the server is down',
];

it.runIf(isLongRun(minSteps))(
  `the history is true in a rebuild, on ${enginesLabel}`,
  async () => {
    const changes = (await playRebuild(engines)).filter(({ author }) => author.mutation === 'rebuildCluster');
    expect(new Set(changes.map(({ kind }) => kind))).toEqual(
      new Set(['LEFT', 'REMOVED', 'JOINED', 'LABEL', 'AVAILABILITY']),
    );
  },
  900_000,
);

it(
  `outcomes, hosts, problems, next steps and history are true in the life of machines, on ${enginesLabel}, seed ${testSeed}`,
  async () => {
    const print = (line: string): void => void process.stdout.write(`${line}\n`);
    const counts = await runMachines({ engines, seed: testSeed, minSteps, print });
    printTable(['steps', 'count'], [...counts].map(([name, count]) => [name, String(count)]).sort(), print);
    const changeNames = isLongRun(minSteps) ? changeSources.map(toChangeKey) : [];
    expect([...counts.keys()]).toEqual(
      expect.arrayContaining([...listRequiredKinds(minSteps), ...changeNames]),
    );
  },
  900_000 + minSteps * 30_000,
);
