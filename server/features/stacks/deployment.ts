// What a deployment knows: its plan, which is stored, and what it holds in memory alone.

import type { Stack } from '../../../stack-file/stack.ts';
import type { Run } from '../../operations/action.ts';
import type { Rights } from '../../swarm/services/privileged.ts';
import type { StacksDeps } from './checks.ts';
import type { Taken } from './last-deployment.ts';
import type { Step } from './plan.ts';
import type { Present } from './present.ts';
import type { Comparing } from './versions.ts';

export type DeployPlan = {
  clusterId: string;
  stack: string;
  prune: boolean;
  detach: boolean;
  rollbackOnFailure: boolean;
  deadlineSeconds: number;
  /** What is as the files want it, so that nothing is sent: tells it after a restart from what was not sent yet. */
  kept: Pick<Step, 'kind' | 'name'>[];
} & Taken &
  Rights;

/** What is to be done, and the cluster as it was compared with. */
type Judged = { stack: Stack; present: Present; steps: readonly Step[] };

/** What was read of the caller’s files. */
export type Given = {
  stack: Stack;
  credentials: string | null;
  may: (permission: string) => boolean;
  mayWrite: Comparing['mayWrite'];
  within: readonly string[] | null;
  judged?: Judged;
};

/**
 * What the steps of a deployment share. `renewed`: networks that were made anew, by the id that they had. `written`: the
 * services that were sent, by id, and whether each was still as it was compared.
 */
export type Context = {
  parts: StacksDeps;
  run: Run;
  plan: DeployPlan;
  credentials: string | null;
  renewed: Map<string, Promise<void>>;
  written: Map<string, boolean>;
} & Judged;
