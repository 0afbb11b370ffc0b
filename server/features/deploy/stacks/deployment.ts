// The state of a deployment or rollback: its stored plan, and the data that is held only in memory.
import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import type { HostAccessGrants } from '../../../swarm/services/privileged.ts';
import type { DeployedCommit } from '../../../swarm/versions/version.ts';
import type { StacksDeps } from './plan/checks.ts';
import type { StackPlan } from './plan/plan-stack.ts';
import type { StackStep } from './plan/step.ts';

/** A change that a deployment made. It is stored in the operation's plan. */
export type AppliedChange = Pick<StackStep, 'kind' | 'name'> & {
  id: string;
  did: Exclude<StackStep['does'], 'KEEP'>;
  /**
   * Someone else changed the service after the deployment wrote it and before it ended, so Docker's previous
   * version is the deployment's own.
   */
  isChanged?: boolean;
};

/** The fields that the stored plans of deployments and rollbacks share. */
type StackOperationPlan = HostAccessGrants & {
  clusterId: string;
  stack: string;
  deadlineSeconds: number;
  /** The version to which an undo returns. Null if there is none, and absent in plans of earlier releases. */
  fromVersion?: number | null;
  /** When a deployment with `queue`, or a large rollback, got its turn. The deadline of its rollout counts from then. */
  turnAt?: string;
};

export type DeployPlan = StackOperationPlan & {
  prune: boolean;
  detach: boolean;
  rollbackOnFailure: boolean;
  /** Absent in plans of earlier releases. */
  queue?: boolean;
  /** Its version cannot become good, because it only scales a release to 0 that Skep has not seen run. */
  stopsUnprovenRelease?: boolean;
  /**
   * The objects that already match the files, so that nothing is sent. After a restart, this distinguishes
   * them from those that were not sent yet.
   */
  kept: Pick<StackStep, 'kind' | 'name'>[];
  /** The services that are written although their spec stays the same. Absent in plans of earlier releases. */
  rewritten?: string[];
  /** The services that are removed once all others have succeeded. Absent in plans of earlier releases. */
  prunedLast?: string[];
  done: AppliedChange[];
  /** Set once the deployment has begun to roll itself back. */
  restored?: boolean;
  /** Set by the sync of a stack that follows git. */
  commit?: DeployedCommit;
};

export type RollbackPlan = StackOperationPlan & {
  /** The version that the caller chose. */
  to?: number | null;
  /** The version to restore, as validation found it. */
  version?: number | null;
  /** Without such a version: the changes to revert with Docker's previous specs. */
  done: AppliedChange[];
  /** Whether a key for stacks may use what the target used of other stacks. Absent in earlier releases, which did. */
  isDefaultTarget?: boolean;
};

export type ExecutionOptions = {
  deps: StacksDeps;
  run: Run;
  plan: StackOperationPlan;
  /** The targets that record the results of the steps. */
  targets: readonly Target[];
  /** Receives each change when it has been made. */
  done: AppliedChange[];
  /** Null if the tasks are not awaited. */
  deadline: Date | null;
  /** The services to remove after the verdict on the others. The rest is removed first. */
  prunedLast?: readonly string[];
  /** A failure is rolled back, so the wait ends as soon as one is clear. */
  failsEarly?: boolean;
  /** Set for a rollback. It distinguishes the commands of a resumed rollback from those before the restart. */
  restoreAttempt?: number;
};

/**
 * The state that the steps of a plan share. `recreatedNetworks` is keyed by the network's old id. `written` maps
 * the id of each sent service to whether it was still at the version that was compared.
 */
export type ExecutionContext = ExecutionOptions &
  Pick<StackPlan, 'steps' | 'stack' | 'current'> & {
    recreatedNetworks: Map<string, Promise<void>>;
    written: Map<string, boolean>;
  };
