// Plays random steps until the run has covered everything, and reports the first violation.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineKind } from '../../../lab/machines.ts';
import { createRandom } from '../../support/random.ts';
import { type Candidate, chooseInitialStep, chooseStep, initialKinds } from './choose-step.ts';
import { type Coverage, listUncovered, recordCoverage } from './coverage.ts';
import { formatEngineState } from './engine-state.ts';
import { type MachineLab, withMachineLab } from './lab.ts';
import { createPlayer } from './player.ts';
import { formatProblem, readSkepState } from './skep-state.ts';

type MachineRunOptions = {
  engines: EngineKind;
  seed: number;
  /** The run continues beyond this number until every kind of step has succeeded and every mode has occurred. */
  minSteps: number;
  print(line: string): void;
};

/** How many steps a run may add to `minSteps` to cover everything. */
const maxAdditionalSteps = 60;

const describeError = (error: unknown): string =>
  error instanceof Error
    ? [error.message, ...(error.cause ? [describeError(error.cause)] : [])].join('\n')
    : String(error);

/** The log is removed with the lab. Level 50 is an error. */
const listServerErrors = ({ system }: MachineLab): string[] =>
  readFileSync(join(system.dir, 'server.log'), 'utf8')
    .split('\n')
    .filter((line) => /"level":(?:50|"error")/.test(line))
    .slice(-5);

const describeState = async (lab: MachineLab): Promise<string[]> => {
  const { problems = [] } = (await readSkepState(lab.system.graphql).catch(() => null)) ?? {};
  return [...formatEngineState(lab.model.state), ...problems.map(formatProblem), ...listServerErrors(lab)];
};

const discardAutoJoinedMachines = ({ model }: MachineLab): void => {
  for (const machine of model.machines) if (machine.installCommand) machine.power = 'ERASED';
};

/** @throws Error at the first violation, with the seed, the steps so far and the last state. */
export const runMachines = ({ engines, seed, minSteps, print }: MachineRunOptions): Promise<Coverage> =>
  withMachineLab(engines, async (lab) => {
    const [initialRandom, random] = [createRandom(seed), createRandom(seed)];
    const player = await createPlayer(lab);
    const isMinimalRun = minSteps <= 1;
    const coverage: Coverage = new Map();
    const history: string[] = [];

    const chooseNextStep = (): Candidate => {
      const initialKind = initialKinds[history.length];
      if (initialKind) return chooseInitialStep(lab, player, initialRandom, initialKind);
      const randomStepCount = history.length - initialKinds.length;
      const uncovered = listUncovered(coverage, minSteps);
      if (randomStepCount >= minSteps + maxAdditionalSteps)
        throw new Error(`never played: ${uncovered.join(', ')}`);
      // The machine from the initial steps would only make a minimal run longer.
      if (isMinimalRun && randomStepCount === 0) discardAutoJoinedMachines(lab);
      const hasReachedMinSteps = randomStepCount >= minSteps;
      return chooseStep({ lab, player, random, coverage, uncovered, hasReachedMinSteps, isMinimalRun });
    };

    const playStep = async (step: Candidate): Promise<void> => {
      const title = `${history.length + 1}. ${step.kind} ${step.description}${step.mode ? `, ${step.mode}` : ''}`;
      const { changes } = lab.model.changeList;
      const earlierChangeCount = changes.length;
      const startedAtMs = performance.now();
      // The title is recorded first, so that the report of a violation includes the step that failed.
      history.push(title);
      const result = await step.play();
      history[history.length - 1] = `${title}: ${result}`;
      print(`${title}: ${result} (${((performance.now() - startedAtMs) / 1_000).toFixed(1)} s)`);
      recordCoverage(coverage, step, {
        result,
        isHealthy: player.isHealthy(),
        changes: changes.slice(earlierChangeCount),
      });
    };

    try {
      while (history.length < minSteps || listUncovered(coverage, minSteps).length > 0)
        await playStep(chooseNextStep());
      return coverage;
    } catch (error) {
      const state = await describeState(lab);
      throw new Error(
        [describeError(error), '', `SKEP_TEST_SEED=${seed}`, ...history, '', ...state].join('\n'),
      );
    }
  });
