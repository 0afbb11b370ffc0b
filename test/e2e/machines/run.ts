// Chooses and plays random steps, and counts them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineKind } from '../../../lab/machines.ts';
import { createRandom, type Random } from '../../support/random.ts';
import { formatEngineState } from './engine-state.ts';
import { type MachineLab, withMachineLab } from './lab.ts';
import { listCopies } from './model.ts';
import type { NodeChange } from './past.ts';
import { createPlayer, isWithoutSkep, type Player, restartsServer, type Way, ways } from './player.ts';
import { formatProblem, readSkepState } from './skep-state.ts';
import type { Step } from './step.ts';
import { stepKinds } from './steps.ts';

type MachineRunOptions = {
  engines: EngineKind;
  seed: number;
  /** The run continues beyond this number until every kind of step has succeeded and every way has occurred. */
  minSteps: number;
  print(line: string): void;
};

/** How often each kind of step has succeeded, how often each refusal and each way has occurred, and who made how many changes. */
type StepCounts = Map<string, number>;

/** `refusal` is the one that the model expects. */
type Choice = {
  kind: string;
  refusal?: string | undefined;
  way?: Way;
  hitsLineHost?: boolean;
  description: string;
  play(): Promise<string>;
};

/** Each run begins with these, because they need a healthy swarm. They leave it as it was. */
const openingKinds = [
  'fleet',
  'undo',
  'maintain',
  'cancel',
  'bootEphemeral',
  'cut',
  'readmit',
  'depart',
  'revoke',
];
const minLongRunSteps = 50;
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

export const isLongRun = (minSteps: number): boolean => minSteps >= minLongRunSteps;

export const listRequiredKinds = (minSteps: number): string[] =>
  Object.entries(stepKinds).flatMap(([kind, { isForLongRuns, isOptional }]) =>
    isOptional || (isForLongRuns && !isLongRun(minSteps)) ? [] : kind,
  );

const toLineHostName = (kind: string): string => `${kind}, on the host of a line`;

/** What has not occurred yet is much more likely, so that a short run has everything. */
const favour = (weight: number, isMissing: boolean): number => (isMissing ? weight * 100 : weight);

const pickWeighted = <T>(random: Random, options: [weight: number, T][]): T =>
  random.pick(options.flatMap(([weight, item]) => Array<T>(weight).fill(item)));

/** The first kill during a step is left to a request, which dies at a failpoint. */
const isPossibleWay = ({ request, withoutSkep, script }: Step, way: Way, counts: StepCounts): boolean =>
  script
    ? way === 'with Skep' || (way === 'server killed during it' && counts.has(way))
    : (isWithoutSkep(way) ? withoutSkep : request) !== undefined;

const chooseOpeningStep = (lab: MachineLab, player: Player, random: Random, kind: string): Choice => {
  const step = stepKinds[kind]?.choose(lab, random);
  if (!step) throw new Error(`the run cannot begin with ${kind}`);
  return { kind, description: step.description, play: () => player.play(step, 'with Skep', random) };
};

/**
 * @param isExtra whether the run only continues for what is missing. It then seeks no refusals, and saves restarts.
 * @param isShort whether it has no other purpose, and does not repeat its opening.
 * @param missing the required kinds and ways that have not occurred yet.
 */
