// Chooses the next step at random, and prefers what the run has not covered yet. Any change to the order in which
// random numbers are drawn changes the steps of every seed.
import type { Random } from '../../support/random.ts';
import {
  type Coverage,
  followKind,
  type StepTraits,
  toAutoJoinedKey,
  toChangeKey,
  toRefusalKey,
} from './coverage.ts';
import type { MachineLab } from './lab.ts';
import { listCopies } from './model.ts';
import { type ExecutionMode, executionModes, isWithoutSkep, type Player, restartsServer } from './player.ts';
import type { Step } from './step.ts';
import { stepKinds } from './steps.ts';

export type Candidate = StepTraits & { description: string; play(): Promise<string> };

type SelectionContext = {
  lab: MachineLab;
  player: Player;
  random: Random;
  coverage: Coverage;
  /** The required kinds and execution modes that have not occurred yet. */
  uncovered: readonly string[];
  /** The run now continues only for what is uncovered, so it seeks no refusals and avoids server restarts. */
  hasReachedMinSteps: boolean;
  /** A minimal run leaves out the kinds for long runs, and does not repeat the initial kinds. */
  isMinimalRun: boolean;
};

type Weighted<Item> = [weight: number, item: Item];

/** Each run begins with these kinds, because they need a healthy swarm. They leave the swarm as it was. */
export const initialKinds = [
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

const followWeight = 14;
const modeWeights: Readonly<Record<ExecutionMode, number>> = {
  'with Skep': 14,
  'with a weak key': 18,
  'server killed during it': 3,
  'server killed before it': 1,
  'without Skep': 14,
  'while the server is down': 1,
};

/** A preferred item is much more likely, so that a short run covers everything. */
const boostWeight = (weight: number, isPreferred: boolean): number => (isPreferred ? weight * 100 : weight);

const pickWeighted = <Item>(random: Random, options: readonly Weighted<Item>[]): Item =>
  random.pick(options.flatMap(([weight, item]) => Array<Item>(weight).fill(item)));

/** The first kill during a step is reserved for a request, which kills the server at a failpoint. */
const supportsMode = (
  { request, withoutSkep, script }: Step,
  mode: ExecutionMode,
  coverage: Coverage,
): boolean => {
  if (script) return mode === 'with Skep' || (mode === 'server killed during it' && coverage.has(mode));
  return (isWithoutSkep(mode) ? withoutSkep : request) !== undefined;
};

const chooseMode = ({ random, coverage, hasReachedMinSteps }: SelectionContext, step: Step): ExecutionMode =>
  pickWeighted(
    random,
    executionModes
      .filter((mode) => supportsMode(step, mode, coverage))
      .filter((mode) => !(hasReachedMinSteps && restartsServer(mode) && coverage.has(mode)))
      .map((mode) => [boostWeight(modeWeights[mode], !coverage.has(mode)), mode]),
  );

/** A safety check that has refused this kind once is likely to refuse it again, and the run must not keep retrying. */
const predictRefusal = (coverage: Coverage, kind: string, { request }: Step): string | undefined => {
  const { refusals = [], possibleGuard } = request ?? {};
  const hasRefusedBefore = possibleGuard && coverage.has(toRefusalKey(kind, possibleGuard));
  return refusals[0] ?? (hasRefusedBefore ? possibleGuard : undefined);
};

/** Returns one step of each kind that is possible now. */
const listCandidates = (context: SelectionContext): Candidate[] => {
  const { lab, player, random, coverage, isMinimalRun } = context;
  return Object.entries(stepKinds).flatMap(([kind, { choose, isForLongRuns }]) => {
    if (isMinimalRun && (isForLongRuns || initialKinds.includes(kind))) return [];
    const step = choose(lab, random);
    if (!step) return [];
    const mode = chooseMode(context, step);
    return {
      kind,
      mode,
      expectedRefusal: isWithoutSkep(mode) ? undefined : predictRefusal(coverage, kind, step),
      targetsAutoJoinedHost: step.machine?.installCommand !== undefined,
      description: step.description,
      play: () => player.play(step, mode, random),
    };
  });
};

/** Whether an uncovered kind becomes possible only after a step of this kind. */
const isPrerequisite = (
  { lab, coverage, uncovered }: SelectionContext,
  kind: string,
  candidates: readonly Candidate[],
): boolean => {
  // No replacement is played while there is a clone, and a leave removes the clone.
  if (listCopies(lab.model).length > 0) return kind === 'leave' && !coverage.has('replace');
  const enabledKinds = stepKinds[kind]?.enables ?? [];
  const isAlreadyPossible = candidates.some(
    (other) => enabledKinds.includes(other.kind) && !other.expectedRefusal,
  );
  return !isAlreadyPossible && enabledKinds.some((enabled) => uncovered.includes(enabled));
};

const addsCoverage = (
  context: SelectionContext,
  candidate: Candidate,
  candidates: readonly Candidate[],
): boolean => {
  const { coverage, hasReachedMinSteps } = context;
  const { kind, expectedRefusal, targetsAutoJoinedHost } = candidate;
  if (expectedRefusal) return !hasReachedMinSteps && !coverage.has(toRefusalKey(kind, expectedRefusal));
  if (!coverage.has(kind) || isPrerequisite(context, kind, candidates)) return true;
  if (hasReachedMinSteps) return false;
  if (targetsAutoJoinedHost && !coverage.has(toAutoJoinedKey(kind))) return true;
  const mutation = stepKinds[kind]?.mutation;
  return mutation !== undefined && !coverage.has(toChangeKey(mutation));
};

/** The tasks of a clone depend on timing, so a short run, which should repeat exactly, creates the clone last. */
const isPostponed = ({ hasReachedMinSteps, uncovered }: SelectionContext, kind: string): boolean =>
  hasReachedMinSteps && kind === 'clone' && uncovered.some((key) => key !== 'clone' && key in stepKinds);

/** Returns a step that follows the advice of a current problem, or null if there is no advice. */
const chooseFollowStep = ({ player, random }: SelectionContext): Candidate | null => {
  const allAdvice = player.listAdvice();
  // The number is drawn even without advice, so that a problem that appears late does not shift all later choices.
  const advice = allAdvice[Math.floor(random.next() * allAdvice.length)];
  if (!advice) return null;
  return {
    kind: followKind,
    description: `${advice.code}: ${advice.command}`,
    play: () => player.follow(advice),
  };
};

export const chooseStep = (context: SelectionContext): Candidate => {
  const candidates = listCandidates(context);
  const options = candidates
    .filter(({ kind }) => !isPostponed(context, kind))
    .map((candidate): Weighted<Candidate> => {
      const weight = stepKinds[candidate.kind]?.weight ?? 0;
      return [boostWeight(weight, addsCoverage(context, candidate, candidates)), candidate];
    });
  const followStep = chooseFollowStep(context);
  if (followStep) options.push([boostWeight(followWeight, !context.coverage.has(followKind)), followStep]);
  return pickWeighted(context.random, options);
};

export const chooseInitialStep = (
  lab: MachineLab,
  player: Player,
  random: Random,
  kind: string,
): Candidate => {
  const step = stepKinds[kind]?.choose(lab, random);
  if (!step) throw new Error(`the run cannot begin with ${kind}`);
  return { kind, description: step.description, play: () => player.play(step, 'with Skep', random) };
};
