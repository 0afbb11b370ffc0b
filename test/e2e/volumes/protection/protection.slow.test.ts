// Sends random mutations, also two at once, to a protected cluster. SKEP_VOLUME_STEPS sets the number of random steps.
import { it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createRandom, testSeed } from '../../../support/random.ts';
import { startLab } from '../lab.ts';
import { type DataService, type Level, powerOn, serviceKinds, startRound } from './round.ts';
import { checkEngines, steps } from './steps.ts';

type StepName = keyof typeof steps;

const randomSteps = Number(process.env.SKEP_VOLUME_STEPS ?? 10);
/** New services follow after this many steps, because a global service soon has data on every node. */
const stepsPerRound = Math.min(10, Math.ceil(randomSteps / 2));
/** The level DATA has more rounds, because no pins cover for its checks. */
const levels: Level[] = ['DATA', 'FULL', 'DATA'];
/** Every run begins with these, so that a short one has each main risk. */
const opening: [StepName, DataService['kind']][] = [
  ['freeRoom', 'replicated'],
  ['moveLabel', 'periodic'],
  ['moveLabel', 'global'],
  ['moveLabel', 'replicated'],
  ['labelDownNode', 'replicated'],
  ['deleteVolume', 'replicated'],
];
const weightedSteps: StepName[] = [
  ...Array<StepName>(8).fill('pair'),
  ...Array<StepName>(2).fill('single'),
  ...Array<StepName>(3).fill('sequence'),
  ...Array<StepName>(2).fill('togglePower'),
  'moveLabel',
  'labelDownNode',
  'deleteVolume',
  'freeRoom',
];

it(
  `no task of a protected cluster starts away from its data, on ${enginesLabel}, seed ${testSeed}`,
  async () => {
    const lab = await startLab(engines);
    onTestFinished(() => lab.system.stop());
    const random = createRandom();
    let remaining = opening.length + randomSteps;
    let played = 0;
    for (let number = 0; remaining > 0; number += 1) {
      const round = await startRound(lab, random, levels[number % levels.length] ?? 'DATA', number);
      const homes = round.services.map(({ name, home }) => `${name} on ${home.host.hostname}`);
      process.stdout.write(`Level ${round.level}: ${homes.join(', ')}\n`);
      await checkEngines(round);
      const length = Math.min(remaining, stepsPerRound + (number === 0 ? opening.length : 0));
      let excused: DataService | undefined;
      for (let index = 0; index < length && !excused; index += 1) {
        const [name, kind] = opening[played] ?? [random.pick(weightedSteps), random.pick(serviceKinds)];
        const service = at(round.services, serviceKinds.indexOf(kind));
        const result = await steps[name](round, service);
        [played, remaining, excused] = [played + 1, remaining - 1, result.excused];
        process.stdout.write(`${played}. ${result.text}\n`);
        await checkEngines(round, excused);
      }
      // What was allowed while a node was Down shows its effect only when the node returns.
      await powerOn(round);
      await checkEngines(round, excused);
    }
  },
  600_000 + randomSteps * 60_000,
);