const chooseStep = (
  lab: MachineLab,
  player: Player,
  random: Random,
  counts: StepCounts,
  { isExtra, isShort, missing }: { isExtra: boolean; isShort: boolean; missing: readonly string[] },
): Choice => {
  const choices = Object.entries(stepKinds).flatMap(([kind, { choose, isForLongRuns }]): Choice[] => {
    const step = isShort && (isForLongRuns || openingKinds.includes(kind)) ? undefined : choose(lab, random);
    if (!step) return [];
    const way = pickWeighted(
      random,
      ways
        .filter((name) => isPossibleWay(step, name, counts))
        .filter((name) => !(isExtra && restartsServer(name) && counts.has(name)))
        .map((name) => [favour(wayWeights[name], !counts.has(name)), name]),
    );
    const { refusals = [], possibleGuard } = step.request ?? {};
    // A guard that has applied once is likely to apply again, and the run must not keep asking for it.
    const likelyGuard = possibleGuard && counts.has(`${kind} ${possibleGuard}`) ? possibleGuard : undefined;
    const refusal = isWithoutSkep(way) ? undefined : (refusals[0] ?? likelyGuard);
    const { description, machine } = step;
    const hitsLineHost = machine?.line !== undefined;
    return [{ kind, refusal, way, hitsLineHost, description, play: () => player.play(step, way, random) }];
  });
  const isPossible = (kind: string): boolean =>
    choices.some((choice) => choice.kind === kind && !choice.refusal);
  const options = choices.map((choice): [number, Choice] => {
    const { weight = 0, enables = [], mutation } = stepKinds[choice.kind] ?? {};
    // No replacement is played while there is a copy, and a leave takes that out.
    const isNeeded =
      listCopies(lab.model).length > 0
        ? choice.kind === 'leave' && !counts.has('replace')
        : enables.some((kind) => missing.includes(kind)) && !enables.some(isPossible);
    // The tasks of a copied node depend on timing, so a short run, which should repeat exactly, makes the copy last.
    const isPostponed =
      isExtra && choice.kind === 'clone' && missing.some((name) => name !== 'clone' && name in stepKinds);
    if (isPostponed) return [0, choice];
    const isMissing = choice.refusal
      ? !isExtra && !counts.has(`${choice.kind} ${choice.refusal}`)
      : isNeeded ||
        !counts.has(choice.kind) ||
        (!isExtra && choice.hitsLineHost === true && !counts.has(toLineHostName(choice.kind))) ||
        (!isExtra && mutation !== undefined && !counts.has(`changes by ${mutation}`));
    return [favour(weight, isMissing), choice];
  });
  // The number is drawn in any case, so that a problem that appears late does not shift all later choices.
  const [allAdvice, position] = [player.listAdvice(), random.next()];
  const advice = allAdvice[Math.floor(position * allAdvice.length)];
  if (advice) {
    const description = `${advice.code}: ${advice.command}`;
    options.push([
      favour(followWeight, !counts.has('follow')),
      { kind: 'follow', description, play: () => player.follow(advice) },
    ]);
  }
  return pickWeighted(random, options);
};

const describeSource = ({ author: { actor, mutation } }: NodeChange, way: Way | undefined): string => {
  if (actor.kind === 'INSTALL_LINE') return `a line's ${mutation}`;
  if (actor.kind !== 'EXTERNAL') return mutation ?? 'other commands';
  return way === 'while the server is down' ? `docker ${way}` : 'docker';
};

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

/** @throws Error at the first violation, with the seed, the steps so far and the last state. */
export const runMachines = ({ engines, seed, minSteps, print }: MachineRunOptions): Promise<StepCounts> =>
  withMachineLab(engines, async (lab) => {
    const [openingRandom, random] = [createRandom(seed), createRandom(seed)];
    const player = await createPlayer(lab);
    const counts: StepCounts = new Map();
    const history: string[] = [];
    const requiredNames = [...listRequiredKinds(minSteps), 'follow', ...ways];
    const listMissing = (): string[] => requiredNames.filter((name) => !counts.has(name));
    try {
      while (history.length < minSteps || listMissing().length > 0) {
        if (history.length >= openingKinds.length + minSteps + maxExtraSteps)
          throw new Error(`never played: ${listMissing().join(', ')}`);
        const openingKind = openingKinds[history.length];
        const isExtra = history.length - openingKinds.length >= minSteps;
        // A short run goes on without the machine of its opening, which would only add steps.
        if (minSteps <= 1 && history.length === openingKinds.length)
          for (const machine of lab.model.machines) if (machine.line) machine.power = 'ERASED';
        const { kind, refusal, way, hitsLineHost, description, play } = openingKind
          ? chooseOpeningStep(lab, player, openingRandom, openingKind)
          : chooseStep(lab, player, random, counts, {
              isExtra,
              isShort: minSteps <= 1,
              missing: listMissing(),
            });
        const line = `${history.length + 1}. ${kind} ${description}${way ? `, ${way}` : ''}`;
        const startedAtMs = performance.now();
        history.push(line);
        const { changes } = lab.model.changeList;
        const changeCount = changes.length;
        const result = await play();
        history[history.length - 1] = `${line}: ${result}`;
        print(`${history.at(-1)} (${((performance.now() - startedAtMs) / 1_000).toFixed(1)} s)`);
        const names = [
          !result.startsWith('REFUSED') && kind,
          !result.startsWith('REFUSED') && hitsLineHost && toLineHostName(kind),
          (refusal || result.startsWith('REFUSED')) && `${kind} ${refusal ?? result.split(' ')[1]}`,
          way,
          player.isHealthy() && 'ended healthy',
          ...changes.slice(changeCount).map((change) => `changes by ${describeSource(change, way)}`),
        ];
        for (const name of names) if (name) counts.set(name, (counts.get(name) ?? 0) + 1);
      }
      return counts;
    } catch (error) {
      const { problems = [] } = (await readSkepState(lab.system.graphql).catch(() => null)) ?? {};
      const state = [
        ...formatEngineState(lab.model.state),
        ...problems.map(formatProblem),
        ...listServerErrors(lab),
      ];
      throw new Error(
        [describeError(error), '', `SKEP_TEST_SEED=${seed}`, ...history, '', ...state].join('\n'),
      );
    }
  });
