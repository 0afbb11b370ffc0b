// What a step is, and how one is chosen.
import type { Random } from '../../support/random.ts';
import type { MachineLab } from './lab.ts';
import type { Machine } from './model.ts';
import type { Request } from './requests.ts';

/** A step has a script, or at least one of `request` and `withoutSkep`. */
export type Step = {
  description: string;
  /** A long run prefers to hit the host of an install command once with each kind that names its machine. */
  machine?: Machine | undefined;
  request?: Request;
  /** Takes the step with docker, or on the machine itself. */
  withoutSkep?: (() => Promise<void>) | undefined;
  /** Completes `withoutSkep` when the server runs. */
  withServer?(): Promise<void>;
  /** Takes several actions, checks their outcomes and records their changes. @returns the result in a few words. */
  script?(killsServer: boolean): Promise<string>;
};

export type StepKind = {
  weight: number;
  /** The kinds that need such a step before them. */
  enables?: string[];
  /** A long run must have a change that this mutation made. */
  mutation?: string;
  /** A short run does not play it. */
  isForLongRuns?: boolean;
  /** It needs a rare state, so a long run plays it only if it can. */
  isOptional?: boolean;
  /** Returns undefined if no such step is possible now. */
  choose(lab: MachineLab, random: Random): Step | undefined;
};
