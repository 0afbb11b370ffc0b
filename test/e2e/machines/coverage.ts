// Counts what a run has covered, and defines what it must cover.
import type { NodeChange } from './past.ts';
import { type ExecutionMode, executionModes } from './player.ts';
import { stepKinds } from './steps.ts';

/** Counts by key: a kind of step that succeeded, an execution mode, or one of the keys below. */
export type Coverage = Map<string, number>;

/** The kind of a step that follows the advice of a problem. */
export const followKind = 'follow';
const minLongRunSteps = 50;

export const toRefusalKey = (kind: string, code: string): string => `${kind} ${code}`;
export const toAutoJoinedKey = (kind: string): string => `${kind}, on an auto-joined host`;
export const toChangeKey = (source: string): string => `changes by ${source}`;

export const isLongRun = (minSteps: number): boolean => minSteps >= minLongRunSteps;

export const listRequiredKinds = (minSteps: number): string[] =>
  Object.entries(stepKinds).flatMap(([kind, { isForLongRuns, isOptional }]) =>
    isOptional || (isForLongRuns && !isLongRun(minSteps)) ? [] : kind,
  );

/** Returns the required kinds and execution modes that have not occurred yet. */
export const listUncovered = (coverage: Coverage, minSteps: number): string[] =>
  [...listRequiredKinds(minSteps), followKind, ...executionModes].filter((key) => !coverage.has(key));

export type StepTraits = {
  kind: string;
  mode?: ExecutionMode;
  /** The code with which the model expects Skep to refuse the step. */
  expectedRefusal?: string | undefined;
  /** Whether the step's machine joined through an install command. */
  targetsAutoJoinedHost?: boolean;
};

type StepOutcome = { result: string; isHealthy: boolean; changes: readonly NodeChange[] };

const describeSource = (
  { author: { actor, mutation } }: NodeChange,
  mode: ExecutionMode | undefined,
): string => {
  if (actor.kind === 'INSTALL_LINE') return `an install command's ${mutation}`;
  if (actor.kind !== 'EXTERNAL') return mutation ?? 'other commands';
  return mode === 'while the server is down' ? `docker ${mode}` : 'docker';
};

export const recordCoverage = (
  coverage: Coverage,
  { kind, mode, expectedRefusal, targetsAutoJoinedHost }: StepTraits,
  { result, isHealthy, changes }: StepOutcome,
): void => {
  const count = (key: string): void => void coverage.set(key, (coverage.get(key) ?? 0) + 1);
  const isRefused = result.startsWith('REFUSED');
  const refusal = expectedRefusal ?? (isRefused ? result.split(' ')[1] : undefined);
  if (!isRefused) count(kind);
  if (!isRefused && targetsAutoJoinedHost) count(toAutoJoinedKey(kind));
  if (refusal) count(toRefusalKey(kind, refusal));
  if (mode) count(mode);
  if (isHealthy) count('ended healthy');
  for (const change of changes) count(toChangeKey(describeSource(change, mode)));
};
