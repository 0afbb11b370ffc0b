// What a step is, and how one is chosen.
import type { Random } from '../../support/random.ts';
import type { MachineLab } from './lab.ts';
import type { Request } from './requests.ts';

/** A step has a script, or at least one of the two other ways to take it. */
export type Step = {
  description: string;
  request?: Request;
  /** Takes the step with docker, or on the machine itself. */
  withoutSkep?: (() => Promise<void>) | undefined;
  /** Completes `withoutSkep` when the server runs. */
  withServer?(): Promise<void>;
  /** Sends several requests, checks their outcomes and records their changes. */
  script?(killsServer: boolean): Promise<void>;
};

export type StepKind = {
  weight: number;
  /** The kinds that need such a step before them. */
  enables?: string[];
  /** A long run must have a change that this mutation made. */
  mutation?: string;
  /** Returns undefined if no such step is possible now. */
  choose(lab: MachineLab, random: Random): Step | undefined;
};
