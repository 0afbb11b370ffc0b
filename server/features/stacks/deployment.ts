// The state of a deployment: its stored plan, and the data that is held only in memory.

import type { Stack } from '../../../stack-file/stack.ts';
import type { Run } from '../../operations/action.ts';
import type { HostAccessGrants } from '../../swarm/services/privileged.ts';
import type { StacksDeps } from './checks.ts';
import type { StackChangeLog } from './last-deployment.ts';
import type { StackStep } from './plan.ts';
import type { StackState } from './stack-state.ts';
import type { ValueComparisonContext } from './versions.ts';

export type DeployPlan = {
  clusterId: string;
  stack: string;
  prune: boolean;
  detach: boolean;
  rollbackOnFailure: boolean;
  deadlineSeconds: number;
  /**
   * The objects that already match the files, so that nothing is sent. After a restart, this distinguishes
   * them from those that were not sent yet.
   */
  kept: Pick<StackStep, 'kind' | 'name'>[];
} & StackChangeLog &
  HostAccessGrants;

/** The planned steps, and the cluster state that they were compared with. */
type ValidatedDeployment = { stack: Stack; current: StackState; steps: readonly StackStep[] };

/** The caller's parsed files and permissions. */
export type DeployInput = {
  stack: Stack;
  credentials: string | null;
  hasPermission: (permission: string) => boolean;
  mayWrite: ValueComparisonContext['mayWrite'];
  stackScope: readonly string[] | null;
  validated?: ValidatedDeployment;
};

/**
 * The state that the steps of a deployment share. `recreatedNetworks` is keyed by the network's old id.
 * `written` maps the id of each sent service to whether it was still at the version that was compared.
 */
export type DeployContext = {
  deps: StacksDeps;
  run: Run;
  plan: DeployPlan;
  credentials: string | null;
  recreatedNetworks: Map<string, Promise<void>>;
  written: Map<string, boolean>;
} & ValidatedDeployment;
