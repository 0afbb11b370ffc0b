// Chooses and plays random steps, and counts them.
import type { EngineKind } from '../../../lab/machines.ts';
import { createRandom, type Random } from '../../support/random.ts';
import { formatEngineState } from './engine-state.ts';
import { type MachineLab, withMachineLab } from './lab.ts';
import { createPlayer, isWithoutSkep, type Player, type Way, ways } from './player.ts';
import { formatProblem, readSkepState } from './skep-state.ts';
import { stepKinds } from './steps.ts';

type MachineRunOptions = {
  engines: EngineKind;
  seed: number;
  /** The run continues beyond this number until every kind of step and every way has occurred. */
  minSteps: number;
  print(line: string): void;
};

/** How often each kind of step, each way and each result has occurred. */
type StepCounts = Map<string, number>;

type Choice = { kind: string; way?: Way; description: string; play(): Promise<string> };

const requiredNames = [...Object.keys(stepKinds), 'follow', ...ways];
const maxExtraSteps = 60;
const followWeight = 14;
const wayWeights: Readonly<Record<Way, number>> = {
  'with Skep': 14,
  'with a weak key': 18,
  'server killed during it': 3,
  'server killed before it': 1,
  'without Skep': 14,
  'while the server is down': 1,
};

/** What has not occurred yet is much more likely, so that a short run has everything. */
const pickWeighted = <T>(
  random: Random,
  counts: StepCounts,
  options: [name: string, weight: number, T][],
): T =>
  random.pick(
    options.flatMap(([name, weight, item]) => Array<T>(counts.has(name) ? weight : weight * 100).fill(item)),
  );

const chooseStep = (lab: MachineLab, player: Player, random: Random, counts: StepCounts): Choice => {
  const options = Object.entries(stepKinds).flatMap(
    ([kind, { weight, choose }]): [string, number, Choice][] => {
      const step = choose(lab, random);
      if (!step) return [];
      const possible = ways.filter((way) => (isWithoutSkep(way) ? step.withoutSkep : step.request));
      const way = pickWeighted(
        random,
        counts,
        possible.map((name) => [name, wayWeights[name], name]),
      );
      return [
        [kind, weight, { kind, way, description: step.description, play: () => player.play(step, way) }],
      ];
    },
  );
  const allAdvice = player.listAdvice();
  if (allAdvice.length > 0) {
    const advice = random.pick(allAdvice);
    const description = `${advice.code}: ${advice.command}`;
    options.push([
      'follow',
      followWeight,
      { kind: 'follow', description, play: () => player.follow(advice) },
    ]);
  }
  return pickWeighted(random, counts, options);
};

const describeError = (error: unknown): string =>
  error instanceof Error
    ? [error.message, ...(error.cause ? [describeError(error.cause)] : [])].join('\n')
    : String(error);

/** @throws Error at the first violation, with the seed, the steps so far and the last state. */
export const runMachines = ({ engines, seed, minSteps, print }: MachineRunOptions): Promise<StepCounts> =>
  withMachineLab(engines, async (lab) => {
    const random = createRandom(seed);
    const player = createPlayer(lab, random);
    const counts: StepCounts = new Map();
    const history: string[] = [];
    const listMissing = (): string[] => requiredNames.filter((name) => !counts.has(name));
    try {
      while (history.length < minSteps || listMissing().length > 0) {
        if (history.length >= minSteps + maxExtraSteps)
          throw new Error(`never played: ${listMissing().join(', ')}`);
        const { kind, way, description, play } = chooseStep(lab, player, random, counts);
        const line = `${history.length + 1}. ${kind} ${description}${way ? `, ${way}` : ''}`;
        const startedAtMs = performance.now();
        history.push(line);
        const result = await play();
        history[history.length - 1] = `${line}: ${result}`;
        print(`${history.at(-1)} (${((performance.now() - startedAtMs) / 1_000).toFixed(1)} s)`);
        const names = [
          kind,
          way,
          result.startsWith('REFUSED') && 'refused',
          player.isHealthy() && 'ended healthy',
        ];
        for (const name of names) if (name) counts.set(name, (counts.get(name) ?? 0) + 1);
      }
      return counts;
    } catch (error) {
      const { problems = [] } = (await readSkepState(lab.system.graphql).catch(() => null)) ?? {};
      const state = [...formatEngineState(lab.model.state), ...problems.map(formatProblem)];
      throw new Error(
        [describeError(error), '', `SKEP_TEST_SEED=${seed}`, ...history, '', ...state].join('\n'),
      );
    }
  });
